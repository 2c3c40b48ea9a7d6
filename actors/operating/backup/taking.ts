/** Takes a backup: makes a cut, copies its logs piece by piece, reads them back, and writes the manifest last. */
import { createHash } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { inspect } from 'node:util';
import { recordsOffset } from '../../disk/format.js';
import { wholeRecords } from '../../disk/log-reader.js';
import { writeLog } from '../../disk/log-writer.js';
import { systemFiles as files } from '../../disk/system-files.js';
import type { Backup, BackupOptions } from '../../types/backups.js';
import { InvalidOption } from '../../types/errors.js';
import type { Operator } from '../operator.js';
import { RequestFailed } from '../requests.js';
import { Cut, type Pin } from './cutting.js';
import { checkLogs, type Entry, summaryOf, switchedManifest, writeManifest } from './manifest.js';
import { fillEmpty, homeAt, Meter } from './writing.js';

/** How often the copying may begin, and the milliseconds before the next cut. */
const copiesMax = 5;
const retryMillis = 500;
/** A node serves one piece at a time, so several logs keep several nodes busy. */
const logsAtOnce = 4;

/** See `backup`. A node has another operator after an exclusion, so each attempt asks for it. */
export function takeBackup(
  operator: () => Operator,
  domain: string,
  to: string,
  options: BackupOptions,
): Promise<Backup> {
  const { wait = 20_000, without = [], signal } = options;
  if (typeof wait !== 'number' || !(wait > 0))
    throw new InvalidOption(`wait must be a positive number of milliseconds, not ${inspect(wait)}`);
  if (!Array.isArray(without)) throw new InvalidOption(`without must be a list of names, not ${inspect(without)}`);
  return fillEmpty(to, async (folder) => {
    let [copies, pause, end] = [0, 0, performance.now() + wait];
    const attempt = async (cut: Cut): Promise<Entry[]> => {
      const groups = await cut.take(without);
      copies += 1;
      return copyAll(cut, groups, { folder, domain }, options).finally(() => (end = performance.now() + wait));
    };
    for (; ; await sleep(retryMillis)) {
      signal?.throwIfAborted();
      const cut = new Cut(operator(), wait);
      try {
        const logs = await attempt(cut).finally(async () => (pause = Math.max(pause, await cut.close())));
        const format = cut.isSwitched ? switchedManifest : 1;
        const marks = cut.isSwitched && { marks: cut.marks };
        const manifest = { format, domain, time: cut.time, pause: Math.ceil(pause), logs, ...marks };
        const [misfit] = await checkLogs(to, manifest, options);
        if (misfit !== undefined) throw new RequestFailed('failed', `the sends do not fit: ${misfit}; try again`);
        writeManifest(to, manifest);
        return summaryOf(manifest);
      } catch (error) {
        if (!mayPass(error) || copies === copiesMax || performance.now() >= end) throw error;
        for (const name of files.list(folder)) await rm(join(folder, name));
      }
    }
  });
}

function mayPass(error: unknown): boolean {
  return error instanceof RequestFailed && error.code !== 'refused';
}

type Place = Readonly<Record<'folder' | 'domain', string>>;

async function copyAll(cut: Cut, groups: readonly Pin[][], place: Place, options: BackupOptions): Promise<Entry[]> {
  const firsts = groups.map(([first]) => first as Pin);
  const meter = new Meter('copying', firsts, options);
  const entries: Entry[] = [];
  const errors: unknown[] = [];
  const left = groups.entries();
  const work = async (): Promise<void> => {
    for (const [i, pins] of left) if (errors.length === 0) entries[i] = await copyAny(cut, pins, place, meter);
  };
  await Promise.all(Array.from({ length: logsAtOnce }, () => work().catch((error: unknown) => errors.push(error))));
  if (errors.length > 0) throw errors[0];
  return entries;
}

/** Copies the first of a group's logs that can be read to its end. */
async function copyAny(cut: Cut, [first, ...others]: readonly Pin[], place: Place, meter: Meter): Promise<Entry> {
  const pin = first as Pin;
  const { group, format, bytes, salt, node } = pin;
  const entry = { group, incarnation: node.incarnation, format, bytes };
  const hash = createHash('sha256');
  let offset = recordsOffset;
  async function* pieces(): AsyncIterable<readonly Uint8Array[]> {
    while (offset < bytes) {
      const batch = wholeRecords(Buffer.from(await cut.read(pin, offset)), salt, offset);
      if (batch.records.length === 0) throw new RequestFailed('failed', `${node.id} sends a damaged log of '${group}'`);
      offset += batch.bytes.length;
      for (const record of batch.records) hash.update(record);
      meter.pass(batch.records);
      yield batch.records;
    }
  }
  try {
    await writeLog(homeAt(place.folder), { ...entry, domain: place.domain }, pieces());
    return { ...entry, sha256: hash.digest('hex') };
  } catch (error) {
    if (!others[0] || !mayPass(error)) throw error;
    meter.bytes -= offset - recordsOffset;
    meter.total += others[0].bytes - bytes;
    return copyAny(cut, others, place, meter);
  }
}
