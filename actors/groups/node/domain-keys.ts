/** Reads and changes a node's keys while it runs. */
import { messageOf } from '../../../transport/errors.js';
import type { DomainKey } from '../../../transport/keyring.js';
import type { Key } from '../types/options.js';
import { InvalidOption } from '../errors/errors.js';
import type { Host } from '../host/host.js';
import { keyFrom, type HeldKeys } from '../host/options/keys.js';

/**
 * The keys of a node. To change the key of a domain, take three steps: `install` the new key, `use` it, `remove` the
 * old one. Finish each step at all nodes before you begin the next. Views, streams and multicasts go on meanwhile.
 *
 * If a node uses a key that another node has not installed, the two cannot hear each other, and one of them is excluded
 * like a node that is cut off. If the keys come from a file, change the file (`nact-groups keys`): `install`, `use` and
 * `remove` then throw.
 *
 * @example
 * ```ts
 * const { keys } = domain(system);
 * const id = keys.install(key); // step 1, at all nodes
 * keys.use(id); // step 2, at all nodes
 * for (const old of keys.ids.slice(1)) keys.remove(old); // step 3, when all nodes use the new key
 * ```
 */
export interface DomainKeys {
  /** The ids of the keys, each of eight hexadecimal digits. The first one is in use. Empty if nothing is encrypted. */
  readonly ids: readonly string[];
  /** Accepts messages under one more key, and returns its id. Throws {@link InvalidOption}. */
  install(key: Key): string;
  /** Encrypts with this key from now on. Throws {@link InvalidOption} if it is not installed. */
  use(id: string): void;
  /** Accepts no messages under this key any more. Throws {@link InvalidOption} for the key in use. */
  remove(id: string): void;
}

/** Gives users access to the keys of a host. */
export function domainKeys(host: Host): DomainKeys {
  const change = (next: (keys: readonly DomainKey[]) => readonly DomainKey[]): void => {
    const { ring } = changeable(host.network.keys);
    const keys = next(ring.keys);
    try {
      ring.replace(keys);
    } catch (error) {
      throw new InvalidOption(`${messageOf(error)}: remove one first`, { cause: error });
    }
  };
  return {
    get ids() {
      return host.network.keys?.ring.keys.map(({ name }) => name) ?? [];
    },
    install(given) {
      const key = keyFrom('install', given);
      change((keys) => [...keys.filter(({ id }) => id !== key.id || id === keys[0]?.id), key]);
      return key.name;
    },
    use: (id) => change((keys) => withUsed(keys, id, nameOf)),
    remove: (id) => change((keys) => without(keys, id, nameOf)),
  };
}

function changeable(held: HeldKeys | undefined): HeldKeys {
  if (held === undefined) {
    throw new InvalidOption(
      'this node has no keys to change: it was started without a key, or its transport is not open yet',
    );
  }
  if (held.file !== undefined) {
    throw new InvalidOption(
      `this node has its keys from '${held.file}': change that file (nact-groups keys), and the node reads it again`,
    );
  }
  return held;
}

function nameOf({ name }: DomainKey): string {
  return name;
}

/** Returns the keys with this one first, so that it is in use. Throws {@link InvalidOption} if it is not among them. */
export function withUsed<T>(keys: readonly T[], id: string, idOf: (key: T) => string): T[] {
  const used = installed(keys, id, idOf);
  return [used, ...keys.filter((key) => key !== used)];
}

/** Returns the keys without this one. Throws {@link InvalidOption} if it is in use or not among them. */
export function without<T>(keys: readonly T[], id: string, idOf: (key: T) => string): T[] {
  if (installed(keys, id, idOf) === keys[0]) throw new InvalidOption(`key ${id} is in use: use another key first`);
  return keys.filter((key) => idOf(key) !== id);
}

function installed<T>(keys: readonly T[], id: string, idOf: (key: T) => string): T {
  const found = keys.find((key) => idOf(key) === id);
  if (found === undefined) throw new InvalidOption(`no key ${id} is installed; there are ${keys.map(idOf).join(', ')}`);
  return found;
}
