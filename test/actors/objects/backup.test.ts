/** A backup of objects under load: what a restore brings back, and what `nact-groups disk` shows. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import {
  backup,
  explain,
  leaveDomain,
  type MemoryHub,
  memoryHub,
  multicast,
  read,
  restore,
} from '../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../actors/objects/index.js';
import { runCli } from '../../harness/commands.js';
import { stageOf } from '../../harness/stage.js';
import { patient, system as systemAt } from '../../harness/systems.js';
import { secondTier } from '../../harness/tiers.js';
import { eventually } from '../../harness/waiting.js';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { testDomain } from '../../../actors/testkit/index.js';

const hour = 3_600_000;
const keys = ['ann', 'bob', 'cy', 'dee'];

/** Each payment has a timer, and goes to the next account and to `stuck`. That one takes none before the restore. */
function open(t: ExecutionContext, hub: MemoryHub, name: string, directory: string) {
  const system = systemAt(t, hub, name, { directory, ...(name !== 'restored' && patient) });
  const account = defineObject({
    state: () => ({ paid: 0, got: 0, rung: 0 }),
    methods: {
      pay(ctx, to: string): number {
        for (const key of [to, 'stuck']) ctx.send(accounts.of(key)).take();
        ctx.after(200, this).ring();
        ctx.after(hour, this, { name: 'late' }).ring();
        return ++ctx.state.paid;
      },
      async take(ctx) {
        if (ctx.key === 'stuck' && name !== 'restored') await new Promise(() => undefined);
        ctx.state.got += 1;
      },
      ring: (ctx) => void ctx.state.rung++,
      fail: () => Promise.reject(new Error('closed')),
    },
  });
  const props = { shards: 3, replicas: 2, durable: true, attempts: 1, timeLimit: hour };
  const accounts = spawnObjects(system, account, 'accounts', props);
  return { system, accounts };
}

secondTier('after a restore each send and timer commits once, and disk shows the same objects', async (t) => {
  t.timeout(300_000);
  const [at, hub] = [join.bind(undefined, stageOf(t).folder), memoryHub()];
  const { system, accounts } = open(t, hub, 'a', at('data'));
  await accounts.ready();
  const other = open(t, hub, 'b', at('data'));
  await other.accounts.ready();
  await multicast(accounts.of('ann'), ['fail']).delivered;
  let [confirmed, isOver] = [0, false];
  const load = keys.map(async (key, i) => {
    for (let n = 0; n < 2000 && !isOver; n++, confirmed++) await accounts.of(key).pay(keys.at(i - 1) as string);
  });
  await eventually(() => confirmed >= 60, 'load');
  const before = confirmed;
  await backup(system, at('copy')).finally(() => (isOver = true));
  await Promise.all(load);
  await Promise.all([leaveDomain(system), leaveDomain(other.system)]);

  await restore(at('copy'), at('new'));
  const next = open(t, memoryHub(), 'restored', at('new')).accounts;
  const states = () => Promise.all([...keys, 'stuck'].map((key) => read(next.of(key), (state) => state)));
  await states();
  await eventually(
    () =>
      [...keys, 'stuck']
        .map((key) => explain(next.of(key)))
        .every(({ sends, inbox, timers }) => !sends && !inbox && (timers?.nextIn ?? hour) > hour / 2),
    'rest',
  );
  const paid = (await states()).slice(0, -1).map((state) => state.paid);
  const total = paid.reduce((sum, n) => sum + n);
  t.true(total >= before);
  t.deepEqual(await states(), [
    ...paid.map((n, i) => ({ paid: n, got: paid[(i + 1) % keys.length], rung: n })),
    { paid: 0, got: total, rung: 0 },
  ]);
  t.like(explain(next.of('ann')), { failed: { count: 1 } });
  t.truthy(explain(next.of('ann')).timers);

  const disk = runCli.bind(undefined, 'disk', at('copy'));
  t.like(await disk(), { code: 0, stderr: '' });
  t.like(await disk('--group', 'accounts'), { code: 0, stderr: '' });
  const { stdout, ...end } = await disk('--group', 'accounts', '--objects');
  t.like(end, { code: 0, stderr: '' });
  keys.forEach((key, i) => t.true(stdout.includes(`"key":"${key}","version":0,"state":{"paid":${String(paid[i])},`)));
  t.regex(stdout, /"box":"timers","key":"ann","name":"late".*\["ring"\]/);
  t.regex(stdout, /"box":"inbox","key":"stuck".*\["take"\]/);
  t.regex(stdout, /"box":"failed","key":"ann".*"Error: closed\\n/);
  writeFileSync(at('f.mjs'), 'export const initialState = 0; export default (n) => n;');
  t.regex((await disk('--group', 'accounts', '--module', at('f.mjs'))).stderr, /objects need --objects/);
});

test('no method gets the result of another object while a backup pins the logs', async (t) => {
  const domain = await testDomain({
    groups: { directory: 'data' },
    spawn: (system) => {
      const counter = defineObject({
        state: () => 0,
        methods: {
          add: (ctx): number => (
            (ends = domain.nodes.map((node) => hostOf(node.system).members.relayPauses.begin())),
            ++ctx.state
          ),
          copy: async (ctx): Promise<number> => (ctx.state = await counters.of('first').add()),
        },
      });
      const counters = spawnObjects(system, counter, 'counters', { shards: 2, durable: true });
      return { copy: (): Promise<number> => counters.of('second').copy(), count: () => counters.count() };
    },
  });
  let ends: (() => void)[] = [];
  t.teardown(() => domain.stop());
  await domain.expectConverged();
  const { copy, count } = domain.node('a').actors;
  const copied = copy();
  await domain.advance(1000);
  t.is(await domain.until(count()), 1);
  for (const end of ends) end();
  t.is(await domain.until(copied), 1);
});
