/** A process stalls while the grant of a lock is on its way to it. */
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { environment } from '../../../actors/index.js';
import { lock, sharedMap } from '../../../actors/toolkit/index.js';
import { times, trio } from './trio.js';

/** A process notices such a stall, but the others do not exclude it. */
const shortStallMillis = 600;

/** Node c waits for a lock, and a releases it just now. The nodes are busy, so a member learns its status late. */
async function handover(t: ExecutionContext, replica: boolean) {
  const spawn = (system: Ref<never>, name: string) => {
    times(10, (n) => sharedMap(system, `map${n}`));
    return lock(system, 'till', { replica: replica || name !== 'c', whileWedged: 'queue' });
  };
  const { shop, a, c, now } = await trio(t, spawn, { network: { delay: [15, 15] } });
  shop.simulation.preemption = 1;
  await now(c.ready());
  const first = await now(a.acquire());
  const fences: number[] = [];
  const run = c.run(({ fence }) => fences.push(fence));
  await shop.advance(100);
  void first.release();

  /** Stalls c, and lets it run for less than a round trip. */
  async function stallBriefly(): Promise<void> {
    shop.pause('c');
    await shop.advance(shortStallMillis);
    shop.resume('c');
    await shop.advance(25);
  }
  return { shop, a, now, run, fences, stallBriefly };
}

for (const replica of [true, false]) {
  const waiter = `a waiter ${replica ? 'with' : 'without'} a replica`;

  for (const stall of ['first', 'second']) {
    test.serial(`${waiter} does not use a grant that it has lost in its ${stall} stall`, async (t) => {
      const { shop, a, now, run, fences, stallBriefly } = await handover(t, replica);
      if (stall === 'second') await stallBriefly();
      shop.pause('c');
      const next = await now(a.acquire());
      shop.resume('c');
      await shop.advance(1000);
      t.deepEqual(fences, []);
      await now(Promise.all([next.release(), run]));
      t.true((fences[0] as number) > next.fence);
    });
  }

  test.serial(`${waiter} does not use such a grant although it hears nothing of its exclusion`, async (t) => {
    const { shop, a, now, run, fences, stallBriefly } = await handover(t, replica);
    await stallBriefly();
    shop.pause('c');
    await shop.advance(300);
    shop.partition(['c']);
    const next = await now(a.acquire());
    shop.resume('c');
    await shop.advance(1000);
    t.deepEqual(fences, []);
    shop.heal();
    await now(Promise.all([next.release(), run]));
  });

  test.serial(`${waiter} gets its lock although it stalls in every round trip`, async (t) => {
    const { shop, now, run, fences, stallBriefly } = await handover(t, replica);
    for (let round = 0; round < 10; round++) await stallBriefly();
    t.true(environment(shop.node('c').system).standstill() > 0);
    t.is(fences.length, 1);
    await now(run);
  });
}
