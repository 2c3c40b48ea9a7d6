/**
 * nact-groups: virtually synchronous process groups for nact. This file exports the whole public API.
 *
 * @module nact-groups
 */

// Where to start reading. lib/ is the protocol, called the *core*, and transport/ carries its packets. Here:
// - groups/ is the replicated actor. Its member/pipeline/pipeline.ts shows the way of a message. groups/host/ has the
//   state of nodes and members, and groups/node/ and groups/member/ have the functions that work on it.
// - sharding/, objects/, toolkit/ (maps, locks, jobs, topics, rate limits) and web/ are built on it.
// - storage/ has codecs, files and the store of rows. legacy/ reads their older formats.
// Comments cite rules such as P2. docs/internals/protocol.md states them, and glossary.md beside it explains the words.

export * from './groups/api/index.js';
export { backup, restore } from './operations/backup/backups.js';
export { inspector } from './operations/inspector/inspector.js';
export type { Inspector, InspectorOptions } from './operations/inspector/inspector.js';
