/**
 * Rewrites one object in the form of the code that its shard runs (rule SC5). Each part is a task of its key, so it meets
 * no run and no lock, and calls go on between the parts.
 *
 * Invariant: no method can tell a rewritten object from the one before. So its rows keep their revision.
 */
import type { Activation } from '../coordinator/activation.js';
import type { Coordinator } from '../coordinator/coordinator.js';
import type { Indexer } from '../indexes/indexer.js';
import type { ObjectItems } from '../replica/rows/object-items.js';
import { type Item, pageOf } from '../replica/rows/queries.js';
import { declaredAmong, renewedRows, renewedState } from '../replica/rows/renewing.js';

/** One part has at most so many rows, and such a share of a commit's bytes. An upgrade may let them grow. */
const part = { rows: 1000, share: 1 / 8 };

/** Some rows of an object whose collections the code has, and the key at which further ones may follow. */
export async function rowsFrom(
  coordinator: Coordinator,
  items: ObjectItems,
  from: string,
): Promise<{ readonly rows: Item[]; readonly next: string | undefined }> {
  const query = { from, to: '\uffff', limit: part.rows };
  const read = () => pageOf(items.range(query), query, part.share * coordinator.type.bytesMax);
  const { items: found = [], isCut = false } = (await coordinator.load(read, read)) ?? {};
  const last = isCut || found.length === part.rows ? found.at(-1) : undefined;
  return { rows: declaredAmong(coordinator.code, found), next: last && `${last[0]}\0` };
}

/** Resolves when the new state is staged. Rejects if the code cannot take it. */
export function rewriteState(indexer: Indexer, key: string): Promise<void> {
  const { coordinator } = indexer;
  return asTask(coordinator, key, async (activation) => {
    const { stored } = activation;
    const data = stored === undefined ? undefined : renewedState(coordinator.type, coordinator.code, key, stored);
    if (data === undefined) return;
    while (!indexer.canList(key, [data])) {
      const error = await indexer.prepare(key, [data]);
      if (error) throw error;
    }
    coordinator.stage(activation, [{ kind: 'state', data }]);
  });
}

/** The same for the part of its rows that begins at `from`. Resolves with the start of the next. */
export function rewriteRows(coordinator: Coordinator, key: string, from: string): Promise<string | undefined> {
  return asTask(coordinator, key, async (activation) => {
    const { items } = activation;
    const { rows, next } = await rowsFrom(coordinator, items, from);
    const revision = await coordinator.load(
      () => items.revision,
      () => items.revision,
    );
    if (revision === undefined) return undefined;
    // the coordinator ends a round that has grown too large between two of these
    for (const write of renewedRows(coordinator.type, coordinator.code, key, rows))
      coordinator.stage(activation, [{ kind: 'items', revision, writes: [write] }]);
    return next;
  });
}

/** It never settles if the term ends first. */
function asTask<Result>(
  coordinator: Coordinator,
  key: string,
  work: (activation: Activation) => Promise<Result>,
): Promise<Result> {
  return new Promise((resolve, reject) => {
    coordinator.enqueue(key, (activation) => {
      activation.noteActivity('a migration');
      return work(activation).then(resolve, reject);
    });
  });
}
