/** Further backups of transactions, and durable shards that are lost. */
import test, { type ExecutionContext } from 'ava';
import { explain, read } from '../../../../actors/index.js';
import { runCli } from '../../../harness/commands.js';
import { needing } from '../../../system/processes/release.js';
import { keys, lastBackup } from '../../operations/backup/office.js';
import { apart, giveUpRoot } from './apart.js';
import { delayPins, expectWhole, underLoad } from './backups.js';

type Line = { event: string; key: string; state: number; id: string; tips?: { tip: string }[] };

async function linesOn(t: ExecutionContext, folder: string, type: string): Promise<Line[]> {
  const { stdout, ...end } = await runCli('disk', folder, '--group', type, '--objects');
  t.like(end, { code: 0, stderr: '' });
  return stdout.split('\n').flatMap((line) => (line.startsWith('{') ? (JSON.parse(line) as Line) : []));
}

needing(test.serial, '0.5.0')('the roots pin late, and disk shows the intents that a restore completes', async (t) => {
  const { domain, confirmed } = await underLoad();
  delayPins(t, domain, 'a');
  const folder = await lastBackup(t, domain);
  const [, sold] = await expectWhole(t, folder, confirmed);
  const decided = (await linesOn(t, folder, 'buyers')).flatMap(({ tips = [] }) => tips.map(({ tip }) => tip));
  const lines = (await linesOn(t, folder, 'shops')).filter(
    ({ event, id }) => event === 'object' || decided.includes(id),
  );
  t.true(lines.some(({ event }) => event === 'intent'));
  t.deepEqual(
    keys.map((key) => lines.findLast((line) => line.key === key)?.state),
    sold,
  );
});

needing(test.serial, '0.5.0')('a node that starts during the hold voids the pins', async (t) => {
  const { domain, confirmed } = await underLoad();
  const cuts = delayPins(t, domain, 'b', () => domain.start('c'));
  await expectWhole(t, await lastBackup(t, domain), confirmed);
  t.true(cuts() > 1);
});

test('giving up a durable root frees its locks, and logs what is in doubt', (t) => giveUpRoot(t, true));

test('explain names a decision that waits for a lost shard', async (t) => {
  const { domain, buyers, begin } = await apart(t, true);
  await begin(2000);
  domain.crash('c');
  await domain.until(() => /has not reached.*'carriers'.* has no replica/.test(explain(buyers).waiting.join()), 90_000);
  await t.throwsAsync(domain.expectConverged(1000), { message: /has a committed transaction to announce/ });
  const { carriers } = domain.start('c').actors;
  await domain.expectConverged();
  t.is(await domain.until(read(carriers.of('k'), Number)), 1);
});
