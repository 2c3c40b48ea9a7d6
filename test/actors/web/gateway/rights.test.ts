/** `rightsChanged` makes every gateway judge a user's subscriptions again. */
import { createServer, type IncomingMessage } from 'node:http';
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { filter, firstValueFrom } from 'rxjs';
import { connect, type GatewayError, watchQuery, watchRange } from '../../../../actors/web/client/index.js';
import { GatewayGroup } from '../../../../actors/objects/client/gateway-group.js';
import { expose, gateway } from '../../../../actors/web/gateway/index.js';
import { domain as domainOfSystem, read } from '../../../../actors/index.js';
import { collection, defineObject, rightsChanged, spawnObjects } from '../../../../actors/objects/index.js';
import { testObject } from '../../../../actors/testkit/index.js';
import { phrases } from '../../../harness/phrases.js';
import { eventually } from '../../../harness/waiting.js';
import { domainOf, fail, seen } from '../../objects/scripted.js';
import { userOf, watching } from './asking.js';
import { listening, startSite } from './site.js';

const member = defineObject({
  state: () => ({ team: '' }),
  atomic: ['moveOther'],
  methods: {
    set: (ctx, team: string) => void (ctx.state.team = team),
    move(ctx, team: string) {
      ctx.state.team = team;
      rightsChanged(ctx, ctx.key);
    },
    async moveOther(ctx, key: string, team: string, isRolledBack: boolean): Promise<void> {
      await ctx.objects(member).of(key).move(team);
      if (isRolledBack) fail();
    },
  },
});
const task = defineObject({
  state: () => ({ team: '' }),
  collections: { notes: collection<number, string>() },
  indexes: { byTeam: ({ team }) => [team] },
  methods: {
    put(ctx, team: string, note?: string) {
      ctx.state.team = team;
      if (note) ctx.collections.notes.set(note.length, note);
    },
  },
});

/** Two gateways whose streams last an hour. Ann is in the team red. */
async function startTeams(t: ExecutionContext) {
  const hooks = { beforeAdmission: (): unknown => undefined };
  const servers = [];
  for (const { system } of await startSite(t, {}, ['a', 'b'])) {
    const members = spawnObjects(system, member, 'members', { shards: 1 });
    const tasks = spawnObjects(system, task, 'tasks', { shards: 1 });
    const teams = new WeakMap<object, string>();
    const api = gateway(system, {
      limits: { streamMillis: 3_600_000 },
      async authenticate(request: IncomingMessage) {
        const user = userOf(request)!;
        teams.set(user, await read(members.of(user.id), ({ team }) => team));
        await hooks.beforeAdmission();
        return user;
      },
      expose: {
        tasks: expose(tasks, {
          allow: (user, key) => key !== 'plan' || teams.get(user) === 'red',
          watch: ({ team }) => team,
          queries: { ours: { index: 'byTeam', range: (user) => ({ prefix: [teams.get(user)!] }) } },
          collections: { notes: { watch: (_note, user, _key, _rowKey, state) => state.team === teams.get(user) } },
        }),
      },
    });
    const url = `${await listening(t, createServer(api))}/api`;
    const ann = connect<typeof api>(url, { headers: { 'x-user': 'ann' } });
    t.teardown(ann.close);
    servers.push({ system, members, tasks, url, ann });
  }
  const [a, b] = servers as [(typeof servers)[0], (typeof servers)[0]];
  await Promise.all([a.members.of('ann').set('red'), a.tasks.of('r').put('red'), a.tasks.of('b').put('blue')]);
  return { a, b, hooks };
}

test('a method and other server code take rights back at all gateways, and only from that user', async (t) => {
  const { a, b } = await startTeams(t);
  const shown = ['', ''];
  let refusal = '';
  for (const [at, { ann }] of [a, b].entries())
    watchQuery(ann.tasks, 'ours', {}, ({ items }) => (shown[at] = items.map(({ key }) => key).join()));
  b.ann.tasks.of('plan').watch(String, (error) => (refusal = (error as GatewayError).code));
  await eventually(() => shown.join() === 'r,r', 'the first team');
  const bob = await watching(b.url, ['tasks/r'], { user: 'bob' });
  await a.members.of('boss').moveOther('ann', 'blue', false);
  await eventually(() => shown.join() === 'b,b' && refusal === 'forbidden', 'the second team');
  await b.members.of('ann').set('red');
  await rightsChanged(b.system, 'ann');
  await eventually(() => shown.join() === 'r,r', 'the first team again');
  t.false(bob.response.destroyed);
});

test('a stream that is being admitted by the old rights shows nothing', async (t) => {
  const { a, b, hooks } = await startTeams(t);
  const heard = seen(GatewayGroup.of(b.system).changedRights);
  hooks.beforeAdmission = async () => {
    await a.members.of('ann').move('blue');
    await eventually(() => heard.includes('ann'), 'the word');
  };
  const stream = await watching(b.url, ['tasks/plan']);
  await stream.untilEnd();
  t.deepEqual(
    stream.events.map(({ event }) => event),
    ['hello', 'renew'],
  );
});

test("a collection's rule sees the state of the same moment as its rows", async (t) => {
  const { a, b } = await startTeams(t);
  const pages: string[] = [];
  watchRange(b.ann.tasks.of('new'), 'notes', {}, (rows) => pages.push(rows.map(([, note]) => note).join()));
  for (const [team, note, page] of [
    ['', undefined, ''],
    ['red', 'open', 'open'],
    ['blue', 'secret', ''],
    ['red', undefined, 'open,secret'],
  ] as const) {
    if (team) await a.tasks.of('new').put(team, note);
    await eventually(() => pages.at(-1) === page, `the page "${page}"`);
  }
  t.deepEqual(pages, ['', 'open', '', 'open,secret']);
});

/** Only `g` follows the gateways' group. */
function spawnMembers(system: Ref<never>, node: string) {
  const gateways = GatewayGroup.of(system);
  const heard = seen(gateways.changedRights);
  if (node === 'g') gateways.join();
  return { heard, members: spawnObjects(system, member, 'members', { shards: 1, replica: node !== 'g' }) };
}

test('the word commits with its change, and comes within a second of the view change after any crash', async (t) => {
  const domain = await domainOf(t, { nodes: ['a', 'b', 'c', 'g'], spawn: spawnMembers });
  const { members, heard } = domain.node('g').actors;
  const { views } = domainOfSystem(domain.node('g').system);
  await t.throwsAsync(domain.until(members.of('boss').moveOther('eve', 'blue', true)));
  for (const [round, victim] of [...'abcabc'].entries()) {
    const moved = members.of('boss').moveOther(`user ${round}`, 'blue', false);
    await domain.advance(2 * round + 1);
    domain.crash(victim);
    await domain.until(firstValueFrom(views.pipe(filter(({ nodes }) => nodes.length === 3))));
    await domain.advance(1000);
    t.is(heard.at(-1), `user ${round}`);
    await domain.until(moved);
    await domain.join(victim);
  }
  t.is(heard.filter(Boolean).length, 6);
});

test('without any gateway, no send waits and no call hangs', async (t) => {
  const domain = await domainOf(t, { spawn: spawnMembers });
  await domain.until(domain.node('a').actors.members.of('ann').move('blue'));
  await domain.advance(15_000);
  await domain.expectConverged();
  t.notRegex(domain.log.join(), phrases('the sends of'));
  const bare = await domainOf(t, { nodes: 1, spawn: () => undefined });
  await bare.until(rightsChanged(bare.node('a').system, 'ann'));
  t.throws(() => rightsChanged(bare.node('a').system, { id: 'ann' } as never), { message: /a user's id, as a string/ });
});

test('testObject shows the word among its sends', async (t) => {
  const ann = testObject(member, { key: 'ann' });
  await ann.ref.move('blue');
  await ann.deliver();
  t.deepEqual(ann.sends, [{ to: 'gateways', message: 'ann' }]);
});
