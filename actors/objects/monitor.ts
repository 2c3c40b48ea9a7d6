/** What operators and the test kit see of objects. */
import type { Codec } from '../index.js';
import type { KeptMessage, LayerMonitor } from '../sharding/index.js';
import { type Packed, sizeOf, unpack } from '../common/packing.js';
import type { ShardClient } from './calls/shard-client.js';
import type { Coordinator, Site } from './coordinator.js';
import type { Backpressure } from './mailboxes/backpressure.js';
import type { Control, Letter, Shared, Slot } from './replica/records.js';
import type { Run } from './run/run.js';

/** The size of some boxes, and the time of their first letter. */
function survey(boxes: Iterable<ReadonlyMap<Slot, Letter>>): {
  total: { count: number; bytes: number };
  first: number;
} {
  let count = 0;
  let bytes = 0;
  let first = Infinity;
  for (const box of boxes) {
    count += box.size;
    for (const { call, at } of box.values()) {
      bytes += sizeOf(call);
      first = Math.min(first, at);
    }
  }
  return { total: { count, bytes }, first };
}

/** The monitor of one process. It runs no user's code, so it also serves for logs on disk. */
export class Monitor implements LayerMonitor<Packed | undefined, Shared> {
  readonly #terms = new Map<number, { readonly coordinator: Coordinator; readonly backpressure: Backpressure }>();

  constructor(
    private readonly codec: Codec,
    private readonly clients: readonly ShardClient[] = [],
    private readonly site?: Site,
  ) {}

  /** Covers a coordinator until its term ends. */
  add(coordinator: Coordinator, backpressure: Backpressure): void {
    const { shard, signal } = coordinator.term;
    this.#terms.set(shard, { coordinator, backpressure });
    signal.addEventListener('abort', () => this.#terms.delete(shard));
  }

  totals({ timers, inboxes, failed }: Shared): ReturnType<LayerMonitor['totals']> {
    const { total, first } = survey(timers.values());
    return { timers: total, nextAt: first, inbox: survey(inboxes.values()).total, failed: survey([failed]).total };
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

  afresh(id: number): Control {
    if (this.site?.env.hasSwitched()) return { $object: 'retry', id, isAfresh: true };
    throw new Error('--afresh needs journals, which begin when the domain has switched: see docs/deploying.md');
  }

  warnings(): readonly string[] {
    return this.site?.notices.list() ?? [];
  }

  fullKey(shard: number): string | undefined {
    return this.#terms.get(shard)?.backpressure.firstFull;
  }

  oldestRun(shard: number): Run | undefined {
    const coordinator = this.#terms.get(shard)?.coordinator;
    for (const run of coordinator?.runs ?? []) if (coordinator?.times(run)) return run;
    return undefined;
  }

  unrest(shard: number, isChosen: boolean): string | undefined {
    const coordinator = this.#terms.get(shard)?.coordinator;
    const run = coordinator?.runs.values().next().value;
    if (run) return `runs ${run.title}`;
    if (isChosen && !coordinator) return 'has no coordinator yet';
    if (coordinator?.activations.size) return 'has calls, sends or timers to commit';
    const key = this.clients[shard]?.oldestKey;
    return key === undefined ? undefined : `has not answered a call of '${key}'`;
  }
}
