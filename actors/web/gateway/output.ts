/** The heads and bodies of answers, which all mounts share. */
import type { Outcome } from './exchange.js';

const privateHeaders = { 'cache-control': 'no-store, no-transform', 'x-content-type-options': 'nosniff' } as const;

/** The headers of server-sent events. */
export const streamHeaders = { ...privateHeaders, 'content-type': 'text/event-stream', 'x-accel-buffering': 'no' };

/** An answer that is known at once. */
export interface Answer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly text: string | undefined;
}

/** How HTTP tells an outcome. */
export function answerOf(outcome: Outcome): Answer {
  if (outcome === undefined) return { status: 204, headers: privateHeaders, text: undefined };
  const isResult = typeof outcome === 'string';
  const status = isResult ? 200 : outcome.status;
  const text = isResult ? outcome : JSON.stringify(outcome);
  const headers: Record<string, string> = {
    'content-type': isResult ? 'application/json' : 'application/problem+json',
    'content-length': String(Buffer.byteLength(text)),
    ...privateHeaders,
  };
  if (status === 429 || status === 503) headers['retry-after'] = '1';
  return { status, headers, text };
}
