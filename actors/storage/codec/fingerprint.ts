/**
 * Quick 32-bit fingerprints of the parts of a state. Each takes a bounded time, whatever the size of the state. They
 * ignore what a transfer may change: the order of keys, and the kind of byte array. Logs keep them, so they never change.
 */
import { types } from 'node:util';
import { crc32 } from 'node:zlib';

/** Leads from a state to one of its parts: by keys, indexes, or the numbers of slices of a long text or byte array. */
export type Path = readonly Step[];
type Step = string | number;

/** A part with its fingerprint, and the work that this has taken: about one unit for each value. */
export type Print = readonly [path: Path, hash: number, work: number];

/** A part that takes more work is *large*. Its own fingerprint covers only its size. */
const workMax = 256;
const sliceLength = 4096;
const unitLength = 32;
const depthMax = 32;

/** A mark on users' objects that have too many keys to list them for a fingerprint. */
const wide = new WeakSet<object>();
const keysMax = 4096;
/** The work that is left for the present fingerprint, and whether it lists all keys nevertheless. */
let left = 0;
let isExact = false;

/** Adds a whole number to a hash. */
export function mixed(hash: number, more: number): number {
  const product = Math.imul(hash ^ more, 0x9e3779b1);
  return ((product ^ (product >>> 15)) + 0x7f4a7c15) | 0;
}

/** The hash of a text. */
export function hashOfText(text: string, hash = 1): number {
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  return mixed(hash, text.length);
}

/** The hash of the bytes from `start` on. */
export function hashOfBytes(bytes: Uint8Array, start = 0): number {
  if (bytes.length - start > 128) return crc32(bytes.subarray(start)) | 0;
  let hash = 2;
  for (let i = start; i < bytes.length; i++) hash = Math.imul(hash ^ (bytes[i] as number), 0x01000193);
  return mixed(hash, bytes.length - start);
}

function sequenceOf(value: unknown): string | Uint8Array | undefined {
  if (typeof value === 'string') return value;
  if (ArrayBuffer.isView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
  return types.isArrayBuffer(value) ? new Uint8Array(value) : undefined;
}

/** True for a plain object of any realm. */
function isRecord(value: unknown): value is Record<Step, unknown> {
  if (typeof value !== 'object' || value === null) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null || Object.getPrototypeOf(prototype) === null;
}

function hashOf(value: unknown): number {
  if (--left < 0) return 0;
  if (typeof value === 'number') return (value | 0) === value ? mixed(3, value) : hashOfText(String(value), 4);
  if (isRecord(value)) return hashOfRecord(value);
  if (Array.isArray(value)) return hashOfEntries(5, value.entries());
  if (typeof value !== 'string' && Object(value) !== value) return hashOfText(String(value), 6);
  const sequence = sequenceOf(value);
  if (sequence === undefined) return hashOfInstance(value);
  if ((left -= Math.floor(sequence.length / unitLength)) < 0) return 0;
  return typeof sequence === 'string' ? hashOfText(sequence) : hashOfBytes(sequence);
}

function hashOfRecord(record: Record<Step, unknown>): number {
  if (!isExact && wide.has(record)) return (left = -Infinity);
  const keys = Object.keys(record);
  if (keys.length > keysMax) wide.add(record);
  let sum = 7;
  for (const key of keys) {
    sum = (sum + mixed(mixed(0, hashOf(key)), hashOf(record[key]))) | 0;
    if (left < 0) break;
  }
  return sum;
}

/** Refs, and what no message can hold, all look alike. */
function hashOfInstance(value: unknown): number {
  if (types.isMap(value) || types.isSet(value)) return hashOfEntries(8, value.entries());
  return types.isDate(value) ? mixed(9, hashOf(value.getTime())) : 10;
}

function hashOfEntries(sum: number, entries: Iterable<readonly [unknown, unknown]>): number {
  for (const [key, item] of entries) {
    sum = (sum + mixed(mixed(0, hashOf(key)), hashOf(item))) | 0;
    if (left < 0) break;
  }
  return sum;
}

/** The number of a value's parts; undefined for a plain object. */
function countOf(value: unknown): number | undefined {
  if (Array.isArray(value)) return value.length;
  if (types.isMap(value) || types.isSet(value)) return value.size;
  const sequence = sequenceOf(value);
  return sequence === undefined ? undefined : Math.ceil(sequence.length / sliceLength);
}

function stepsOf(value: unknown): Iterable<unknown> {
  if (isRecord(value)) return Object.keys(value);
  if (Array.isArray(value) || types.isMap(value) || types.isSet(value)) return value.keys();
  return Array.from({ length: countOf(value) ?? 0 }).keys();
}

const absent = Symbol('absent');

function partOf(value: unknown, step: Step): unknown {
  if (types.isMap(value) || types.isSet(value)) {
    const key = value.has(step) || !/^-?\d+n$/.test(String(step)) ? step : BigInt(String(step).slice(0, -1));
    return value.has(key) ? !types.isMap(value) || value.get(key) : absent;
  }
  if (Array.isArray(value)) return typeof step === 'number' && step < value.length ? value[step] : absent;
  if (isRecord(value)) return Object.hasOwn(value, step) ? value[step] : absent;
  return typeof step === 'number'
    ? (sequenceOf(value)?.slice(step * sliceLength, (step + 1) * sliceLength) ?? absent)
    : absent;
}

/** The fingerprint of the part at this path. Throws as a getter of the state does. */
export function printAt(state: unknown, path: Path): Print {
  return printOf(path.reduce(partOf, state), path);
}

function printOf(value: unknown, path: Path, listsAll = false): Print {
  [left, isExact] = [workMax, listsAll];
  const hash = hashOf(value);
  if (left === -Infinity) return [path, -1, workMax];
  return left >= 0 ? [path, hash * 2, workMax - left] : [path, 2 * (countOf(value) ?? -1) + 1, workMax];
}

/** False if two fingerprints of one path prove a difference. Of a part with an object that was once wide, -1 says nothing. */
export function mayBeEqual(one: number, other: number): boolean {
  return one === other || one === -1 || other === -1;
}

/** True for a step of a path. */
export function isStep(step: unknown): step is Step {
  return typeof step === 'string' || Number.isFinite(step);
}

/**
 * The fingerprints that cover a state, each part before its whole. With `hints`, only a sample: of a long collection
 * the last part, and those whose keys are among the hints. No path leads to an entry whose key is an object, so only
 * `isAll` adds those.
 */
export function* printsOf(
  value: unknown,
  hints?: Iterable<unknown>,
  path: Path = [],
  isAll = false,
): Generator<Print, void> {
  const print = printOf(value, path, !hints);
  const isOpened =
    print[1] % 2 !== 0 ? path.length < depthMax : path.length === 0 && (isRecord(value) || types.isMap(value));
  for (const key of isOpened ? (hints ? sampleOf(value, hints) : stepsOf(value)) : []) {
    const step = typeof key === 'bigint' ? `${key}n` : key;
    const part = isStep(step) ? partOf(value, step) : absent;
    if (part !== absent) yield* printsOf(part, hints, [...path, step as Step], isAll);
    else if (isAll) yield* printsOf([key, types.isMap(value) && value.get(key)], hints, [...path, 0], isAll);
  }
  yield print;
}

function sampleOf(value: unknown, hints: Iterable<unknown>): Iterable<unknown> {
  if (!isRecord(value)) return [...hints, (countOf(value) ?? 0) - 1];
  const keys = wide.has(value) ? undefined : Object.keys(value);
  return keys && keys.length <= 32 ? keys : hints;
}

/** The fields of a message that may be keys of the state. */
export function hintsIn(message: unknown): unknown[] {
  const fields: unknown[] = Array.isArray(message) ? message : isRecord(message) ? Object.values(message) : [message];
  return fields.slice(0, 8).filter(isStep);
}
