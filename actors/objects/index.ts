/**
 * Replicated actors with ordinary async methods: see docs/objects.md.
 *
 * @module nact-groups/objects
 */
export { watch, watchEntry } from '../sharding/index.js';
export { callAs } from './call-as.js';
export { collection } from './collections/defining.js';
export type * from './collections/types.js';
export { defineObject } from './definition.js';
export { CallFailed } from './errors.js';
export type { Listener, Listening } from './events/types.js';
export { exists } from './exists.js';
export type * from './indexes/types.js';
export { provide, service } from './naming/services.js';
export { detached } from './run/detached.js';
export { emitted, listen, removeObject, spawnObjects, watchRange } from './spawn.js';
export type * from './types.js';
export { NotUnique } from './unique/not-unique.js';
