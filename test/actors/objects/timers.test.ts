/** Timers of objects that repeat, and those that have failed for good. */
import test from 'ava';
import { explain } from '../../../actors/index.js';
import { defineObject } from '../../../actors/objects/index.js';
import { testObject } from '../../../actors/testkit/index.js';
import { askingAt } from '../groups/admin/asking.js';
import { nodes, script, started } from './scripted.js';

for (const attempts of [2, 16]) {
  test(`a repeating timer outlives failing ticks and its coordinator, with ${attempts} attempts`, async (t) => {
    const { domain, act, list, coordinator } = await started(t, { attempts }, { nodes });
    let isBroken = true;
    const tick = script((ctx) => {
      if (isBroken) throw new Error('no price');
      ctx.state.push('tick');
    });
    await domain.until(act('k', (ctx, { self }) => ctx.after(1000, self, { name: 'beat', every: 1000 }).act(tick)));
    await domain.advance(5900);
    t.regex(domain.log.join('\n'), /error .*the timer 'beat' of .* goes on with its next tick: .*no price/);
    isBroken = false;
    await domain.advance(3000);
    t.is((await list('k')).length, 3);
    domain.crash(coordinator);
    await domain.advance(10_000);
    const { length } = await list('k');
    await domain.advance(5000);
    await domain.until(act('k', (ctx) => ctx.cancel('beat')));
    await domain.advance(5000);
    t.is((await list('k')).length, length + 5);
  });
}

test('a timer that has failed for good keeps its name', async (t) => {
  const { domain, act, list } = await started(t, { attempts: 1 });
  let isBroken = true;
  const ring = script((ctx) => {
    if (isBroken) throw new Error('no price');
    ctx.state.push('rung');
  });
  for (const key of ['retried', 'cancelled', 'replaced', 'removed'])
    await domain.until(act(key, (ctx, { self }) => ctx.after(10, self, { name: 'bell' }).act(ring)));
  await domain.advance(1000);
  const [ask, { group }] = [askingAt(domain, 'a'), explain(domain.node('a').actors.of('k'))];
  const failed = async () => (await ask(group, 'failed.list', { offset: 0 })).rows;
  t.is((await failed()).length, 4);
  await domain.until(act('cancelled', (ctx) => ctx.cancel('bell')));
  await domain.until(act('replaced', (ctx, { self }) => ctx.after(10, self, { name: 'bell' }).add('new')));
  await domain.until(act('removed', (ctx) => ctx.remove()));
  for (const isLast of [false, true]) {
    const rows = await failed();
    t.regex(rows.map(({ why }) => why).join(), /^timer 'bell': [^,]*no price\n {4}in lists.of\('retried'\).act$/);
    isBroken = !isLast;
    t.is(await ask(group, 'failed.retry', { id: rows[0]!.id }), 'done');
    await domain.advance(1000);
  }
  t.deepEqual([await list('retried'), await list('replaced'), await failed()], [['rung'], ['new'], []]);
});

test('an object under test repeats a timer, which needs a name and a period', async (t) => {
  const clock = testObject(
    defineObject({
      state: () => 0,
      methods: {
        start(ctx, options: object) {
          ctx.after(50, this, options).tick();
        },
        tick: (ctx) => void (++ctx.state === 4 && ctx.cancel('beat')),
      },
    }),
  );
  await t.throwsAsync(clock.ref.start({ every: 100 }), { message: /a timer's name must be/ });
  await t.throwsAsync(clock.ref.start({ name: 'beat', every: 0 }), { message: /every must be .* not 0/ });
  await clock.ref.start({ name: 'beat', every: 100 });
  await clock.advance(260);
  t.deepEqual([clock.state, clock.timers], [3, [{ name: 'beat', dueIn: 90, message: ['tick'] }]]);
  await clock.advance(1000);
  t.deepEqual([clock.state, clock.timers], [4, []]);
});
