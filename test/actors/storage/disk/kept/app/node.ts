/** A process of an earlier release that runs the program, and obeys `writer.ts`. */
import { setTimeout as sleep } from 'node:timers/promises';
import { dispatch, start } from 'nact';
import type * as registry from '../../../../../../actors/groups/host/registry.js';
import type * as snapshots from '../../../../../../actors/groups/member/compaction/snapshots.js';
import { load, type Release } from '../../../../../system/processes/release.js';
import type { Confirmed, Plan } from './plans.js';
import * as program from './program.js';

/** The argument of the process. */
export interface Role {
  readonly release: Release;
  readonly name: string;
  readonly directory: string;
  readonly plan: Plan;
  /** Spawns only these tools and desks, in place of the whole program. */
  readonly only?: readonly ('tools' | 'desk' | 'ledger')[];
}

/** What the writer can ask for. */
export type Order = keyof typeof orders;

const { century, holders, hour, keys } = program;
const { release, name, directory, plan, only } = JSON.parse(process.argv[2] as string) as Role;
const realNow = Date.now;
Date.now = () => realNow() - 7 * 365 * 24 * hour;

const modules = ['index.js', 'toolkit/index.js', 'host/registry.js'];
if (!only) modules.push('objects/index.js', 'sharding/index.js', 'member/durable/snapshots.js');
const library = await load<program.Library & typeof registry & typeof snapshots>(release, ...modules);
const ownOptions = [{ switchWhen: 'told' }, {}, { compatibility: '0.6' }][plan.switches] as object;
const options = { domain: 'kept', name, directory, detector: { timeout: 20_000 } };
const system = start(
  library.groups(only ? options : { ...options, ...ownOptions, voters: plan.voters, limits: { cacheBytesMax: 8192 } }),
);
const actors = only ? undefined : program.spawnActors(library, system);
const types = plan.switches > 0 ? program.spawnObjectTypes(library, system, false) : undefined;
const tools = actors ?? (only?.includes('tools') ? program.spawnTools(library, system) : undefined);
const desks = only?.filter((part) => part !== 'tools').map((desk) => program.spawnDesk(library, system, desk)) ?? [];

async function fillTools({ map, queue, limit }: ReturnType<typeof program.spawnTools>, round: string): Promise<void> {
  await map.set(round, { price: 7n, since: new Date(5) });
  await map.set(`${round} brief`, 1, { ttl: hour });
  await map.set(`${round} lasting`, 2, { ttl: century });
  await map.set(`${round} deleted`, 3);
  await map.delete(`${round} deleted`);
  await map.increment('rounds');
  await queue.add(`${round} mail`, { id: round });
  await queue.add(`${round} delayed mail`, { id: `${round} delayed`, delay: century });
  await limit.take('ann', { cost: 2 });
  await limit.take(round);
}

async function fillActors({ desk, carts }: program.Actors, round: string): Promise<void> {
  for (const [key, ref] of [['desk', desk] as const, ...keys.map((each) => [each, carts.of(each)] as const)]) {
    const put = (note: program.Note) => library.multicast(ref, note).delivered;
    await put({ text: `${round} soon`, after: hour });
    await put({ text: `${round} far`, after: century });
    await put({ text: `${round} beat`, after: hour, every: century });
    await put({ text: `${round} ${key} booked`, to: 'ledger' });
    await put({ text: `${round} ${key} filed`, to: 'archive' });
  }
}

async function fillObjects({ users, orders, sessions }: program.ObjectTypes, round: string): Promise<void> {
  for (const key of keys) await sessions.set(`${round} ${key}`, key, { ttl: century });
  for (const next of [`${round} first`, `${round} second`]) await users.of(round).rename(next);
  await library.callAs(users.of(round), { idempotencyKey: round }).score(round.length);
  await users.of(round).remind();
  await users.of(`${round} locked`).rename(`${round} locked`);
  dispatch(orders.of(`${round} sent`), ['pay']);
  const keyed = library.callAs(orders.of(`${round} keyed`), { idempotencyKey: round });
  void Promise.allSettled([keyed.pay(), orders.of(`${round} atomic`).renameInVain(`${round} locked`)]);
}

/** Writes until the process ends, and reports each write that is on disk. */
function writeOnAndOn(): void {
  const confirmed: Confirmed = { counts: [], transfers: 0 };
  void actors?.counters.map(async (counter, i) => {
    for (let next = 1; ; next++) {
      await library.multicast(counter, next).durable;
      confirmed.counts[i] = next;
      process.send?.({ confirmed });
    }
  });
  void (async () => {
    for (let i = 0; types; i++) {
      await types.orders.of('teller').transfer(holders[i % 3] as string, holders[(i + 1) % 3] as string);
      confirmed.transfers += 1;
    }
  })();
}

const orders = {
  async ready(): Promise<void> {
    await Promise.all([library.ready(system), tools?.map.ready(), tools?.queue.ready(), tools?.limit.ready()]);
    for (const desk of desks) await library.flush(desk);
  },
  async fill(round: string): Promise<void> {
    if (tools) await fillTools(tools, round);
    if (actors) await fillActors(actors, round);
    if (types) await fillObjects(types, round);
    if (types && round === 'early')
      await program.callWithKeys(library, types, plan.switches > 1 ? program.manyKeys : 20);
    for (const desk of desks) await library.multicast(desk, { text: round }).durable;
    await sleep(2000);
  },
  async snapshot(): Promise<void> {
    for (const member of library.hostOf(system).members.values()) if (member.isDurable) library.snapshotSoon(member);
    await sleep(2000);
  },
  backup: async (to: string): Promise<void> => void (await library.backup(system, to)),
  load: async (): Promise<void> => writeOnAndOn(),
  stop: async (): Promise<void> => void (await library.leaveDomain(system)),
};

process.on('message', ([order, argument]: [Order, string]) => {
  void orders[order](argument).then(() => process.send?.({ done: order }));
});
process.send?.({ done: 'start' });
