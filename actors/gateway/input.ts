/** Reads and checks what a client sends. Each function throws a {@link Problem}. */
import type { IncomingMessage } from 'node:http';
import { inspect } from 'node:util';
import type { StandardSchemaV1 } from '@standard-schema/spec';
import { isWellFormed } from '../common/checks.js';
import type { Limits, Share } from './budget.js';
import { Problem, quoted } from './problem.js';

const utf8 = new TextDecoder('utf-8', { fatal: true });
const issuesShownMax = 10;

/** The array in a request's body. An empty body stands for an empty one. */
export async function arrayIn(request: IncomingMessage, limits: Limits, share: Share): Promise<unknown[]> {
  const { 'content-length': length, 'transfer-encoding': coding } = request.headers;
  if (coding === undefined && Number(length) === 0) return [];
  const admit = (): void => admitBody(request, limits, share);
  // in HTTP/2 no header need announce a body
  const isAnnounced = (length ?? coding) !== undefined;
  if (isAnnounced || request.readableDidRead) admit();
  if (!request.readableEnded)
    return checkedArray(parsed(await bytesOf(request, limits, isAnnounced ? undefined : admit)), limits.depthMax);
  if (request.aborted) throw tooSlow(limits);
  // a middleware has read it
  const { body } = request as { body?: unknown };
  if (!isAnnounced && !request.readableDidRead && !Array.isArray(body)) return [];
  return checkedArray(body instanceof Uint8Array ? parsed(body) : body, limits.depthMax);
}

function admitBody({ headers }: IncomingMessage, limits: Limits, share: Share): void {
  const { 'content-length': length, 'content-type': type = '', 'content-encoding': coding = 'identity' } = headers;
  if (!/^application\/json\s*(;|$)/i.test(type) || coding !== 'identity')
    throw new Problem('not-json', `send plain JSON with 'Content-Type: application/json', not ${quoted(type)}`);
  if (Number(length) > limits.bodyBytesMax) throw tooLarge(limits);
  share.take('bytes', Number(length ?? Math.min(limits.bodyBytesMax, limits.bytesMax / 4)));
}

function tooSlow({ bodyMillis }: Limits): Problem {
  return new Problem('too-slow', `a body must arrive within ${bodyMillis} ms`);
}

function tooLarge({ bodyBytesMax }: Limits): Problem {
  return new Problem('too-large', `a body may have ${bodyBytesMax} bytes`);
}

/** `admit` is called before the first byte is kept. */
function bytesOf(request: IncomingMessage, limits: Limits, admit: (() => void) | undefined): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    // one buffer, since a list would grow with the number of packets
    let bytes = Buffer.alloc(0);
    let length = 0;
    const take = (given: Buffer | string): void => {
      // a middleware may have set an encoding
      const chunk = typeof given === 'string' ? Buffer.from(given, request.readableEncoding ?? 'utf8') : given;
      try {
        if (length === 0 && chunk.length > 0) admit?.();
      } catch (problem) {
        return end(problem as Problem);
      }
      if (length + chunk.length > limits.bodyBytesMax) return end(tooLarge(limits));
      if (length + chunk.length > bytes.length)
        bytes = Buffer.concat([bytes], Math.max(2 * length, length + chunk.length));
      length += chunk.copy(bytes, length);
    };
    const end = (problem?: Problem): void => {
      clearTimeout(timer);
      request.off('data', take);
      if (problem) reject(problem);
      // HTTP/2 ends the body of a cancelled request as if it were whole
      else if (request.aborted) reject(tooSlow(limits));
      else resolve(bytes.subarray(0, length));
    };
    const late = (): void => end(tooSlow(limits));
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
      // the array may be of a class with a `map` and a `toJSON` of its own
      const issues = Array.from(result.issues)
        .slice(0, issuesShownMax)
        .map(({ message, path }) => ({
          path: [index, ...Array.from(path ?? [], stepOf)],
          message: textOf(message).slice(0, 200),
        }));
      throw new Problem('invalid', `argument ${issues[0]?.path.join('.') ?? index}: ${issues[0]?.message ?? ''}`, {
        issues,
      });
    }
    values.push(result.value);
  }
  return values;
}

/** A step of an issue's path, in a form that JSON has. The key of a map may be any value. */
function stepOf(step: unknown): string | number {
  const key = typeof step === 'object' && step !== null && 'key' in step ? step.key : step;
  return typeof key === 'number' ? key : textOf(key);
}

function textOf(value: unknown): string {
  if (typeof value === 'bigint') return String(value);
  return typeof value === 'string' ? value : inspect(value, { depth: -1 });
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
