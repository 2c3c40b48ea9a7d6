/** A holder loses its power while a backup and a split overlap. The domain and the backup both keep each call and send once. */
import { setTimeout as sleep } from 'node:timers/promises';
import test from 'ava';
import { backup } from '../../../../actors/index.js';
import { testDomain } from '../../../../actors/testkit/index.js';
import { sweep } from '../../../harness/tiers.js';
import { placementOf } from '../../sharding/kit.js';
import { allSteps, sightOf, steps } from '../../sharding/splitting/steps.js';
import { expectPayments, newFolder, office, openVaults, restoreAnew, startPaying, startRestored } from './office.js';

for (const [i, step] of sweep([...allSteps.entries()])) {
  test.serial(`a backup and a split outlast a crash when ${step}`, async (t) => {
    const domain = await testDomain({ groups: { directory: 'data' }, spawn: office });
    t.teardown(() => domain.stop());
    await openVaults(domain);
    const paid = startPaying(domain, 10);
    await domain.until(() => paid.every((count) => count > 0));
    const confirmed = [...paid];
    const { system, actors } = domain.node('a');
    const folder = newFolder(t);
    let hasBegun = false;
    let isOver = false;
    const signal = { throwIfAborted: () => void (hasBegun = true) } as AbortSignal;
    const taking = backup(system, folder, { signal, wait: 120_000 });
    void Promise.allSettled([taking]).then(() => (isOver = true));
    while (!hasBegun && !isOver) await sleep(1);
    const splitting = actors.tills.split(0);
    await domain.until(() => domain.nodes.some((node) => steps[step](sightOf(node.system, 'tills', 0, 2))));
    t.false(isOver);
    domain.losePower(i % 2 === 0 ? 'b' : 'c');
    for (; !isOver; await sleep(1)) await domain.advance(10);
    await taking;
    await domain.until(splitting);
    await domain.until(() => paid.every((count) => count === 10));
    await expectPayments(t, domain, paid);
    t.is(placementOf(actors.tills)?.groups.length, 2);
    const { now } = domain;
    domain.stop();
    const { directory } = await restoreAnew(t, folder);
    await expectPayments(t, await startRestored(t, [directory, directory], office, now), confirmed);
  });
}
