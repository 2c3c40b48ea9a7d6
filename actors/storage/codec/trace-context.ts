/**
 * The trace context of a message, which travels with it: the content of W3C's `traceparent` in 25 bytes (trace, span,
 * flags), before the message itself. Only messages that are sent within a span have it. The vendor's part,
 * `tracestate`, is not sent, because its size has no limit.
 *
 * The core does not know about it. Members without telemetry skip it, and contacts of clients pass it on.
 */
import { concat } from '../../../lib/wire/bytes.js';
import { NotDecodable } from './errors.js';
import { kindTraced } from './internal.js';
import { FirstByte } from './wire-format.js';

/** Trace (16 bytes), span (8), flags (1). */
export const contextBytes = 25;
/** The bytes that a context adds to a message. A marker and a kind come first. */
export const tracedBytes = 2 + contextBytes;

/** A message with its trace context; without it if the message would then exceed the limit. */
export function contextIfFits(context: Uint8Array, message: Uint8Array, bytesMax: number): Uint8Array {
  if (message.length + tracedBytes > bytesMax) return message;
  return concat([Uint8Array.of(FirstByte.internal, kindTraced), context, message]);
}

/** True if a message with a trace context, well-formed or not, begins at `start`. */
export function isTraced(bytes: Uint8Array, start: number): boolean {
  return bytes[start] === FirstByte.internal && bytes[start + 1] === kindTraced;
}

/** The place in `[start, end)` where the message itself begins. Throws {@link NotDecodable} if there is none. */
export function messageAt(bytes: Uint8Array, start: number, end: number): number {
  if (!isTraced(bytes, start)) return start;
  const at = start + tracedBytes;
  if (at >= end || isTraced(bytes, at)) throw new NotDecodable('a trace without a message');
  return at;
}

/** A copy of the trace context of the message that begins at `start`. */
export function contextAt(bytes: Uint8Array, start: number): Uint8Array {
  return bytes.slice(start + 2, start + tracedBytes);
}
