/** What a power loss costs if a log's last sync is damaged too: see "Confirmed writes" in docs/reference/guarantees.md. */
import test, { type ExecutionContext } from 'ava';
import { multicast, read, spawnReplicated } from '../../../actors/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import type { Violation } from '../../../actors/operations/checker/finding.js';
import { secondTier } from '../../harness/tiers.js';
import { excuses } from './excuses.js';
import { HiddenCuts, lastSyncOf } from './last-sync.js';
import { play } from './run.js';
import { World } from './world.js';

/** Confirms two lines, cuts the power, and damages the last sync at a. Returns the lines after the restart. */
async function linesAfterDamage(t: ExecutionContext, nodes: readonly string[], seed = 1): Promise<unknown> {
  const append = (lines: readonly string[], line: string): readonly string[] => [...lines, line];
  const domain = await testDomain({
    ...{ nodes, seed, groups: { directory: 'data' } },
    spawn: (system) => spawnReplicated(system, append, 'lines', { initialState: [], durable: true }),
  });
  for (const line of ['first', 'last']) await domain.until(multicast(domain.node('a').actors, line).durable);
  domain.losePower();
  const disk = domain.disk('a');
  const file = disk.files().find((path) => path.endsWith('.log')) ?? '';
  const offset = lastSyncOf(disk, file);
  // only with some seeds does the power loss drop the write of the synced offset
  const isBehind = Buffer.from(disk.read(file)).includes('last', offset);
  if (!isBehind && seed < 30) return linesAfterDamage(t, nodes, seed + 1);
  t.true(isBehind, 'the power loss has left the synced offset behind');
  t.teardown(() => nodes.forEach((node) => domain.crash(node)));
  disk.damage(file, offset);
  for (const node of nodes) domain.start(node);
  return domain.until(read(domain.node('a').actors, (lines) => [...lines], { linearizable: true }));
}

test('damage to the last sync after a power loss loses nothing if another replica is intact', async (t) => {
  t.deepEqual(await linesAfterDamage(t, ['a', 'b']), ['first', 'last']);
});

test('damage to the last sync of the only replica after a power loss loses that sync alone', async (t) => {
  t.deepEqual(await linesAfterDamage(t, ['a']), ['first']);
});

secondTier('a run that cuts the last sync of its only readable log loses one position, and counts it', async (t) => {
  const { world, violation } = await play(1_662_768_951);
  t.is(violation, undefined);
  t.deepEqual(
    world.excused.flatMap(({ name, covers }) => (name === excuses.lastSync ? covers : [])),
    ['g resumes at position 56, and position 57 was durable'],
  );
});

test('the excuse covers no earlier message, no other log, and no restart beside an intact log', async (t) => {
  // two machines with one group, and the power loss drops the write of the synced offset
  const world = new World(104);
  const { cluster } = world;
  const { domain } = cluster;
  await world.recover();
  const name = world.places[0] ?? '';
  const { id } = domain.node(name);
  await cluster.put(name);
  domain.losePower();
  const [disk, file = ''] = [domain.disk(name), cluster.logs(name)[0]];
  const cuts = new HiddenCuts(world);
  cuts.note(disk, file, lastSyncOf(disk, file));
  const last = domain.trace.flatMap((one) => (one.e === 'durable' ? one.pos : [])).at(-1) ?? 0;
  const explains = (lost: number, from = id, confirmation = {}): boolean => {
    const events = [
      { e: 'durable', g: 'g', pos: last, t: 0, ...confirmation },
      { e: 'resumed', g: 'g', pos: last - lost, from, t: (domain.now + 1) * 1e6 },
    ];
    return cuts.explains({ property: 'DURABLE', events } as unknown as Violation);
  };
  const [own, other] = world.places.map((place) => place.charAt(0)) as [string, string];
  const { confirmed } = cluster.oracles.get('g')!;
  const before = [...confirmed];
  cuts.start([own, other], [other]);
  t.deepEqual([explains(1), confirmed], [false, before]);
  cuts.start([own], []);
  t.deepEqual([explains(1), explains(2), explains(1, 'b#99')], [true, false, false]);
  t.false(explains(1, id, { pos: last + 1 }), 'more was confirmed than the log had');
  t.false(explains(1, id, { t: (domain.now + 1) * 1e6 }), 'it was confirmed after the cut');
  t.deepEqual(confirmed, before.slice(0, -1));
  cuts.start([own, other], [other]);
  t.false(explains(1), 'an intact log has come later');
});
