/**
 * What a pool and its threads or processes say to each other. Values of the user cross as bytes of `node:v8`, since a
 * message to a thread would turn a `Buffer` into a `Uint8Array`.
 */
import { inspect, types } from 'node:util';
import { deserialize, serialize } from 'node:v8';

/** One run of a job. */
export interface PoolTask {
  /** The URL of the module. */
  readonly module: string;
  readonly id: string;
  readonly attempt: number;
  readonly data: Uint8Array;
}

/** How a run has ended, if its thread or process is still there. */
export type RunOutcome =
  | { readonly kind: 'returned'; readonly result: Uint8Array; readonly hasReadSignal: boolean }
  | { readonly kind: 'unsendable'; readonly why: string }
  | { readonly kind: 'threw'; readonly thrown: PoolThrown }
  | { readonly kind: 'unloadable'; readonly thrown: PoolThrown }
  | { readonly kind: 'no-function'; readonly exports: readonly string[] };

/** Stands for the result of a job that has succeeded, if that result cannot leave its thread or process. */
export class Unsendable {
  constructor(readonly why: string) {}
}

/** The last message of a process that an uncaught exception ends. */
export interface LastWords {
  readonly uncaught: PoolThrown;
}

/** Whatever was thrown, as plain data. */
export type PoolThrown =
  | { readonly kind: 'value'; readonly value: Uint8Array }
  | { readonly kind: 'error'; readonly fields: readonly (readonly [string, PoolThrown])[] }
  | { readonly kind: 'list'; readonly items: readonly PoolThrown[] };

/** The fields of an error that are not enumerable. */
const errorFields = ['name', 'message', 'stack', 'cause', 'errors'];

/** True also for an error of another realm, and for a `DOMException`. */
export function isError(value: unknown): value is Error {
  return value instanceof Error || value instanceof DOMException || types.isNativeError(value);
}

/** Never throws: what cannot cross becomes a text that describes it. `outer` are the errors that contain this one. */
export function packThrown(thrown: unknown, outer: readonly unknown[] = []): PoolThrown {
  if (outer.includes(thrown)) return { kind: 'value', value: serialize('[Circular]') };
  const packInner = (inner: unknown): PoolThrown => packThrown(inner, [...outer, thrown]);
  try {
    if (Array.isArray(thrown) && thrown.some(isError)) return { kind: 'list', items: thrown.map(packInner) };
    if (!isError(thrown)) return { kind: 'value', value: serialize(thrown) };
    const names = [...new Set([...errorFields, 'code', ...Object.keys(thrown)])].filter((name) => name in thrown);
    return { kind: 'error', fields: names.map((name) => [name, packInner(Reflect.get(thrown, name))]) };
  } catch {
    return { kind: 'value', value: serialize(inspect(thrown, { depth: 1 })) };
  }
}

/** The reverse of {@link packThrown}. An error keeps its fields, but not its class. */
export function unpackThrown(thrown: PoolThrown): unknown {
  if (thrown.kind === 'value') return deserialize(thrown.value);
  if (thrown.kind === 'list') return thrown.items.map(unpackThrown);
  const error = new Error();
  for (const [name, field] of thrown.fields) {
    const enumerable = !errorFields.includes(name);
    Object.defineProperty(error, name, { value: unpackThrown(field), enumerable, writable: true, configurable: true });
  }
  return error;
}

/** One line about whatever was thrown. */
export function summaryOf(thrown: unknown): string {
  return isError(thrown) ? `${thrown.name}: ${thrown.message}` : inspect(thrown, { depth: 1 });
}
