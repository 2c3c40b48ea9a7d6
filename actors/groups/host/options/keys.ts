/**
 * Reads the keys of a domain from the option `key` or from the environment. They never come from the command line, which everybody on the
 * machine can read.
 *
 * A key is 32 random bytes, either as bytes or as text of 64 hexadecimal digits or of base64. If there are several keys, a node encrypts
 * with the first one and also accepts the others. The node reads a key file again when it changes, so users change keys by writing the
 * file.
 */
import { open, stat } from 'node:fs/promises';
import { readAsciiText } from '../../../../lib/user-text.js';
import { messageOf } from '../../../../transport/errors.js';
import { domainKey, keyBytes, Keyring, keysMax, type DomainKey } from '../../../../transport/keyring.js';
import type { KeyOption } from '../../types/options.js';
import { InvalidOption } from '../../errors/errors.js';

/** The form of a key, for error messages. */
const form = `${keyBytes} bytes, or text of 64 hexadecimal digits or of base64; make one with: openssl rand -hex ${keyBytes}`;

/** The greatest size of a key file, in bytes. It is enough for {@link keysMax} keys with comments. */
const fileBytesMax = 16 * 1024;

/** The time between two checks whether the key file has changed, in milliseconds. */
const pollMillis = 1000;

/** The keys of a running node. */
export interface HeldKeys {
  readonly ring: Keyring;
  /** The key file; undefined if there is none. Only then do `install`, `use` and `remove` change the keys. */
  readonly file: string | undefined;
  /** Stops checking the file for changes. */
  close(): void;
}

/** The place where a node gets its keys. Nobody has read the file or called the function yet. */
export type KeySource =
  | { readonly kind: 'keys'; readonly keys: readonly DomainKey[] }
  | { readonly kind: 'file'; readonly file: string }
  | { readonly kind: 'function'; readonly give: () => unknown };

/**
 * Finds the source of keys in the option `key`, or else in the environment; undefined if neither gives one. Throws {@link InvalidOption}.
 */
export function keySource(option: KeyOption | undefined, environment: NodeJS.ProcessEnv): KeySource | undefined {
  if (typeof option === 'function') return { kind: 'function', give: option };
  if (typeof option === 'object' && option !== null && 'file' in option) return fileSource('key.file', option.file);
  if (option !== undefined) return { kind: 'keys', keys: keysFrom('key', option) };
  const { NACT_GROUPS_KEY: text, NACT_GROUPS_KEY_FILE: file } = environment;
  if (text !== undefined && file !== undefined) {
    throw new InvalidOption('NACT_GROUPS_KEY and NACT_GROUPS_KEY_FILE are both set: unset one of them');
  }
  if (text !== undefined) return { kind: 'keys', keys: keysFrom('NACT_GROUPS_KEY', text) };
  return file === undefined ? undefined : fileSource('NACT_GROUPS_KEY_FILE', file);
}

function fileSource(what: string, file: unknown): KeySource {
  if (typeof file === 'string' && file !== '') return { kind: 'file', file };
  const given = file === '' ? 'is empty: unset it if you want no key' : `is of type ${typeof file}`;
  throw new InvalidOption(`${what} must be the name of a file with one key on each line, but ${given}`);
}

/**
 * Reads the keys. If they are in a file, reads them again whenever it changes, and calls `failed` when that fails. Rejects with
 * {@link InvalidOption}.
 */
export async function holdKeys(source: KeySource, failed: (why: string) => void): Promise<HeldKeys> {
  if (source.kind !== 'file') {
    const keys = source.kind === 'keys' ? source.keys : keysFrom("the function in 'key' gave", await source.give());
    return { ring: new Keyring(keys), file: undefined, close: () => {} };
  }
  const { file } = source;
  let last = await stampOf(file);
  const ring = new Keyring(await keysIn(file));
  let isReading = false;
  const poll = async (): Promise<void> => {
    if (isReading) return;
    isReading = true;
    try {
      const stamp = await stampOf(file);
      if (stamp !== last) {
        ring.replace(await keysIn(file));
        last = stamp;
      }
    } catch (error) {
      // `last` stays as it is, so that the next check tries again even if the file does not change
      failed(`${messageOf(error)}; the previous keys stay in use`);
    } finally {
      isReading = false;
    }
  };
  const timer = setInterval(() => void poll(), pollMillis).unref();
  return { ring, file, close: () => clearInterval(timer) };
}

/** A text that changes whenever the file changes; '' if there is no such file. */
async function stampOf(file: string): Promise<string> {
  try {
    const { mtimeMs, ctimeMs, ino, size } = await stat(file);
    return [mtimeMs, ctimeMs, ino, size].join(' ');
  } catch {
    return '';
  }
}

/** Reads the keys from a private file. Rejects with {@link InvalidOption}. */
export async function keysIn(file: string): Promise<readonly DomainKey[]> {
  return keysFrom(`key file '${file}'`, await readKeyFile(file));
}

/** Reads a key file. Rejects with {@link InvalidOption} if the file is too large, or if other users can access it. */
export async function readKeyFile(file: string): Promise<Uint8Array | readonly string[]> {
  let bytes: Buffer;
  try {
    // check and read through one handle, in case somebody replaces the file in between
    const handle = await open(file);
    try {
      const found = await handle.stat();
      const fault = fileFault(found.isFile(), found.size, found.mode, found.uid);
      if (fault !== null) throw new InvalidOption(`key file '${file}': ${fault}`);
      bytes = await handle.readFile();
    } finally {
      await handle.close();
    }
  } catch (error) {
    if (error instanceof InvalidOption) throw error;
    throw new InvalidOption(`key file '${file}' cannot be read: ${messageOf(error)}`, { cause: error });
  }
  return keyLinesIn(`key file '${file}'`, bytes);
}

/** Splits the content of a key file into lines. Returns it unchanged if it is one key of 32 bytes. Throws {@link InvalidOption}. */
export function keyLinesIn(what: string, bytes: Uint8Array): Uint8Array | readonly string[] {
  const hasKeySize = bytes.length === keyBytes;
  try {
    const text = readAsciiText(bytes, what);
    // 32 printable characters are a pass phrase, not a key
    return hasKeySize && !/^[\t\n -~]*$/.test(text) ? bytes : linesOf(text);
  } catch (error) {
    if (hasKeySize) return bytes;
    throw new InvalidOption(messageOf(error));
  }
}

/** The lines of a key file without comments, which begin with '#', and without empty lines. */
export function linesOf(text: string): readonly string[] {
  return text
    .split('\n')
    .map((line) => line.replace(/#.*/, '').trim())
    .filter((line) => line !== '');
}

/** The reason why a file cannot be a key file, or null. */
function fileFault(isFile: boolean, size: number, mode: number, owner: number): string | null {
  if (!isFile) return 'it is not a file';
  if (size > fileBytesMax) return `it has ${size} bytes, too many for ${keysMax} keys, which is the limit`;
  // Windows has no file modes
  if (process.getuid === undefined) return null;
  if ((mode & 0o077) !== 0) {
    const octal = (mode & 0o777).toString(8).padStart(4, '0');
    return `users other than its owner can access it (mode ${octal}): run chmod 600`;
  }
  const self = process.getuid();
  return owner === self || owner === 0 ? null : 'it belongs to another user than this process';
}

/** Reads one key or a list of keys from a user. Its errors never show the value, which may be most of a secret. */
export function keysFrom(what: string, given: unknown): readonly DomainKey[] {
  const list: readonly unknown[] = Array.isArray(given) ? given : [given];
  if (list.length === 0) throw new InvalidOption(`${what}: no key; give ${form}`);
  if (list.length > keysMax) throw new InvalidOption(`${what}: ${list.length} keys; ${keysMax} at most`);
  return list.map((each) => keyFrom(what, each));
}

/** Reads one key. Throws {@link InvalidOption}. */
export function keyFrom(what: string, given: unknown): DomainKey {
  if (given instanceof Uint8Array) {
    if (given.length === keyBytes) return domainKey(given);
    throw new InvalidOption(`${what}: a key of ${given.length} bytes; give ${form}`);
  }
  const text = typeof given === 'string' ? given.trim() : undefined;
  const bytes = text === undefined ? undefined : bytesOf(text);
  if (bytes !== undefined) return domainKey(bytes);
  const type = given === null ? 'null' : `a value of type ${typeof given}`;
  const found = text === undefined ? type : `a string of ${text.length} characters`;
  throw new InvalidOption(`${what}: ${found} is not a key; give ${form}`);
}

function bytesOf(text: string): Buffer | undefined {
  if (/^[0-9a-f]{64}$/i.test(text)) return Buffer.from(text, 'hex');
  return /^[A-Za-z0-9+/_-]{43}=?$/.test(text) ? Buffer.from(text, 'base64') : undefined;
}
