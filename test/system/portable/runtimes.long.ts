/** Bun and Deno work with Node.js over TCP too. */
import { testRuntimes } from './runtimes.js';

testRuntimes('tcp()');
