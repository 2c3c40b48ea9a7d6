/**
 * `nact-groups keys`: makes keys and changes a file of keys, which running nodes read again within two seconds. A new
 * key comes from standard input: every user of the machine could read it among the arguments.
 */
import { randomBytes } from 'node:crypto';
import { existsSync, renameSync } from 'node:fs';
import { chmod, chown, rm, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { Option, type Command } from 'commander';
import { patiently } from '../../storage/disk/busy-files.js';
import { keyBytes } from '../../../transport/keyring.js';
import { withUsed, without } from '../../groups/node/domain-keys.js';
import { keyFrom, keyLinesIn, keysFrom, keysIn, readKeyFile } from '../../groups/host/options/keys.js';
import { printEvent } from './output.js';

interface KeyFlags {
  readonly keyFile: string;
  readonly json?: boolean;
}

const keysHelp = `
To change the key of a running domain, finish each step at all nodes before you begin the next:
  (umask 077; nact-groups keys generate > new)         copy the file to every machine, privately
  nact-groups keys install --key-file KEYS < new       prints the key's id
  nact-groups keys use ID --key-file KEYS
  nact-groups keys remove OLD-ID --key-file KEYS
Nodes read their file again once a second. A node hears only nodes whose key is in its own file.`;

/** Adds the command with its subcommands. */
export function addKeyCommands(cli: Command): void {
  const keys = cli
    .command('keys')
    .description("make keys, and change a domain's key file while its nodes run")
    .addHelpText('after', keysHelp);
  const keyFile = new Option('--key-file <FILE>', 'keys, one a line; nodes encrypt with the first (required)');
  const onFile = (name: string, description: string): Command =>
    keys.command(name).description(description).addOption(keyFile.env('NACT_GROUPS_KEY_FILE'));
  keys.command('generate').description('print a new key').action(generateKey);
  onFile('list', 'print the ids of the keys; nodes encrypt with the first').action(listKeys);
  onFile('install', 'accept one more key, read from standard input; creates the file if there is none').action(
    installKey,
  );
  onFile('use <id>', 'encrypt with this key from now on').action(changing(withUsed, 'used'));
  onFile('remove <id>', 'stop accepting this key').action(changing(without, 'removed'));
  for (const command of keys.commands) command.option('--json', 'print one JSON object a line');
}

function generateKey({ json }: Pick<KeyFlags, 'json'>): void {
  const key = randomBytes(keyBytes).toString('hex');
  printEvent(json, key, { key });
}

async function listKeys({ keyFile, json }: KeyFlags): Promise<void> {
  for (const [i, { name: id }] of (await keysIn(keyFile)).entries())
    printEvent(json, i === 0 ? `${id} used` : id, { id, used: i === 0 });
}

async function installKey({ keyFile, json }: KeyFlags): Promise<void> {
  const [given, ...others] = keyLinesIn('standard input', await buffer(process.stdin));
  if (typeof given !== 'string' || others.length > 0)
    throw new Error('give one key on standard input: 64 hexadecimal digits');
  const id = keyFrom('standard input', given).name;
  const lines = existsSync(keyFile) ? await keyLines(keyFile) : [];
  if (!lines.some((line) => idOf(line) === id)) await replace(keyFile, [...lines, given]);
  printEvent(json, id, { id });
}

/** The action that changes the lines of a file for one key, and reports `outcome` under `--json`. */
function changing(change: typeof withUsed, outcome: 'used' | 'removed') {
  return async (id: string, { keyFile, json }: KeyFlags): Promise<void> => {
    await replace(keyFile, change(await keyLines(keyFile), id, idOf));
    if (json) printEvent(json, '', { id, [outcome]: true });
  };
}

function idOf(line: string): string {
  return keyFrom('the file', line).name;
}

/** The keys in a file, as text. */
async function keyLines(file: string): Promise<readonly string[]> {
  // throws if a key is malformed
  await keysIn(file);
  const given = await readKeyFile(file);
  return given instanceof Uint8Array ? [Buffer.from(given).toString('hex')] : given;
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
