/**
 * nact-groups: virtually synchronous process groups for nact. This file exports the whole public API.
 *
 * @module nact-groups
 */
import './common/node-version.js';

export * from './api/index.js';
export { backup, restore } from './api/backups.js';
