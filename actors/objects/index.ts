/**
 * Replicated actors with ordinary async methods: see docs/objects.md.
 *
 * @module nact-groups/objects
 */
export { watch } from '../sharding/index.js';
export { callAs } from './call-as.js';
export { defineObject } from './definition.js';
export { CallFailed } from './errors.js';
export { detached } from './run/detached.js';
export { emitted, spawnObjects } from './spawn.js';
export type * from './types.js';
