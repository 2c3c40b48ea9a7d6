/**
 * nact-groups: virtually synchronous process groups for nact. This file exports the whole public API.
 *
 * @module nact-groups
 */

export * from './api/index.js';
export { backup, restore } from './api/backups.js';
export { inspector } from './inspector/inspector.js';
export type { Inspector, InspectorOptions } from './inspector/inspector.js';
