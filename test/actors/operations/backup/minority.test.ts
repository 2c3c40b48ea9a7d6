/** Restored disks that are no quorum meet intact and empty ones (P15). power-cut.ts explains the names of the nodes. */
import test from 'ava';
import { secondTier, sweep } from '../../../harness/tiers.js';
import { afterPowerCut, expectSum, ordersOf, sums } from './power-cut.js';

const withRestarts = ['r r i1 i2', 'r i1 r i2', 'r1 r2 r1 i1 i2 i3', 'e r e i1 i2 i3'];
for (const order of sweep(
  [...ordersOf('rii'), 'c i1 i2', 'r1 r2 i1 i2 i3', 'r e i1 i2 i3', ...withRestarts],
  ordersOf('rii'),
))
  secondTier.serial(`the intact majority goes on: ${order}`, expectSum, order, 6000, sums.confirmed);

for (const order of sweep(['r1 r2 r3', 'r1 r1 r2 e', 'e1 r e2', 'r1 r2 r1 r3 r4 r5']))
  test.serial(`a whole domain is restored: ${order}`, expectSum, order, 6000, sums.backup);

secondTier.serial('a restored node that has waited alone joins those that went on while it was down', async (t) => {
  const { domain, start, sumsAt, log } = await afterPowerCut(t, ['r', 'i1', 'i2']);
  await start(['r']);
  domain.crash('r');
  await start(['i1', 'i2', 'r']);
  t.deepEqual(await sumsAt(['r', 'i1', 'i2']), [sums.confirmed]);
  t.notRegex(log(), / error /);
});

secondTier.serial('restored nodes do not wait for one that went before they were a majority', async (t) => {
  const { domain, start, sumsAt } = await afterPowerCut(t, ['r1', 'r2', 'r3', 'r4', 'r5']);
  await start(['r1', 'r2']);
  domain.losePower();
  await start(['r2', 'r3', 'r4']);
  t.deepEqual(await sumsAt(['r2', 'r3', 'r4']), [sums.backup]);
});

secondTier.serial('a restored node wins over empty ones that have waited without it', async (t) => {
  const { domain, start, sumsAt, log } = await afterPowerCut(t, ['r', 'e1', 'e2']);
  await start(['r', 'e1', 'e2'], 0);
  domain.partition(['r'], ['e1', 'e2']);
  await domain.advance(10_000);
  t.regex(log(), /e1 warn this node waits for all 3 voters/);
  domain.heal();
  await domain.advance(20_000);
  t.deepEqual(await sumsAt(['r', 'e1', 'e2']), [sums.backup], log());
});

secondTier.serial('a force at a restored node goes on from the only intact disk', async (t) => {
  const names = ['r', 'i', 'e'];
  const { start, sumsAt, force } = await afterPowerCut(t, names);
  await start(names);
  await force('r', names);
  t.deepEqual(await sumsAt(names), [sums.confirmed]);
});

test.serial('Q6: a restored majority that hears an intact disk a little late does not refuse it', async (t) => {
  const names = ['r1', 'r2', 'i'];
  const { domain, start, sumsAt, log, force } = await afterPowerCut(t, names);
  await start(names, 0);
  domain.partition(['i']);
  const before = domain.log.length;
  await domain.until(() => domain.log.slice(before).some((line) => line.includes('the domain has 3 voters')));
  await domain.advance(500);
  domain.heal();
  await domain.advance(15_000);
  t.notRegex(log(), /i error /);
  await force('i', names);
  t.deepEqual(await sumsAt(names), [sums.confirmed]);
});

secondTier.serial('a restored majority refuses an intact disk, and the advice saves its writes', async (t) => {
  const { domain, start, sumsAt, log, force } = await afterPowerCut(t, ['r1', 'r2', 'i']);
  await start(['r1', 'r2', 'i']);
  t.deepEqual(await sumsAt(['r1', 'r2']), [sums.backup]);
  t.regex(log(), /i error .* may hold confirmed writes that the running nodes lack/);
  domain.losePower();
  for (const name of ['r1', 'r2']) domain.disk(name).wipe();
  await start(['i', 'r1', 'r2']);
  await force('i', ['i', 'r1', 'r2']);
  t.deepEqual(await sumsAt(['i', 'r1', 'r2']), [sums.confirmed]);
});

for (const order of ordersOf('fii'))
  test.serial(`a copy from a former lineage does not displace the majority: ${order}`, async (t) => {
    const names = order.split(' ');
    const { start, sumsAt, log } = await afterPowerCut(t, names);
    await start(names);
    t.deepEqual(await sumsAt(names.filter((name) => name.startsWith('i'))).catch(String), [sums.confirmed], log());
    t.notRegex(log(), /i\d error /);
  });

secondTier.serial('an empty node that has missed the ledger of a restored one turns nobody away', async (t) => {
  const { domain, start, sumsAt, log } = await afterPowerCut(t, ['e', 'r', 'i1', 'i2', 'i3']);
  const { rules } = domain.simulation.network;
  const loseLedger = ({ bytes }: { bytes: Uint8Array }) =>
    Buffer.from(bytes).includes('book') ? ({ kind: 'drop' } as const) : undefined;
  rules.add(loseLedger);
  await start(['e', 'r']);
  domain.crash('r');
  rules.delete(loseLedger);
  await start(['i1', 'i2', 'i3']);
  t.deepEqual(await sumsAt(['e', 'i1', 'i2', 'i3']), [sums.confirmed]);
  t.notRegex(log(), / error /);
});

test.serial('a restored node that cannot hear the intact ones does not stop them', async (t) => {
  const { domain, start, sumsAt } = await afterPowerCut(t, ['r', 'i1', 'i2']);
  domain.simulation.network.rules.add(({ to }) => (to.endsWith(':r') ? { kind: 'drop' } : undefined));
  await start(['r', 'i1', 'i2']);
  t.deepEqual(await sumsAt(['i1', 'i2']), [sums.confirmed]);
});
