/**
 * The outcomes that a user must handle. Each is a class of its own whose fields hold what a program needs to act on it, and
 * whose message says what to do. docs/reference/errors.md lists them; a test compares that page with the classes.
 */
export * from '../../storage/codec/errors.js';
export * from './composing.js';
export * from './membership.js';
export * from './messages.js';
export * from './requests.js';
