/**
 * Writes batches so that a lost one is noticed: LevelDB skips the damaged parts of its log in silence.
 *
 * Each batch adds a link and deletes the one before, so a gap leaves two links. The first batch adds a root that stays.
 * The file `SEAL` has the number of the last confirmed batch, which shows a lost end.
 */
import { open, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ClassicLevel } from 'classic-level';
import { damagedCode, engineError, type Batch } from '../../disk/engine.js';

/** LevelDB with the encodings that we use. */
export type Level = ClassicLevel<string, Buffer>;

/** Above all keys of the store. */
export const chainRoot = '\ue000';
const sealName = 'SEAL';
const digits = 16;

const textOf = (number: number): string => String(number).padStart(digits, '0');

/** The number of the last batch. Rejects if a confirmed batch is lost. */
export async function checkChain(level: Level): Promise<number> {
  const seal = await readFile(join(level.location, sealName), 'latin1');
  const sealed = Number(seal.slice(digits));
  if (seal !== textOf(sealed).repeat(2)) throw engineError(damagedCode, `${sealName} holds no number`);
  const links = await level.keys({ gte: chainRoot, limit: 3 }).all();
  const last = Number(links.at(-1)?.slice(1));
  const isWhole = links.length === 2 && links[0] === chainRoot && last >= sealed;
  if (!isWhole) throw engineError(damagedCode, 'a confirmed write is lost');
  return last;
}

/** Writes the batch with this number, from 0 on. All are synced, since LevelDB leaves a full log without a sync. */
export async function writeChained(level: Level, number: number, parts: readonly Batch[]): Promise<void> {
  // a list of operations takes half as long again
  const batch = level.batch();
  const set = (key: string, value: string | null) =>
    value === null ? batch.del(key) : batch.put(key, Buffer.from(value, 'latin1'));
  for (const { keys, values } of parts) keys.forEach((key, i) => set(key, values[i] ?? null));
  set(chainRoot + textOf(number), '');
  if (number === 0) set(chainRoot, '');
  else set(chainRoot + textOf(number - 1), null);
  await batch.write({ sync: true });
  // LevelDB does not sync the name of a new log
  await syncDirectory(level.location);
  const seal = await open(join(level.location, sealName), number === 0 ? 'w' : 'r+');
  try {
    await seal.write(textOf(number).repeat(2), 0);
    await seal.datasync();
  } finally {
    await seal.close();
  }
}

async function syncDirectory(path: string): Promise<void> {
  if (process.platform === 'win32') return;
  const directory = await open(path, 'r');
  await directory.sync().finally(() => directory.close());
}
