/**
 * Nothing of one membership in a group reaches the next one, neither in the same incarnation of the node nor in a later
 * one.
 */
import test, { type ExecutionContext } from 'ava';
import { dispatch } from 'nact';
import { flush, NotAMember, read, spawnReplicated, status, type GroupRef } from '../../../actors/index.js';
import type { LocalMember } from '../../../actors/groups/host/local-member.js';
import { memberOf } from '../../../actors/groups/host/registry.js';
import { testDomain, type TestDomain } from '../../../actors/testkit/index.js';
import { secondTier } from '../../harness/tiers.js';

type Sum = GroupRef<number, number>;

/** A promise, and the function that fulfils it. */
function gate(): { readonly opened: Promise<void>; readonly open: () => void } {
  let open = (): void => undefined;
  const opened = new Promise<void>((resolve) => (open = resolve));
  return { opened, open };
}

/** Stalls for so long that the others go on without this node, and it begins a new incarnation. */
async function exclude(t: ExecutionContext, domain: TestDomain<unknown>, name: string): Promise<void> {
  const { id } = domain.node(name);
  domain.pause(name);
  await domain.advance(8000);
  domain.resume(name);
  await domain.advance(4000);
  t.not(domain.node(name).id, id);
}

test("a member that left to fetch the state is in the group again in its node's next incarnation", async (t) => {
  const { opened, open } = gate();
  const domain = await testDomain<Sum>({
    spawn: (system, name) =>
      spawnReplicated(
        system,
        async (sum: number, n: number) => {
          if (name === 'c') await opened;
          return sum + n;
        },
        'sum',
        { initialState: 0 },
      ),
  });
  const [a, c] = [domain.node('a').actors, domain.node('c').actors];
  const statuses: string[] = [];
  status(c).subscribe((each) => void statuses.push(each));
  dispatch(a, 1);
  await domain.advance(200);
  // its function is at the first message, and it takes nothing else until that returns
  memberOf(c).actor.reset();
  await domain.advance(200);
  await exclude(t, domain, 'c');
  open();
  await domain.expectConverged();
  t.false(statuses.includes('left'), statuses.join());
  t.is(await domain.until(read(c, Number)), 1);
  domain.stop();
});

test('a restore ends before the next incarnation of the node calls it again', async (t) => {
  const { opened, open } = gate();
  let running = 0;
  let calls = 0;
  const domain = await testDomain<Sum>({
    nodes: 2,
    spawn: (system) =>
      spawnReplicated(system, (sum: number, n: number) => sum + n, 'sum', {
        initialState: 5,
        *snapshot(sum: number) {
          for (let i = 0; i < sum; i++) yield 1;
        },
        async restore(ones: AsyncIterable<unknown>) {
          calls += 1;
          running += 1;
          t.is(running, 1);
          let sum = 0;
          try {
            for await (const one of ones) {
              sum += Number(one);
              if (calls === 2) await opened;
            }
          } finally {
            running -= 1;
          }
          return sum;
        },
      }),
  });
  t.is(calls, 1);
  domain.start('c');
  await domain.advance(1000);
  t.is(calls, 2);
  await exclude(t, domain, 'c');
  t.is(calls, 2);
  open();
  await domain.expectConverged();
  t.is(await domain.until(read(domain.node('c').actors, Number)), 5);
  t.is(calls, 3);
  domain.stop();
});

test('a flush that began before its member fetched the state anew is rejected, and a later one ends', async (t) => {
  const flushes: Promise<void>[] = [];
  const domain = await testDomain<Sum>({
    spawn: (system, name) => {
      const ref: Sum = spawnReplicated(
        system,
        (sum: number, n: number) => {
          if (name === 'c' && flushes.length === 0) throw new Error('only here');
          return sum + n;
        },
        'sum',
        {
          initialState: 0,
          onCrash: (_message, _error, ctx) => {
            flushes.push(flush(ref));
            return ctx.reset;
          },
        },
      );
      return ref;
    },
  });
  dispatch(domain.node('a').actors, 1);
  await domain.advance(5000);
  t.is(flushes.length, 1);
  await t.throwsAsync(flushes[0] as Promise<void>, { instanceOf: NotAMember, message: /fetch the state anew/ });
  await domain.until(flush(domain.node('c').actors));
  await domain.expectConverged();
  domain.stop();
});

secondTier('a donor that fetches the state anew closes the snapshots that it was sending', async (t) => {
  const { opened, open } = gate();
  let closed = 0;
  const domain = await testDomain<Sum>({
    nodes: 2,
    spawn: (system, name) =>
      spawnReplicated(system, (sum: number, n: number) => sum + n, 'sum', {
        initialState: 200,
        *snapshot(sum: number) {
          try {
            for (let i = 0; i < sum; i++) yield new Uint8Array(100_000);
          } finally {
            closed += 1;
          }
        },
        async restore(parts: AsyncIterable<unknown>) {
          let sum = 0;
          for await (const part of parts) {
            t.true(part instanceof Uint8Array);
            sum += 1;
            if (name === 'c') await opened;
          }
          return sum;
        },
      }),
  });
  const before = closed;
  domain.start('c');
  await domain.advance(1000);
  const isDonor = ({ transfers: { outgoing } }: LocalMember) => outgoing.size > 0;
  const donor = ['a', 'b'].map((name) => memberOf(domain.node(name).actors)).find(isDonor);
  t.truthy(donor);
  t.is(closed, before);
  donor?.actor.reset();
  await domain.advance(1000);
  t.true(closed > before);
  open();
  await domain.expectConverged();
  // the donors hear that the state has arrived
  await domain.advance(2000);
  t.deepEqual(
    ['a', 'b', 'c'].map((name) => memberOf(domain.node(name).actors).transfers.outgoing.size),
    [0, 0, 0],
  );
  domain.stop();
});
