/**
 * A watchdog for a node's file system calls: it measures how long one has hung.
 *
 * Calls queue for Node's small thread pool. So only the oldest open call is timed, from the moment at which it became
 * the oldest: a disk that works through a long queue does not hang.
 */
import { isPromise } from 'node:util/types';
import type { Database, Engine } from '../../../storage/disk/engine.js';
import type { FileSystem, OpenFile } from '../../../storage/disk/file-system.js';
import type { Runtime } from '../runtime/runtime.js';
import { StoreWatch } from './store-watch.js';

/** The callbacks of a watch. */
export interface DiskListener {
  /** Called regularly while calls are open. */
  poll(): void;
  /** A blocking call has held up the whole process. */
  blocked(millis: number): void;
}

/** The oldest open call. */
export interface OpenCall {
  readonly since: number;
  /** The bytes that it has to put on disk. */
  readonly bytes: number;
  /** How many polls have found it the oldest. */
  readonly polls: number;
}

/** The time that these calls take says nothing about the disk. */
const unwatched: ReadonlySet<PropertyKey> = new Set<keyof FileSystem>(['now', 'salt', 'sleep', 'lock']);
/** The watch reports a synchronous call that takes at least this long, in milliseconds. */
const blockedMillisMin = 200;

/** The calls of one node. */
export class DiskWatch {
  /** The runtime's file system, with all calls watched. */
  readonly files: FileSystem;
  /** The open calls, oldest first. */
  readonly #open = new Set<{ since: number; readonly bytes: number; polls: number }>();
  #isPolling = false;

  constructor(
    private readonly runtime: Runtime,
    private readonly pollEvery: number,
    private readonly listener: DiskListener,
  ) {
    this.files = around(runtime.files, (name, call) => {
      if (unwatched.has(name)) return call();
      const result = this.#watch(call, 0);
      return name === 'open' ? this.#watchFile(result as OpenFile) : result;
    });
  }

  /** Undefined if the disk has nothing to do. */
  get oldest(): OpenCall | undefined {
    return this.#open.values().next().value;
  }

  /** An engine whose stores count as an open call while they make no progress. */
  engine(engine: Engine): Engine {
    return {
      whyMissing: () => engine.whyMissing(),
      open: async (...args) => this.#watchDatabase(await engine.open(...args)),
    };
  }

  #watchDatabase(database: Database): Database {
    const onHang = (ended: Promise<void>): void => void this.#watch(() => ended, 0);
    const reads = new StoreWatch(this.runtime, onHang);
    // a write may wait for a compaction, which changes the files
    const writes = new StoreWatch(this.runtime, onHang, () => database.bytes());
    return around(database, (name, call) => {
      if (name !== 'get' && name !== 'scan' && name !== 'readUnion' && name !== 'write') return call();
      return (name === 'write' ? writes : reads).add(call() as Promise<unknown>);
    });
  }

  #watchFile(file: OpenFile): OpenFile {
    let unsynced = 0;
    return around(file, (name, call, [bytes]) => {
      if (name === 'write') unsynced += (bytes as Uint8Array).length;
      const result = this.#watch(call, unsynced);
      if (name === 'sync') unsynced = 0;
      return result;
    });
  }

  #watch(call: () => unknown, bytes: number): unknown {
    const since = this.runtime.now();
    const result = call();
    const millis = this.runtime.now() - since;
    if (millis >= blockedMillisMin) this.listener.blocked(millis);
    if (!isPromise(result)) return result;
    const open = { since, bytes, polls: 0 };
    const end = (): void => {
      const wasOldest = this.oldest === open;
      this.#open.delete(open);
      const [next] = this.#open;
      if (wasOldest && next) next.since = this.runtime.now();
    };
    this.#open.add(open);
    result.then(end, end);
    this.#keepPolling();
    return result;
  }

  #keepPolling(): void {
    if (this.#isPolling) return;
    this.#isPolling = true;
    const poll = (): void => {
      this.#isPolling = false;
      const [oldest] = this.#open;
      if (!oldest) return;
      oldest.polls += 1;
      this.#keepPolling();
      this.listener.poll();
    };
    this.runtime.after(this.pollEvery, poll, 'background');
  }
}

/** An object like `target`, whose methods all go through `run`. */
function around<T extends object>(
  target: T,
  run: (name: PropertyKey, call: () => unknown, args: readonly unknown[]) => unknown,
): T {
  return new Proxy(target, {
    get(_, name) {
      const value: unknown = Reflect.get(target, name);
      if (typeof value !== 'function') return value;
      return (...args: unknown[]) => run(name, () => Reflect.apply(value, target, args), args);
    },
  });
}
