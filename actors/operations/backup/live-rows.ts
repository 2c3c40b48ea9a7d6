/** The rows that a backup keeps of a tablet: those of its volume under the snapshot's changes, without the dead ones. */
import { keptValue, livingKeys } from '../../storage/store/keeping/leftovers.js';
import type { TabletData } from '../../storage/store/tablet-types.js';
import { rowSize } from '../../storage/store/tablets/weights.js';
import type { Row } from '../../storage/store/volume.js';
import { encodeRows } from '../../groups/admin/backup/row-pages.js';

/** A page ends with the row that takes it beyond this size. Whoever looks a row up reads a whole page. */
const pageBytes = 64 * 1024;

type Rows = AsyncIterable<readonly Row[]>;

/** Reads each row of the volume once. */
async function* merged(volume: Rows, { changes }: TabletData): Rows {
  const above = [...changes].flatMap(([key, [value]]): Row[] => (value === null ? [] : [[key, value]]));
  above.sort(([a], [b]) => (a < b ? 1 : -1));
  for await (const below of volume) {
    const rows: Row[] = [];
    for (const row of below) {
      while (above.length > 0 && (above.at(-1) as Row)[0] < row[0]) rows.push(above.pop() as Row);
      if (!changes.has(row[0])) rows.push(row);
    }
    yield rows;
  }
  yield above.reverse();
}

/** The records of a file of rows. */
export async function* livePages(volume: Rows, data: TabletData): AsyncIterable<readonly Uint8Array[]> {
  const isLiving = livingKeys();
  const page: Row[] = [];
  let bytes = 0;
  for await (const rows of merged(volume, data)) {
    for (const [key, value] of rows) {
      if (!isLiving(key)) continue;
      page.push([key, keptValue(key, value)]);
      bytes += rowSize(key, value);
      if (bytes < pageBytes) continue;
      yield [encodeRows(page.splice(0))];
      bytes = 0;
    }
  }
  if (page.length > 0) yield [encodeRows(page)];
}
