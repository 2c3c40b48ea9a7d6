/** Lets a shard wait for rows that are not in memory: before it applies a message, and when somebody reads a state. */
import type { Codec } from '../../api/index.js';
import type { KeyedContext, LayerStore } from '../../sharding/index.js';
import type { Packed } from '../../common/packing.js';
import type { Later, Rows } from '../rows/rows.js';
import { commit, receive } from './apply.js';
import { type Commit, decodeEffect } from './codec.js';

/** Undefined for rows that never wait. */
export function layerStoreOf(codec: Codec, rows: Rows): LayerStore<Packed> | undefined {
  const { states } = rows;
  if (!states) return undefined;
  const loaded = <T>(read: () => T): Later<T> => rows.load(read, read);
  return {
    stateOf: (key) => loaded(() => states.get(key)),
    keys: (from, most) => loaded(() => states.keys(from, most)),
    count: () => states.size,
    // the trial is the replica's own function, so no list of what a message needs can fall behind that
    load({ key, message, isCommit }, apply) {
      if (!isCommit) return rows.load(() => receive(codec, undefined, message, trialContext(key), rows), apply);
      const effects = (message as Commit).map(decodeEffect).filter(({ kind }) => kind !== 'send');
      return rows.load(() => commit(codec, undefined, effects, trialContext(key), rows), apply);
    },
  };
}

/** A context without effects. No row has one of its stamps. */
function trialContext(key: string): KeyedContext {
  let lastStamp = 0;
  const ctx: Partial<KeyedContext> = { key, source: '', time: 0, stamp: () => --lastStamp, reply() {}, remove() {} };
  return ctx as KeyedContext;
}
