/**
 * Keyed actors whose states cannot be serialized. The log soon warns of them. They work until their shard has to go to
 * another process, and then all replicas drop them at the same point of the total order.
 */
import { inspect } from 'node:util';
import { SnapshotWriter } from '../../storage/codec/snapshot-writer.js';
import { unsendable } from '../../storage/codec/unsendable.js';
import type { RefCodec } from '../../storage/codec/wire-format.js';
import { messageOfThrown } from '../../storage/codec/thrown.js';
import type { LocalMember } from '../../groups/host/local-member.js';
import type { Settings } from '../settings.js';

/** The depth of an actor's state in the snapshot of its shard. */
const depth = 2;
/** A line of the log names so many keys. */
const namedMax = 8;

/** Returns the entries whose states cannot be sent. Yields after each chunk's worth of work. */
export function* unsendableOf(
  entries: Iterable<readonly [string, unknown]>,
  refs: RefCodec,
): Generator<void, Map<string, unknown>> {
  const found = new Map<string, unknown>();
  const writer = new SnapshotWriter(refs);
  for (const [key, state] of entries) {
    try {
      for (const chunks = writer.stream(state, depth); !chunks.next().done; yield) writer.take();
    } catch {
      if (found.set(key, state).size % 1000 === 0) yield;
    }
  }
  return found;
}

/** The keys, each with the path to what cannot be sent. */
export function described(found: ReadonlyMap<string, unknown>, { label }: Settings, refs: RefCodec): string {
  const lines = [...found].slice(0, namedMax).map(([key, state]) => {
    try {
      return `key ${inspect(label(key))}: ${unsendable(state, 'state', refs).message}`;
    } catch (error) {
      return `a key at which a proxy throws: ${messageOfThrown(error)}`;
    }
  });
  return lines.join('; ') + (found.size > namedMax ? `; and ${found.size - namedMax} more` : '');
}

/** Keeps the states of dropped keys for the application, and says so. */
export function setKeysAside(
  { host, group, log }: LocalMember,
  found: ReadonlyMap<string, unknown>,
  settings: Settings,
): void {
  const kept =
    (host.members.incidents.setAside.get(group) as Map<string, unknown> | undefined) ?? new Map<string, unknown>();
  for (const [key, state] of found) kept.set(key, state);
  host.members.incidents.setAside.set(group, kept);
  log.error(
    `'${group}' drops actors, so that it can go to another process; their states are in domain(system).setAside ` +
      `until this process ends: ${described(found, settings, host.refs)}`,
  );
}
