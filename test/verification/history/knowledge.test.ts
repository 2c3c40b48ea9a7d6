/** Only knowledge justifies forgetting: the scenarios of J14, Q2, Q5 and Q8 in docs/internals/protocol.md, as callers see them. */
import test from 'ava';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { domain as domainOf, DomainRefused, ready } from '../../../actors/index.js';
import { holdBack, keepLatePackets, rejectInCuts } from '../../harness/simulated-faults.js';
import { phrases } from '../../harness/phrases.js';
import { secondTier } from '../../harness/tiers.js';
import { Site, type Options } from './site.js';

const inMemory = { voters: 3 };
const onDisk = { voters: 3, directory: 'data' };
const both = [
  ['without disks', inMemory],
  ['with disks', onDisk],
] as const;

/** Only c has the list `few`, which is in memory. */
async function heldByC(options: Options): Promise<Site> {
  const site = await Site.written('abc', options);
  site.spawn('c', 'few');
  await site.write('c', 'held', 'few');
  return site;
}

for (const [how, options] of both) {
  for (const resets of [false, true]) {
    test(`J14: ${how}, a firewall that ${resets ? 'resets' : 'rejects'} ends no holder`, async (t) => {
      const site = await heldByC(options);
      rejectInCuts(site.domain, resets);
      site.split('ab', 'c');
      await site.form('ab');
      site.spawn('a', 'few');
      t.false(await site.confirms('a', 'few'));
      t.deepEqual(await site.settle('a', 'few'), ['held']);
    });
  }

  test(`J14: ${how}, a restart behind a firewall that rejects loses no write`, async (t) => {
    const site = await Site.written('abc', options);
    site.spawn('abc', 'few');
    await site.domain.expectConverged();
    rejectInCuts(site.domain);
    site.split('ab', 'c');
    await site.form('ab');
    await site.write('a', 'paid', 'few');
    site.split('a', 'bc');
    await site.restart('b');
    site.spawn('b', 'few');
    t.false(await site.confirms('b', 'few'));
    t.deepEqual(await site.settle('c', 'few'), ['paid']);
  });

  test(`J14: ${how}, a replacement with the same name ends no holder`, async (t) => {
    const site = await heldByC(options);
    site.split('abx', 'c');
    await site.form('ab');
    site.startAtNewPort('x', true, 'c');
    site.spawn('x', 'few');
    t.true(await site.confirms('x'));
    t.false(await site.confirms('x', 'few'));
  });

  test(`J14: ${how}, a holder that finds its name taken keeps its state until the name is free`, async (t) => {
    const site = await heldByC(options);
    site.split('abx', 'c');
    await site.form('ab');
    site.startAtNewPort('x', true, 'c');
    await site.write('x', 'second');
    site.spawn('a', 'few');
    site.split();
    await site.domain.advance(15_000);
    t.regex(site.complaints('a'), /a living node of this name/);
    await site.stop('x');
    t.deepEqual(await site.settle('a', 'few'), ['held']);
  });

  test(`Q2: ${how}, a third voter that nobody has seen makes a majority only with the older of two`, async (t) => {
    const site = await Site.forced('ab', options);
    await site.write('a', 'first');
    await site.domain.advance(3000);
    site.split('ac', 'bx');
    site.start('c');
    await site.write('c', 'by c');
    site.kill('c');
    site.start('x');
    t.false(await site.confirms('x'));
    site.kill('x');
    site.start('c');
    t.deepEqual(await site.settle('b'), ['first', 'by c']);
  });
}

for (const [witness, options, isSameSystem] of [
  ['the system of its machine', inMemory, true],
  ['a successor on its folder', onDisk, false],
] as const) {
  test(`J14: ${witness} ends a holder, whatever the name and port`, async (t) => {
    const site = await heldByC(options);
    site.kill('c');
    await site.form('ab');
    site.spawn('a', 'few');
    t.false(await site.confirms('a', 'few'));
    site.startAtNewPort('c', isSameSystem, 'renamed');
    t.deepEqual(await site.list('a', 'few'), []);
  });
}

test('J14: nodes without a quorum pass on which process a holder was', async (t) => {
  const site = await Site.written('abcx', { ...inMemory, weights: { x: 0 } });
  site.spawn('x', 'few');
  await site.write('x', 'held', 'few');
  site.kill('x');
  await site.form('abc');
  site.kill('c');
  await site.restart('b');
  await site.domain.advance(5000);
  site.kill('a');
  site.start('ac');
  site.spawn('b', 'few');
  t.false(await site.confirms('b', 'few'));
  site.startAtNewPort('x', true);
  t.deepEqual(await site.list('b', 'few'), []);
});

test('Q5: two voters that crash and restart at new ports go on, if their systems know of the ends', async (t) => {
  const site = await Site.written('abc', inMemory);
  site.kill('ab');
  for (const machine of 'ab') site.startAtNewPort(machine, true, `new-${machine}`);
  t.deepEqual(await site.list('a'), ['first']);
});

secondTier('Q5: two replacements wait for an operator, and all three say the same', async (t) => {
  const site = await Site.written('abc', inMemory);
  site.split('ab', 'cxy');
  await site.form('ab');
  await site.write('a', 'second');
  site.startAtNewPort('x', true, 'a');
  site.startAtNewPort('y', true, 'b');
  t.false(await site.confirms('x'));
  const said = site.waits('c');
  t.regex(said, /forceOn\(\['c'\]\).*missing: a#\d+, b#\d+/);
  t.deepEqual([site.waits('x'), site.waits('y')], [said, said]);
  site.kill('ab');
  await site.domain.until(domainOf(site.domain.node('c').system).forceOn(['c']));
  t.deepEqual(await site.list('x'), ['first']);
});

secondTier('Q5: the ends of all voters that a node knew prove nothing while a voter is missing', async (t) => {
  const site = await Site.written('abc', inMemory);
  site.split('abx', 'c');
  site.start('x');
  await site.form('abx');
  await site.write('x', 'second');
  site.kill('ab');
  site.split('x', 'abc');
  site.start('a');
  site.start('b', { weights: 0 });
  t.false(await site.confirms('a'));
  t.regex(site.waits('c'), /^all 3 voters with their directories/);
});

secondTier('voters that come to a new domain one by one give the same cause for its wait', async (t) => {
  const site = await Site.written('abc', inMemory);
  site.kill('ab');
  site.start('ab');
  await site.domain.until(() => site.complaints('c').includes('founded anew'));
  site.kill('a');
  await site.domain.advance(5000);
  site.kill('b');
  await site.domain.advance(5000);
  site.start('a');
  await site.domain.advance(5000);
  t.regex(site.waits('c'), /^all 3 voters, to found the domain.*; here: c#\d+, a#\d+$/);
  t.is(site.waits('a'), site.waits('c'));
});

test('Q5: late packets of a crashed voter do not make the stale side go on', async (t) => {
  const site = await Site.written('abc', inMemory);
  const late = keepLatePackets(site.domain, 'c');
  site.split('a', 'bc');
  await site.form('bc');
  await site.write('b', 'second');
  site.kill('c');
  site.split('ac', 'b');
  late.deliver(10, 2);
  await site.domain.advance(100);
  site.start('c');
  t.false(await site.confirms('c'));
  t.deepEqual(await site.settle('a'), ['first', 'second']);
});

test('H4: a new lineage waits for a node without a vote, which may hold later writes', async (t) => {
  const site = await Site.written('abcx', { ...inMemory, weights: { x: 0 } });
  site.split('abx', 'c');
  await site.form('abx');
  await site.write('x', 'second');
  site.split('abc', 'x');
  await site.restart('ab');
  t.false(await site.confirms('a'));
  t.deepEqual(await site.settle('c'), ['first', 'second']);
});

secondTier('Q13: a voter that has given up its lineage begins no other with a bare majority', async (t) => {
  const site = await Site.written('abcde', { voters: 5 });
  await site.restart('cde');
  await site.domain.until(() => /have founded/.test(site.complaints('b')));
  // the new lineage admits b, which never learns of that
  const welcomes = holdBack(site.domain, { to: 'b', kinds: ['welcome', 'config-snapshot', 'config-changes'] });
  await site.domain.until(() => site.domain.node('a').actors.nodes === 'abcde' && welcomes.packets.length > 0);
  await site.domain.advance(1000);
  site.split('acde', 'b');
  await site.domain.advance(5000);
  // the first order founds the domain, and the second gives up the state that b may hold
  for (const _ of [1, 2]) {
    await site.domain.until(domainOf(site.domain.node('a').system).forceOn([...'acde']));
    await site.domain.advance(3000);
  }
  await site.write('a', 'second');
  welcomes.release();
  site.kill('de');
  site.split('ac', 'bde');
  site.start('de');
  await site.form('bde');
  t.false(await site.confirms('d'));
  t.regex(site.waits('d'), /^all 5 voters/);
  t.deepEqual(await site.settle('b'), ['first', 'second']);
});

for (const names of ['d', 'de']) {
  test(`H4: forcing ${names} on keeps the state of an excluded node that is in reach`, async (t) => {
    const site = await Site.written('abcde', { voters: 5 });
    site.spawn('e', 'few');
    await site.write('e', 'held', 'few');
    site.split('abcd', 'e');
    await site.form('abcd');
    site.kill('abc');
    site.split();
    await site.domain.advance(8000);
    site.spawn('d', 'few');
    await site.domain.until(domainOf(site.domain.node('d').system).forceOn([...names]));
    t.deepEqual(await site.list('d', 'few'), ['held']);
  });
}

test('Q8: two voters without disks are replaced in turn while the third is away', async (t) => {
  const site = await Site.written('abc', inMemory);
  site.split('abxy', 'c');
  await site.form('ab');
  for (const [old = '', next = ''] of ['ax', 'by']) {
    await site.stop(old);
    site.start(next);
    await site.write(next, `by ${next}`);
  }
  t.deepEqual(await site.settle('c'), ['first', 'by x', 'by y']);
});

test('Q8: a voter with a folder keeps its vote there', async (t) => {
  const site = await Site.written('abc', onDisk);
  await site.stop('c');
  site.split('ax', 'bc');
  site.start('cx');
  await site.write('c', 'second');
  t.false(await site.confirms('x'));
});

test('J15: a restarted node is not refused for the late packets of its dead self', async (t) => {
  const site = await Site.written('abc', inMemory);
  const late = keepLatePackets(site.domain, 'c');
  site.split('a', 'bc');
  await site.domain.advance(3000);
  site.kill('c');
  site.split('ac', 'b');
  site.startAtNewPort('c', false);
  const isIn = ready(site.domain.node('c').system).catch((error: unknown) => error);
  await site.domain.advance(1000);
  late.deliver(500, 5);
  await site.domain.advance(3000);
  site.split();
  await site.domain.advance(5000);
  t.false((await Promise.race([isIn, Promise.resolve()])) instanceof DomainRefused);
});

test('J15: a second living node of one name is refused', async (t) => {
  const site = await Site.written('abc', inMemory);
  site.startAtNewPort('x', false, 'c');
  const isIn = site.domain.until(ready(site.domain.node('x').system));
  await t.throwsAsync(isIn, { instanceOf: DomainRefused, message: /a living node of this name/ });
});

for (const [who, sides] of [
  ['a running majority', ['abc']],
  ['a member without a quorum', ['a', 'bc']],
] as const) {
  test(`J11: ${who} outlasts a quorum that rests on late packets`, async (t) => {
    const site = await Site.written('abc', inMemory);
    const late = keepLatePackets(site.domain, 'b');
    site.split('ab', 'c');
    await site.domain.advance(800);
    site.kill('ab');
    for (const machine of 'ab') site.startAtNewPort(machine, false);
    await site.found('ab');
    await site.write('a', 'second');
    await site.domain.advance(1000);
    site.split(...sides);
    late.deliver(3000);
    await site.domain.advance(6000);
    t.deepEqual(await site.settle('c'), ['second']);
    t.regex(site.domain.log.join('\n'), / c info in touch with a quorum again[^]* c error .*are set aside/);
  });
}

test('J11: bursts of late packets from dead voters do not add up against a running majority', async (t) => {
  const site = await Site.written('abc', { ...inMemory, detector: { timeout: 1000, timeoutMax: 1000 } });
  const late = keepLatePackets(site.domain, 'b');
  const keptSince = site.domain.now;
  // b has a quorum three times. No burst lasts for the five timeouts of doubt, but together they do
  for (let burst = 0; burst < 3; burst++) {
    site.split();
    await site.domain.advance(2000);
    site.split('a', 'b', 'c');
    await site.domain.advance(3000);
  }
  const keptFor = site.domain.now - keptSince;
  site.kill('ab');
  site.split('ab', 'c');
  for (const machine of 'ab') site.startAtNewPort(machine, false);
  await site.found('ab');
  await site.write('a', 'second');
  await site.settle('c');
  const { id } = site.domain.node('c');

  const bursts = new Set<number>();
  late.deliver(keptFor);
  for (let elapsed = 0; elapsed < keptFor; elapsed += 100) {
    await site.domain.advance(100);
    const rivals = hostOf(site.domain.node('c').system).incarnation.core?.membership.discoveredDomains.values() ?? [];
    for (const { strongerSince } of rivals) if (strongerSince !== null) bursts.add(strongerSince);
  }
  t.true(bursts.size >= 3, `c has seen ${bursts.size} bursts`);
  t.is(site.domain.node('c').id, id);
  t.deepEqual(await site.settle('c'), ['second']);
});

test('an excluded node that suspects all others takes in their reports', async (t) => {
  const site = await Site.written('abcde', {});
  rejectInCuts(site.domain, true);
  site.split('abde', 'c');
  await site.domain.advance(500);
  // c learns of its exclusion from a alone, and so stays until a reports e
  site.split('abde', 'ac');
  await site.domain.advance(300);
  site.split('abd', 'ac', 'e');
  await site.domain.advance(500);
  t.notRegex(site.complaints('c'), phrases('a bug'));
  t.deepEqual(await site.settle('c'), ['first']);
});

test('P5: a ballot that has lost its quorum holds no other node back', async (t) => {
  const site = await Site.written('abcde', { ...onDisk, voters: 5 });
  site.kill('abcde');
  site.start('abc');
  const proposes = (machine: string): boolean =>
    Boolean(hostOf(site.domain.node(machine).system).incarnation.core?.membership.recovered?.attempt);
  await site.domain.until(() => [...'abc'].some(proposes));
  const [victim = '', other = ''] = [...'abc'].filter((machine) => !proposes(machine));
  site.kill(victim);
  await site.domain.advance(5000);
  t.regex(site.complaints(other), /the restart waits for/);
  site.start(victim);
  t.deepEqual(await site.list(other), ['first']);
});

/** a has the write `first` in memory. b and c have lost their disks, and begun another lineage behind a cut. */
async function twoLineages(): Promise<Site> {
  const site = await Site.open('abc', onDisk, { durable: false });
  await site.write('a', 'first');
  site.split('a', 'bc');
  site.kill('bc');
  for (const machine of 'bc') site.domain.disk(machine).wipe();
  site.start('bc');
  await site.found('bc');
  await site.domain.advance(5000);
  return site;
}

test('J9: a restarted voter keeps its votes while its peer may have writes', async (t) => {
  const site = await twoLineages();
  await site.write('b', 'second');
  await site.domain.advance(100);
  for (let restarts = 0; restarts < 2; restarts++) {
    site.kill('b');
    site.split('ab', 'c');
    site.start('b');
    await site.domain.advance(5000);
  }
  t.deepEqual(await site.settle('b'), ['second']);
});

secondTier('J9: a restarted voter gives up a lineage that had no writes', async (t) => {
  const site = await twoLineages();
  site.kill('bc');
  site.split();
  site.start('b');
  await site.domain.advance(6000);
  site.split('a', 'bc');
  site.start('c');
  t.false(await site.confirms('c'));
  t.is((await site.settle('a'))[0], 'first');
});

for (const [chosen, other, write] of [
  ['a', 'c', 'first'],
  ['c', 'a', 'second'],
] as const) {
  test(`J9: two histories that have both lost their votes wait, and an operator may choose the ${write}`, async (t) => {
    const site = await twoLineages();
    await site.write('c', 'second');
    site.kill('b');
    site.domain.disk('b').wipe();
    site.split();
    site.start('b');
    await site.domain.advance(10_000);
    for (const machine of 'ac') t.not(site.waits(machine), '');
    await site.domain.until(domainOf(site.domain.node(chosen).system).forceOn([chosen]));
    await site.domain.advance(10_000);
    t.deepEqual(await site.settle(other), [write]);
    t.regex(site.complaints(other), /set aside/);
  });
}
