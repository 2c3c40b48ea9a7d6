/** Takes a backup: makes a cut, copies its logs piece by piece, reads them back, and writes the manifest last. */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { inspect } from 'node:util';
import { systemFiles as files } from '../../storage/disk/system-files.js';
import type { Backup, BackupOptions } from '../../groups/types/backups.js';
import { InvalidOption } from '../../groups/errors/errors.js';
import type { Operator } from '../../groups/admin/operator.js';
import { RequestFailed } from '../../groups/admin/requests.js';
import { PinCopy, type Place } from './copying.js';
import { bytesOf, Cut, type Pin } from './cutting.js';
import { checkBackup, type Entry, summaryOf, writeManifest } from './manifest.js';
import { fillEmpty, Meter } from './writing.js';
import { newestFormat } from '../../storage/disk/format.js';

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
      const groups = await cut.take(without, signal);
      copies += 1;
      return copyAll(cut, groups, { folder, domain }, options).finally(() => (end = performance.now() + wait));
    };
    for (let tries = 1; ; tries++, await sleep(retryMillis)) {
      signal?.throwIfAborted();
      const cut = new Cut(operator(), wait);
      try {
        const logs = await attempt(cut).finally(async () => (pause = Math.max(pause, await cut.close())));
        const manifest = {
          format: newestFormat,
          domain,
          time: cut.time,
          pause: Math.ceil(pause),
          leftOut: cut.leftOut,
          logs,
          marks: cut.marks,
        };
        const [misfit] = await checkBackup(to, manifest, options);
        if (misfit !== undefined) throw new RequestFailed('failed', `the sends do not fit: ${misfit}; try again`);
        writeManifest(to, manifest);
        return summaryOf(manifest);
      } catch (error) {
        // a long erasing must leave time for another cut
        if (tries === 1) end = Math.max(end, cut.progressedAt + wait);
        if (!mayPass(error) || copies === copiesMax || performance.now() >= end) throw error;
        for (const name of files.list(folder)) await rm(join(folder, name));
      }
    }
  });
}

function mayPass(error: unknown): boolean {
  return error instanceof RequestFailed && error.code !== 'refused';
}

async function copyAll(cut: Cut, groups: readonly Pin[][], place: Place, options: BackupOptions): Promise<Entry[]> {
  const firsts = groups.map(([first]) => ({ bytes: bytesOf(first as Pin) }));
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
  const copy = new PinCopy(cut, pin, place, meter);
  try {
    return await copy.make();
  } catch (error) {
    if (!others[0] || !mayPass(error)) throw error;
    await copy.undo();
    meter.total += bytesOf(others[0]) - bytesOf(pin);
    return copyAny(cut, others, place, meter);
  }
}
