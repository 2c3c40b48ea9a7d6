/** A shard whose log lies idle on a disk is closed, wherever one looks. Only the others are lost. */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { firstValueFrom } from 'rxjs';
import { memberOf } from '../../../../actors/groups/host/registry.js';
import { explain, readiness } from '../../../../actors/index.js';
import { defineObject, type ObjectProps, spawnObjects } from '../../../../actors/objects/index.js';
import { askingAt } from '../../groups/admin/asking.js';
import { domainOf } from '../scripted.js';
import { phrases } from '../../../harness/phrases.js';
import { secondTier, sweep } from '../../../harness/tiers.js';

const till = defineObject({
  version: 1,
  state: () => ({ sum: 0, text: '' }),
  methods: {
    add(ctx, n: number, length: number) {
      ctx.state.text = 'x'.repeat(length);
      return (ctx.state.sum += n);
    },
  },
});

type Program = (system: Ref<never>) => ReturnType<ReturnType<typeof tills>>;

function tills(props: ObjectProps = {}, name = 'tills', version = 1) {
  return (system: Ref<never>) =>
    spawnObjects(system, { ...till, version }, name, { durable: true, shards: 1, ...props });
}

const renamed = tills({}, 'boxes');
/** Calls wait for less than this before they fail, in milliseconds. */
const graceMillis = 21_000;

/** The holders have a sum of 5. The node `z` only calls, and outlives them. */
async function started(t: ExecutionContext, holders = ['a'], right: Program = tills()) {
  const programs = new Map<string, Program>([['z', tills({ replica: false })]]);
  const domain = await domainOf(t, {
    nodes: ['z', ...holders],
    groups: { directory: 'data', limits: { cacheBytesMax: 64 * 1024 } },
    spawn: (system, node) => (programs.get(node) ?? right)(system),
  });
  const { actors: all, system } = domain.node('z');
  await domain.until(all.of('k').add(5, 30_000));
  await domain.advance(1500);
  const outcome = () => domain.until(all.of('k').add(0, 0).then(String, String));
  /** The status must be the same in all views. Returns the texts that an operator sees. */
  async function expectStatus(status: 'starting' | 'lost'): Promise<string[]> {
    await domain.advance(graceMillis);
    const texts = [await outcome(), readiness(system).reasons.join(), explain(all).waiting.join()];
    const listed = await askingAt(domain, 'z')('tills', 'shards.list', null);
    t.like(listed, { shards: [{ status }], groups: [{ status }], counts: { [status]: 1 } });
    t.like(await domain.until(firstValueFrom(all.placement)), { shards: [{ status }] });
    t.like(memberOf(all).sharded?.counts(), { [status]: 1 }, 'the source of the metrics');
    t.is(explain(all).summary?.[1]?.rows[0]?.[1], status);
    t.false(readiness(system).isSafe);
    return [...texts, JSON.stringify(listed), domain.log.join('\n')];
  }
  return {
    domain,
    outcome,
    async start(this: void, node: string, program = right) {
      programs.set(node, program);
      domain.start(node);
      await domain.advance(1500);
    },
    async expectClosed(this: void, cause: RegExp) {
      for (const text of await expectStatus('starting')) {
        t.regex(text, cause);
        t.notRegex(
          text,
          phrases('no replica', ': bring back a node', 'that group is lost', 'give-up', 'nact-groups force', 'forceOn'),
        );
        t.notRegex(text, new RegExp(`${phrases('group delete').source} tills`));
      }
      await t.throwsAsync(domain.until(all.giveUp(0)), { message: /is not lost/ });
    },
    async expectLost(this: void) {
      for (const text of await expectStatus('lost')) t.regex(text, /no replica|is lost|"status":"lost"/);
      await domain.until(all.giveUp(0));
      t.is(await outcome(), '0');
    },
  };
}

for (const [title, wrong, cause] of sweep([
  ['a lower version', tills({}, 'tills', 0), /at a .*start the newer program/],
  ['other shards', tills({ shards: 2 }), /at a .*say shards: 1/],
  ['a renamed type', renamed, /at a .*storedAs: 'tills'/],
  ['replica: false', tills({ replica: false }), /at a .*replica: false/],
] as const))
  test(`a shard stays closed when a host without its log comes: ${title}`, async (t) => {
    const { domain, start, expectClosed, outcome } = await started(t);
    domain.crash('a');
    await start('a', wrong);
    await start('c');
    await expectClosed(cause);
    if (domain.nodes.some(({ name }) => name === 'a')) domain.crash('a');
    await start('a');
    t.is(await outcome(), '5');
  });

secondTier('the causes of two nodes are both named', async (t) => {
  const { domain, start, expectClosed } = await started(t, ['a', 'b']);
  for (const node of 'ab') domain.crash(node);
  await start('a', tills({ shards: 2 }));
  await start('b', tills({ durable: false }));
  await expectClosed(/^(?=.*at a .*say shards: 1)(?=.*at b .*leave out durable: false)/m);
});

secondTier('a shard is closed while a host with an outdated log waits for it', async (t) => {
  const { domain, start, expectClosed } = await started(t, ['a', 'b']);
  await domain.leave('b');
  await domain.advance(500);
  domain.crash('a');
  await start('a', renamed);
  await start('b');
  await expectClosed(/at a .*storedAs/);
});

test('a node that stops for one type closes the shards of its others', async (t) => {
  const both: Program = (system) => renamed(system) && tills()(system);
  const { domain, start, expectClosed } = await started(t, ['a'], both);
  domain.crash('a');
  await start('a', tills({}, 'boxes', 0));
  await expectClosed(/at a .*boxes.*start the newer program/);
});

test('a shard whose last holder has left for good can be given up at once, as in release 0.4.0', async (t) => {
  const { domain, start, expectLost } = await started(t);
  await domain.leave('a');
  await start('c');
  await expectLost();
});

secondTier('a shard is closed for as long as the node with its log runs, and lost ten minutes later', async (t) => {
  const { domain, start, expectClosed, expectLost } = await started(t);
  domain.crash('a');
  await start('a', tills({ replica: false }));
  await start('c');
  await domain.advance(630_000);
  await expectClosed(/replica: false/);
  domain.crash('a');
  await domain.advance(600_000);
  await expectLost();
});

test('a shard is lost if its holder returns without the log', async (t) => {
  const { domain, start, expectLost } = await started(t);
  await domain.leave('a');
  domain.disk('a').wipe();
  await start('a');
  await expectLost();
});

secondTier('mistakes at nodes with an outdated log or none hide no lost shard', async (t) => {
  const { domain, start, expectLost } = await started(t, ['a', 'b']);
  await domain.leave('b');
  await start('b', renamed);
  domain.crash('a');
  await start('c');
  await start('d', tills({ shards: 2 }));
  await expectLost();
});

test('a shard in memory is lost with its last holder, however that ends', async (t) => {
  const { domain, start, expectLost } = await started(t, ['a'], tills({ durable: false }));
  await domain.leave('a');
  await start('a');
  await expectLost();
});

/** Three holders with a sum of 5. No node outlives them, so a host takes the word of the others to the placement. */
async function withoutCaller(t: ExecutionContext, right: Program) {
  const programs = new Map<string, Program>();
  const domain = await domainOf(t, {
    nodes: ['a', 'b', 'c'],
    groups: { directory: 'data' },
    spawn: (system, node) => (programs.get(node) ?? right)(system),
  });
  await domain.until(domain.node('a').actors.of('k').add(5, 0));
  await domain.advance(1500);
  /** Stops a node if it runs, and starts it with a program. */
  async function restart(node: string, program = right): Promise<void> {
    if (domain.nodes.some(({ name }) => name === node)) await domain.leave(node);
    programs.set(node, program);
    domain.start(node);
  }
  return {
    domain,
    restart,
    /** Stops all nodes in turn, so that only `c` has the latest log. Then they start together. */
    async restartAll(this: void, wrong: Readonly<Record<string, Program>>) {
      for (const node of 'abc') await domain.leave(node);
      for (const node of 'abc') await restart(node, wrong[node]);
    },
    outcomeAt: (node: string) => domain.until(domain.node(node).actors.of('k').add(0, 0).then(String, String)),
    async expectClosedAt(this: void, node: string, cause: RegExp) {
      await domain.advance(graceMillis);
      const { system, actors } = domain.node(node);
      t.regex(readiness(system).reasons.join(), cause);
      t.regex(await domain.until(actors.of('k').add(0, 0).then(String, String)), cause);
      t.like(await askingAt(domain, node)('tills', 'shards.list', null), { counts: { lost: 0 } });
      await t.throwsAsync(domain.until(actors.giveUp(0)), { message: /is not lost/ });
      t.notRegex(domain.log.join('\n'), phrases('no replica', ': bring back a node', 'that group is lost'));
    },
  };
}

for (const shards of sweep([1, 64])) {
  secondTier(`a placement of hosts alone hears of each node that lacks the type: ${shards} shards`, async (t) => {
    const { restart, restartAll, expectClosedAt, outcomeAt } = await withoutCaller(t, tills({ shards }));
    await restartAll({ b: renamed, c: renamed });
    await expectClosedAt('a', /^(?=.*at b has the data)(?=.*at c has the data)/);
    for (const node of 'bc') await restart(node);
    t.is(await outcomeAt('a'), '5');
  });

  secondTier(`a shard is closed while the mend of a forgotten storedAs rolls out: ${shards} shards`, async (t) => {
    const { domain, restart, expectClosedAt, outcomeAt } = await withoutCaller(t, tills({ shards }));
    const mended = tills({ shards, storedAs: 'tills' }, 'boxes');
    for (const node of 'abc') await restart(node, tills({ shards }, 'cash')).then(() => domain.advance(1500));
    await restart('a', mended);
    await expectClosedAt('a', /at c has the data.*storedAs: 'tills'/);
    for (const node of 'bc') await restart(node, mended);
    t.is(await outcomeAt('a'), '5');
  });
}

secondTier(
  'a placement of hosts alone reports the loss if the node without the type returns without its log',
  async (t) => {
    const { domain, restart, restartAll, expectClosedAt, outcomeAt } = await withoutCaller(t, tills());
    await restartAll({ c: renamed });
    await expectClosedAt('a', /at c has the data/);
    await domain.leave('c');
    domain.disk('c').wipe();
    await restart('c');
    await domain.advance(graceMillis);
    t.regex(await outcomeAt('a'), /no replica/);
  },
);

for (const [title, wrong] of sweep([
  ['other shards', tills({ shards: 2 })],
  ['no durable', tills({ durable: false })],
] as const))
  secondTier(`a placement that refused processes hand on reports no loss of state: ${title}`, async (t) => {
    const { domain, restart, outcomeAt } = await withoutCaller(t, tills());
    // a node must join just while the last member leaves
    for (let millis = 0; millis < 12; millis++) {
      await Promise.all(domain.nodes.map(async (node) => domain.leave(node)));
      for (const node of 'abc') await restart(node, wrong).then(() => domain.advance(millis));
      await domain.advance(3000);
    }
    t.notRegex(domain.log.join('\n'), phrases('starts from the initial state'));
    for (const node of 'abc') await restart(node);
    t.is(await outcomeAt('a'), '5');
  });
