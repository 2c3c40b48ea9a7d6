/**
 * Copies of a process, to be stepped while the original stays. A walk over its plain data keeps who shares what with whom.
 *
 * What the walk does not know (a class with methods, a function) it refuses: a copy that shares state would be worse than none.
 */
import { ReceivedMulticasts } from '../../../lib/multicasts/pending.js';
import { QueuedMulticast } from '../../../lib/multicasts/queued.js';
import { Stability } from '../../../lib/multicasts/stability.js';
import { Queue } from '../../../lib/queue.js';
import type { Process } from './process.js';

/** Fields with values that are never changed once they are there; copies share them. */
const immutable: ReadonlySet<string> = new Set([
  ...['options', 'profile', 'settings', 'habits'],
  // views, domain states and how views were installed
  ...['view', 'info', 'target', 'domain', 'lastInstall', 'record'],
  // multicasts and frames
  ...['payload', 'bytes', 'body', 'message', 'dependencies'],
]);

/** Whether a value of this field is never changed. */
export function isImmutable(key: string, value: unknown): value is object {
  if (typeof value !== 'object' || value === null) return false;
  // a configuration of the domain, in the control plane; a replica's state is another matter
  return immutable.has(key) || (key === 'config' && 'nodes' in value && 'groups' in value);
}

type Seen = Map<object, object>;
type Fields = Record<string, unknown>;

/** A process that goes its own way from here. */
export function copyProcess(process: Process): Process {
  const { node, replica, sent, now, over } = process;
  const seen: Seen = new Map();
  return {
    node: copyOf(node, seen) as Process['node'],
    replica: copyOf(replica, seen) as Process['replica'],
    sent,
    now,
    over,
  };
}

/** Any plain data with cores in it. */
export function copyData<T>(value: T): T {
  return copyOf(value, new Map()) as T;
}

function copyOf(value: unknown, seen: Seen): unknown {
  if (typeof value === 'function') throw new Error('a function in the state of a node');
  if (typeof value !== 'object' || value === null) return value;
  const known = seen.get(value);
  if (known !== undefined) return known;
  return ArrayBuffer.isView(value) ? keep(value, copyBytes(value), seen) : copyObject(value, seen);
}

function keep<T extends object>(value: object, copy: T, seen: Seen): T {
  seen.set(value, copy);
  return copy;
}

function copyBytes(value: ArrayBufferView): ArrayBufferView {
  if (value instanceof Uint8Array) return value.slice();
  if (value instanceof Float64Array) return value.slice();
  throw new Error('an array of a kind that was not in the state of a node before');
}

function copyObject(value: object, seen: Seen): unknown {
  if (Array.isArray(value)) {
    const copy: unknown[] = keep(value, [], seen);
    for (const item of value) copy.push(copyOf(item, seen));
    return copy;
  }
  if (value instanceof Map) {
    const copy = keep(value, new Map<unknown, unknown>(), seen);
    for (const [key, item] of value) copy.set(copyOf(key, seen), copyOf(item, seen));
    return copy;
  }
  if (value instanceof Set) {
    const copy = keep(value, new Set<unknown>(), seen);
    for (const item of value) copy.add(copyOf(item, seen));
    return copy;
  }
  if (value instanceof Queue) {
    const copy = keep(value, new Queue<unknown>(), seen);
    for (const item of value) copy.push(copyOf(item, seen));
    return copy;
  }
  if (value instanceof Stability) return keep(value, copyStability(value), seen);
  if (!isData(value)) throw new Error(`a ${value.constructor.name} in a node's state`);
  const copy: Fields = keep(value, {}, seen);
  for (const key in value) copyField(copy, key, (value as Fields)[key], seen);
  return copy;
}

/** Whether an object is nothing but its fields. A quiet view inherits most of them from a model. */
function isData(value: object): boolean {
  const fields: unknown = 'isQuiet' in value && value.isQuiet === true ? Object.getPrototypeOf(value) : value;
  return (
    fields === Object.prototype ||
    Object.getPrototypeOf(fields) === Object.prototype ||
    isOfBareClass(fields as object) ||
    value instanceof QueuedMulticast ||
    value instanceof ReceivedMulticasts
  );
}

/** Whether an object's classes have nothing but constructors. */
function isOfBareClass(value: object): boolean {
  const model = Object.getPrototypeOf(value) as object;
  if (model === Object.prototype) return true;
  return Reflect.ownKeys(model).every((key) => key === 'constructor') && isOfBareClass(model);
}

function copyField(copy: Fields, key: string, value: unknown, seen: Seen): void {
  // a node does as well without its free memory for packets, and without a cache
  if (key === 'spare') copy[key] = null;
  else if (key === 'audiences') copy[key] = new Map();
  else copy[key] = isImmutable(key, value) ? value : copyOf(value, seen);
}

function copyStability(value: Stability): Stability {
  const copy = new Stability(value.size);
  for (let observer = 0; observer < value.size; observer += 1) {
    for (let sender = 0; sender < value.size; sender += 1)
      copy.raise(observer, sender, value.received(observer, sender));
  }
  for (let sender = 0; sender < value.size; sender += 1) {
    if (copy.stable(sender) !== value.stable(sender)) throw new Error('a stability matrix that cannot be copied');
  }
  return copy;
}
