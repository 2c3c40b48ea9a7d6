/** What the tests of stores share: a place for each engine, a clock, and rows that follow from their version. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { OpenMode } from '../../../../../actors/storage/disk/engine.js';
import { bytesAt, withFile, type FileSystem } from '../../../../../actors/storage/disk/file-system.js';
import type { Change, KeyRange, Packed, Row, Store, VolumeReader } from '../../../../../actors/storage/store/volume.js';
import { openStore } from '../../../../../actors/storage/store/volumes/store.js';
import type { StoreClock } from '../../../../../actors/storage/store/volumes/upkeep.js';
import { eventually } from '../../../../harness/waiting.js';

/** A clock that only a test moves. */
class ManualClock implements StoreClock {
  now = 0;
  readonly #timers = new Set<{ at: number; run: () => void }>();

  constructor(private readonly hasFailed: () => boolean) {}

  wall(): number {
    return this.now;
  }

  after(millis: number, run: () => void): object {
    const timer = { at: this.now + millis, run };
    this.#timers.add(timer);
    return timer;
  }

  cancel(timer: object | undefined): void {
    this.#timers.delete(timer as never);
  }

  /** Runs each timer that is then due, and waits until it is set again. */
  async pass(millis: number): Promise<void> {
    this.now += millis;
    const { size } = this.#timers;
    for (const timer of [...this.#timers].filter(({ at }) => at <= this.now)) {
      this.#timers.delete(timer);
      timer.run();
      await eventually(() => this.#timers.size === size || this.hasFailed(), 'the end of a step');
    }
  }
}

/** The place of one store. */
export class Site {
  readonly failures: { readonly message: string; readonly isDamage: boolean }[] = [];
  readonly clock = new ManualClock(() => this.failures.length > 0);

  constructor(
    readonly files: FileSystem,
    readonly path: string,
  ) {}

  open(mode: OpenMode): Promise<Store> {
    const { files, path, clock } = this;
    const onFailure = ({ message }: Error, isDamage: boolean): void => void this.failures.push({ message, isDamage });
    return openStore({ files, path, id: 'store', mode, clock, onFailure });
  }

  /** The bytes of each file, by name. */
  contents(): Map<string, Buffer> {
    const read = (name: string): Buffer =>
      withFile(this.files, join(this.path, name), 'read', (file) => bytesAt(file, 0, file.size()));
    return new Map(this.files.list(this.path).map((name) => [name, read(name)]));
  }

  has(text: string): boolean {
    return [...this.contents().values()].some((bytes) => bytes.includes(text));
  }
}

/** Changes that all have one version. */
export function changesOf(version: number, rows: Iterable<readonly [string, Packed | null]>): Map<string, Change> {
  return new Map([...rows].map(([key, value]) => [key, [value, version]]));
}

/** So many rows of this size. */
export function numbered(count: number, text: string, length = 0): Row[] {
  return Array.from({ length: count }, (_, i) => [
    `key${String(i).padStart(6, '0')}`,
    `${text}${i}`.padEnd(length, '.'),
  ]);
}

/** The changes of one version in a history where each overwrites a third of the keys, and deletes some. */
export function historyAt(version: number, count: number, length: number): Map<string, Change> {
  const rows = numbered(count, `v${version}-`, length).filter((_, i) => (i + version) % 3 === 0);
  return changesOf(
    version,
    rows.map(([key, value], i) => [key, (i + version) % 7 === 0 ? null : value]),
  );
}

/** The rows of that history at a version, in order. */
export function rowsAt(version: number, count: number, length: number): Row[] {
  const versions = [version - 2, version - 1, version].filter((each) => each > 0);
  const changes = versions.flatMap((each) => [...historyAt(each, count, length)]);
  return changes.flatMap(([key, [value]]): Row[] => (value === null ? [] : [[key, value]])).sort(byKey);
}

/** The order of rows. */
export function byKey([a]: Row, [b]: Row): number {
  return a < b ? -1 : 1;
}

/** All rows of a range, read page by page. */
export async function allRows(reader: VolumeReader, range: KeyRange = { from: '' }, most = 1000): Promise<Row[]> {
  const { items, isLast } = await reader.rows(range, most);
  if (isLast) return [...items];
  const [last] = items.at(-1)!;
  return items.concat(
    await allRows(reader, { ...range, ...(range.reverse ? { to: last } : { from: `${last}\0` }) }, most),
  );
}

/** The engine's process among the children of this one, or of another. Only on Linux. */
export function enginePid(parent = process.pid): number | undefined {
  const children = readFileSync(`/proc/${parent}/task/${parent}/children`, 'utf8').split(' ').filter(Boolean);
  return children.map(Number).find((pid) => readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes('level-process'));
}
