/** Writes whole answers. */
import type { ServerResponse } from 'node:http';
import { Problem } from './problem.js';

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
