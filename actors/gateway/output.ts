/** Writes values and whole answers. */
import type { ServerResponse } from 'node:http';
import { Problem } from './problem.js';

/** JSON that loses no map, set, bigint or bytes. Undefined becomes null. */
export function jsonOf(value: unknown): string {
  return (
    JSON.stringify(value, function (this: Record<string, unknown>, name, part: unknown) {
      if (typeof part !== 'object') return typeof part === 'bigint' ? String(part) : part;
      const original = this[name];
      if (original instanceof ArrayBuffer) return Buffer.from(original).toString('base64');
      if (original instanceof Uint8Array || original instanceof DataView)
        return Buffer.from(original.buffer, original.byteOffset, original.byteLength).toString('base64');
      if (part instanceof Promise) {
        part.catch(() => undefined);
        throw new TypeError('a promise has no JSON: watch must not be async');
      }
      return part instanceof Map || part instanceof Set || ArrayBuffer.isView(part)
        ? [...(part as Iterable<unknown>)]
        : part;
    }) ?? 'null'
  );
}

/** The headers of every answer. */
export const privateHeaders = {
  'cache-control': 'no-store, no-transform',
  'x-content-type-options': 'nosniff',
} as const;

/** Answers with a result in JSON, with none, or with a problem. */
export function answer(response: ServerResponse, outcome: string | undefined | Problem): void {
  if (outcome === undefined) return void response.writeHead(204, privateHeaders).end();
  const isProblem = outcome instanceof Problem;
  const [status, text] = isProblem ? [outcome.status, JSON.stringify(outcome)] : [200, outcome];
  if (status === 429 || status === 503) response.setHeader('retry-after', '1');
  // the server would otherwise read the rest of a body of any size
  const { complete, headers } = response.req;
  if (!complete && (headers['transfer-encoding'] ?? Number(headers['content-length'])))
    response.shouldKeepAlive = false;
  const type = isProblem ? 'application/problem+json' : 'application/json';
  response.writeHead(status, { ...privateHeaders, 'content-type': type, 'content-length': Buffer.byteLength(text) });
  response.end(text);
}
