/**
 * The functions of objects and of sharded maps. No log says who has written it, so they go by its forms: one that the
 * library never writes refuses the type, and a type counts only once it has shown one that is the library's own.
 */
import { defaultCodec } from '../../storage/codec/codec.js';
import type { Packed } from '../../storage/codec/packed.js';
import { type OfflineLayer, offlineLayer } from '../../objects/replica/offline.js';
import { decodeEffect } from '../../objects/replica/codec.js';
import { type Effect, emptyShared } from '../../objects/replica/records/shard.js';
import { emptyStored } from '../../objects/replica/stored/data.js';
import { TabletStore } from '../../objects/replica/stored/store.js';
import { shownRefs } from '../offline.js';
import type { Settings } from '../../sharding/settings.js';
import type { ShardState } from '../../sharding/shard/state.js';
import type { KeyedContext } from '../../sharding/types.js';
import type { Tablets } from '../../storage/store/tablets/tablets.js';
import { groupFor } from '../../toolkit/link/registry.js';
import { applyToEntry, type EntryOp, type ShardEntry } from '../../toolkit/map/sharded/entry.js';
import { foreign } from './refusal.js';

/** Applies the messages of one type. Its methods throw `Unpackable`. */
export interface Kind {
  /** True once a snapshot or a message has shown that the type is of this kind. */
  readonly isProven: boolean;
  readonly layer?: Settings['layer'];
  checkSnapshot(state: ShardState): void;
  apply(state: unknown, message: unknown, ctx: KeyedContext<unknown>): unknown;
}

/** The one kind that a type of this name may be of. */
export function kindFor(name: string, tablets: Tablets): Kind {
  return name.startsWith(groupFor('map', '')) ? new MapKind() : new ObjectKind(tablets);
}

const codec = defaultCodec(shownRefs);

function isPacked(data: unknown): boolean {
  return typeof data === 'number' || typeof data === 'string' || data instanceof Uint8Array;
}

class ObjectKind implements Kind {
  isProven = false;
  readonly layer: OfflineLayer;

  constructor(tablets: Tablets) {
    const layer = offlineLayer(codec, new TabletStore(codec, tablets));
    const commit: OfflineLayer['commit'] = (state, encoded, ctx) => {
      this.isProven ||= encoded.map(decodeEffect).some(endsRun);
      return layer.commit(state, encoded, ctx);
    };
    this.layer = { ...layer, commit };
  }

  checkSnapshot({ shared, isWritten, actors }: ShardState): void {
    if (shared === undefined && !isWritten) return;
    const hasForm = (form: object): boolean => Object.keys(form).every((field) => field in Object(shared));
    if (!hasForm(emptyShared()) && !hasForm(emptyStored())) throw foreign();
    for (const data of actors.values()) if (!isPacked(data)) throw foreign();
    this.isProven = true;
  }

  apply(state: Packed | undefined, message: unknown, ctx: KeyedContext<unknown>): void {
    this.layer.receive(state, message, ctx);
  }
}

/** True for the effects by which a call, a send or a timer of an object ends. */
function endsRun(effect: Effect): boolean {
  const isAnswer = ([outcome, data]: readonly unknown[]) =>
    (outcome === 'result' || outcome === 'error') && isPacked(data);
  if (effect.kind === 'answer') return isAnswer(effect.answer);
  if (effect.kind === 'lock') return typeof effect.attempt?.root?.key === 'string';
  if (effect.kind === 'memo') return isAnswer(effect.memo.answer);
  if (effect.kind === 'receipt') return isAnswer(effect.receipt.answer);
  return (effect.kind === 'take' || effect.kind === 'fail') && ['inboxes', 'timers'].includes(effect.box);
}

const opLengths: Readonly<Record<EntryOp[0], number>> = {
  set: 3,
  replace: 4,
  update: 4,
  add: 3,
  touch: 2,
  delete: 1,
  get: 1,
  yield: 1,
  alarm: 1,
};

class MapKind implements Kind {
  isProven = false;

  checkSnapshot({ shared, actors, lastStamp }: ShardState): void {
    if (shared !== undefined) throw foreign();
    for (const entry of actors.values())
      if (!Array.isArray(entry) || !isPacked(entry[0]) || !(entry[1] > 0 && entry[1] <= lastStamp)) throw foreign();
    this.isProven ||= lastStamp > 0;
  }

  apply(entry: ShardEntry | undefined, op: EntryOp, ctx: KeyedContext<unknown>): unknown {
    if (!(op instanceof Array) || op.length !== opLengths[op[0]]) throw foreign();
    this.isProven ||= op.length > 2;
    return applyToEntry(entry, op, ctx);
  }
}
