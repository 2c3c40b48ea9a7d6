/** What keeps a restart of durable shards short and quiet. */
import test, { type ExecutionContext } from 'ava';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { explain } from '../../../actors/index.js';
import type { SimulatedDisk } from '../../../actors/testkit/disk.js';
import type { TestDomain } from '../../../actors/testkit/index.js';
import { phrases } from '../../harness/phrases.js';
import { secondTier, sweep } from '../../harness/tiers.js';
import {
  first,
  keysUpTo,
  type Lists,
  lists,
  loadsOf,
  placementOf,
  readAll,
  settled,
  started,
  writeAll,
} from './kit.js';

const keys = keysUpTo(60);

/** Nodes on one machine. The first that restarts under a new name takes all logs over. */
function machine(t: ExecutionContext, nodes: number, shards: number): Promise<TestDomain<Lists>> {
  return started(t, {
    nodes,
    groups: { directory: 'data' },
    machine: () => 'one',
    spawn: (system) => lists(system, { durable: true, shards, moves: 1 }),
  });
}

/** The nodes with a member of a shard that the placement does not give them yet. */
function early(domain: TestDomain<Lists>): string[] {
  return domain.nodes.flatMap(({ name, system, actors }) => {
    const given = placementOf(actors)?.shards.filter((each) => [...each.holders, ...each.incoming].includes(name));
    return hostOf(system).members.size - 1 > (given?.length ?? 0) ? [name] : [];
  });
}

async function restarted(t: ExecutionContext, message: string): Promise<TestDomain<Lists>> {
  const domain = await machine(t, 3, 8);
  for (const key of keys) await writeAll(domain, [key], message);
  domain.losePower();
  for (const name of ['x', 'y', 'z']) domain.start(name);
  await domain.until(() => early(domain).length > 0 || placementOf(first(domain))?.isSettled === true);
  return domain;
}

const meanwhile: Record<string, (domain: TestDomain<Lists>) => unknown> = {
  'nothing else happens': () => undefined,
  'a fourth host comes': (domain) => domain.start('w'),
  'their holder dies': (domain) => {
    const { shards } = placementOf(domain.node(early(domain)[0]!).actors)!;
    domain.crash(shards.flatMap(({ holders }) => holders)[0]!);
    domain.start('w');
  },
};

for (const [what, disturb] of sweep(Object.entries(meanwhile))) {
  test.serial(`small shards that have resumed go to the other hosts at once, and ${what}`, async (t) => {
    const domain = await restarted(t, 'tea');
    t.not(early(domain).length, 0);
    disturb(domain);
    const loads = loadsOf(await settled(domain));
    t.deepEqual(new Set(loads), new Set([24 / loads.length]));
    await domain.expectConverged();
    t.deepEqual(new Set((await readAll(domain, keys)).map(String)), new Set(['tea']));
  });
}

secondTier.serial('large shards keep the pace of the placement', async (t) => {
  t.deepEqual(early(await restarted(t, 'x'.repeat(600_000))), []);
});

secondTier.serial('the logs of a node divide the messages between two snapshots', async (t) => {
  const domain = await machine(t, 1, 100);
  await domain.advance(2000);
  await writeAll(domain, Array<string>(1100).fill('k'), 1);
  await domain.expectConverged();
  const journals = [...hostOf(domain.nodes[0]!.system).disk!.wals.values()];
  t.true(journals.every(({ current }) => current!.cursor.messages <= 100));
});

secondTier.serial('a joiner fetches a state that costs less than the replay of its log', async (t) => {
  const domain = await machine(t, 3, 1);
  await writeAll(domain, keysUpTo(1500), 'x'.repeat(40));
  domain.crash('c');
  await domain.join('c');
  await settled(domain);
  t.notRegex(domain.log.join('\n'), phrases('from its disk'));
});

/** Three voters whose power has failed after `a` has left. So the log of `a` is outdated. */
async function stoppedInTurn(t: ExecutionContext): Promise<TestDomain<Lists>> {
  const domain = await started(t, {
    nodes: 3,
    groups: { directory: 'data', voters: 3 },
    spawn: (system) => lists(system, { durable: true, shards: 1 }),
  });
  await domain.leave('a');
  await writeAll(domain, ['k'], 'tea');
  domain.losePower();
  return domain;
}

/** Starts all three, while `b` and `c` cannot read their logs until the result is called. */
function startSlowly(domain: TestDomain<Lists>): () => void {
  const releases = ['b', 'c'].map((name) =>
    (domain.disk(name) as SimulatedDisk).hold(({ kind, path }) => kind === 'read' && path.includes('lists')),
  );
  for (const name of ['a', 'b', 'c']) domain.start(name);
  return () => releases.forEach((release) => release());
}

/** What the placement and the shard wait for at `a`. */
function waitsAtA(domain: TestDomain<Lists>): string {
  const members = [...hostOf(domain.node('a').system).members.values()];
  return members.flatMap(({ ref }) => explain(ref as never).waiting).join('\n');
}

test.serial('no line advises force while the nodes with the latest logs take some seconds to open them', async (t) => {
  const domain = await stoppedInTurn(t);
  const release = startSlowly(domain);
  await domain.advance(15_000);
  t.regex(waitsAtA(domain), /the logs of the group's last members/);
  release();
  t.deepEqual(await readAll(domain, ['k']), [['tea']]);
  t.notRegex(domain.log.join('\n'), phrases('forceOn', 'nact-groups force'));
});

test.serial('a long wait for logs names the nodes of the domain that have not opened the group', async (t) => {
  const domain = await stoppedInTurn(t);
  startSlowly(domain);
  await domain.advance(28_000);
  const named = /last members, which may be at (b, c|c, b), where the group is not open yet/;
  t.regex(waitsAtA(domain), named);
  t.regex(domain.log.find((line) => line.includes(' a warn ')) ?? '', named);
  t.regex(domain.log.join('\n'), /Do not force while a node of the domain is still opening/);
});
