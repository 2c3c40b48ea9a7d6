/** Restored logs meet other states. The backups are real; the machines that get them are simulated. */
import test from 'ava';
import { explain, multicast, read } from '../../../../actors/index.js';
import { secondTier } from '../../../harness/tiers.js';
import { accountIn, bookIn, machines, restored } from './machines.js';

for (const hasRestarted of [false, true]) {
  test.serial(`a backup goes on twice${hasRestarted ? ' and restarts' : ''}: the loser's log is kept`, async (t) => {
    const folder = await restored(t);
    const { domain, boot, filesOf, sumOf } = machines(t, { a: folder, b: folder });
    // the older lineage wins, although its group resumes later
    const [a, b] = [boot('a'), boot('b')];
    domain.partition(['a'], ['b']);
    await domain.until(multicast(bookIn(b), 100).durable);
    let book = bookIn(a);
    for (let i = 0; i < 5; i++) await domain.until(multicast(book, 1).durable);
    if (hasRestarted) {
      domain.crash('a');
      book = bookIn(boot('a'));
      domain.partition(['a'], ['b']);
      await sumOf(book);
    }
    await domain.advance(2000);
    const [log] = filesOf('b', /book/);
    domain.heal();
    await domain.advance(10_000);
    t.is(await sumOf(book), 6);
    t.true(filesOf('b', /book/).some((file) => file.startsWith(String(log))));
    t.regex(domain.log.join('\n'), hasRestarted ? /b warn .* another history aside/ : /b error .* such as a backup/);
  });
}

test.serial('a restored log that is left over waits for the newer one, also in a new lineage', async (t) => {
  const folder = await restored(t);
  const { domain, boot, filesOf, sumOf } = machines(t, { a: folder, b: folder });
  const [a] = ['a', 'b', 'x', 'y', 'z'].map(boot);
  await domain.until(multicast(bookIn(a!), 1).durable);
  await domain.advance(3000);
  domain.losePower();
  const [again, book] = [boot('a'), bookIn(boot('b'))];
  await domain.advance(20_000);
  t.regex(explain(book).waiting.join(), /the logs of the group's last members.*missing.* a#/);
  bookIn(again);
  t.is(await sumOf(book), 2);
  await domain.advance(2000);
  t.is(filesOf('b', /book/).length, 1);
});

secondTier.serial('a restored log of a shard is removed only if the shard goes on from its history', async (t) => {
  const [folder, other] = [await restored(t), await restored(t)];
  const { domain, boot, filesOf } = machines(t, { a: folder, b: folder, c: other });
  for (const name of 'abc') await domain.until(read(accountIn(boot(name)), (sum) => sum));
  await domain.advance(5000);
  t.deepEqual(filesOf('b', /accounts/), []);
  t.is(filesOf('c', /accounts/).length, 1);
});

test.serial('an empty machine that starts first waits for the restored one', async (t) => {
  const { domain, boot, sumOf } = machines(t, { a: null, b: await restored(t) });
  const [a, b] = [boot('a'), boot('b')];
  await domain.advance(3000);
  const book = bookIn(a);
  await domain.advance(5000);
  bookIn(b);
  t.is(await sumOf(book), 1);
});
