/** This release finds all that real processes of release 0.6.0 have stored, and goes on from it. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { survey } from '../../../../../actors/operations/cli/disk-survey.js';
import * as core from '../../../../../actors/index.js';
import * as objects from '../../../../../actors/objects/index.js';
import * as sharding from '../../../../../actors/sharding/index.js';
import * as toolkit from '../../../../../actors/toolkit/index.js';
import { patient, system } from '../../../../harness/systems.js';
import { eventually } from '../../../../harness/waiting.js';
import { type Confirmed, type Plan, plans } from './app/plans.js';
import * as program from './app/program.js';
import { unpack } from './unpacking.js';

const library = { ...core, ...objects, ...sharding, ...toolkit };
const { holders, keys, rounds } = program;
const nothingConfirmed: Confirmed = { counts: [], transfers: 0 };

/** Waits for what timers, sends and journals bring about. */
async function becomes(t: ExecutionContext, get: () => Promise<unknown>, expected: unknown): Promise<void> {
  await eventually(async () => isDeepStrictEqual(await get(), expected), 'the value', 30_000).catch(() => undefined);
  t.deepEqual(await get(), expected);
}

function stateOf<State>(ref: Parameters<typeof core.read<State, State>>[0]): Promise<State> {
  return core.read(ref, (state) => state, { linearizable: true });
}

async function checkTools(t: ExecutionContext, tools: ReturnType<typeof program.spawnTools>): Promise<void> {
  const { map, queue, limit } = tools;
  await map.ready();
  const entries = rounds.flatMap((round) => [
    [round, { price: 7n, since: new Date(5) }],
    [`${round} lasting`, 2],
  ]);
  await becomes(t, async () => Object.fromEntries(map), { ...Object.fromEntries(entries), rounds: 2 });
  t.is(await map.increment('rounds'), 3);
  const dataOf = async (state: 'waiting' | 'delayed') => (await queue.list(state)).map(({ data }) => data);
  t.deepEqual(await dataOf('waiting'), ['early mail', 'late mail']);
  t.deepEqual(await dataOf('delayed'), ['early delayed mail', 'late delayed mail']);
  t.false((await queue.add('again', { id: 'early' })).isNew);
  const counts = await Promise.all(['ann', ...rounds].map((key) => limit.take(key)));
  t.like(counts, [{ used: 5 }, { used: 2 }, { used: 2 }]);
}

async function checkActors(t: ExecutionContext, actors: program.Actors, confirmed: Confirmed): Promise<void> {
  const { desk, ledger, carts, counters } = actors;
  for (const [key, ref] of [['desk', desk] as const, ...keys.map((each) => [each, carts.of(each)] as const)]) {
    const put = ['soon', 'far', 'beat', `${key} booked`, `${key} filed`];
    const texts = [put, ['soon is due', 'beat is due']].flatMap((words) =>
      rounds.flatMap((round) => words.map((word) => `${round} ${word}`)),
    );
    await becomes(t, () => stateOf(ref), texts);
  }
  t.like(core.explain(desk).timers, { count: 4 });
  const booked = rounds.flatMap((round) => ['desk', ...keys].map((key) => `${round} ${key} booked`));
  t.deepEqual((await stateOf(ledger)).toSorted(), booked.toSorted());
  for (const [i, counter] of counters.entries()) {
    const count = await stateOf(counter);
    t.true(count >= (confirmed.counts[i] ?? 0), `counter ${i} has ${count}`);
    await core.multicast(counter, count + 1).durable;
  }
}

async function checkObjects(t: ExecutionContext, types: program.ObjectTypes): Promise<void> {
  const { users, accounts, orders, sessions } = types;
  for (const round of rounds) {
    for (const key of keys) t.is(await sessions.get(`${round} ${key}`), key);
    await becomes(t, () => stateOf(users.of(round)), { name: `${round} second`, points: 100 + round.length });
    const names = [`${round} first`, `${round} second`].map((name) => [name, new Date(5)]);
    t.deepEqual(await users.of(round).names(), names);
    t.is(await objects.callAs(users.of(round), { idempotencyKey: round }).score(round.length), round.length);
    await objects.callAs(orders.of(`${round} keyed`), { idempotencyKey: round }).pay();
    for (const key of [`${round} sent`, `${round} keyed`]) {
      await becomes(t, () => stateOf(orders.of(key)), ['before', 5]);
      t.is(await stateOf(accounts.of(`wallet of ${key}`)), 5);
    }
    // this call waits until the open transaction has rolled back
    t.is(await users.of(`${round} locked`).score(round.length), round.length);
    t.deepEqual(await users.of(`${round} locked`).names(), [[`${round} locked`, new Date(5)]]);
  }
  const listed = async () => (await users.index('byPoints').list()).items.map(({ key }) => key);
  await becomes(t, listed, ['late locked', 'early locked', 'late', 'early']);
  for (const name of ['early second', 'late second', 'late locked'])
    await t.throwsAsync(users.of('new').rename(name), { name: 'NotUnique' });
  for (const name of ['early first', 'late first', 'late locked in vain']) await users.of('new').rename(name);
}

async function checkAccounts(t: ExecutionContext, types: program.ObjectTypes, plan: Plan, confirmed: Confirmed) {
  const count = plan.switches > 1 ? program.manyKeys : 20;
  const results = Array.from({ length: count }, (_, i) => 1 + Math.floor(i / 10));
  t.deepEqual(await program.callWithKeys(library, types, count), results);
  const [transfers = 0, ...balances] = await Promise.all(
    ['transfers', ...holders].map((key) => types.accounts.of(key).add(0)),
  );
  t.true(transfers >= confirmed.transfers);
  // the money goes round, so all transfers together have moved it from the first holder to one other
  t.deepEqual(balances, [[0, 0, 0], [-1, 1, 0], [-1, 0, 1]][transfers % 3]); // prettier-ignore
}

function startOn(t: ExecutionContext, directory: string, { nodes, voters }: Pick<Plan, 'nodes' | 'voters'>) {
  const hub = core.memoryHub();
  // the nodes wait for a timeout before they go on without the writers
  const detector = { ...patient.detector, timeout: nodes.length > 1 ? 1000 : 250 };
  const systems = nodes.map((name) => system(t, hub, name, { domain: 'kept', directory, voters, detector }));
  t.teardown(() => Promise.all(systems.map((node) => core.leaveDomain(node, { grace: 0 }))));
  return systems;
}

/** Runs the program on the directory, and checks all of its contents. */
async function checkAll(t: ExecutionContext, directory: string, plan: Plan, confirmed: Confirmed): Promise<void> {
  t.deepEqual((await survey(directory)).faults, []);
  const systems = startOn(t, directory, plan);
  const spawn = (node: Ref<never>) => ({
    actors: program.spawnActors(library, node),
    types: plan.switches > 0 ? program.spawnObjectTypes(library, node, true) : undefined,
    archive: program.spawnDesk(library, node, 'archive'),
  });
  const [{ actors, types, archive }] = systems.map(spawn) as [ReturnType<typeof spawn>];
  await checkTools(t, actors);
  await checkActors(t, actors, confirmed);
  if (types) await Promise.all([checkObjects(t, types), checkAccounts(t, types, plan, confirmed)]);
  const senders = [...['desk', ...keys].map((key) => `${key} filed`), ...(types ? ['user'] : [])];
  const filed = rounds.flatMap((round) => senders.map((sender) => `${round} ${sender}`));
  await becomes(t, async () => (await stateOf(archive)).toSorted(), filed.toSorted());
}

for (const [name, plan] of Object.entries(plans)) {
  test(`the directory in ${name} opens whole`, async (t) => {
    const folder = unpack(t, name);
    const confirmed = JSON.parse(readFileSync(join(folder, 'confirmed.json'), 'utf8')) as Confirmed;
    await checkAll(t, join(folder, 'data'), plan, confirmed);
  });

  if (!plan.hasBackup) continue;
  test(`the backup in ${name} is restored whole`, async (t) => {
    const folder = unpack(t, name);
    await core.restore(join(folder, 'backup'), join(folder, 'restored'));
    await checkAll(
      t,
      join(folder, 'restored'),
      { nodes: ['z'], switches: plan.switches, end: 'stopped' },
      nothingConfirmed,
    );
  });
}

test('groups of release 0.2.0 that release 0.6.0 has not spawned open whole', async (t) => {
  const directory = join(unpack(t, 'app-inherited'), 'data');
  const [node] = startOn(t, directory, { nodes: ['z'] }) as [Ref<unknown>];
  const [desk, ledger] = [program.spawnDesk(library, node, 'desk'), program.spawnDesk(library, node, 'ledger')];
  await checkTools(t, program.spawnTools(library, node));
  t.deepEqual(await stateOf(desk), [...rounds, 'later']);
  await core.multicast(ledger, { text: 'sent', to: 'desk' }).durable;
  t.deepEqual(await stateOf(ledger), [...rounds, 'sent']);
  await becomes(t, () => stateOf(desk), [...rounds, 'later', 'sent']);
});
