/** Imitates a Linux without the program `flock`, such as a distroless image. */
import { hideFlock } from './imitating.js';

hideFlock();
