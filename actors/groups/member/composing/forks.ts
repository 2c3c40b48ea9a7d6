/**
 * Handles a fork in the history of a group that sends (the *source*). If it recovers from an older replica, it may have
 * other sends under the sequence numbers that its lost replicas have used (rule M10). The target would drop them as
 * duplicates. So the target remembers, in *spans*, from which view of the source each send came. The source's relay
 * (relay.ts) compares those with its own sends before it transmits any from before the recovery.
 *
 * Sends that were transmitted in a view which the older replica had are common to both histories, and those that were
 * made later are not. That leaves the few which were unconfirmed at a view change. The target keeps a checksum of each.
 */
import { createHash } from 'node:crypto';
import { spansKept } from '../../../../lib/limits.js';
import { blocksOf, isCount, prefixBytes } from '../../../storage/codec/send-batch.js';
import { messageAt } from '../../../storage/codec/trace-context.js';
import type { SendLog } from '../../queues/send-log.js';
import type { SendProgress } from '../../host/replica/effect-state.js';
import type { BatchCursor, Span } from '../../host/replica/system-state.js';

/** The most sends that one reply describes: a *page*. */
const pageSends = 4096;

/** Stands for the checksum of a send that `accept` has refused. It matches any send, so that none is retransmitted. */
const refused = 0;

function checksumOf(payload: Uint8Array): number {
  if (payload.length === prefixBytes) return refused;
  const message = payload.subarray(messageAt(payload, prefixBytes, payload.length));
  return 1 + createHash('sha256').update(message).digest().readUIntBE(0, 6);
}

/** At the target: notes where the counter's next send comes from. */
export function noteOrigin({ counter, origin, inherited }: BatchCursor, item?: { readonly payload: Uint8Array }): void {
  const { spans } = counter;
  const number = counter.last + 1;
  const hasChecksum = item !== undefined && number <= inherited;
  const last = spans.at(-1);
  if (last?.[0] !== origin || (hasChecksum && last[1] + last[2].length !== number)) spans.push([origin, number, []]);
  if (hasChecksum) spans.at(-1)?.[2].push(checksumOf(item.payload));
  if (spans.length > spansKept) spans.splice(0, 2, [(spans[1] as Span)[0], 1, []]);
}

/** At the target: what it knows of one page of sends, from this number on. */
export function spansFrom(spans: readonly Span[], from: number): Span[] {
  return spans.map(([origin, first, checksums]) => [
    origin,
    Math.max(first, from),
    checksums.slice(Math.max(0, from - first), Math.max(0, from + pageSends - first)),
  ]);
}

/** True for a list of spans. */
export function areSpans(said: unknown): said is Span[] {
  return Array.isArray(said) && said.every((span) => Array.isArray(span) && isCount(span[1]) && Array.isArray(span[2]));
}

/**
 * At the relay: takes that page from a target whose counter is at `taken`. Returns the number up to which the target
 * has this log's own sends. Notes in the link which of the next ones it lacks, and whether the comparison is over.
 */
export function compare(log: SendLog, link: SendProgress, taken: number, spans: readonly Span[]): number {
  const from = link.confirmed;
  const to = Math.min(taken, log.last);
  const payloads = blocksOf(log.after(from, Math.min(to, from + pageSends), Infinity).bytes);
  const isCommon = (number: number): boolean => {
    const [origin, first, checksums] = spans.findLast((span) => span[1] <= number) ?? [0, 0, []];
    if (origin === log.end?.successor || (typeof origin === 'number' && origin <= (log.end?.view ?? 0))) return true;
    const checksum = checksums[number - first];
    return checksum === refused || checksum === checksumOf(payloads[number - from - 1] as Uint8Array);
  };
  let common = from;
  while (common < from + payloads.length && isCommon(common + 1)) common++;
  for (link.displaced = common; link.displaced < from + payloads.length && !isCommon(link.displaced + 1);)
    link.displaced++;
  link.isCompared = common >= to;
  return common;
}
