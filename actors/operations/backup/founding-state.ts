/** A founder's log begins before the first view, in which a group of shards gets its range and its parent's counters. */
import { SnapshotDecoder } from '../../storage/codec/snapshot-reader.js';
import { noRefs } from '../../storage/codec/wire-format.js';
import { ifPossible } from '../../storage/disk/failures.js';
import { addCounter, type SystemState } from '../../groups/host/replica/system-state.js';
import type { Bequest } from '../../groups/member/composing/split-state.js';
import { firstBlock } from '../../groups/member/transfer/head.js';

/** What matters here of a `ShardState`. */
interface Founding {
  readonly others?: readonly unknown[];
  readonly bequest?: Bequest;
}

/** Takes both from the chunks of such a state. Any other state has neither. */
export function takeFounding(systemState: SystemState, chunks: readonly Uint8Array[]): void {
  const decoder = new SnapshotDecoder({ ...noRefs, unpack: () => ({}) });
  ifPossible(() => {
    const [state] = chunks.flatMap((chunk, i) => decoder.push(i === 0 ? firstBlock(chunk)[1] : chunk));
    const { others = [], bequest } = state as Founding;
    systemState.width = 1 + others.length;
    for (const counter of bequest?.counters ?? []) addCounter(systemState, counter);
  });
}
