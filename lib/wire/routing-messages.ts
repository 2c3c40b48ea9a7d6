/** The messages by which nodes find out how a group's packets reach its members: see `links/routing.ts`. */
import { type Of, struct, uint, union } from './schema.js';

const nothing = struct({});
const ofChannel = struct({ channel: uint(0xffff_ffff) });

/** How such a message is written and read. */
export const routingMessage = union({
  /** The sender has an inspector, and wants a copy of all groups' packets for a while. */
  tap: nothing,
  /** Both go by unicast datagram. */
  ping: nothing,
  pong: nothing,
  /** A ping by multicast, after others went unanswered, and the answer by every route. */
  'detour-ping': nothing,
  'detour-pong': nothing,
  /** Asks the receiver to subscribe to a channel. */
  invite: ofChannel,
  /** Goes on the channel, and asks its subscribers for `heard`. */
  probe: ofChannel,
  heard: ofChannel,
});

/** A message about routes. */
export type RoutingMessage = Of<typeof routingMessage>;
