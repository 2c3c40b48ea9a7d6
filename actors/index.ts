/**
 * nact-groups: virtually synchronous process groups for nact. This file exports the whole public API.
 *
 * @module nact-groups
 */

export * from './groups/api/index.js';
export { backup, restore } from './operations/backup/backups.js';
export { inspector } from './operations/inspector/inspector.js';
export type { Inspector, InspectorOptions } from './operations/inspector/inspector.js';
