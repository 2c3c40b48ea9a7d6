/** Bad input gets an error that names it, and harms no other call. */
import test from 'ava';
import { start, stop } from 'nact';
import { domain } from '../../../actors/index.js';
import { jobs, leader, lock, rateLimit, sharedMap, topic, whileLeader } from '../../../actors/toolkit/index.js';
import { secondTier } from '../../harness/tiers.js';
import { times, trio } from './trio.js';

const bad = (value: unknown) => value as never;

test.serial('a tool with bad arguments throws and joins no group', async (t) => {
  const { shop, a } = await trio(t, (system) => system, { nodes: 1 });
  const cases: [() => unknown, RegExp][] = [
    [() => sharedMap(bad('carts'), 'x'), /a system or an actor, not 'carts'/],
    [() => lock(a, ''), /name of the lock.*not ''/],
    [() => leader(a, bad(5)), /not 5/],
    [() => sharedMap(a, 'x', bad({ tll: 5 })), /no option 'tll'; it has.*ttl/],
    [() => sharedMap(a, 'x', { ttl: bad('5m') }), /ttl must be a number of milliseconds.*'5m'/],
    [() => sharedMap(a, 'x', { maxEntries: 0 }), /maxEntries/],
    [() => sharedMap(a, 'x', { initial: bad({ tea: 1 }) }), /Object.entries/],
    [() => lock(a, 'x', { permits: 1.5 }), /permits.*1.5/],
    [() => lock(a, 'x', { permits: 2, shared: true }), /shared lock/],
    [() => lock(a, 'x', { whileWedged: bad('wait') }), /'refuse' or 'queue', not 'wait'/],
    [() => whileLeader(a, 'x', bad(undefined)), /a function/],
    [() => jobs(a, 'x', bad('send')), /a function/],
    [() => jobs(a, 'x', bad(null)), /not null/],
    [() => jobs(a, 'x', { concurrency: 0 }), /concurrency/],
    [() => topic(a, 'x', { keep: -1 }), /keep/],
    [() => rateLimit(a, 'x', bad(undefined)), /an object with.*limit/],
    [() => rateLimit(a, 'x', { limit: NaN }), /limit.*NaN/],
    [() => rateLimit(a, 'x', { limit: 1, exact: false, replica: false }), /without a replica/],
  ];
  for (const [open, message] of cases) t.throws(open, { name: 'InvalidOption', message });
  await shop.expectConverged();
  t.deepEqual(domain(a).groups, []);
  const plain = start();
  t.throws(() => lock(plain, 'x'), { name: 'NotInDomain' });
  stop(plain);
});

secondTier.serial('a bad call fails alone', async (t) => {
  const { shop, a, c, now, fails } = await trio(t, (system) => system, {
    groups: { limits: { messageBytesMax: 10_000 } },
  });
  const map = sharedMap(a, 'x');
  const cases: [() => unknown, RegExp][] = [
    [() => map.set(bad(5), 1), /a key must be.*not ‹5›/],
    [() => map.set('\ud800', 1), /well-formed/],
    [() => map.set('k', '\ud800'), /cannot be sent/],
    [() => map.set('k', { f: () => 1 }), /\.f cannot be sent/],
    [() => map.set('k', '€'.repeat(4000)), /limit is 10000/],
    [() => map.set('k', 1, bad(5000)), /options of set.*5000/],
    [() => map.set('k', 1, { signal: bad({}) }), /AbortSignal/],
    [() => map.set('k', 1, { signal: AbortSignal.abort(new Error('too late')) }), /too late/],
    [() => map.replace('k', 1, bad(undefined)), /0 for no entry/],
    [() => map.update('k', () => undefined), /the new value, not undefined/],
    [() => map.increment('good'), /not a number/],
    [() => map.touch('good'), /ttl/],
    [() => sharedMap(a, 'y', { initial: [['k', 'x'.repeat(20_000)]] }), /limit is 10000/],
    [() => sharedMap(a, 'z', { initial: [['k', 'long']], maxBytes: 2 }).ready(), /maxBytes is 2/],
    [() => lock(a, 'x').acquire({ timeout: -1 }), /timeout.*-1/],
    [() => topic(a, 'x.*').publish(1), /without wildcards/],
    [() => topic(a, 'x/#').subscribe(), /'prices.>'/],
    [() => sharedMap(shop.node('b').system, 'x', { replica: false, durable: true }).set('k', 1), /keep it in memory/],
    [() => topic(a, 'x.>.y'), /last word/],
    [() => topic(a, 'x').subscribe(bad(() => 1)), /subscribe\(\).subscribe\(f\)/],
    [() => jobs(a, 'x').add(1, { priority: NaN }), /priority/],
    [() => rateLimit(a, 'x', { limit: 1 }).take('k', { cost: -1 }), /cost/],
  ];
  for (const [call, message] of cases) {
    await now(Promise.all([map.set('good', 'x'.repeat(9000)), t.throwsAsync(async () => call(), { message })]));
  }
  t.deepEqual([...map.keys()], ['good']);
  const remote = sharedMap<string>(c, 'x', { replica: false });
  t.is((await now(Promise.all(times(20, () => remote.get('good'))))).join('').length, 180_000);
  await shop.expectConverged();
  await shop.leave('a');
  await fails(map.set('k', 1), 'NotAMember');
});

test.serial('a process that may not enter the group of a tool gets the reason', async (t) => {
  const { b, fails } = await trio(t, (system) => system, {
    groups: { authorize: (request) => !('group' in request) || 'not today' },
  });
  await fails(lock(b, 'x').acquire(), 'GroupRefused', /not today/);
  await fails(sharedMap(b, 'x').set('k', 1), 'GroupRefused', /not today/);
});
