/** A transaction claims a value whose holder runs an ordinary method (rule UQ8). */
import test from 'ava';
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

test('a transaction that was refused a value sees nothing that followed its release', async (t) => {
  const { domain, set, of, plain, atomic, expectRest } = await started(t);
  await set('ann', 'x');
  const released = plain('ann', (ctx, here) => here.sleep(500).then(() => delete ctx.state.email));
  void released.then(() => of('bob').set('after'));
  await domain.advance(10);
  const seen = atomic('cy', async (_, here) => {
    const verdict = await verdictOf(here.of('dee').set('x'));
    await here.sleep(1000);
    return [verdict, (await here.of('bob').get()).email];
  });
  t.deepEqual(await domain.until(seen), ['ok', 'after']);
  await expectRest();
});

test('a transaction takes a value from a holder that was busy at first', async (t) => {
  const { domain, set, plain, atomic, verdicts, listed } = await started(t);
  await set('ann', 'x');
  const busy = plain('ann', (_, here) => here.sleep(500));
  await domain.advance(10);
  const taking = atomic('cy', async (_, here) => {
    await verdictOf(here.of('dee').set('x'));
    await Promise.all([here.of('ann').set(), here.of('dee').set('x')]);
  });
  t.is(await verdicts(busy, taking), 'ok ok');
  t.is(await listed(), 'dee:x');
});
