/** Reads and checks what a client sends. Each function throws a {@link Problem}. */
import { inspect } from 'node:util';
import type { StandardSchemaV1 } from '@standard-schema/spec';
import { bodyOf, tooLarge } from './body.js';
import type { Limits, Share } from './budget.js';
import type { Exchange, Visit } from './exchange.js';
import { Problem, quoted } from './problem.js';

const utf8 = new TextDecoder('utf-8', { fatal: true });
const issuesShownMax = 10;
const idempotencyKeyLengthMax = 255;
/** JSON may take six bytes for each of a key's 4,096 characters. Its quotes and a comma follow. */
const keyBytesMax = 6 * 4096 + 3;
const quote = 0x22;
const backslash = 0x5c;
const comma = 0x2c;
const bracket = 0x5b;
const brace = 0x7b;

/** Learns of a number that JSON has changed. */
type OnChanged = (what: string) => void;

/** The key of a request, and its arguments. */
export interface Addressed {
  readonly key: string | undefined;
  /** Reads the body, unless the key was in it. An empty body stands for no arguments. Call it once. */
  readonly args: () => Promise<unknown[]>;
}

/** Finds the key in the query, or with `key-in-body` as the first item of the body. */
export async function addressedIn(
  { exchange, share }: Visit,
  limits: Limits,
  onChanged?: OnChanged,
): Promise<Addressed> {
  const { bodyBytesMax } = limits;
  const keys = valuesIn(exchange.query, 'key');
  const isInBody = hasKeyInBody(exchange.query);
  if (keys.length > (isInBody ? 0 : 1)) throw new Problem('bad-request', 'give one key');
  if (!isInBody)
    return {
      key: keys[0],
      args: async () => arrayOf(await bodyOf(exchange, limits, share, bodyBytesMax), limits, onChanged),
    };
  const [key, ...args] = keyedArrayOf(
    await bodyOf(exchange, limits, share, bodyBytesMax + keyBytesMax),
    limits,
    onChanged,
  );
  return { key, args: async () => args };
}

/** True for a query with `key-in-body`. A framework may have added an equals sign. */
export function hasKeyInBody(query: string): boolean {
  return /(^|&)key-in-body=?(&|$)/.test(query);
}

/** The array in a body that begins with a key. The key does not count towards `bodyBytesMax`. */
export function keyedArrayOf(body: unknown, limits: Limits, onChanged?: OnChanged): [key: string, ...args: unknown[]] {
  const items = arrayOf(body, limits, onChanged);
  if (typeof items[0] !== 'string')
    throw new Problem('bad-request', 'with key-in-body, the body must begin with the key, such as ["vase", 10]');
  if (body instanceof Uint8Array) {
    const opening = body.indexOf(quote);
    const keyBytes = closingQuote(body, opening) - opening + '",'.length;
    if (body.length - keyBytes > limits.bodyBytesMax) throw tooLarge(limits.bodyBytesMax);
  }
  return items as [string, ...unknown[]];
}

function arrayOf(body: unknown, { depthMax }: Limits, onChanged?: OnChanged): unknown[] {
  return checkedArray(body instanceof Uint8Array ? parsed(body) : body, depthMax, onChanged);
}

/** The strings in a body of up to `bytesMax`. Above `bodyBytesMax` it may have only `subscriptionsMax` of them. */
export async function pathsIn(exchange: Exchange, limits: Limits, share: Share, bytesMax: number): Promise<string[]> {
  return pathsOf(await bodyOf(exchange, limits, share, bytesMax), limits);
}

/** The same for a body that has been read. */
export function pathsOf(body: unknown, limits: Limits): string[] {
  if (body instanceof Uint8Array && body.length > limits.bodyBytesMax) checkFlat(body, limits);
  const paths = arrayOf(body, limits);
  if (paths.every((each) => typeof each === 'string')) return paths;
  throw notPaths();
}

function notPaths(): Problem {
  return new Problem('bad-request', 'name what to watch in an array of strings, such as ["auctions/vase"]');
}

/** Parsed, a megabyte of brackets or of short items would take many. */
function checkFlat(bytes: Uint8Array, { subscriptionsMax }: Limits): void {
  let arrays = 0;
  let items = 1;
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at];
    if (byte === quote) at = closingQuote(bytes, at);
    else if (byte === brace || (byte === bracket && ++arrays > 1)) throw notPaths();
    else if (byte === comma && ++items > subscriptionsMax)
      throw new Problem('too-many', `a client may have ${subscriptionsMax} subscriptions`, { subscriptionsMax });
  }
}

/** Where a string in JSON ends. Beyond the bytes if it does not. */
function closingQuote(bytes: Uint8Array, opening: number): number {
  let at = opening + 1;
  while (at < bytes.length && bytes[at] !== quote) at += bytes[at] === backslash ? 2 : 1;
  return at;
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
export function checkedArray(body: unknown, depthMax: number, onChanged?: OnChanged): unknown[] {
  if (!Array.isArray(body)) throw new Problem('bad-request', 'the body must be an array, such as [10, "tea"]');
  const open: [value: unknown, depth: number][] = [[body, 1]];
  for (const [value, depth] of open) {
    if (typeof value === 'string' && !value.isWellFormed())
      throw new Problem('bad-request', `${quoted(value)} has half of a surrogate pair`);
    if (typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER)
      onChanged?.('an integer beyond 2^53 in the arguments');
    if (typeof value !== 'object' || value === null) continue;
    if (depth > depthMax) throw new Problem('bad-request', `a body may be nested ${depthMax} deep`);
    for (const [name, part] of Object.entries(value)) {
      if (name === '__proto__' || (name === 'constructor' && typeof part === 'object') || !name.isWellFormed())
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
  if (!query.includes(name)) return [];
  const pairs = query.split('&').filter((pair) => pair.startsWith(`${name}=`));
  try {
    return pairs.map((pair) => decodeURIComponent(pair.slice(name.length + 1).replaceAll('+', ' ')));
  } catch {
    throw new Problem('bad-request', `${quoted(query)} is not percent-encoded UTF-8`);
  }
}

/** The key in a header `Idempotency-Key`, with or without its quotes. A percent-encoded character counts as one. */
export function idempotencyKeyIn(header: string | undefined): string | undefined {
  if (header === undefined) return undefined;
  const key = /^".*"$/.test(header) ? header.slice(1, -1) : header;
  if (key.length > 0 && key.length <= idempotencyKeyLengthMax) return key;
  const plain = decodedIfValid(key);
  const { length } = Array.from(plain);
  // no header has a line break, so this equals no key that was short enough as it came
  if (length > 0 && length <= idempotencyKeyLengthMax) return `\n${plain}`;
  throw new Problem('bad-request', `an Idempotency-Key has 1 to ${idempotencyKeyLengthMax} characters, not ${length}`);
}

/** A text without its percent-encoding, or as it is if that is malformed. */
export function decodedIfValid(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/** The parts before and after the first slash. */
export function split(path: string): [first: string, rest?: string] {
  const slash = path.indexOf('/');
  return slash < 0 ? [path] : [path.slice(0, slash), path.slice(slash + 1)];
}
