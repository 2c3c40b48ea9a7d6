/** This release opens votes of format 6. */
import { join } from 'node:path';
import test from 'ava';
import { survey } from '../../../../../actors/operations/cli/disk-survey.js';
import { read } from '../../../../../actors/index.js';
import { testDomain } from '../../../../../actors/testkit/index.js';
import { options, spawnSum } from './switched.js';
import { startFrom, unpack } from './unpacking.js';

test('the domain has its state', async (t) => {
  const folder = unpack(t, 'switched-6');
  t.deepEqual((await survey(join(folder, 'switched'))).faults, []);
  const domain = await testDomain({ nodes: [], groups: options, spawn: spawnSum });
  t.teardown(() => domain.losePower());
  startFrom(domain, folder, 'switched');
  for (const { actors } of domain.nodes) {
    t.is(await domain.until(read(actors, (sum) => sum)), 7);
  }
});
