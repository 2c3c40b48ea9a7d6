/**
 * Reads all rows of a *tablet* (one replica's rows of a shard) or of its *volume* (their copy on disk), and clones a
 * volume.
 */
import { DiskFailed } from '../../../storage/disk/disk-failed.js';
import type { FrozenTablet } from '../../../storage/store/tablet-types.js';
import { type KeyRange, restOf, type Row, type Volume } from '../../../storage/store/volume.js';
import { isSameSummary } from '../../../storage/store/volumes/summary.js';

/** A page has at most so many rows. */
const pageRows = 2048;

/** All rows, in order. */
export async function* pagesOf(frozen: Pick<FrozenTablet, 'rows'>): AsyncIterable<readonly Row[]> {
  for (let range: KeyRange = { from: '' }; ;) {
    const { items, isLast } = await frozen.rows(range, pageRows);
    yield items;
    if (isLast) return;
    range = restOf(range, (items.at(-1) as Row)[0]);
  }
}

/**
 * Fills an empty volume with the rows of another, and gives each page once it is written. Rejects with `DiskFailed`.
 */
export async function* copyRows(source: Volume, target: Volume): AsyncIterable<readonly Row[]> {
  const frozen = source.freeze();
  try {
    for await (const rows of pagesOf(frozen)) {
      await target.fill(rows);
      yield rows;
    }
  } finally {
    frozen.close();
  }
  if (!isSameSummary(frozen.summary, target.summary))
    throw new DiskFailed(`${source.name.store}.rows`, `the rows of ${source.name.volume} do not have their sum`);
}
