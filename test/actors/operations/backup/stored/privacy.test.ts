/** Who may take a backup, and which keys of a removed object it has. */
import { readFileSync } from 'node:fs';
import test from 'ava';
import { hostOf } from '../../../../../actors/groups/host/registry.js';
import { homeIn, under } from '../../../../../actors/objects/replica/rows/areas.js';
import { operatorWithin } from '../../../../../actors/groups/admin/admin-endpoint.js';
import { testDomain } from '../../../../../actors/testkit/index.js';
import { secondTier, sweep } from '../../../../harness/tiers.js';
import { lastBackup } from '../office.js';
import { chat, filesBelow, roomsIn } from './kit.js';

test.serial('preparing needs the right to take a backup, and pinning needs a hold', async (t) => {
  let granted = '';
  const domain = await testDomain({
    nodes: 1,
    groups: { directory: 'data', authorize: ({ operation }) => !operation?.changes || operation.action === granted },
    spawn: (system) => roomsIn(system),
  });
  t.teardown(() => domain.stop());
  const { system, actors } = domain.node('a');
  await domain.until(actors.of('hall').say('hello', 1));
  const operator = operatorWithin(hostOf(system));
  const prepare = () => domain.until(operator.ask(null, 'backup.hold', { id: 'x', prepares: true }));
  const pin = () => domain.until(operator.ask(null, 'backup.pin', { id: 'x', least: 0 }));
  await t.throwsAsync(prepare, { message: /authorize refuses backup\.hold/ });
  await t.throwsAsync(pin, { message: /has given the backup up/ });
  granted = 'backup.hold';
  await prepare();
  await t.throwsAsync(pin, { message: /pins nothing before backup\.hold/ });
  await domain.until(operator.ask(null, 'backup.hold', { id: 'x' }));
  t.is((await pin()).logs.length, 1);
});

for (const place of sweep(['volumes', 'snapshots'])) {
  secondTier.serial(`a dead mark in ${place} names no row`, async (t) => {
    const domain = await (place === 'volumes'
      ? chat(t)
      : testDomain({ nodes: 1, groups: { directory: 'data' }, spawn: (system) => roomsIn(system) }));
    const room = domain.node('a').actors.of('hall');
    for (let n = 0; n < 8; n++) await domain.until(room.say('hello', 5000));
    // so the rows are not all freed before the backup
    domain.disk('a').syncDelay = [50, 50];
    await domain.until(room.erase());
    const texts = filesBelow(await lastBackup(t, domain)).map((path) => readFileSync(path, 'latin1'));
    const [span, from = ''] = /\{"from":"(i.*?)\}/.exec(texts.join()) ?? [];
    t.is(span, JSON.stringify(under(homeIn(from))));
  });
}
