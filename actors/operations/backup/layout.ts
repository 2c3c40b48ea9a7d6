/** The logs that a restore writes. They are copies, unless packing/ joins those of some shards. */
import { listsByActors } from '../../../lib/shard-names.js';
import type { Restored } from '../../groups/types/backups.js';
import { type Entry, type Manifest, recordsOf } from './manifest.js';
import type { Meter } from './writing.js';

/** One log of the new directory. */
export interface NewLog extends Pick<Entry, 'group' | 'incarnation'> {
  /** True if it takes the place of several logs. */
  readonly isPacked: boolean;
  readonly records: (meter: Meter) => AsyncIterable<readonly Uint8Array[]>;
}

/** All logs, and what users are told of them. */
export interface Layout extends Pick<Restored, 'sharded'> {
  readonly logs: readonly NewLog[];
}

/** The logs whose names are those of one type's shards, in the order of these. */
export interface ShardedType {
  readonly name: string;
  readonly shards: number;
  readonly logs: Entry[];
}

/** Why a type with one log stays as it is. */
export const nothingToPack = 'there is nothing to pack';

/** The types in a backup, judging by names alone. */
export function typesIn({ logs }: Manifest): ShardedType[] {
  return listsByActors(logs).map(({ name, shards, items }) => ({ name, shards, logs: items }));
}

/** A log as the backup has it. */
export function copyOf(from: string, { domain }: Manifest, entry: Entry): NewLog {
  return { ...entry, isPacked: false, records: (meter) => recordsOf(from, { ...entry, domain }, meter) };
}

/** What users are told of a type that keeps its groups. */
export function unpacked({ name, shards, logs }: ShardedType, whyNotPacked: string): Restored['sharded'][number] {
  return { name, shards, groups: logs.length, whyNotPacked };
}
