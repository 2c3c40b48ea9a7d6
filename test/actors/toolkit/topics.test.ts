/** `topic` in the test kit. */
import test from 'ava';
import { lastValueFrom, toArray } from 'rxjs';
import { domain } from '../../../actors/index.js';
import { topic } from '../../../actors/toolkit/index.js';
import { collect, times, trio } from './trio.js';

for (const replica of [true, false]) {
  const kind = `${replica ? 'with' : 'without'} a replica`;

  test.serial(`the last messages come first, then the rest without gap or repetition, ${kind}`, async (t) => {
    const { shop, a, c, now } = await trio(t, (system, name) =>
      topic<number>(system, 'n', { replica: replica || name !== 'c' }),
    );
    await now(Promise.all(times(150, (n) => c.publish(n))));
    const seen = [10, 0, Infinity].map((last) => lastValueFrom(c.subscribe({ last }).pipe(toArray())));
    await now(Promise.all(times(3000, (n) => c.publish(150 + n))));
    await now(c.close());
    await now(a.publish(-1));
    t.deepEqual(
      await Promise.all(seen),
      [140, 150, 50].map((first) => times(3150 - first, (n) => first + n)),
    );
    await shop.expectConverged();
  });

  test.serial(`patterns match words, ${kind}`, async (t) => {
    const { shop, a, c, now } = await trio(t, (system) => system);
    await now(topic(a, 'p.tea').publish(0));
    const seen = ['p.*', 'p.>', '*.tea', 'p'].map((name) => collect(topic(c, name, { replica }).messages({ last: 9 })));
    await shop.expectConverged();
    await now(
      Promise.all(['p', 'p.rum', 'p.tea.green', 'q.tea'].map((name) => topic(a, name, { keep: 0 }).publish(0))),
    );
    await shop.expectConverged();
    t.deepEqual(
      seen.map((all) => all.map((each) => each.topic).join()),
      ['p.tea,p.rum', 'p.tea,p.rum,p.tea.green', 'p.tea,q.tea', 'p'],
    );
  });

  test.serial(`after a partition a subscriber gets what is kept, and learns of a gap, ${kind}`, async (t) => {
    const { shop, a, c, now } = await trio(t, (system, name) =>
      topic<number>(system, 'n', { keep: 2, replica: replica || name !== 'c' }),
    );
    const seen: unknown[] = collect(c.subscribe({ onGap: () => seen.push('gap') }));
    for (const missed of [
      [1, 2],
      [3, 4, 5],
    ]) {
      await shop.expectConverged();
      shop.partition(['c']);
      await now(Promise.all(missed.map((n) => a.publish(n))));
      await shop.advance(2000);
      void c.publish(0);
      shop.heal();
      await now(c.ready());
    }
    t.deepEqual(seen, [1, 2, 'gap', 4, 5]);
    t.regex(shop.log.join('\n'), /a message to topic 'n' has failed: GroupWedged/);
  });
}

test.serial('a process without a replica is sent only what it has subscribed to', async (t) => {
  const { shop, a, b, c, now } = await trio(t, (system) => system);
  await now(topic(a, 'loud').ready());
  const subscription = topic(c, 'loud', { replica: false }).subscribe().subscribe();
  const forwarded = async () => {
    await shop.expectConverged();
    const sent = () => domain(a).statistics()['bytesOut'] ?? 0;
    const before = sent();
    await now(topic(b, 'loud', { keep: 0 }).publish('x'.repeat(50_000)));
    await shop.expectConverged();
    return sent() - before > 50_000;
  };
  t.true(await forwarded());
  subscription.unsubscribe();
  t.false(await forwarded());
});

test.serial('a subscriber gets what is published while its process joins', async (t) => {
  const { shop, a, b, now } = await trio(t, (system) => system);
  await now(topic(a, 'n').publish(0));
  await shop.advance(20);
  const seen = collect(topic(b, 'n').subscribe());
  await now(topic(a, 'n').publish(1));
  await shop.expectConverged();
  t.deepEqual(seen, [1]);
});
