/** A volume in a backup: a file with the frames of a log, whose records are pages of rows in their order. It needs no engine. */
import { ProtocolBug } from '../../../lib/assert.js';
import { setRecent } from '../../../lib/lists.js';
import { bisect } from '../../../lib/sorted-list.js';
import { Malformed } from '../../../lib/wire/bytes.js';
import { damage, guarded } from '../../storage/disk/failures.js';
import { bytesAt, withFile } from '../../storage/disk/file-system.js';
import { frameBytes, recordsOffset } from '../../storage/disk/format.js';
import { readStart, wholeRecords } from '../../storage/disk/log-reader.js';
import { systemFiles as files } from '../../storage/disk/system-files.js';
import type { KeyRange, Packed, Page, Row, Summary, Volume, VolumeName } from '../../storage/store/volume.js';
import { type Entry, type ListedFile, recordsIn, rowFileOf, type VolumeEntry } from './manifest.js';
import { decodeRows } from '../../groups/admin/backup/row-pages.js';
import { Meter } from './writing.js';

/** Where a page is, with its frame. */
interface Place extends Readonly<Record<'offset' | 'bytes', number>>, Readonly<Record<'first' | 'last', string>> {}

/** The last pages that were read of some files. An export looks up neighbouring keys in several tables. */
export type RecentPages = Map<Place, readonly Row[]>;
const recentMax = 8;

/** The rows of a file's record. Throws `DiskFailed`. */
export function rowsIn({ path }: ListedFile, record: Uint8Array): Row[] {
  try {
    return decodeRows(record);
  } catch (error) {
    throw error instanceof Malformed ? damage(path, 0, error.message) : error;
  }
}

/** The volumes of a log, by their ids. They have only what a tablet needs to read. */
export function volumesInFiles(
  directory: string,
  log: Entry & { readonly domain: string },
  recent: RecentPages = new Map(),
): Map<string, Volume> {
  const { volumes = [] } = log;
  return new Map(volumes.map((each) => [each.volume, new RowFile(rowFileOf(directory, log, each), each, recent)]));
}

function refuse(): never {
  throw new ProtocolBug('a volume in a backup has no summary and takes no writes: restore it to a store first');
}

/** The first read checks the whole file, and notes where its pages are. */
class RowFile implements Volume {
  readonly name: VolumeName;
  readonly version: number;
  readonly versionMax: number;
  readonly summaryAfter = refuse;
  readonly sizes = refuse;
  readonly write = refuse;
  readonly fill = refuse;
  readonly remove = refuse;
  #places: Promise<Place[]> | undefined;

  constructor(
    private readonly file: ListedFile,
    { store, volume, version }: VolumeEntry,
    private readonly recent: RecentPages,
  ) {
    this.name = { store, volume };
    this.version = version;
    this.versionMax = version;
  }

  /** The manifest has none, and to sum the rows takes a reading of the whole file. */
  get summary(): Summary {
    return refuse();
  }

  async get(keys: readonly string[]): Promise<(Packed | undefined)[]> {
    const pages = await Promise.all(keys.map((key) => this.rows({ from: key, to: `${key}\0` }, 1)));
    return pages.map(({ items }) => items[0]?.[1]);
  }

  async rows({ from, to, reverse }: KeyRange, most: number): Promise<Page<Row>> {
    const places = await (this.#places ??= this.#findPlaces());
    const isBelowEnd = (key: string): boolean => to === undefined || key < to;
    const start = bisect(places.length, (at) => (places[at] as Place).last < from);
    const end = bisect(places.length, (at) => isBelowEnd((places[at] as Place).first));
    if (start >= end) return { items: [], isLast: true };
    const place = places[reverse ? end - 1 : start] as Place;
    const page = this.recent.get(place) ?? this.#read(place);
    setRecent(this.recent, place, page, recentMax);
    const rows = page.slice(
      bisect(page.length, (at) => (page[at] as Row)[0] < from),
      bisect(page.length, (at) => isBelowEnd((page[at] as Row)[0])),
    );
    if (reverse) rows.reverse();
    return { items: rows.slice(0, most), isLast: end - start === 1 && rows.length <= most };
  }

  async keys(range: KeyRange, most: number): Promise<Page<string>> {
    const { items, isLast } = await this.rows(range, most);
    return { items: items.map(([key]) => key), isLast };
  }

  changedSince(): undefined {}

  freeze(): this {
    return this;
  }

  close(): void {}

  async #findPlaces(): Promise<Place[]> {
    const places: Place[] = [];
    let offset = recordsOffset;
    for await (const records of recordsIn(this.file, new Meter('checking', [], {}))) {
      for (const record of records) {
        const rows = rowsIn(this.file, record);
        const bytes = frameBytes + record.length;
        if (rows[0]) places.push({ offset, bytes, first: rows[0][0], last: (rows.at(-1) as Row)[0] });
        offset += bytes;
      }
    }
    return places;
  }

  #read({ offset, bytes }: Place): Row[] {
    const { path } = this.file;
    const { records } = guarded(path, () =>
      withFile(files, path, 'read', (open) =>
        wholeRecords(bytesAt(open, offset, bytes), readStart(open, path, this.file).salt, offset),
      ),
    );
    if (!records[0]) throw damage(path, offset, 'a record fails its checksum');
    return rowsIn(this.file, records[0]);
  }
}
