/**
 * Maintains the *ancestry* of a partitionable group's state: a version vector of what has gone into it. So after a
 * partition no component's state is merged twice, and none is left out (X7). Its *marks* are hashes of the delivery
 * order in a view. host/replica/merging.ts describes the data.
 */
import type { Delivery, ViewInfo } from '../../../../lib/events.js';
import { missingMax } from '../../../../lib/limits.js';
import { NotDecodable } from '../../errors/errors.js';
import type { LocalMember } from '../../host/local-member.js';
import { Ancestry, type MergedContents } from '../../host/replica/merging.js';
import { keyOf, raise, shorten, unite } from './contents.js';
import { traceAt } from './tracing.js';

/** The ancestry of the member's present state. */
export function ancestryOf({ replica }: LocalMember): Ancestry {
  return (replica.ancestry ??= new Ancestry());
}

/** Notes a view, before a joiner gets the state for it: the joiner does not know who has left. */
export function noteView(member: LocalMember, view: ViewInfo): void {
  const { domain, groupId, members, left } = view;
  const { bootstrapper, viewInfo } = member.replica;
  const adopted = bootstrapper && !viewInfo ? member.merging?.carried.at(-1) : undefined;
  if (adopted) traceAt(member, view, view.position, { e: 'adopt', c: adopted.id });
  const ancestry = ancestryOf(member);
  markOrders(member);
  raise(ancestry.contents, keyOf(`${domain} ${groupId}`), 1);
  shorten(ancestry.contents);
  const lost = left.filter(({ cause }) => cause !== 'left').map((one) => one.member.name);
  const missing = new Set([...ancestry.missing, ...lost]);
  for (const { name } of members) missing.delete(name);
  ancestry.missing = Object.freeze([...missing].slice(-missingMax));
}

/** A member may have installed this many views that the others have not. */
const ownMarksMax = 4;

/** Ends a view: adds a mark for each sender, which stands for the order up to that sender's last multicast. */
function markOrders(member: LocalMember): void {
  const ancestry = ancestryOf(member);
  ancestry.senders.forEach((key, rank) => {
    const mark = `~${keyOf(`${key} ${member.replica.viewInfo?.id ?? 0} ${ancestry.orders[rank] ?? 0}`)}`;
    raise(ancestry.contents, mark, 0);
    if (rank === member.replica.viewInfo?.rank) ancestry.own = [...ancestry.own, mark].slice(-ownMarksMax);
  });
  Object.assign(ancestry, { senders: [], order: 0, orders: [] });
}

/**
 * The version vector at the end of a membership. The group may have applied this member's multicasts in another order,
 * with other results than those that the member has told its user. Its own marks show that (X10).
 */
export function finalContents(member: LocalMember): MergedContents {
  markOrders(member);
  const { contents, own } = ancestryOf(member);
  for (const mark of own) raise(contents, mark, 1);
  return contents;
}

/** Notes a multicast of the user. */
export function noteMulticast(member: LocalMember, { from, fromRank, message, view }: Delivery): void {
  const ancestry = ancestryOf(member);
  const { contents, senders, order } = ancestry;
  ancestry.orders[fromRank] = ancestry.order = Math.imul((order ^ (order >>> 15)) + fromRank + 1, 0x9e3779b1);
  const key = senders[fromRank];
  if (key !== undefined) contents.set(key, message);
  else raise(contents, (senders[fromRank] = keyOf(`${view.domain} ${from.id} ${from.joined}`)), message);
}

/** Notes that a state was merged into the member's. */
export function noteMerged(member: LocalMember, other: MergedContents): void {
  unite(ancestryOf(member).contents, other);
}

/** Validates a version vector that another member has sent. Throws {@link NotDecodable}. */
export function asContents(value: unknown): MergedContents {
  if (value instanceof Map && [...value].every(([key, last]) => typeof key === 'string' && Number.isSafeInteger(last)))
    return value as MergedContents;
  throw new NotDecodable('malformed ancestry of a state');
}

/** Checks names that another member has sent. Throws {@link NotDecodable}. */
export function asNames(value: unknown): readonly string[] {
  if (Array.isArray(value) && value.every((name) => typeof name === 'string')) return value;
  throw new NotDecodable('malformed names of members');
}
