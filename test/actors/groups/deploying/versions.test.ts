/** A function that states its version changes at one position (rules U1 to U3). */
import test from 'ava';
import { type Context, explain, InvalidOption, read, switchVersion, versions } from '../../../../actors/index.js';
import { phrases } from '../../../harness/phrases.js';
import { secondTier } from '../../../harness/tiers.js';
import { Fleet, kinds, programOf } from './fleet.js';

const v1 = (sum: number, n: number, ctx: Context): number => (ctx.reply([ctx.version, sum + n]), sum + n);
const v2 = ({ sum }: { sum: number }, n: number, ctx: Context): object => (
  ctx.reply([ctx.version, sum + 2 * n]),
  { sum: sum + 2 * n }
);
const previous = { version: 0, f: v1, initialState: 0, upgrade: (sum: number) => ({ sum }) };
const thrice = (state: unknown): unknown[] => [state, state, state];

for (const kind of kinds) {
  for (const durable of [false, true]) {
    const title = `${kind}, ${durable ? 'on disk' : 'in memory'}`;
    const old = programOf(kind, v1, { initialState: 0, durable });
    const next = (props: object) => programOf(kind, v2, { initialState: { sum: 0 }, durable, version: 2, ...props });

    test(`${title}: the old function runs until all have the new one, and may go then`, async (t) => {
      const fleet = await Fleet.open(t, old);
      const actor = () => fleet.domain.node('a').actors.all;
      await fleet.ask(1);
      await fleet.roll(next({ previous }), 'ab');
      t.deepEqual(await fleet.ask(1), [0, 2]);
      t.deepEqual(await fleet.states(), [2, { sum: 2 }, { sum: 2 }]);
      t.like(explain(actor()).versions, { current: 0, unneeded: [], nodes: { a: [0, 2], c: [0] } });
      await t.throwsAsync(fleet.domain.until(switchVersion(actor())), { message: /version 2 waits .* at c$/ });
      await fleet.roll(next({ previous }), 'c');
      t.deepEqual(await fleet.ask(1), [2, 4]);
      t.like(versions(actor()), { current: 2, unneeded: [0] });
      await (durable ? fleet.reboot(next({})) : fleet.roll(next({})));
      t.deepEqual(await fleet.states(), thrice({ sum: 4 }));
      t.deepEqual(fleet.errors, []);
      fleet.domain.stop();
    });

    test(`${title}: a switch that waits for the word allows a rollback`, async (t) => {
      const fleet = await Fleet.open(t, old);
      await fleet.roll(next({ previous, switchWhen: 'told' }));
      t.deepEqual(await fleet.ask(1), [0, 1]);
      await fleet.roll(old);
      await fleet.roll(next({ previous, switchWhen: 'told' }));
      t.is(await fleet.domain.until(switchVersion(fleet.domain.node('c').actors.all)), 2);
      t.deepEqual(await fleet.ask(1), [2, 3]);
      await fleet.domain.until(() => versions(fleet.domain.node('a').actors.all).unneeded.includes(0), 2000);
      t.deepEqual(fleet.errors, []);
    });

    test(`${title}: a process that has just started can give the word`, async (t) => {
      const fleet = await Fleet.open(t, old);
      await fleet.roll(next({ previous, switchWhen: 'told' }));
      await fleet.domain.leave('c');
      const { all, one } = fleet.domain.start('c').actors;
      // it has its state, and the announcements of the versions are still on their way
      const order = read(one, () => undefined).then(() => switchVersion(all));
      t.is(await fleet.domain.until(order), 2);
    });

    test(`${title}: a process that lacks the group's version is refused`, async (t) => {
      for (const [running, coming, why] of [
        [old, next({}), /needs version 0 .* has 2: give the actor previous/],
        [next({}), old, /needs version 2 .* has 0: a switch cannot be undone/],
      ] as const) {
        const fleet = await Fleet.open(t, running);
        await fleet.ask(1);
        await fleet.domain.leave('a');
        const logs = fleet.logs('a');
        fleet.program = coming;
        fleet.domain.start('a');
        await fleet.domain.advance(8000);
        t.regex(fleet.errors.join('\n'), why);
        t.is(fleet.ready(), 'bc');
        t.true(logs.every((log) => fleet.logs('a').some((now) => Buffer.compare(log, now) === 0)));
        t.truthy(await fleet.ask(1));
      }
    });

    test(`${title}: an upgrade that throws changes nothing, and a corrected one follows`, async (t) => {
      const fleet = await Fleet.open(t, old);
      await fleet.ask(1);
      await fleet.roll(next({ previous: { ...previous, upgrade: () => JSON.parse('') as unknown } }));
      t.regex(versions(fleet.domain.node('a').actors.all).waiting ?? '', /stays at version 0, as its upgrade threw/);
      t.deepEqual(await fleet.ask(1), [0, 2]);
      await fleet.roll(old, 'a');
      t.is(fleet.ready(), 'abc');
      await (durable ? fleet.reboot(next({ previous })) : fleet.roll(next({ previous })));
      // after a crash the switch waits for processes that may return
      await fleet.domain.advance(30_000);
      t.notRegex(fleet.errors.join(), phrases('differ'));
      t.deepEqual(await fleet.ask(1), [2, 4]);
      t.deepEqual(await fleet.states(), thrice({ sum: 4 }));
    });
  }

  test(`${kind}: after a crash the old function replays its log, and no other may`, async (t) => {
    const fleet = await Fleet.open(t, programOf(kind, v1, { initialState: 0, durable: true }));
    const props = { initialState: { sum: 0 }, durable: true, version: 2 };
    await fleet.ask(10);
    await fleet.reboot(programOf(kind, v2, props));
    t.regex(fleet.errors.join('\n'), /needs version 0/);
    t.false(fleet.isServing);
    await fleet.reboot(programOf(kind, v2, { ...props, previous }));
    t.deepEqual(await fleet.states(), thrice({ sum: 10 }));
  });

  test(`${kind}: wrong props name the value and the remedy`, async (t) => {
    const fleet = await Fleet.open(t, programOf(kind, v1, { initialState: 0 }), 1);
    for (const [props, message] of [
      [{ version: '2' }, /whole number from 0, not '2'/],
      [{ previous }, /needs a lower version, not 0/],
      [{ version: 1, previous: { version: 0 } }, /f of .* must be a function/],
      [{ version: 1, previous: null }, /null/],
      [{ version: 1, previous, restore: String }, /needs its own restore/],
      [{ version: 1, previous, immutable: true }, /needs its own immutable/],
      [{ switchWhen: 'later' }, /'ready' or 'told', not 'later'/],
    ] as const)
      t.throws(() => programOf(kind, v2, props)(fleet.domain.node('a').system), { instanceOf: InvalidOption, message });
  });
}

test('no version may go while a shard is away, whose log may need it', async (t) => {
  const props = { initialState: { sum: 0 }, durable: true, version: 2, previous, shards: 6, replicas: 1 };
  const fleet = await Fleet.open(t, programOf('keyed', v2, props));
  await fleet.domain.advance(5000);
  t.deepEqual(versions(fleet.domain.node('a').actors.all).unneeded, [0]);
  fleet.domain.crash('c');
  await fleet.domain.advance(5000);
  t.deepEqual(versions(fleet.domain.node('a').actors.all).unneeded, []);
});

test('a caller that alone has the new version cannot give the word', async (t) => {
  const fleet = await Fleet.open(t, programOf('keyed', v1, { initialState: 0 }));
  fleet.program = programOf('keyed', v2, { initialState: { sum: 0 }, version: 2, previous, replica: false });
  const { all } = fleet.domain.start('d').actors;
  await t.throwsAsync(fleet.domain.until(switchVersion(all)), {
    message: /version 2 waits .* at [abc], [abc], [abc]$/,
  });
});

secondTier('a switch that was refused does not happen later by itself', async (t) => {
  const upgrade = (sum: number): object => (sum === 1 ? (JSON.parse('') as object) : { sum });
  const fleet = await Fleet.open(t, programOf('keyed', v1, { initialState: 0 }));
  await fleet.roll(programOf('keyed', v2, { version: 2, previous: { ...previous, upgrade }, switchWhen: 'told' }));
  const order = () => fleet.domain.until(switchVersion(fleet.domain.node('a').actors.all));
  await fleet.ask(1);
  await t.throwsAsync(order, { message: /key 'ann'/ });
  await fleet.ask(1);
  await fleet.domain.advance(60_000);
  t.notRegex(fleet.domain.log.join(), new RegExp(`${phrases('runs version').source} 2`));
  t.is(await order(), 2);
});

secondTier('the switch waits for a crashed process, although others come and go', async (t) => {
  const old = programOf('replicated', v1, { initialState: 0 });
  const fleet = await Fleet.open(t, old, 4);
  await fleet.roll(programOf('replicated', v2, { initialState: { sum: 0 }, version: 2, previous }));
  fleet.domain.crash('d');
  await fleet.domain.advance(8000);
  await fleet.roll(fleet.program, 'a');
  t.deepEqual(await fleet.ask(1), [0, 1]);
  await fleet.domain.advance(30_000);
  t.deepEqual(await fleet.ask(1), [2, 3]);
});

secondTier('a caller without shards holds the switch up, and reads no state of a version that it lacks', async (t) => {
  const fleet = await Fleet.open(t, programOf('keyed', v1, { initialState: 0 }));
  const caller = programOf('keyed', v1, { initialState: 0, replica: false });
  const props = { initialState: { sum: 0 }, version: 2, previous };
  await fleet.roll(caller, 'c');
  await fleet.roll(programOf('keyed', v2, props), 'ab');
  t.deepEqual(await fleet.ask(1, 'c'), [0, 1]);
  await fleet.roll(programOf('keyed', v2, { ...props, replica: false }), 'c');
  t.deepEqual(await fleet.ask(1, 'c'), [2, 3]);
  await fleet.roll(caller, 'c');
  await t.throwsAsync(fleet.states(), { message: /needs version 2/ });
  t.deepEqual(await fleet.ask(1, 'c'), [2, 5]);
});

for (const kind of kinds)
  test(`${kind}: the switch waits for a voter that has left`, async (t) => {
    const fleet = await Fleet.open(t, programOf(kind, v1, { initialState: 0 }), 3, { voters: 3 });
    await fleet.roll(programOf(kind, v2, { initialState: { sum: 0 }, version: 2, previous }), 'ab');
    await fleet.domain.leave('c');
    await fleet.domain.advance(8000);
    t.deepEqual(await fleet.ask(1), [0, 1]);
  });
