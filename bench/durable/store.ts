/** The durable actor of the benchmark: a map from keys to bytes. */
import { randomBytes } from 'node:crypto';
import { start } from 'nact';
import { filter, firstValueFrom } from 'rxjs';
import { groups, multicast, read, spawnReplicated, views } from '../../actors/index.js';
import type { Write } from './contender.js';

/** One member. */
export interface StoreOptions {
  readonly domain: string;
  readonly directory: string;
  /** The member is open once its view has so many. */
  readonly members: number;
  /** A bootstrapper begins with so many values of 1,000 bytes. */
  readonly entries?: number;
  readonly snapshotEvery?: number;
}

/** What a member holds. */
export interface Contents {
  readonly keys: number;
  /** A hash of the length, the first and the last bytes of each value. */
  readonly hash: number;
  /** Messages that it has applied again from its log. */
  readonly replayed: number;
}

/** A running member. */
export interface Store {
  readonly write: Write;
  readonly contents: () => Promise<Contents>;
}

type Values = Map<string, Uint8Array>;

function filled(entries: number): Values {
  const noise = randomBytes(entries + 1000);
  return new Map(Array.from({ length: entries }, (_, i) => [`entry${i}`, noise.subarray(i, i + 1000)]));
}

function hashOf(values: Values): number {
  let hash = 0;
  for (const value of values.values())
    hash = Math.imul(hash ^ (value.length << 16) ^ ((value[0] ?? 0) << 8) ^ (value.at(-1) ?? 0), 16_777_619);
  return hash;
}

/** Starts a member, and resolves when it has the state. Tells `onRead` how many bytes of its log it has read. */
export async function openStore(options: StoreOptions, onRead: (bytes: number) => void): Promise<Store> {
  const { domain, directory, members, entries = 0, snapshotEvery } = options;
  let replayed = 0;
  const store = spawnReplicated(
    start(groups({ domain, directory })),
    (values: Values, [key, value]: readonly [string, Uint8Array], ctx) => {
      if (ctx.recovering) replayed += 1;
      return values.set(key, value);
    },
    'store',
    {
      initialState: filled(entries),
      durable: true,
      whileWedged: 'queue',
      snapshotEvery,
      onTransfer({ from, to, bytes }) {
        if (from === to) onRead(bytes);
      },
    },
  );
  await firstValueFrom(views(store).pipe(filter((view) => view.members.length >= members)));
  return {
    write: (key, value) => multicast(store, [key, value]).durable,
    contents: () => read(store, (values) => ({ keys: values.size, hash: hashOf(values), replayed })),
  };
}
