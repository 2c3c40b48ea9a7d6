/**
 * `nact-groups keys`: makes keys and changes a file of keys, which running nodes read again within two seconds. A new
 * key comes from standard input: every user of the machine could read it among the arguments.
 */
import { randomBytes } from 'node:crypto';
import { renameSync } from 'node:fs';
import { chmod, chown, rm, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { patiently } from '../disk/busy-files.js';
import { keyBytes } from '../../transport/keyring.js';
import { withUsed, without } from '../node/domain-keys.js';
import { keyFrom, keyLinesIn, keysFrom, keysIn, readKeyFile } from '../host/keys.js';

/** Prints a new key. */
export function generateKey(json: boolean): number {
  const key = randomBytes(keyBytes).toString('hex');
  process.stdout.write(json ? `${JSON.stringify({ key })}\n` : `${key}\n`);
  return 0;
}

/** Prints the ids of the keys in a file; nodes encrypt with the first. */
export async function listKeys(file: string, json: boolean): Promise<number> {
  for (const [i, { name: id }] of (await keysIn(file)).entries()) {
    const used = i === 0;
    process.stdout.write(json ? `${JSON.stringify({ id, used })}\n` : `${id}${used ? ' used' : ''}\n`);
  }
  return 0;
}

/** Adds the key on standard input to the end of a file; creates the file if there is none. */
export async function installKey(file: string, json: boolean): Promise<number> {
  const [given, ...others] = keyLinesIn('standard input', await buffer(process.stdin));
  if (typeof given !== 'string' || others.length > 0)
    throw new Error('give one key on standard input: 64 hexadecimal digits');
  const key = keyFrom('standard input', given);
  const lines = await keyLines(file, true);
  if (!lines.some((line) => idOf(line) === key.name)) await replace(file, [...lines, given]);
  process.stdout.write(json ? `${JSON.stringify({ id: key.name })}\n` : `${key.name}\n`);
  return 0;
}

/** Moves a key to the front of a file. */
export async function useKey(file: string, id: string, json: boolean): Promise<number> {
  await replace(file, withUsed(await keyLines(file, false), id, idOf));
  if (json) process.stdout.write(`${JSON.stringify({ id, used: true })}\n`);
  return 0;
}

/** Removes a key from a file. */
export async function removeKey(file: string, id: string, json: boolean): Promise<number> {
  await replace(file, without(await keyLines(file, false), id, idOf));
  if (json) process.stdout.write(`${JSON.stringify({ id, removed: true })}\n`);
  return 0;
}

function idOf(line: string): string {
  return keyFrom('the file', line).name;
}

/** The keys in a file, as text. */
async function keyLines(file: string, mayBeMissing: boolean): Promise<readonly string[]> {
  try {
    // throws if a key is malformed
    await keysIn(file);
    const given = await readKeyFile(file);
    return given instanceof Uint8Array ? [Buffer.from(given).toString('hex')] : given;
  } catch (error) {
    const isMissing = await stat(file).then(
      () => false,
      () => true,
    );
    if (isMissing && mayBeMissing) return [];
    throw error;
  }
}

/** Replaces a file in one step. Only its owner can read it. */
async function replace(file: string, lines: readonly string[]): Promise<void> {
  keysFrom(`'${file}'`, lines);
  const owner = await stat(file).catch(() => undefined);
  const next = join(dirname(file), `.${randomBytes(6).toString('hex')}.keys`);
  try {
    await writeFile(next, `${lines.join('\n')}\n`, { mode: 0o600, flag: 'wx' });
    await chmod(next, 0o600);
    if (owner !== undefined) await chown(next, owner.uid, owner.gid);
    // Windows replaces no file that a node is just reading
    patiently(() => renameSync(next, file));
  } catch (error) {
    await rm(next, { force: true });
    throw error;
  }
}
