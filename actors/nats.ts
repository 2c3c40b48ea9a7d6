/**
 * The transport for domains whose nodes reach each other through NATS servers.
 *
 * @module nact-groups/nats
 */
export { nats } from '../transport/nats/nats.js';
export type { NatsOptions, NatsTls } from '../transport/nats/nats-options.js';
