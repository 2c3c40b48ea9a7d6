/** Copies under another domain name in the test kit, and a program with every kind of stored work. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { dispatch, type Ref } from 'nact';
import { writeLog } from '../../../../actors/storage/disk/log-writer.js';
import { backupLogs, logName } from '../../../../actors/storage/disk/names.js';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { environment, groupRef, read, spawnReplicated } from '../../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { operatorWithin } from '../../../../actors/groups/admin/admin-endpoint.js';
import { readManifest, recordsOf, writeManifest } from '../../../../actors/operations/backup/manifest.js';
import { homeAt, Meter } from '../../../../actors/operations/backup/writing.js';
import { spawnSharded } from '../../../../actors/sharding/index.js';
import { type TestDomain, testDomain } from '../../../../actors/testkit/index.js';
import { jobs } from '../../../../actors/toolkit/index.js';
import { newFolder, restoreAnew } from './office.js';

/** The directory of a copy. All domains of the test kit have one name, so the backup gets another first. */
export async function stagedFrom(t: ExecutionContext, from: string, pack?: boolean): Promise<string> {
  const manifest = readManifest(from);
  const folder = newFolder(t);
  mkdirSync(join(folder, backupLogs), { recursive: true });
  for (const log of manifest.logs) {
    const records = recordsOf(from, { ...log, domain: 'test' }, new Meter('copying', [log], {}));
    const path = join(folder, backupLogs, logName(log.group, log.incarnation));
    await writeLog(homeAt(folder), { ...log, domain: 'live' }, records, path);
  }
  writeManifest(folder, { ...manifest, domain: 'live' });
  return (await restoreAnew(t, folder, { domain: 'test', pack })).directory;
}

/** Ends the holds of all groups. */
export async function release(domain: TestDomain<unknown>): Promise<void> {
  const operator = operatorWithin(hostOf(domain.nodes[0]!.system));
  for (const group of await domain.until(operator.ask(null, 'groups.stored', null)))
    await domain.until(operator.ask(group, 'hold.release', null));
}

/** What the program has done to the outside. While it `isDown`, steps and jobs hang, sends fail, and no sink runs. */
export interface World {
  readonly done: string[];
  readonly isDown: boolean;
}

/** The delay of all timers, in milliseconds. */
const delay = 3000;

/** The program. */
export function spawnMailers(system: Ref<never>, { done, isDown }: World) {
  const durable = true;
  const act = (what: string) => (isDown ? new Promise<void>(() => undefined) : void done.push(what));
  const customer = defineObject({
    state: () => 0,
    atomic: ['buy'],
    methods: {
      arm(ctx, tag: string): void {
        ctx.after(delay, this).mail(`${tag} timer`);
        ctx.send(this).mail(`${tag} send`);
      },
      mail(_, what: string): void {
        if (isDown) throw new Error('no mail');
        done.push(what);
      },
      async charge(ctx, what: string): Promise<void> {
        await ctx.step('charge', () => act(what));
      },
      chargeSoon(ctx, what: string): void {
        ctx.send(this).charge(what);
      },
      async chargeOther(_, what: string): Promise<void> {
        await customers.of('other').charge(what);
      },
      async race(_, what: string): Promise<void> {
        const pause = new Promise<void>((resolve) => environment(system).after(100, resolve));
        await Promise.race([customers.of('loser').charge(what), pause]);
      },
      erase: (ctx): void => ctx.remove(),
      async buy(ctx, tag: string): Promise<void> {
        ctx.state += 1;
        await sellers.of('sam').arm(tag);
      },
    },
  });
  const props = { durable, shards: 2, timeLimit: 600_000, snapshotEvery: 5 };
  const customers = spawnObjects(system, customer, 'customers', props);
  const sellers = spawnObjects(system, customer, 'sellers', props);
  const sink = groupRef<string>(system, 'sink');
  const note = (all: string[], what: string): string[] => [...all, what];
  const lists = { durable, initialState: [] as string[], snapshotEvery: 2 };
  const clock = spawnReplicated(
    system,
    (all: string[], what: string, ctx) => {
      if (what.includes(' ')) return note(all, what);
      ctx.after(delay, `${what} alarm`);
      ctx.send(sink, `${what} outbox`);
      return all;
    },
    'clock',
    { ...lists, version: 1 },
  );
  const keyed = spawnSharded(
    system,
    (all: string[], what: string, ctx) =>
      what.includes(' ') ? note(all, what) : (ctx.after(delay, `${what} keyed`), all),
    'keyed',
    { ...lists, shards: 1 },
  ).of('k');
  const due = spawnReplicated(system, note, 'due', {
    ...lists,
    deadline: (all) => (all.length > 0 || isDown ? undefined : { at: 0, message: 'old deadline' }),
  });
  const queue = jobs(system, 'mails', act, { durable, concurrency: 1 });
  return {
    customers,
    sellers,
    clock,
    keyed,
    due,
    queue,
    sink: isDown ? undefined : spawnReplicated(system, note, 'sink', lists),
  };
}

type Mailers = TestDomain<ReturnType<typeof spawnMailers>>;

const kinds = [
  'alarm',
  'inner',
  'job',
  'keyed',
  'late job',
  'letter',
  'outbox',
  'running job',
  'send',
  'step',
  'straggler',
  'timer',
];

/** What the work of {@link begin} does. */
export const allOf = (tag: string): string[] => kinds.map((kind) => `${tag} ${kind}`);

/** Begins each kind of work. */
export async function begin(domain: Mailers, tag: string): Promise<void> {
  const { customers, clock, keyed, queue } = domain.nodes[0]!.actors;
  dispatch(clock, tag);
  dispatch(keyed, tag);
  void Promise.allSettled([
    customers.of('ann').arm(tag),
    customers.of('bob').charge(`${tag} step`),
    customers.of('cy').chargeSoon(`${tag} letter`),
    customers.of('di').chargeOther(`${tag} inner`),
    customers.of('ed').race(`${tag} straggler`),
    queue.add(`${tag} running job`),
    queue.add(`${tag} job`),
    queue.add(`${tag} late job`, { delay }),
  ]);
  await domain.advance(1000);
}

/** Waits for all timers, and gives what has been done. */
export async function doneIn(domain: Mailers, done: readonly string[]): Promise<string[]> {
  await domain.advance(delay + 1000);
  const { clock, keyed, due, sink } = domain.nodes[0]!.actors;
  const lists = await domain.until(Promise.all([clock, keyed, due, sink!].map((ref) => read(ref, (all) => all))));
  return [...done, ...lists.flat()].sort();
}

/** A domain in which no work ends. */
export async function original(): Promise<Mailers> {
  const spawn = (system: Ref<never>) => spawnMailers(system, { done: [], isDown: true });
  const domain = await testDomain({ nodes: 1, groups: { directory: 'data' }, spawn });
  await domain.expectConverged();
  return domain;
}
