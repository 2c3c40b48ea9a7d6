/**
 * Calls and watches what a gateway exposes, from a browser, Node.js, Bun or Deno: see docs/gateway.md.
 *
 * @module nact-groups/client
 */
export { connect } from './connect.js';
export { emitted } from './emitted.js';
export { GatewayError } from './errors.js';
export { presence } from './presence.js';
export { readQuery, watchQuery } from './queries.js';
export type * from './types.js';
export { userChanged } from './user-changed.js';
export { watchRange } from './watch-range.js';
