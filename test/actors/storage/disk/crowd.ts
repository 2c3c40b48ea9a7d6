/** Logs that are busy at once, and so share their syncs. */
import assert from 'node:assert/strict';
import { setImmediate as turn } from 'node:timers/promises';
import type { FileSystem } from '../../../../actors/storage/disk/file-system.js';
import { type Folder, openFolder } from '../../../../actors/storage/disk/folder.js';
import { decodeHead } from '../../../../actors/storage/disk/format.js';
import type { LogWriter } from '../../../../actors/storage/disk/log-writer.js';
import type { SimulatedDisk } from '../../../../actors/testkit/disk.js';
import { recordsOf } from './folders.js';

/** For each log of a disk, 1 if its head says that it is attached, else 0. */
export function attachedOn(disk: SimulatedDisk): number[] {
  const logs = disk.files().filter((file) => file.endsWith('.log'));
  return logs.map((file) => Number(decodeHead(file, Buffer.from(disk.read(file)))?.isAttached));
}

/** One node after the other writes the same groups, and checks what the store has promised. */
export class Crowd {
  folder!: Folder;
  writers: LogWriter[] = [];
  /** For the nodes that start from now on. */
  mayShare = true;
  readonly logs: { readonly group: string; records: string[]; confirmed: number }[];
  readonly warnings: string[] = [];
  #timers: (() => void)[] = [];
  #incarnation = 0;
  #made = 0;

  constructor(groups = 3, prefix = 'g') {
    this.logs = Array.from({ length: groups }, (_, i) => ({ group: `${prefix}${i}`, records: [], confirmed: 0 }));
  }

  /** Starts a node, which goes on with all logs. `open` may be that of another release. */
  async start(files: FileSystem, name: string, directory = 'data', open = openFolder): Promise<void> {
    const timers: (() => void)[] = (this.#timers = []);
    const node = {
      after: (_: number, run: () => void) => void timers.push(run),
      warn: (text: string) => void this.warnings.push(text),
    };
    this.#incarnation += 1;
    this.folder = await open(files, { directory, domain: 'shop', name, ...(this.mayShare && { node }) });
    for (const i of this.logs.keys()) await this.resume(i);
  }

  /** Reads a log, which must have all that was confirmed, and continues it. */
  async resume(i: number): Promise<void> {
    const log = this.logs[i]!;
    const [file, ...more] = this.folder.inheritLogs([log.group]).flat();
    const found = await recordsOf(file);
    assert.equal(more.length, 0);
    assert.deepEqual(found, log.records.slice(0, Math.max(found.length, log.confirmed)));
    const writer = file?.continueAs(this.#incarnation) ?? this.folder.createLog(log.group, this.#incarnation);
    await writer.publish();
    this.writers[i] = writer;
    Object.assign(log, { records: found, confirmed: found.length });
  }

  /** Confirms a record in each of the first logs, so many times. */
  async write(rounds: number, logs = this.logs.length, bytes = 400): Promise<void> {
    for (let round = 0; round < rounds; round++) {
      const jobs = this.logs.slice(0, logs).map(async (log, i) => {
        const writer = this.writers[i]!;
        const record = ''.padEnd(bytes, `${(this.#made += 1)} `);
        log.records.push(record);
        writer.append(Buffer.from(record));
        if (round % 2 === 1) writer.writeSoon();
        await writer.sync();
        log.confirmed = log.records.length;
      });
      await Promise.allSettled(jobs);
      await Promise.all(jobs);
    }
  }

  /** Writes until the last records are synced only in the shared log. */
  async share(): Promise<void> {
    await this.write(8, undefined, 20);
    await turn();
    await this.write(3);
  }

  /** Lets the time pass after which an idle shared log goes. */
  rest(): Promise<void> {
    for (let i = 0; i < 2; i++) for (const run of this.#timers.splice(0)) run();
    return turn();
  }

  /** A life with each step of the shared log. */
  async live(files: FileSystem, name: string): Promise<void> {
    await this.start(files, name);
    await this.rest();
    await this.share();
    await this.write(1, 1);
    await this.writers[1]!.detach();
    await this.write(3);
    const [old, draft] = [this.writers[2]!, this.folder.createLog('g2', this.#incarnation)];
    for (const record of this.logs[2]!.records) draft.append(Buffer.from(record));
    await draft.publish();
    this.writers[2] = draft;
    await old.close();
    await Promise.all([this.write(2), this.rest().catch(() => undefined)]);
    await this.folder.close();
  }
}
