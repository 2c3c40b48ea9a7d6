/** Importing this gives all scripted objects of the process cold rows. */
import { defaultProps } from '../scripted.js';
import { coldProps } from './rows.js';

Object.assign(defaultProps, coldProps());
