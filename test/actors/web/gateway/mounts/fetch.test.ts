/** The suite in the servers that call `api.fetch`. */
import { served } from './servers.js';
import { testMount } from './suite.js';

testMount('Hono', served('hono'));
testMount('Bun.serve', served('bun', 'bun'));
testMount('Deno.serve', served('deno', 'deno'));
