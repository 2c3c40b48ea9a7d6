/** Reads and checks what a client sends. Each function throws a {@link Problem}. */
import type { IncomingMessage } from 'node:http';
import type { StandardSchemaV1 } from '@standard-schema/spec';
import { isWellFormed } from '../common/checks.js';
import type { Limits, Share } from './budget.js';
import { Problem, quoted } from './problem.js';

const utf8 = new TextDecoder('utf-8', { fatal: true });
const issuesShownMax = 10;

/** The array in a request's body. An empty body stands for an empty one. */
export async function arrayIn(request: IncomingMessage, limits: Limits, share: Share): Promise<unknown[]> {
  const { 'content-length': length, 'transfer-encoding': coding, 'content-type': type = '' } = request.headers;
  if (coding === undefined && Number(length ?? 0) === 0) return [];
  if (!/^application\/json\s*(;|$)/i.test(type) || (request.headers['content-encoding'] ?? 'identity') !== 'identity')
    throw new Problem('not-json', `send plain JSON with 'Content-Type: application/json', not ${quoted(type)}`);
  if (Number(length) > limits.bodyBytesMax) throw tooLarge(limits);
  share.take('bytes', Number(length ?? Math.min(limits.bodyBytesMax, limits.bytesMax / 4)));
  // a middleware may have read it
  const body = request.readableEnded ? (request as { body?: unknown }).body : await bytesOf(request, limits);
  return checkedArray(body instanceof Uint8Array ? parsed(body) : body, limits.depthMax);
}

function tooLarge({ bodyBytesMax }: Limits): Problem {
  return new Problem('too-large', `a body may have ${bodyBytesMax} bytes`);
}

function bytesOf(request: IncomingMessage, limits: Limits): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    // one buffer, since a list would grow with the number of packets
    let [bytes, length] = [Buffer.alloc(0), 0];
    const take = (chunk: Buffer): void => {
      if (length + chunk.length > limits.bodyBytesMax) return end(tooLarge(limits));
      if (length + chunk.length > bytes.length)
        bytes = Buffer.concat([bytes], Math.max(2 * length, length + chunk.length));
      length += chunk.copy(bytes, length);
    };
    const end = (problem?: Problem): void => {
      clearTimeout(timer);
      request.off('data', take);
      if (problem) reject(problem);
      else resolve(bytes.subarray(0, length));
    };
    const late = (): void => end(new Problem('too-slow', `a body must arrive within ${limits.bodyMillis} ms`));
    const timer = setTimeout(late, request.destroyed ? 0 : Math.min(limits.bodyMillis, 2 ** 31 - 1));
    request.on('data', take).once('end', end).once('error', late);
  });
}

/** The JSON in UTF-8 bytes, which may begin with a byte order mark. */
export function parsed(bytes: Uint8Array): unknown {
  try {
    return bytes.length === 0 ? [] : JSON.parse(utf8.decode(bytes));
  } catch (error) {
    throw new Problem('bad-request', `the body is not JSON in UTF-8: ${(error as Error).message.slice(0, 200)}`);
  }
}

/** Refuses what could exhaust the stack, pollute a prototype or not be stored. */
export function checkedArray(body: unknown, depthMax: number): unknown[] {
  if (!Array.isArray(body)) throw new Problem('bad-request', 'the body must be an array, such as [10, "tea"]');
  const open: [value: unknown, depth: number][] = [[body, 1]];
  for (const [value, depth] of open) {
    if (typeof value === 'string' && !isWellFormed(value))
      throw new Problem('bad-request', `${quoted(value)} has half of a surrogate pair`);
    if (typeof value !== 'object' || value === null) continue;
    if (depth > depthMax) throw new Problem('bad-request', `a body may be nested ${depthMax} deep`);
    for (const [name, part] of Object.entries(value)) {
      if (name === '__proto__' || (name === 'constructor' && typeof part === 'object') || !isWellFormed(name))
        throw new Problem('bad-request', `no field may be ${quoted(name)}`);
      open.push([part, depth + 1]);
    }
  }
  return body;
}

/** The arguments as their schemas give them back. */
export async function validated(schemas: readonly StandardSchemaV1[], args: readonly unknown[]): Promise<unknown[]> {
  if (args.length > schemas.length)
    throw new Problem('invalid', `this method takes ${schemas.length} arguments, not ${args.length}`);
  const values: unknown[] = [];
  for (const [index, schema] of schemas.entries()) {
    const result = await schema['~standard'].validate(args[index]);
    if (result.issues) {
      const issues = result.issues.slice(0, issuesShownMax).map(({ message, path = [] }) => ({
        path: [index, ...path.map((step) => (typeof step === 'object' ? step.key : step))],
        message: message.slice(0, 200),
      }));
      throw new Problem('invalid', `argument ${issues[0]?.path.join('.') ?? index}: ${issues[0]?.message ?? ''}`, {
        issues,
      });
    }
    values.push(result.value);
  }
  return values;
}

/** The values of a query's parameter. Unlike `URLSearchParams`, this takes no bad byte for another character. */
export function valuesIn(query: string, name: string): string[] {
  const pairs = query.split('&').filter((pair) => pair.startsWith(`${name}=`));
  try {
    return pairs.map((pair) => decodeURIComponent(pair.slice(name.length + 1).replaceAll('+', ' ')));
  } catch {
    throw new Problem('bad-request', `${quoted(query)} is not percent-encoded UTF-8`);
  }
}

/** The key in a header `Idempotency-Key`, with or without its quotes. */
export function idempotencyKeyIn(header: string | string[] | undefined): string | undefined {
  if (header === undefined) return undefined;
  const key = String(header).replace(/^"(.*)"$/, '$1');
  if (key.length > 0 && key.length <= 255) return key;
  throw new Problem('bad-request', `an Idempotency-Key has 1 to 255 characters, not ${key.length}`);
}
