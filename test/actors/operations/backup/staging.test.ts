/** A copy under another domain name begins no work from its backup until an operator releases that (rule P20). */
import test from 'ava';
import type { Ref } from 'nact';
import { explain } from '../../../../actors/index.js';
import { Participant } from '../../../../actors/objects/transactions/participant.js';
import { phrases } from '../../../harness/phrases.js';
import { lastBackup, restoreAnew, startRestored } from './office.js';
import { allOf, begin, doneIn, original, release, spawnMailers, stagedFrom } from './staging.js';

test.serial(
  'all work from the backup waits through splits, moves, restarts and backups, and then runs once',
  async (t) => {
    const live = await original();
    await live.until(live.node('a').actors.queue.repeat('news', 'tick', { every: 3000 }));
    await begin(live, 'old');
    const done: string[] = [];
    const spawn = (system: Ref<never>) => spawnMailers(system, { done, isDown: false });
    const copy = await startRestored(t, [await stagedFrom(t, await lastBackup(t, live))], spawn);
    t.deepEqual(await doneIn(copy, done), []);
    const { customers, clock, queue } = copy.node('a').actors;
    for (const lines of [copy.log, explain(customers).waiting, explain(clock).waiting])
      t.regex(lines.join(), /from the backup are held.*hold show/);
    await copy.until(queue.repeat('news', 'tick', { every: 3000 }));
    await begin(copy, 'new');
    await copy.until(customers.split(0));
    copy.start('b');
    await copy.expectConverged();
    t.deepEqual(await doneIn(copy, done), allOf('new'));
    await copy.leave('a');
    t.deepEqual(await doneIn(copy, done), allOf('new'));
    copy.crash('b');
    for (const node of ['a', 'b']) copy.start(node);
    t.deepEqual(await doneIn(copy, done), allOf('new'));

    const { directory } = await restoreAnew(t, await lastBackup(t, copy));
    const again = await startRestored(t, [directory], spawn, 600_000);
    t.deepEqual(await doneIn(again, done), allOf('new'));
    await release(again);
    const expected = [...allOf('new'), ...allOf('old'), 'old deadline'].sort();
    const withoutTicks = async () => (await doneIn(again, done)).filter((each) => each !== 'tick');
    t.deepEqual(await withoutTicks(), expected);
    t.true(done.includes('tick'));
    again.crash('a');
    again.start('a');
    t.deepEqual(await withoutTicks(), expected);
    t.notRegex(
      explain(again.node('a').actors.customers).waiting.join(),
      phrases('are held, since this domain is a copy'),
    );
  },
);

test.serial('a transaction that was decided ends in the copy, but its sends and timers wait', async (t) => {
  const live = await original();
  // the news of the decision is still under way at the backup
  const settle = Reflect.get(Participant.prototype, 'settle');
  Participant.prototype.settle = () => new Promise(() => undefined);
  void live.node('a').actors.customers.of('ann').buy('old').catch(String);
  await live.advance(500);
  const folder = await lastBackup(t, live).finally(() => (Participant.prototype.settle = settle));
  const done: string[] = [];
  const copy = await startRestored(t, [await stagedFrom(t, folder)], (system) =>
    spawnMailers(system, { done, isDown: false }),
  );
  const { customers, sellers } = copy.node('a').actors;
  await copy.until(Promise.all([sellers.of('sam').arm('call'), customers.of('ann').buy('new')]));
  const fresh = ['call send', 'call timer', 'new send', 'new timer'];
  t.deepEqual(await doneIn(copy, done), fresh);
  copy.crash('a');
  copy.start('a');
  t.deepEqual(await doneIn(copy, done), fresh);
  await release(copy);
  t.deepEqual(await doneIn(copy, done), [...fresh, 'old deadline', 'old send', 'old timer']);
});

test.serial('an object with held work can be removed, and its timers go with it', async (t) => {
  const live = await original();
  await begin(live, 'old');
  const done: string[] = [];
  const copy = await startRestored(t, [await stagedFrom(t, await lastBackup(t, live))], (system) =>
    spawnMailers(system, { done, isDown: false }),
  );
  for (const key of ['ann', 'bob', 'cy']) await copy.until(copy.node('a').actors.customers.of(key).erase());
  t.deepEqual(await doneIn(copy, done), []);
  await release(copy);
  t.deepEqual(
    await doneIn(copy, done),
    [...allOf('old').filter((each) => each !== 'old timer'), 'old deadline'].sort(),
  );
});
