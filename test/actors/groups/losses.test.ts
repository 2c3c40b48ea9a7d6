/** `flush` reports each loss of something that it covers, once. `dispatch` waits during a wedge. */
import test, { type ExecutionContext } from 'ava';
import { dispatch } from 'nact';
import {
  domain as domainOf,
  flush,
  FlushFailed,
  isWritable,
  multicast,
  NotAMember,
  read,
  type ReplicatedProps,
  spawnReplicated,
} from '../../../actors/index.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { sharedMap } from '../../../actors/toolkit/index.js';
import { cutOnly } from '../../harness/simulated-faults.js';

async function sums(t: ExecutionContext, props: ReplicatedProps<number, number> = {}, nodes = 3) {
  const domain = await testDomain({
    nodes,
    spawn: (system) =>
      spawnReplicated(system, (sum: number, n: number) => sum + n, 'sum', {
        initialState: 0,
        durable: false,
        ...props,
      }),
  });
  t.teardown(() => domain.stop());
  const at = (name: string) => domain.node(name).actors;
  const flushed = (name: string) => domain.until(flush(at(name)));
  const heal = async () => {
    await domain.advance(5000);
    domain.heal();
    await domain.advance(5000);
    await domain.expectConverged();
  };
  /** The next flush rejects, and the one after it does not. */
  const expectLoss = async (name: string, message: RegExp) => {
    await t.throwsAsync(flushed(name), { instanceOf: FlushFailed, message });
    await flushed(name);
  };
  return { domain, at, flushed, heal, expectLoss, sumAt: (name: string) => domain.until(read(at(name), (sum) => sum)) };
}

test('a dispatch during a wedge arrives, also after an exclusion, and flush resolves', async (t) => {
  const { domain, at, flushed, heal, sumAt } = await sums(t);
  domain.partition(['a', 'b'], ['c']);
  await domain.advance(2000);
  dispatch(at('c'), 5);
  await heal();
  await flushed('c');
  t.is(await sumAt('a'), 5);
});

test('a dispatch during a wedge arrives although the quorum is back for a moment before the exclusion', async (t) => {
  const { domain, at, flushed, heal, sumAt } = await sums(t);
  const links = (from: string, to: string) => [...from].flatMap((one) => [...to].map((other) => [one, other] as const));
  // c loses its quorum half a timeout before the others miss it, and hears them again just before they do
  cutOnly(domain, links('ab', 'c'));
  await domain.advance(500);
  cutOnly(domain, [...links('ab', 'c'), ...links('c', 'ab')]);
  await domain.until(() => !isWritable(at('c')));
  dispatch(at('c'), 5);
  await domain.advance(300);
  cutOnly(domain, links('c', 'ab'));
  await domain.until(() => isWritable(at('c')));
  await heal();
  await flushed('c');
  t.is(await sumAt('a'), 5);
});

test('all flushes that follow a dropped dispatch at once reject, but no earlier one', async (t) => {
  const { domain, at, flushed } = await sums(t, { queueLengthMax: 2 });
  dispatch(at('b'), 1);
  const earlier = flush(at('b'));
  for (let i = 0; i < 5; i++) dispatch(at('b'), 1);
  const outcomes = await domain.until(Promise.allSettled([earlier, flush(at('b')), flush(at('b'))]));
  t.deepEqual(
    outcomes.map(({ status }) => status),
    ['fulfilled', 'rejected', 'rejected'],
  );
  await flushed('b');
});

test("flush reports a dispatch that whileWedged: 'refuse' has dropped", async (t) => {
  const { domain, at, heal, expectLoss } = await sums(t, { whileWedged: 'refuse' });
  domain.partition(['a', 'b'], ['c']);
  await domain.advance(2000);
  dispatch(at('c'), 5);
  await heal();
  await expectLoss('c', /a dispatch was dropped/);
});

test('flush reports a multicast that was under way at an exclusion', async (t) => {
  const { domain, at, heal, expectLoss } = await sums(t);
  domain.partition(['a', 'b'], ['c']);
  dispatch(at('c'), 5);
  await heal();
  await expectLoss('c', /multicasts 1 to 1 failed/);
});

test("flush reports messages that went to 'restore' instead of the group", async (t) => {
  const { domain, at, heal, expectLoss } = await sums(t, { restore: (sum: number) => sum });
  domain.partition(['a', 'b'], ['c']);
  await domain.advance(2000);
  dispatch(at('c'), 5);
  await heal();
  await expectLoss('c', /'restore' gets/);
});

test('a flush that an exclusion has rejected is the only report, unless more was sent after it', async (t) => {
  const { domain, at, flushed, heal, expectLoss } = await sums(t, {}, 5);
  domain.partition(['a', 'b', 'c'], ['d'], ['e']);
  const rejected = ['d', 'e'].map((name) => {
    dispatch(at(name), 1);
    return t.throwsAsync(flush(at(name)), { instanceOf: NotAMember });
  });
  dispatch(at('e'), 1);
  await heal();
  await Promise.all(rejected);
  await flushed('d');
  await expectLoss('e', /failed/);
});

test("flush reports another member's message that only a minority has seen", async (t) => {
  const { domain, at, heal, expectLoss, sumAt } = await sums(t, {}, 5);
  domain.partition(['a', 'b'], ['c', 'd', 'e']);
  await domain.until(multicast(at('a'), 5).delivered);
  await domain.advance(50);
  t.is(await sumAt('b'), 5);
  await heal();
  t.is(await sumAt('b'), 0);
  await expectLoss('b', /last messages of a#/);
});

test('an idle minority has lost nothing', async (t) => {
  const { domain, at, flushed, heal } = await sums(t, {}, 5);
  await domain.until(multicast(at('a'), 5).stable);
  await domain.advance(500);
  domain.partition(['a', 'b'], ['c', 'd', 'e']);
  await heal();
  await t.notThrowsAsync(flushed('a').then(() => flushed('b')));
});

test('flush reports a state that has given way', async (t) => {
  const { domain, at, heal, expectLoss, sumAt } = await sums(t);
  domain.partition(['a', 'b'], ['c']);
  await domain.advance(3000);
  await domain.until(domainOf(domain.node('c').system).forceOn(['c']));
  await domain.until(multicast(at('a'), 1).stable);
  await domain.until(multicast(at('c'), 5).stable);
  await heal();
  t.is(await sumAt('c'), 1);
  await expectLoss('c', /given way/);
});

test('a durable tool answers again after its node has lost a multicast', async (t) => {
  const domain = await testDomain({
    groups: { directory: 'data' },
    spawn: (system) => sharedMap<number>(system, 'counts', { durable: true }),
  });
  t.teardown(() => domain.stop());
  const map = domain.node('c').actors;
  await domain.until(map.set('n', 1));
  await domain.advance(500);
  domain.partition(['a', 'b'], ['c']);
  await t.throwsAsync(domain.until(map.increment('n')), { name: 'MulticastFailed' });
  await domain.advance(3000);
  domain.heal();
  await domain.until(() => map.status.isCurrent);
  t.deepEqual(await domain.until(Promise.all([map.increment('n'), map.increment('n')])), [2, 3]);
});
