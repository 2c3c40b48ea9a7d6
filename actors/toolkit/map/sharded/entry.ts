/** One key of a sharded map, as a keyed actor. Its function never throws, so no log shows a key or a value. */
import { BacklogFull } from '../../../index.js';
import type { KeyedContext } from '../../../sharding/index.js';
import type { Packed } from '../../../common/packing.js';
import { type Contests, stepOut, wins } from '../contests.js';

type Contest = NonNullable<ReturnType<Contests['get']>>;

/**
 * The actor's state, also on disk. Most entries need only the first two fields. `end` is 0 for never. `alarms` are the
 * times of the pending timers, latest first.
 */
export type ShardEntry = readonly [
  data: Packed,
  version: number,
  end?: number,
  contest?: Contest | null,
  ...alarms: number[],
];

/** An operation of `MapOp` without its key, or the message of a timer. */
export type EntryOp =
  | readonly ['set', data: Packed, ttl: number]
  | readonly ['replace' | 'update', data: Packed, ttl: number | null, version: number]
  | readonly ['add', by: number, ttl: number]
  | readonly ['touch', ttl: number]
  | readonly ['delete' | 'get' | 'yield' | 'alarm'];

/** The reply to `get` if there is an entry. `time` is that of the shard. */
export type FoundEntry = readonly [data: Packed, version: number, end: number, time: number];

/** The reply to a write with a `ttl` if the shard can take no more timers. The write has changed nothing. */
export const noTimer = 'no timer';

const alarm: EntryOp = ['alarm'];

/** The function of the keyed actors. */
export function applyToEntry(
  stored: ShardEntry | undefined,
  op: EntryOp,
  ctx: KeyedContext<EntryOp>,
): ShardEntry | undefined {
  const draft = new Draft(stored, ctx);
  try {
    ctx.reply(draft.apply(op));
  } catch (error) {
    if (!(error instanceof BacklogFull)) throw error;
    ctx.reply(noTimer);
  }
  const entry = draft.entry;
  if (!entry) ctx.remove();
  return entry;
}

/** An entry while one operation changes it. */
class Draft {
  /** Undefined if there is no entry, or its time is up. */
  #data: Packed | undefined;
  #version = 0;
  #end = 0;
  #contest: Contest | null;
  readonly #alarms: number[];

  constructor(
    stored: ShardEntry | undefined,
    private readonly ctx: KeyedContext<EntryOp>,
  ) {
    const [data, version = 0, end = 0, contest = null, ...alarms] = stored ?? [];
    this.#contest = contest;
    this.#alarms = alarms;
    if (end === 0 || end > ctx.time) [this.#data, this.#version, this.#end] = [data, version, end];
  }

  get entry(): ShardEntry | undefined {
    if (this.#data === undefined) return undefined;
    const all = [this.#data, this.#version, this.#end, this.#contest, ...this.#alarms];
    // a slice has no spare room
    return all.slice(0, this.#contest || this.#alarms.length > 0 ? all.length : 2) as unknown as ShardEntry;
  }

  /** Returns what `MapState.apply` does. */
  apply(op: EntryOp): unknown {
    const { time } = this.ctx;
    const old = this.#data;
    switch (op[0]) {
      case 'set':
        return this.#write(op[1], this.#endOf(op[2]));
      case 'update':
      case 'replace': {
        const [kind, data, ttl, version] = op;
        const isLatest = this.#version === version;
        if (!(kind === 'update' ? this.#inLine((...at) => wins(...at, isLatest, time)) : isLatest)) return false;
        this.#write(data, ttl === null ? this.#end : this.#endOf(ttl));
        return true;
      }
      case 'yield':
        return this.#inLine((...at) => stepOut(...at, time));
      case 'add': {
        const before = old ?? 0;
        if (typeof before !== 'number') return null;
        this.#write(before + op[1], old === undefined ? this.#endOf(op[2]) : this.#end);
        return before + op[1];
      }
      case 'touch':
        if (old !== undefined) this.#write(old, this.#endOf(op[1]));
        return old !== undefined;
      case 'delete':
        this.#data = undefined;
        return old !== undefined;
      case 'get':
        return old === undefined ? undefined : ([old, this.#version, this.#end, time] satisfies FoundEntry);
      case 'alarm':
        this.#alarms.pop();
        return this.#wakeBy(this.#end);
    }
  }

  #endOf(ttl: number): number {
    return ttl === 0 ? 0 : this.ctx.time + ttl;
  }

  #write(data: Packed, end: number): void {
    this.#wakeBy(end);
    [this.#data, this.#version, this.#end] = [data, this.ctx.stamp(), end];
  }

  /**
   * A later end needs no new timer: the pending one sets it when it fires. Timers have no names, since these would take
   * memory and show the key to operators.
   */
  #wakeBy(end: number): void {
    if (end === 0 || (this.#alarms.at(-1) ?? Infinity) <= end) return;
    this.ctx.after(end - this.ctx.time, alarm);
    this.#alarms.push(end);
  }

  /** Changes a copy of the line of those whose updates have lost. */
  #inLine<T>(change: (contests: Contests, key: string, process: string) => T): T {
    const contests: Contests = new Map(this.#contest && [['', { ...this.#contest, line: [...this.#contest.line] }]]);
    const result = change(contests, '', (this.ctx.client ?? this.ctx.from).id);
    this.#contest = contests.get('') ?? null;
    return result;
  }
}
