/**
 * Wherever a process dies or its disk fails, the next one finds all that was confirmed, nothing that was never written,
 * and no damage. Each run has a second crash too, while the next process clears up after the first.
 */
import assert from 'node:assert/strict';
import test from 'ava';
import type { FileSystem } from '../../../../actors/storage/disk/file-system.js';
import type { Folder } from '../../../../actors/storage/disk/folder.js';
import type { LogWriter } from '../../../../actors/storage/disk/log-writer.js';
import type { Mount, SimulatedDisk } from '../../../../actors/testkit/disk.js';
import { DiskFailed } from '../../../../actors/storage/disk/disk-failed.js';
import { integer, pick } from '../../../../transport/simulation/random.js';
import { Crowd, attachedOn } from './crowd.js';
import { newDisk, open, processOn, published, recordsOf, texts } from './folders.js';

/** A node that uses every call of the store, and remembers what the store has promised. */
class Witness {
  #votes = { tried: 0, kept: 0 };
  #records: string[] = [];
  #confirmed = 0;
  #incarnation = 0;

  async live(files: FileSystem, name: string): Promise<void> {
    const incarnation = (this.#incarnation += 1);
    const folder = await open(files, name);
    this.#inheritVotes(folder);
    this.#vote(folder, 1500);
    const first = await this.#resume(folder, incarnation);
    await this.#append(first);
    await this.#append(first);
    const second = folder.createLog('stock', incarnation);
    for (const record of this.#records) second.append(Buffer.from(record));
    await second.publish();
    await first.close();
    await this.#append(second);
    // the second incarnation outgrows the file of votes
    this.#vote(folder, incarnation === 2 ? 63_000 : 700);
    await (await published(folder, ['other'], 'other', incarnation)).close();
    for (const log of folder.inheritLogs(['other']).flat()) await (incarnation === 2 ? log.setAside() : log.remove());
    await folder.close();
  }

  #inheritVotes(folder: Folder): void {
    const { taken, others, damaged } = folder.inheritVotes();
    assert.deepEqual([others, damaged], [[], []]);
    const newest = Math.max(0, ...texts(taken).map((text) => parseInt(text)));
    assert.ok(newest >= this.#votes.kept && newest <= this.#votes.tried, `vote ${newest} after ${this.#votes.kept}`);
    this.#votes.kept = newest;
  }

  #vote(folder: Folder, bytes: number): void {
    folder.keepVotes(Buffer.alloc(bytes, `${(this.#votes.tried += 1)} `));
    this.#votes.kept = this.#votes.tried;
  }

  async #resume(folder: Folder, incarnation: number): Promise<LogWriter> {
    const [log, ...more] = folder.inheritLogs(['stock']).flat();
    const found = await recordsOf(log);
    assert.equal(more.length, 0);
    assert.deepEqual(found, this.#records.slice(0, Math.max(found.length, this.#confirmed)));
    const writer = log?.continueAs(incarnation) ?? folder.createLog('stock', incarnation);
    await writer.publish();
    this.#records = found;
    this.#confirmed = found.length;
    return writer;
  }

  /** All records have one length, so a stale one would fit behind a new one. */
  async #append(writer: LogWriter): Promise<void> {
    for (let i = 0; i < (this.#incarnation % 2 === 0 ? 5 : 1); i += 1) {
      const record = ''.padEnd(400, `${this.#incarnation}.${this.#records.length} `);
      this.#records.push(record);
      writer.append(Buffer.from(record));
    }
    await writer.sync();
    this.#confirmed = this.#records.length;
  }
}

type Fault = (disk: SimulatedDisk, files: Mount) => void;

const losePower: Fault = (disk) => disk.losePower();
const faults: Record<string, Fault> = {
  'a kill': (_, files) => files.kill(),
  'a power loss': losePower,
  'a failing sync': (disk) => void (disk.failsToSync = true),
  'a full disk': (disk) => void (disk.capacity = 0),
};

/** Runs one incarnation with a fault before its n-th change of the disk. Returns false if it makes fewer changes. */
async function strike(
  disk: SimulatedDisk,
  witness: Pick<Witness, 'live'>,
  name: string,
  fault: Fault,
  n: number,
): Promise<boolean> {
  const files = processOn(disk);
  let changes = 0;
  files.beforeChange = () => (changes++ === n ? fault(disk, files) : undefined);
  try {
    await witness.live(files, name);
  } catch (error) {
    if (changes <= n || !(error instanceof DiskFailed) || error.offset !== undefined) throw error;
  }
  files.kill();
  Object.assign(disk, { failsToSync: false, capacity: Infinity });
  return changes > n;
}

const starts = { 'the first start': undefined, 'a restart': 'b', 'taking over': 'a' };
/** More seeds: NACT_GROUPS_DISK_SEEDS=50. */
const seeds = Number(process.env['NACT_GROUPS_DISK_SEEDS'] ?? 1);

for (const [what, fault] of Object.entries(faults)) {
  for (const [start, before] of Object.entries(starts)) {
    test.serial(`${what} at each step of ${start} loses nothing that was confirmed`, async (t) => {
      let run = 0;
      for (let isStruck = true; isStruck; run += 1) {
        const [disk, witness] = [newDisk(run), new Witness()];
        const next = (): string => pick(disk.random, ['b', 'c']);
        await t.notThrowsAsync(async () => {
          if (before) await witness.live(processOn(disk), before);
          isStruck = await strike(disk, witness, 'b', fault, Math.floor(run / seeds));
          await strike(disk, witness, next(), losePower, integer(disk.random, 0, 60));
          await witness.live(processOn(disk), next());
        }, `run ${run}`);
        const left = disk.files().filter((path) => !/\.(aside|lock)$/.test(path));
        t.regex(left.join(' '), /^data\/.\/\d\.votes data\/.\/stock\.\d\.log$/, `run ${run}`);
      }
      t.true(run > 60 * seeds, `${run} runs`);
    });
  }
}

for (const [what, fault] of Object.entries(faults)) {
  for (const [start, before] of Object.entries({ ...starts, 'the step from unshared logs': 'b' })) {
    test.serial(`with a shared log, ${what} at each step of ${start} loses nothing`, async (t) => {
      let run = 0;
      for (let isStruck = true; isStruck; run += 1) {
        const [disk, crowd] = [newDisk(run), new Crowd()];
        const next = (): string => pick(disk.random, ['b', 'c']);
        await t.notThrowsAsync(async () => {
          crowd.mayShare = start in starts;
          if (before) await crowd.start(processOn(disk), before).then(() => crowd.share());
          disk.losePower();
          crowd.mayShare = true;
          isStruck = await strike(disk, crowd, 'b', fault, Math.floor(run / seeds));
          await strike(disk, crowd, next(), losePower, integer(disk.random, 0, 40));
          await crowd.start(processOn(disk), next());
          await crowd.rest();
        }, `run ${run}`);
        t.false(attachedOn(disk).includes(1) || disk.files().some((file) => file.includes('.wal')), `run ${run}`);
      }
      t.true(run > 150 * seeds, `${run} runs`);
    });
  }
}

for (const [what, fault] of Object.entries(faults)) {
  test.serial(`${what} at each step of a node that has no use for some attached logs loses nothing`, async (t) => {
    for (let run = 0, isStruck = true; isStruck; run += 1) {
      const [disk, crowd] = [newDisk(run), new Crowd()];
      const visitor = {
        async live(files: Mount, name: string): Promise<void> {
          const folder = await open(files, name);
          folder.inheritLogs(['g0', 'g1']);
          await folder.close();
        },
      };
      await t.notThrowsAsync(async () => {
        await crowd.start(processOn(disk), 'a').then(() => crowd.share());
        disk.losePower();
        isStruck = await strike(disk, visitor, run % 2 === 0 ? 'a' : 'b', fault, Math.floor(run / (2 * seeds)));
        await visitor.live(processOn(disk), pick(disk.random, ['a', 'b', 'c']));
        disk.losePower();
        await crowd.start(processOn(disk), 'd');
      }, `run ${run}`);
      isStruck ||= run % 2 === 1;
    }
  });
}
