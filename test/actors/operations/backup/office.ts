/** A program whose objects send to each other and to a group, for backups under load in virtual time. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import {
  backup,
  type BackupOptions,
  read,
  restore,
  type RestoreOptions,
  spawnReplicated,
} from '../../../../actors/index.js';
import { defineObject, type SpawnedObjects, spawnObjects } from '../../../../actors/objects/index.js';
import type { SimulatedDisk } from '../../../../actors/testkit/disk.js';
import { type TestDomain, testDomain } from '../../../../actors/testkit/index.js';
import { sharedMap } from '../../../../actors/toolkit/index.js';
import { stageOf } from '../../../harness/stage.js';
import { copy } from './machines.js';

/** What the program needs of a release. */
export const thisLibrary = { backup, defineObject, sharedMap, spawnObjects, spawnReplicated, testDomain };

/** These fall into all four shards. */
export const keys = [...'abcdefghij'];
/** With these options, a domain of release 0.5.0 gives each shard a group. */
export const unswitched = { directory: 'data', switchWhen: 'told' } as const;
/** The props of all that has shards. */
export const props = { shards: 4, durable: true } as const;

const vault = {
  state: (): number[] => [],
  methods: { take: (ctx: { state: number[] }, n: number) => ctx.state.push(n) },
};

/** Each payment of a till goes to the next till, to a vault, through the book back to the till, and to a timer. */
export function spawnOffice(system: Ref<never>, library = thisLibrary) {
  const book = library.spawnReplicated(
    system,
    (count: number, [to, n]: [Ref<unknown>, number], ctx) => (ctx.send(to, ['note', 'booked', n]), count + 1),
    'book',
    { initialState: 0, durable: true },
  );
  let spawned: SpawnedObjects<number[], typeof vault.methods> | undefined;
  /** They begin at the first call, which may be after the switch. */
  const vaults = () => (spawned ??= library.spawnObjects(system, library.defineObject(vault), 'vaults', props));
  const till = library.defineObject({
    state: () => ({ paid: 0, got: [] as number[], booked: [] as number[], rung: [] as number[], book }),
    methods: {
      pay(ctx): number {
        const n = ++ctx.state.paid;
        ctx.send(tills.of(`next of ${ctx.key}`)).note('got', n);
        ctx.send(vaults().of(`vault of ${ctx.key}`)).take(n);
        ctx.send(ctx.state.book, [tills.of(ctx.key) as Ref<unknown>, n]);
        ctx.after(50, this).note('rung', n);
        return n;
      },
      note: (ctx, list: 'got' | 'booked' | 'rung', n: number): void => void ctx.state[list].push(n),
    },
  });
  const tills = library.spawnObjects(system, till, 'tills', props);
  return { tills, vaults };
}

/** The program in this release. */
export const office = (system: Ref<never>) => spawnOffice(system);

/** The program in either release. */
export const officeIn = (system: Ref<never>, _node: string, library = thisLibrary) => spawnOffice(system, library);

/** Nodes that run the program. */
export type Office = TestDomain<ReturnType<typeof spawnOffice>>;

/** Spawns the vaults at all nodes, and waits for rest. */
export async function openVaults(domain: Office): Promise<void> {
  for (const { actors } of domain.nodes) actors.vaults();
  await domain.expectConverged();
}

/** Each till pays so often. The result has the confirmed payments of each, at any time. */
export function startPaying(domain: Office, times: number): number[] {
  const { tills } = domain.node('a').actors;
  const confirmed = keys.map(() => 0);
  const pay = async (key: string, i: number): Promise<void> => {
    for (let n = 0; n < times; n++) confirmed[i] = await tills.of(key).pay();
  };
  void Promise.allSettled(keys.map(pay));
  return confirmed;
}

/** Pays once more, and checks that every payment has arrived everywhere, once and in order. */
export async function expectPayments(t: ExecutionContext, domain: Office, confirmed: readonly number[]): Promise<void> {
  const { tills, vaults } = domain.node('a').actors;
  const paying = Promise.all(keys.map((key) => tills.of(key).pay()));
  await openVaults(domain);
  const paid = await domain.until(paying);
  await domain.advance(1000);
  await domain.expectConverged();
  for (const [i, key] of keys.entries()) {
    const all = Array.from({ length: paid[i]! }, (_, n) => n + 1);
    const lists = [
      read(tills.of(key), ({ booked }) => booked),
      read(tills.of(key), ({ rung }) => rung.toSorted((a, b) => a - b)),
      read(tills.of(`next of ${key}`), ({ got }) => got),
      read(vaults().of(`vault of ${key}`), (taken) => taken),
    ];
    t.true(all.length > confirmed[i]!);
    t.deepEqual(await domain.until(Promise.all(lists)), [all, all, all, all], key);
  }
}

/** The path for a new folder. */
export function newFolder(t: ExecutionContext): string {
  return join(stageOf(t).folder, 'data');
}

/** Takes a backup into real files, and stops the domain. The first cut needs only virtual time. */
export async function lastBackup(
  t: ExecutionContext,
  domain: TestDomain<unknown>,
  options: BackupOptions = {},
  library = thisLibrary,
): Promise<string> {
  const folder = newFolder(t);
  let hasBegun = false;
  let isOver = false;
  const signal = { throwIfAborted: () => void (hasBegun = true) } as AbortSignal;
  const taking = library.backup(domain.node('a').system, folder, { wait: 120_000, ...options, signal });
  void Promise.allSettled([taking]).then(() => (isOver = true));
  for (; !isOver; await sleep(1)) if (hasBegun) await domain.advance(2);
  domain.stop();
  await taking;
  return folder;
}

/** Restores a backup into a new directory. */
export async function restoreAnew(t: ExecutionContext, from: string, options: RestoreOptions = {}) {
  const directory = newFolder(t);
  return { directory, ...(await restore(from, directory, options)) };
}

/** Starts the nodes a, b and so on, each from one of these restored directories, at this time of the test kit's clock. */
export async function startRestored<Actors>(
  t: ExecutionContext,
  directories: readonly string[],
  spawn: (system: Ref<never>) => Actors,
  now = 60_000,
  incarnations = 100,
): Promise<TestDomain<Actors>> {
  const domain = await testDomain({ nodes: [], spawn, groups: { directory: 'data', voters: directories.length } });
  t.teardown(() => domain.stop());
  await domain.advance(now);
  // no node may have the id of one that wrote the logs
  domain.simulation.incarnations = incarnations;
  for (const [i, directory] of directories.entries()) {
    copy(join(directory, 'restored'), domain.disk(keys[i]!) as SimulatedDisk);
    domain.start(keys[i]!);
  }
  return domain;
}
