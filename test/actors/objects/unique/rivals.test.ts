/** A transaction claims a value whose holder runs an ordinary method (rule UQ8). */
import test from 'ava';
import { read } from '../../../../actors/index.js';
import { secondTier } from '../../../harness/tiers.js';
import { script, type Script, started, verdictOf } from './kit.js';

const claims: Record<string, Script> = {
  'its root': (ctx) => (ctx.state.email = 'x'),
  'an inner call': (_, here) => here.of('dee').set('x'),
};

for (const [who, claim] of Object.entries(claims)) {
  test(`a holder that waits for a transaction's caller holds up no claim of ${who}`, async (t) => {
    const { set, plain, verdicts, listed, expectRest } = await started(t);
    await set('ann', 'x');
    const holder = plain('ann', (_, here) => here.sleep(10).then(() => here.of('bob').set('y')));
    const caller = plain('bob', (_, here) => here.sleep(20).then(() => here.of('cy').atomic(script(claim))));
    t.is(await verdicts(holder, caller), 'ok taken');
    t.is(await listed(), 'ann:x bob:y');
    await expectRest();
  });
}

test('a holder that has thrown and waits for its step holds up no claim', async (t) => {
  const { domain, set, plain, atomic, verdicts, expectRest } = await started(t);
  await set('ann', 'x');
  let [runs, hasStepEnded] = [0, false];
  const failing = script(async (ctx, here) => {
    runs += 1;
    const step = ctx.step('slow', () => here.sleep(3000).then(() => (hasStepEnded = true)));
    await Promise.race([step, here.sleep(100)]);
    if (runs === 1) throw new Error('too slow');
  });
  await verdicts(plain('bob', (ctx, here) => ctx.send(here.of('ann')).plain(failing)));
  await domain.advance(500);
  t.is(await verdicts(atomic('cy', claims['its root']!)), 'taken');
  t.deepEqual([runs, hasStepEnded], [1, false]);
  await domain.advance(5000);
  t.is(runs, 2);
  await expectRest();
});

secondTier('a holder whose journal waits for the caller in a new term holds up no claim', async (t) => {
  const { domain, set, plain, verdicts, findAt, split } = await started(t, {}, { nodes: ['a', 'b', 'c', 'z'] });
  await split();
  const [holder, caller] = [await findAt('c'), await findAt('a')];
  await set(holder, 'x');
  const calls = [
    plain(holder, (_, here) => here.sleep(50).then(() => here.of(caller).set('y'))),
    plain(caller, (_, here) => here.sleep(3000).then(() => here.of('cy').atomic(script(claims['its root']!)))),
  ];
  await domain.advance(200);
  domain.crash('c');
  t.is(await verdicts(...calls), 'ok taken');
});

test('claims of two values of one holder pin it in turn', async (t) => {
  const { domain, plain, atomic, verdicts } = await started(t);
  await verdicts(plain('ann', (ctx) => Object.assign(ctx.state, { email: 'x', nick: 'n' })));
  const claimNick = script((ctx) => (ctx.state.nick = 'n'));
  const holder = plain('ann', (_, here) => here.sleep(10).then(() => here.of('bob').set('y')));
  const caller = plain('bob', (_, here) => here.sleep(100).then(() => here.of('cy').atomic(claimNick)));
  await domain.advance(20);
  const first = atomic('eve', (_, here) =>
    here
      .of('dee')
      .set('x')
      .then(() => here.sleep(7000)),
  );
  t.is(await verdicts(holder, caller, first), 'ok taken taken');
});

for (const crashes of [false, true]) {
  test(`a value stays taken until the refused transaction ends (its holder's coordinator crashes: ${crashes})`, async (t) => {
    const kit = await started(t, {}, { nodes: ['a', 'b', 'c', 'z'] });
    const { domain, set, of, plain, atomic, verdicts, findAt, expectRest } = kit;
    await kit.split();
    const [holder, root] = [await findAt('c'), await findAt('a')];
    await set(holder, 'x');
    // the first query would wound the transaction (UQ7)
    await kit.listed();
    const dropped = plain(holder, async (ctx, here) => {
      await here.of('bob').set('y');
      await here.sleep(1000);
      delete ctx.state.email;
    });
    await domain.advance(100);
    let attempts = 0;
    const refused = atomic(root, async (_, here) => {
      attempts += 1;
      await here.of('dee').set('x');
      await here.sleep(6000);
    });
    await domain.advance(300);
    if (crashes) domain.crash('c');
    await domain.advance(4000);
    t.is(await kit.listed(), `${holder}:x bob:y`);
    t.deepEqual([await verdicts(refused), attempts], ['taken', 1]);
    t.is(await verdicts(dropped), 'ok');
    t.deepEqual(await domain.until(of(holder).get()), {});
    await expectRest();
  });
}

test('a transaction takes a value from a holder that was busy at first', async (t) => {
  const { domain, set, of, plain, atomic, verdicts, listed } = await started(t);
  await set('ann', 'x');
  const busy = plain('ann', (ctx, here) => here.sleep(500).then(() => (ctx.state.visits = 1)));
  await domain.advance(10);
  const taking = atomic('cy', async (_, here) => {
    await verdictOf(here.of('dee').set('x'));
    await Promise.all([here.of('ann').set(), here.of('dee').set('x')]);
  });
  t.is(await verdicts(busy, taking), 'ok ok');
  t.is(await listed(), 'dee:x');
  t.like(await domain.until(of('ann').get()), { email: undefined, visits: 1 });
});

test('two transactions that pin two holders in opposite orders both end', async (t) => {
  const { domain, plain, atomic, verdicts, expectRest } = await started(t);
  const holders = ['ann', 'bob'];
  await verdicts(...holders.map((key) => plain(key, (ctx) => Object.assign(ctx.state, { email: key, nick: key }))));
  const busy = holders.map((key) => plain(key, (_, here) => here.sleep(8000)));
  await domain.advance(10);
  const claim = (field: 'email' | 'nick', values: readonly string[]) =>
    atomic(field, async (_, here) => {
      for (const value of values) {
        await here.of(`new ${field}`).plain(script((ctx) => (ctx.state[field] = value)));
        await here.sleep(100);
      }
    });
  const claimed = Promise.all([claim('email', ['ann', 'bob']), claim('nick', ['bob', 'ann'])].map(verdictOf));
  t.deepEqual(await domain.until(Promise.race([claimed, ...busy])), ['taken', 'taken']);
  t.is(await verdicts(...busy), 'ok ok');
  await expectRest();
});

for (const isPinned of [false, true]) {
  test(`a method fails if a call that it has left behind is refused (pinned: ${isPinned})`, async (t) => {
    const { domain, set, plain, atomic, listed } = await started(t, { journalBytesMax: 10_000 });
    await set('ann', 'x');
    await domain.until(plain('bob', (ctx) => void Object.assign(ctx.state, { text: 'b'.repeat(20_000) })));
    const leaving = plain('ann', async (_, here) => {
      await here.sleep(100);
      // the call waits for the read, whose answer fills the journal
      void Promise.allSettled([read(here.of('bob'), (state) => state), here.of('bob').set('y')]);
    });
    const failed = t.throwsAsync(leaving, { message: /journalBytesMax/ });
    await domain.advance(20);
    if (isPinned)
      await domain.until(
        verdictOf(
          atomic('eve', (_, here) =>
            here
              .of('dee')
              .set('x')
              .then(() => here.sleep(500)),
          ),
        ),
      );
    await domain.until(failed);
    t.is(await listed(), 'ann:x');
  });
}
