/** Applies the logs of objects without a running system, in either form of a shard. */
import type { Codec } from '../../groups/api/index.js';
import type { Packed } from '../../storage/codec/packed.js';
import type { KeyedContext } from '../../sharding/index.js';
import type { ShardLayer } from '../../sharding/layer.js';
import { commit, receive } from './apply.js';
import { type Commit, decodeEffect } from './codec.js';
import type { RowStore } from './rows/rows.js';
import { layerStoreOf } from './store.js';

/** A layer that never coordinates, with the function of its keyed actors. */
export interface OfflineLayer extends ShardLayer<Packed | undefined, object, Commit> {
  readonly receive: (state: Packed | undefined, message: unknown, ctx: KeyedContext) => void;
}

/** That over these rows. */
export function offlineLayer(codec: Codec, store: RowStore): OfflineLayer {
  const rowsIn = ({ shared }: { readonly shared?: unknown }) => store.rowsOf(shared as object);
  return {
    shared: () => store.empty(),
    coordinate: () => undefined,
    receive: (state, message, ctx) => receive(codec, state, message, ctx, rowsIn(ctx)),
    commit: (state, encoded, ctx) => commit(codec, state, encoded.map(decodeEffect), ctx, rowsIn(ctx)),
    storeOf: (shared) => layerStoreOf(codec, store, shared),
    convert: (shared, states) => store.convert?.(shared, states),
  };
}
