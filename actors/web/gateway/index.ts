/**
 * Serves objects, replicated actors and maps to browsers and to programs in any language: see docs/gateway.md.
 *
 * @module nact-groups/gateway
 */
export { expose } from './exposing.js';
export { gateway } from './gateway.js';
export type * from './queries/types.js';
export type * from './rules.js';
export type * from './types.js';
