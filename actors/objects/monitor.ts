/** What operators and the test kit see of objects. */
import type { Codec } from '../index.js';
import type { KeptMessage, LayerMonitor } from '../sharding/index.js';
import { type Packed, sizeOf, unpack } from '../common/packing.js';
import type { Calls } from './calling.js';
import type { Coordinator } from './coordinator.js';
import type { FullKeys } from './crowding.js';
import type { Control, Letter, Shared, Slot } from './replica.js';
import type { Run } from './run.js';

function totalOf(boxes: Iterable<ReadonlyMap<Slot, Letter>>): [total: { count: number; bytes: number }, first: number] {
  let [count, bytes, first] = [0, 0, Infinity];
  for (const box of boxes) {
    count += box.size;
    for (const { call, at } of box.values()) {
      bytes += sizeOf(call);
      first = Math.min(first, at);
    }
  }
  return [{ count, bytes }, first];
}

/** The monitor of one process. It runs no user's code, so it also serves for logs on disk. */
export class Monitor implements LayerMonitor<Packed | undefined, Shared> {
  readonly #coordinators = new Map<number, Coordinator>();
  readonly #fullKeys = new Map<number, FullKeys>();

  constructor(
    private readonly codec: Codec,
    private readonly calls: readonly Calls[] = [],
  ) {}

  /** Covers a coordinator until its term ends. */
  add(coordinator: Coordinator, fullKeys: FullKeys): void {
    const { shard, signal } = coordinator.term;
    this.#coordinators.set(shard, coordinator);
    this.#fullKeys.set(shard, fullKeys);
    signal.addEventListener('abort', () => this.#coordinators.delete(shard) && this.#fullKeys.delete(shard));
  }

  totals(shared: Shared): ReturnType<LayerMonitor['totals']> {
    const [timers, nextAt] = totalOf(shared.timers.values());
    return { timers, nextAt, inbox: totalOf(shared.inboxes.values())[0], failed: totalOf([shared.failed])[0] };
  }

  list({ timers, inboxes, failed }: Shared, box: 'timers' | 'inbox' | 'failed', key = ''): KeptMessage[] {
    const letters: Iterable<[Slot, Letter]> = { timers: timers.get(key), inbox: inboxes.get(key), failed }[box] ?? [];
    return Array.from(letters, ([slot, letter]) => {
      const name = typeof slot === 'string' ? slot : null;
      return { key, name, ...letter, message: () => unpack(this.codec, letter.call) };
    });
  }

  stored(data: Packed | undefined): ReturnType<LayerMonitor['stored']> {
    const [version = 0, state] = data === undefined ? [] : (unpack(this.codec, data) as [number, unknown]);
    return { version, state };
  }

  settling(id: number, step: 'retry' | 'remove'): Control {
    return { $object: step === 'retry' ? step : 'discard', id };
  }

  fullKey(shard: number): string | undefined {
    return this.#fullKeys.get(shard)?.first;
  }

  oldestRun(shard: number): Run | undefined {
    return this.#coordinators.get(shard)?.runs.values().next().value;
  }

  unrest(shard: number, isChosen: boolean): string | undefined {
    const [coordinator, run] = [this.#coordinators.get(shard), this.oldestRun(shard)];
    if (run) return `runs ${run.title}`;
    if (isChosen && !coordinator) return 'has no coordinator yet';
    if (coordinator?.activations.size) return 'has calls, sends or timers to commit';
    const key = this.calls[shard]?.oldestKey;
    return key === undefined ? undefined : `has not answered a call of '${key}'`;
  }
}
