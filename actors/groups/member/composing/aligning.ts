/**
 * Keeps the sequence numbers of `ctx.send` equal at replicas whose functions differ (rule U6). A target deduplicates by
 * number, so it would apply a send twice if the next relay (relay.ts) or a log replay numbered the sends differently.
 *
 * So the relay's marker multicast lists the *tags* of the sends that it releases. A tag is a short hash of the message,
 * together with its *cause*: the position of the message whose call made the send. A replica with other sends gives
 * each number to its own send with the same cause, drops what is left over, and leaves a number empty if it has none.
 */
import { blocksOf, isCount, prefixBytes } from '../../../storage/codec/send-batch.js';
import { causeIn, SendLog, tagOf } from '../../queues/send-log.js';
import type { SystemState } from '../../host/replica/system-state.js';

/**
 * The sends after the number `after` that positions up to `position` have caused. Tags count backwards from the end of
 * that position, which keeps them short. The epoch is the present one by default.
 */
export type Listing = readonly [target: string, after: number, position: number, tags: number[], epoch?: string];

/**
 * Picks about `most` of a log's next sends, never splitting those of one cause. Returns the number of the last, and
 * their listing if they have tags.
 */
export function listingOf(
  { epoch }: Pick<SystemState, 'epoch'>,
  [target, log]: readonly [string, SendLog],
  after: number,
  position: number,
  most: number,
): [last: number, listing?: Listing] {
  const whole = after + most < log.last ? causeIn(log.tagAt(after + most + 1)) - 1 : causeIn(log.tagAt(log.last));
  const cause = Math.max(whole, causeIn(log.tagAt(after + 1)));
  // positions may begin anew with an epoch
  const end = log.end ? cause : Math.min(position, cause);
  const tags = log.tagsAfter(after, end).map((tag) => tagOf(end + 1, 0) - tag);
  const listing: Listing = log.epoch === epoch ? [target, after, end, tags] : [target, after, end, tags, log.epoch];
  return log.tagAt(after + 1) === 0 || tags.length === 0 ? [after + tags.length] : [after + tags.length, listing];
}

/** The last position, up to the given one, whose sends are all confirmed once these confirmations count. */
export function settledAt(
  systemState: SystemState,
  confirmed: readonly (readonly [string, string, number])[],
  position: number,
): number {
  const numbers = new Map(confirmed.map(([target, , number]) => [target, number]));
  for (const [target, logs] of systemState.outboxes)
    for (const log of logs) {
      if (log.epoch !== systemState.epoch) return 0;
      const next = (numbers.get(target) ?? log.confirmed) + 1;
      if (next <= log.last) position = Math.min(position, causeIn(log.tagAt(next)) - 1);
    }
  return position;
}

/** Drops this replica's sends up to a position for which the relay has no unconfirmed sends. Returns their causes. */
export function dropUnlisted(systemState: SystemState, settled: number): number[] {
  return [...systemState.outboxes].flatMap(([target, [log]]) => {
    if (log?.epoch !== systemState.epoch) return [];
    const position = align(systemState, [target, log.confirmed, settled, []]);
    if (log.count === 0) systemState.outboxes.delete(target);
    return position ?? [];
  });
}

/** True for a listing. */
export function isListing(row: unknown): row is Listing {
  const [target, after, position, tags] = Array.isArray(row) ? (row as unknown[]) : [];
  return (
    typeof target === 'string' &&
    isCount(after) &&
    isCount(position) &&
    Array.isArray(tags) &&
    tags.length > 0 &&
    tags.every(isCount)
  );
}

/**
 * Takes over the relay's epoch. The first epoch begins with the first send or timer, so a replica whose function
 * differs may have named it differently.
 */
export function adoptEpoch(systemState: SystemState, epoch: unknown): void {
  if (typeof epoch !== 'string' || epoch === systemState.epoch) return;
  for (const log of [...systemState.outboxes.values()].flat()) if (log.epoch === systemState.epoch) log.epoch = epoch;
  systemState.epoch = epoch;
}

/** Makes a log fit the relay's listing. Returns the position of the first send that did not. */
export function align(
  systemState: SystemState,
  [target, after, position, listed, epoch = systemState.epoch]: Listing,
): number | undefined {
  const logs = systemState.outboxes.get(target) ?? [];
  const known = logs.find((each) => each.epoch === epoch);
  const log = known ?? new SendLog(epoch, after);
  if (known ? after < log.confirmed || after > log.last : epoch !== systemState.epoch) return undefined;
  const [own, base] = [log.tagsAfter(after, position), tagOf(position + 1, 0)];
  const first = listed.findIndex((tag, i) => base - tag !== own[i]);
  if (own[0] === 0 || (first < 0 && own.length === listed.length)) return undefined;
  const tags = listed.map((tag) => base - tag);
  const { count, weight } = log;
  const { bytes } = log.after(after, after + own.length, Infinity);
  const sends = blocksOf(bytes).map((payload, i) => ({ tag: own[i] ?? 0, message: payload.subarray(prefixBytes) }));
  log.replace(after, own.length, paired(tags, sends));
  systemState.unconfirmed += log.count - count;
  systemState.unconfirmedWeight += log.weight - weight;
  if (epoch === systemState.epoch) systemState.numbers.set(target, log.last);
  if (!known) systemState.outboxes.set(target, [...logs, log]);
  return causeIn(first < 0 ? (own[tags.length] ?? 0) : Math.min(tags[first] ?? 0, own[first] ?? Infinity));
}

interface Send {
  readonly tag: number;
  readonly message: Uint8Array;
}

/**
 * Picks one of this replica's sends for each tag: one with that tag, or else an unambiguous one with the same cause.
 */
function paired(tags: readonly number[], own: readonly Send[]): Send[] {
  const slots = tags.map((tag): { tag: number; send?: Send | undefined } => ({ tag }));
  const used = new Set<Send | undefined>();
  // hashes are short and may collide, so sends whose next send matches too are paired first
  for (const ahead of [1, 0]) {
    const keyOf = (all: readonly { tag: number }[], i: number) => [all[i]?.tag, all[i + ahead]?.tag].join();
    const free = own.flatMap((send, i) => (used.has(send) ? [] : { send, key: keyOf(own, i) }));
    const equal = Map.groupBy(free.reverse(), ({ key }) => key);
    for (const [i, slot] of slots.entries()) used.add((slot.send ??= equal.get(keyOf(slots, i))?.pop()?.send));
  }
  const spare = Map.groupBy(
    own.filter((send) => !used.has(send)),
    ({ tag }) => causeIn(tag),
  );
  for (const [cause, open] of Map.groupBy(
    slots.filter(({ send }) => !send),
    ({ tag }) => causeIn(tag),
  )) {
    const sends = spare.get(cause) ?? [];
    if (open.length === 1 || open.length === sends.length) for (const [i, slot] of open.entries()) slot.send = sends[i];
  }
  return slots.map(({ tag, send }) => ({ tag, message: send?.message ?? new Uint8Array(0) }));
}
