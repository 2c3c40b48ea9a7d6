/** Backups of a bank under load and kills come up on other machines, with no money lost or made. */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { restore } from '../../../../actors/index.js';
import { runCli } from '../../../harness/commands.js';
import { stageOf } from '../../../harness/stage.js';
import { eventually } from '../../../harness/waiting.js';
import { openBank } from './bank.js';

const size = { shards: 6, accounts: 24 };

test('a bank under load and kills is restored on more machines, and on fewer', async (t) => {
  const stage = stageOf(t);
  const [first, second] = [join(stage.folder, 'first'), join(stage.folder, 'second')];
  const bank = await openBank(stage, ['a', 'b', 'c'], size);
  bank.start();
  await bank.settled();
  await bank.call('a', 'fill', 100_000);
  t.is((await runCli('backup', first, ...bank.flags.slice(0, -2), '--wait', '1')).code, 1, 'it needs the key');
  t.false(existsSync(first));
  await bank.call('a', 'load', 4);
  await eventually(async () => (await bank.call('a', 'figures')).confirmed > 50, 'transfers');
  const before = await bank.call('a', 'figures');
  const taken = await runCli('backup', first, ...bank.flags);
  t.regex(
    taken.stdout,
    /groups and shards: 7\. The backup held sends between groups for \d+ ms, and no calls/,
    taken.stderr,
  );
  t.regex(taken.stderr, /^copying: /);
  const { confirmed, pauseMillis, longestMillis } = await bank.call('a', 'figures');
  t.log(taken.stdout, { calls: confirmed - before.confirmed, pauseMillis, longestMillis });
  t.true(confirmed > before.confirmed);
  await Promise.all([bank.call('a', 'backup', second), bank.kill(['b'])]);
  await bank.kill(['a', 'c']);
  t.like(await runCli('disk', first), { code: 0, stderr: '' });

  const more = await openBank(stage, ['p', 'q', 'r', 's'], size);
  for (const name of 'pqr') t.like(await runCli('restore', first, more.directoryOf(name)), { code: 0 });
  // one machine stays empty, and starts first
  more.start(['s', 'r', 'q', 'p']);
  const { paid, bytes } = await more.balanced('s');
  t.true(paid > 50);
  t.is(bytes, 2_400_000);
  await more.call('s', 'transfer');
  await more.settled();
  const filesOf = (name: string) => readdirSync(more.directoryOf(name), { recursive: true, encoding: 'utf8' });
  const logs = () => ['p', 'q', 'r', 's'].flatMap(filesOf).filter((file) => /accounts.*\.log$/.test(file));
  await eventually(
    () => logs().length === 12,
    () => `two logs of each shard: ${logs().join()}`,
  );
  await more.kill();
  const part = await runCli('disk', more.directoryOf('p'));
  t.is(part.code, 1);
  t.regex(part.stderr, /lacks \d of the shards of 'accounts'.*--partial/);
  t.like(await runCli('disk', more.directoryOf('p'), '--partial'), { code: 0 });
  more.start();
  t.like(await more.balanced('q'), { paid: paid + 1 });
  await more.kill();

  const fewer = await openBank(stage, ['z'], size);
  await restore(second, fewer.directoryOf('z'));
  fewer.start();
  t.true((await fewer.balanced('z')).paid >= confirmed);
});
