/** One key of a sharded map, as a keyed actor. Its function never throws, so no log shows a key or a value. */
import { BacklogFull } from '../../../groups/api/index.js';
import type { KeyedContext } from '../../../sharding/index.js';
import type { Packed } from '../../../storage/codec/packed.js';
import { type Contests, stepOut, wins } from '../contests.js';
import { endOf } from '../entry.js';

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
  const { time } = ctx;
  const [storedData, storedVersion = 0, storedEnd = 0, storedContest = null, ...pending] = stored ?? [];
  const alarms: number[] = pending;
  const isLive = storedEnd === 0 || storedEnd > time;
  const old = isLive ? storedData : undefined;
  let data = old;
  let version = isLive ? storedVersion : 0;
  let end = isLive ? storedEnd : 0;
  let contest = storedContest;

  /**
   * A later end needs no new timer: the pending one sets it when it fires. Timers have no names, since these would take
   * memory and show the key to operators.
   */
  const wakeBy = (at: number): void => {
    if (at === 0 || (alarms.at(-1) ?? Infinity) <= at) return;
    ctx.after(at - time, alarm);
    alarms.push(at);
  };

  /** A `ttl` of null keeps the end. */
  const write = (value: Packed, ttl: number | null): void => {
    const at = ttl === null ? end : endOf(ttl, ctx);
    wakeBy(at);
    [data, version, end] = [value, ctx.stamp(), at];
  };

  /** Changes a copy of the line of those whose updates have lost. */
  const inLine = <T>(change: (contests: Contests, key: string, process: string) => T): T => {
    const contests: Contests = new Map(contest && [['', { ...contest, line: [...contest.line] }]]);
    const result = change(contests, '', (ctx.client ?? ctx.from).id);
    contest = contests.get('') ?? null;
    return result;
  };

  /** Returns what `MapState.apply` does. */
  const apply = (): unknown => {
    switch (op[0]) {
      case 'set':
        return write(op[1], op[2]);
      case 'update':
      case 'replace': {
        const isLatest = version === op[3];
        const hasWon = op[0] === 'update' ? inLine((...at) => wins(...at, isLatest, time)) : isLatest;
        if (hasWon) write(op[1], op[2]);
        return hasWon;
      }
      case 'yield':
        return inLine((...at) => stepOut(...at, time));
      case 'add': {
        const before = old ?? 0;
        if (typeof before !== 'number') return null;
        write(before + op[1], old === undefined ? op[2] : null);
        return data;
      }
      case 'touch':
        if (old !== undefined) write(old, op[1]);
        return old !== undefined;
      case 'delete':
        data = undefined;
        return old !== undefined;
      case 'get':
        return old === undefined ? undefined : ([old, version, end, time] satisfies FoundEntry);
      case 'alarm':
        alarms.pop();
        return wakeBy(end);
    }
  };

  try {
    ctx.reply(apply());
  } catch (error) {
    if (!(error instanceof BacklogFull)) throw error;
    ctx.reply(noTimer);
  }
  if (data === undefined) return void ctx.remove();
  // a slice has no spare room
  return contest || alarms.length > 0
    ? ([data, version, end, contest, ...alarms].slice() as unknown as ShardEntry)
    : [data, version];
}
