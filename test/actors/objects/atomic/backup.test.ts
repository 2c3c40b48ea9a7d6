/** A backup has all of a transaction or none (rule Y9). */
import test from 'ava';
import { explain } from '../../../../actors/index.js';
import { needing } from '../../../system/processes/release.js';
import { lastBackup, restoreAnew, startRestored } from '../../operations/backup/office.js';
import { phrases } from '../../../harness/phrases.js';
import { secondTier } from '../../../harness/tiers.js';
import { apart } from './apart.js';
import { delayPins, expectWhole, underLoad } from './backups.js';
import { spawnServices } from './services.js';

const holds = { durable: true, replicas: 1 };

needing(test.serial, '0.5.0')('the participants pin late, and have no effect without its decision', async (t) => {
  const { domain, confirmed } = await underLoad();
  delayPins(t, domain, 'b');
  await expectWhole(t, await lastBackup(t, domain), confirmed);
});

secondTier.serial('without the type of the root, a restore frees the locks and logs what is in doubt', async (t) => {
  const { domain: first, begin, spawned } = await apart(t, true);
  await begin(2000);
  // the shop commits, and the carrier keeps its intent
  first.crash('c');
  await first.advance(1000);
  await first.leave('d');
  for (const node of ['a', 'b']) first.crash(node);
  spawned.a = {};
  for (const node of ['a', 'b']) first.start(node);
  await first.until(first.start('c').actors.carriers.ready());
  const { directory } = await restoreAnew(t, await lastBackup(t, first, { without: ['buyers'] }));
  for (const root of [{ buyers: holds }, {}]) {
    const domain = await startRestored(t, [directory], (system) =>
      spawnServices(system, { ...root, shops: holds, carriers: holds }),
    );
    const { shops, carriers } = domain.node('a').actors;
    t.deepEqual(await domain.until(Promise.all([shops.of('k').add(0), carriers.of('k').add(0)])), [1, 0]);
    await domain.advance(200);
    t.regex(domain.log.join(), /in doubt.*carriers.of\('k'\) by buyers.*pay/);
    await domain.expectConverged();
    domain.stop();
  }
});

secondTier.serial('without the type of a participant, a restore has the transaction in all others', async (t) => {
  const { domain: first, begin } = await apart(t, true);
  await begin(2000);
  first.crash('c');
  await first.advance(1000);
  const { directory } = await restoreAnew(t, await lastBackup(t, first, { without: ['carriers'] }));
  const domain = await startRestored(t, [directory], (system) =>
    spawnServices(system, { buyers: holds, shops: holds }),
  );
  const { system, actors } = domain.node('a');
  t.deepEqual(await domain.until(Promise.all([actors.buyers.of('k').add(0), actors.shops.of('k').add(0)])), [-2, 1]);
  t.regex(explain(actors.buyers).waiting.join(), /has not reached.*no process has spawned 'carriers'/);
  await domain.until(spawnServices(system, { carriers: holds }).carriers.ready());
  await domain.expectConverged();
  t.deepEqual(explain(actors.buyers).waiting, []);
});

secondTier.serial('a restored participant waits for a root that the backup has', async (t) => {
  const { domain: first, begin } = await apart(t, true);
  await begin(9000);
  const { directory } = await restoreAnew(t, await lastBackup(t, first));
  const domain = await startRestored(t, [directory], (system) => spawnServices(system, { carriers: holds }));
  const { system, actors } = domain.node('a');
  await domain.until(() => /is locked.*no process has spawned 'buyers'/.test(explain(actors.carriers).waiting.join()));
  spawnServices(system, { buyers: holds });
  t.is(await domain.until(actors.carriers.of('k').add(0)), 0);
  await domain.advance(200);
  t.notRegex(domain.log.join(), phrases('in doubt'));
});
