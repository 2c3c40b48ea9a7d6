/**
 * Refs to groups for nodes that are not members.
 */
import type { Ref } from 'nact';
import type { Codec } from '../../storage/codec/own-codec.js';
import type { GroupRef } from '../types/group-ref.js';
import { InvalidOption } from '../errors/errors.js';
import { hostOf } from '../host/registry.js';
import { outside } from '../host/nact/nact-internals.js';
import { checkKeys } from '../host/options/options.js';
import { refToGroup } from './references.js';

/**
 * Options of {@link groupRef}.
 *
 * @example
 * ```ts
 * const hurried = groupRef<Change>(system, 'stock', { timeout: 1000 });
 * await multicast(hurried, { sku: 'tea', n: -1 }).delivered; // rejects if the group has not got it within a second
 * ```
 */
export interface GroupRefOptions {
  /** The codec of the group, if its members were spawned with one. */
  readonly codec?: Codec | undefined;
  /** How long `dispatch` and `multicast` try to deliver a message to the group, in milliseconds; default 30,000. */
  readonly timeout?: number | undefined;
}

/**
 * Returns a ref to a group of the domain, for `dispatch`, `multicast` and `ask`. This node need not be a member.
 *
 * The node sends each message to one member. That member checks the message (see `accept` in its props) and multicasts it in total
 * order, uniform. If the member fails or leaves, the node sends the message to another one. Each message takes effect once, and all
 * messages that this node sends to the group take effect in the order of sending, through whichever ref. The group need not exist yet:
 * messages wait for it.
 *
 * The promises `delivered` and `stable` of a receipt resolve when every member has the message, in a durable group on disk. The position
 * that `delivered` gives is 0. The receipt's `id` is the id of the request, which also stands in traces. Functions that need a member on this node, such as `read`, `views`
 * and `leave`, throw {@link NotAMember}.
 *
 * Throws {@link NotInDomain}, {@link InvalidOption}.
 *
 * @example
 * ```ts
 * const stock = groupRef<Change>(system, 'stock'); // from a node that is not a member
 * await multicast(stock, { sku: 'tea', n: 1 }).delivered;
 * ```
 */
export function groupRef<Msg = unknown, State = unknown, Answer = unknown>(
  system: Ref<never>,
  name: string,
  options: GroupRefOptions = {},
): GroupRef<Msg, State, Answer> {
  const host = hostOf(system);
  checkKeys('groupRef', options, ['codec', 'timeout']);
  const { codec, timeout } = options;
  if (typeof name !== 'string' || name === '') throw new InvalidOption("groupRef needs the group's name");
  if (timeout !== undefined && !(typeof timeout === 'number' && timeout > 0)) {
    throw new InvalidOption(`timeout must be a number of milliseconds above 0, not ${String(timeout)}`);
  }
  return outside(refToGroup(host, name, codec, timeout));
}
