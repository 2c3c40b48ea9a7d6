/** Claimants of each sort race for values, while a holder crashes or is cut off at a chosen moment. */
import type { ExecutionContext } from 'ava';
import { nodes, upTo } from '../scripted.js';
import { phrases } from '../../../harness/phrases.js';
import { started, verdictOf } from './kit.js';

/** Each round has its fault a little later, up to the time that a race takes without one. */
export async function race(t: ExecutionContext, seed: number, rounds: number, fault: 'crash' | 'cut'): Promise<void> {
  const { domain, of, ways, atomic, split, expectRest } = await started(
    t,
    { durable: seed % 2 === 1, rebalanceAfter: 100 },
    { nodes, seed },
  );
  await split();
  const keys = upTo(6).map((n) => `k${n}`);
  const holdersOf = async (email: string): Promise<string[]> => {
    const states = await domain.until(Promise.all([...keys, 'heir'].map((key) => of(key).get())));
    return [...keys, 'heir'].filter((_, at) => states[at]?.email === email);
  };
  let millis = 0;
  for (let round = -1; round <= rounds; round++) {
    const email = `e${round}`;
    const since = domain.now;
    // the winner hands its value on, which must never look free
    const claims = keys.map(async (key, at) => {
      const verdict = await verdictOf(ways[(at < 4 ? round + 1 : at) % 3]!(key, email));
      if (verdict === 'ok')
        await atomic('will', (_, here) =>
          here
            .of(key)
            .set()
            .then(() => here.of('heir').set(email)),
        );
      return verdict;
    });
    const all = Promise.all(claims);
    const victim = 'abc'[(seed + (round >> 1)) % 3] as string;
    if (round > 0) {
      await domain.advance(millis * (round / rounds) ** 2);
      if (fault === 'crash') domain.crash(victim);
      else
        domain.partition(
          [victim],
          nodes.filter((node) => node !== victim),
        );
    }
    t.is((await domain.until(all)).filter((verdict) => verdict === 'ok').length, 1);
    if (round <= 0) millis = domain.now - since;
    t.deepEqual(await holdersOf(email), ['heir']);
    if (fault === 'cut') domain.heal();
    else if (round > 0) await domain.join(victim);
    await domain.expectConverged();
    await expectRest();
  }
  t.notRegex(domain.log.join(), phrases('has duplicates'));
}
