/**
 * `get` of a unique index within a transaction (rule UQ10). The lock of the value keeps others from gaining it, and the lock
 * of its owner keeps that from dropping it.
 */
import { isSame, type Packed } from '../../storage/codec/packed.js';
import type { ShardClient } from '../client/shard-client.js';
import type { ObjectType } from '../model/definition.js';
import { CallFailed } from '../model/errors.js';
import type { IndexCode } from '../model/index-functions.js';
import { positionsIn } from '../model/listing.js';
import { chainOf } from '../model/origin.js';
import { encodeKey } from '../model/row-keys.js';
import type { Run } from '../run/run.js';
import { scopeOfCalls } from '../run/stub.js';
import { AtomicCalls } from '../transactions/atomic-calls.js';
import { lockKeyOf, unlessThrown } from './unique-values.js';

/** An object with its stored state. */
export type Owner = readonly [key: string, state: Packed];

/** Finds the owner among the committed states. */
export type FindOwner = () => Promise<Owner | undefined>;

/** The objects of one type, as a transaction reaches them. */
interface Reach {
  readonly type: ObjectType;
  clientFor(key: string): ShardClient;
}

/** The position of a key in a unique index. Undefined in any other. Throws `InvalidOption`. */
export function valueAt(type: ObjectType, index: IndexCode, key: unknown): string | undefined {
  const isUnique = [...type.indexFunctions.values()].some(({ unique }) => unique.includes(index));
  return isUnique ? index.start + encodeKey(key, 'the key to get', true) : undefined;
}

/** True if an index gives this state that position. */
export function isAt(type: ObjectType, index: IndexCode, position: string, [key, data]: Owner): boolean {
  const functions = [...type.indexFunctions.values()].find(({ indexes }) => indexes.includes(index));
  const listing = unlessThrown(() => functions?.positionsOf(index, key, type.stateIn(data, key, functions.code)));
  return positionsIn(listing ?? '').includes(position);
}

/** The owner of a key, with the changes of the running transaction. Outside of one it is what `find` gives. */
export function lockedGet(reach: Reach, index: IndexCode, key: unknown, find: FindOwner): ReturnType<FindOwner> {
  const { type } = reach;
  const run = scopeOfCalls()?.run;
  const calls = run?.isOpen ? run.inner : undefined;
  if (!run || !(calls instanceof AtomicCalls) || !calls.canJoin(type)) return find();
  const position = valueAt(type, index, key);
  if (position === undefined) return find();
  const get = async (): ReturnType<FindOwner> => {
    const lockKey = lockKeyOf({ position });
    const claimants = await calls.claimantsBefore(reach.clientFor(lockKey), lockKey);
    const committed = await find();
    const open = runningAmong(type, run);
    // an ordinary caller commits later, if at all
    const running = open.filter((each) => calls.canLock(type, each));
    if (committed && open.includes(committed[0]) && !running.includes(committed[0])) return committed;
    for (const each of new Set([...(committed ? [committed[0]] : []), ...claimants, ...running])) {
      const [state, exists] = await calls
        .stateOf(reach.clientFor(each), each, 'read-rival', true)
        .catch((error: unknown) => {
          // a method may have got only halfway to a state that can be stored
          if (error instanceof CallFailed) throw error;
          return each === committed?.[0] ? ([committed[1], true] as const) : ([undefined, false] as const);
        });
      if (state === undefined || !exists) continue;
      const isUnchanged = each === committed?.[0] && isSame(state, committed[1]);
      if (isUnchanged || isAt(type, index, position, [each, state])) return [each, state];
    }
    return undefined;
  };
  return run.give(get(), () => `its get from the index '${index.name}' of '${type.name}'`);
}

/** The keys of a run and of its callers, as far as they have this type. They claim their values only when they return. */
function runningAmong(type: ObjectType, run: Run): string[] {
  const callers = chainOf(run.origin).map(([address]) => JSON.parse(address) as [string, string]);
  return [...callers, [run.runner.type.name, run.key]].flatMap(([name, key = '']) => (name === type.name ? key : []));
}
