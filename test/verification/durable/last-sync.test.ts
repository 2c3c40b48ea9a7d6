/** What a power loss costs if a log's last sync is damaged too: see "Confirmed writes" in docs/reference/guarantees.md. */
import test, { type ExecutionContext } from 'ava';
import { multicast, read, spawnReplicated } from '../../../actors/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { lastSyncOf } from './last-sync.js';

/** Confirms two lines, cuts the power, and damages the last sync at a. Returns the lines after the restart. */
async function linesAfterDamage(t: ExecutionContext, nodes: readonly string[]): Promise<unknown> {
  const append = (lines: readonly string[], line: string): readonly string[] => [...lines, line];
  const domain = await testDomain({
    // with this seed, the power loss drops the write of the synced offset
    ...{ nodes, seed: 6, groups: { directory: 'data' } },
    spawn: (system) => spawnReplicated(system, append, 'lines', { initialState: [], durable: true }),
  });
  t.teardown(() => nodes.forEach((node) => domain.crash(node)));
  for (const line of ['first', 'last']) await domain.until(multicast(domain.node('a').actors, line).durable);
  domain.losePower();
  const disk = domain.disk('a');
  const file = disk.files().find((path) => path.endsWith('.log')) ?? '';
  const offset = lastSyncOf(disk, file);
  t.true(Buffer.from(disk.read(file)).includes('last', offset), 'the power loss has left the synced offset behind');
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
