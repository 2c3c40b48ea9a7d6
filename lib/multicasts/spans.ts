/**
 * NAK timers for a sender with a long round trip (W7).
 *
 * A whole window is in flight within one round trip, so the stream has several gaps of different ages. A receiver
 * checks the stream many times per round trip. The seqnos that have appeared since the last check form a *span*, which
 * has its own timer. So a new gap does not wait for the repair of an older one, and no NAK is repeated while its answer
 * is in flight.
 */
import type { Millis, Seqno } from '../ids.js';
import { pollsPerRoundTrip, overtakingShare, spansMax, stallRoundTrips } from '../limits.js';
import { type Span, type Stream, missing } from './stream.js';

/**
 * Looks at a stream that lacks something, and returns the spans whose gaps have to be requested now.
 *
 * `shown` is how far the sender itself has shown its stream. The ack vectors of others may tell of more. But their
 * paths may be quicker, so that counts only if the sender shows nothing for long.
 */
export function dueSpans(stream: Stream, shown: Seqno, roundTrip: Millis, now: Millis): Span[] {
  stream.nakAt = now + roundTrip / pollsPerRoundTrip;
  if (shown > stream.received) stream.rumouredAt = Infinity;
  else stream.rumouredAt = Math.min(stream.rumouredAt, now);
  const to = now >= stream.rumouredAt + stallRoundTrips * roundTrip ? stream.known : shown;
  const from = Math.max(stream.received, stream.spans.at(-1)?.to ?? 0) + 1;
  if (from <= to && stream.spans.length < spansMax) {
    stream.spans.push({ from, to, askAt: now + overtakingShare * roundTrip, tries: 0 });
  }
  stream.spans = stream.spans.filter((span) => narrow(stream, span));
  return stream.spans.filter(({ askAt }) => now >= askAt);
}

/** Moves the start of a span to its first gap. False if it has none. */
function narrow(stream: Stream, span: Span): boolean {
  const [gap] = missing(stream, span.to, 1, span.from);
  if (!gap) return false;
  if (gap.from > span.from) span.tries = 0;
  span.from = gap.from;
  return true;
}
