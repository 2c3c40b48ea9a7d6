/** One scenario for each rule of "One history" in docs/internals/protocol.md, as callers see it. */
import test from 'ava';
import { domain as domainOf, DomainRefused, groupRef, multicast, ready } from '../../../actors/index.js';
import { phrases } from '../../harness/phrases.js';
import { cutOnly } from '../../harness/simulated-faults.js';
import { secondTier } from '../../harness/tiers.js';
import { Site, type Options } from './site.js';

const inMemory = { voters: 3 };
const onDisk = { voters: 3, directory: 'data' };
const both = [
  ['without disks', inMemory],
  ['with disks', onDisk],
] as const;

/** Restarts the machines in good order, one after the other. */
async function groupRecord(site: Site, machines: string, options: Options): Promise<void> {
  for (const machine of machines) {
    await site.stop(machine);
    site.start(machine, options);
    await site.domain.expectConverged();
  }
}

test('Q1: one of three voters confirms nothing before the others have come', async (t) => {
  const site = await Site.open('', inMemory);
  site.start('a');
  t.false(await site.confirms('a'));
  site.start('bc');
  t.true(await site.confirms('a'));
});

test('Q1: one of three voters confirms nothing after the domain has shrunk to two', async (t) => {
  const site = await Site.written('abc', inMemory);
  site.kill('c');
  await site.form('ab');
  site.split('a', 'b');
  t.deepEqual([await site.confirms('a'), await site.confirms('b')], [false, false]);
  t.deepEqual(await site.settle('b'), ['first']);
});

secondTier('Q1: nodes without a vote take part, and make no majority', async (t) => {
  const site = await Site.written('abcxy', { ...inMemory, weights: { x: 0, y: 0 } });
  await site.write('x', 'by x');
  site.split('axy', 'bc');
  await site.write('b', 'by b');
  t.false(await site.confirms('a'));
  t.deepEqual(await site.settle('y'), ['first', 'by x', 'by b']);
});

for (const [how, options] of both) {
  test(`Q2: ${how}, the majority writes on wherever a partition moves`, async (t) => {
    const site = await Site.written('abc', options);
    for (const [majority, alone] of [
      ['ab', 'c'],
      ['bc', 'a'],
      ['ac', 'b'],
    ] as const) {
      site.split(majority, alone);
      await site.form(majority);
      await site.write(majority.charAt(1), majority);
      t.false(await site.confirms(alone));
    }
    t.deepEqual(await site.settle('b'), ['first', 'ab', 'bc', 'ac']);
  });

  test(`Q5: ${how}, two of three crash and restart, and need no operator`, async (t) => {
    const site = await Site.written('abc', options);
    for (const pair of ['ab', 'bc']) {
      await site.restart(pair);
      await site.write(pair.charAt(0), pair);
      await site.domain.advance(3000);
    }
    t.deepEqual(await site.settle('c'), ['first', 'ab', 'bc']);
  });
}

secondTier('Q2: an empty disk does not vote for the seat of a lost one', async (t) => {
  const site = await Site.written('abc', onDisk);
  site.split('ab', 'c');
  await site.form('ab');
  site.split('ac', 'b');
  await site.form('ac');
  await site.write('c', 'by c');
  site.kill('c');
  site.domain.disk('c').wipe();
  site.split('a', 'bc');
  site.domain.startApart('c', 'renamed');
  site.spawn('c', 'all');
  t.false(await site.confirms('c'));
  t.deepEqual(await site.settle('b'), ['first', 'by c']);
});

test('Q3: after a rolling restart with five voters, three go on and two do not', async (t) => {
  const site = await Site.written('abc', inMemory);
  site.start('de', { voters: 5 });
  await site.domain.expectConverged();
  await groupRecord(site, 'abc', { voters: 5 });
  site.kill('de');
  await site.write('a', 'by three');
  site.split('ab', 'c');
  t.false(await site.confirms('a'));
  t.deepEqual(await site.settle('c'), ['first', 'by three']);
});

test('Q3: after a rolling restart with three voters in place of five, two go on', async (t) => {
  const site = await Site.written('abcde', { voters: 5 });
  await groupRecord(site, 'abc', inMemory);
  await site.stop('de');
  site.split('ab', 'c');
  await site.write('a', 'by two');
  t.deepEqual(await site.settle('c'), ['first', 'by two']);
});

test('Q3: one node with a wrong number of voters changes nothing', async (t) => {
  const site = await Site.written('abc', inMemory);
  await groupRecord(site, 'a', { voters: 1 });
  // that makes it the oldest
  await groupRecord(site, 'bc', inMemory);
  site.kill('c');
  await site.form('ab');
  site.split('a', 'b');
  t.false(await site.confirms('a'));
});

for (const [how, turns] of [
  ['at once', ['abc']],
  ['in turn', ['a', 'b', 'c']],
] as const) {
  test(`Q4: after an orderly stop of all ${how}, any two of three disks have every write`, async (t) => {
    for (const pair of ['ab', 'ac', 'bc']) {
      const site = await Site.written('abc', onDisk);
      for (const machines of turns) {
        await site.stop(machines);
        if (machines === 'a') await site.write('b', 'second');
      }
      site.start(pair);
      t.deepEqual(await site.list(pair.charAt(0)), turns.length === 3 ? ['first', 'second'] : ['first'], pair);
    }
  });
}

secondTier('Q4: two voters that stop at once while the third is busy can start without it', async (t) => {
  // the requests race with each other
  for (const seed of [1, 2, 3, 4, 5, 6]) {
    const site = await Site.open('abc', onDisk, {}, seed);
    await site.write('a', 'first');
    site.spawn('a', 'few');
    await site.stop('bc');
    await site.stop('a');
    site.start('bc');
    t.deepEqual(await site.list('b'), ['first'], `seed ${seed}`);
  }
});

test('Q5: a node and the next process on a folder go on, while the third is cut off', async (t) => {
  const site = await Site.written('abc', onDisk);
  site.spawn('abc', 'few');
  await site.domain.expectConverged();
  site.split('ab', 'c');
  await site.form('ab');
  await site.write('a', 'second', 'few');
  await site.restart('a');
  site.spawn('a', 'few');
  await site.write('a', 'third', 'few');
  t.deepEqual(await site.settle('c', 'few'), ['second', 'third']);
});

test('Q5: a process that has lost its memory makes no majority with a node that has missed writes', async (t) => {
  const site = await Site.written('abc', inMemory);
  site.split('ab', 'c');
  await site.write('a', 'second');
  site.split('a', 'b', 'c');
  site.kill('b');
  await site.domain.advance(3000);
  site.split('a', 'bc');
  site.start('b');
  t.deepEqual([await site.confirms('b'), await site.confirms('c')], [false, false]);
  t.deepEqual(await site.settle('c'), ['first', 'second']);
});

for (const [first = '', second = ''] of ['ab', 'ba']) {
  secondTier(
    `Q5: a voter that restarts beside ${first} and then beside ${second} makes no second history`,
    async (t) => {
      const site = await Site.written('abc', { voters: 3 });
      await site.domain.advance(2000);
      site.split('ac', 'bc');
      site.kill('c');
      await site.domain.advance(100);
      for (const [one = '', other = ''] of [
        [first, second],
        [second, first],
      ]) {
        site.split(`${one}c`, other);
        site.start('c');
        await site.domain.advance(6000);
        t.false(await site.confirms(one));
        site.kill('c');
        await site.domain.advance(100);
      }
      site.split();
      site.start('c');
      t.deepEqual(await site.settle('a'), ['first']);
    },
  );
}

test('Q13: two restarted processes that hear the third a little late go on from its state', async (t) => {
  const site = await Site.written('abc', inMemory);
  site.split('a', 'bc');
  await site.restart('bc');
  const early = site.send('b', 'early').catch(() => undefined);
  await site.form('bc');
  await site.domain.advance(500);
  site.split();
  await site.domain.until(early);
  t.is((await site.settle('b'))[0], 'first');
});

test('J13: two excluded nodes that meet begin no second history', async (t) => {
  const site = await Site.written('abcde', {});
  const incarnations = () => ['d', 'e'].map((machine) => site.domain.node(machine).id);
  const before = incarnations();
  site.split('abc', 'd', 'e');
  await site.form('abc');
  await site.write('a', 'second');
  // contact for a moment tells them of their exclusion
  site.split('abcd', 'e');
  await site.domain.until(() => incarnations()[0] !== before[0]);
  site.split('abce', 'd');
  await site.domain.until(() => incarnations()[1] !== before[1]);
  site.split('abc', 'de');
  t.false(await site.confirms('d'));
  t.deepEqual(await site.settle('e'), ['first', 'second']);
});

/** Freezes c until it is excluded. Returns when it has learnt that, and is not back yet. */
async function exclude(site: Site): Promise<void> {
  const { id } = site.domain.node('c');
  site.domain.pause('c');
  await site.form('ab');
  site.domain.resume('c');
  await site.domain.until(() => site.domain.node('c').id !== id);
}

test('J14: on one machine, an excluded node goes on when all others have ended', async (t) => {
  const site = await Site.written('abc', { quorum: 'verified-deaths' });
  await exclude(site);
  site.kill('ab');
  // they went on without its state (D24)
  t.deepEqual(await site.list('c'), []);
});

test('J14: across machines, an excluded node waits although all nodes that it knew have ended', async (t) => {
  const site = await Site.written('abc', {});
  await exclude(site);
  site.split('abd', 'c');
  site.start('d');
  await site.write('d', 'second');
  await site.stop('ab');
  site.split('abc', 'd');
  site.start('ab');
  t.false(await site.confirms('c'));
  t.deepEqual(await site.settle('c'), ['first', 'second']);
});

/** Only c has the list `few`, and is cut off. Then a wants that list too. */
async function withHolder(): Promise<Site> {
  const site = await Site.written('abc', inMemory);
  site.spawn('c', 'few');
  await site.write('c', 'held', 'few');
  site.split('ab', 'c');
  await site.form('ab');
  site.spawn('a', 'few');
  return site;
}

test('H1: a group waits for the node that has its state, and names it', async (t) => {
  const site = await withHolder();
  t.false(await site.confirms('a', 'few'));
  t.true(await site.confirms('a'));
  t.regex(site.complaints('a'), /'few' waits for .*forceOn\(\['a', 'b'\]\).*missing: c/);
  t.deepEqual(await site.settle('a', 'few'), ['held']);
});

test('H1: without a quorum, a group that waits for its state advises no call of forceOn', async (t) => {
  const site = await withHolder();
  t.false(await site.confirms('a', 'few'));
  site.kill('b');
  t.false(await site.confirms('a'));
  t.regex(site.waits('a', 'few'), /^the nodes that have the group's state and are cut off; missing: c/);
});

test('a restarted node that a broken link keeps out of a running domain advises no call of forceOn', async (t) => {
  const site = await Site.written('abc', onDisk);
  site.kill('b');
  await site.form('ac');
  site.start('b');
  cutOnly(site.domain, [
    ['b', 'c'],
    ['c', 'b'],
  ]);
  t.false(await site.confirms('b'));
  t.regex(site.waits('b'), /^the folders of a majority of the domain's last nodes; a is still in the domain/);
  t.notRegex(site.waits('b'), phrases('forceOn'));
  const forced = site.domain.until(domainOf(site.domain.node('b').system).forceOn(['b']));
  await t.throwsAsync(forced, { message: /a is still in the domain: .* repair the network/ });
});

test('H2: force ends the wait for a state, which then does not come back', async (t) => {
  const site = await withHolder();
  t.false(await site.confirms('a', 'few'));
  await site.domain.until(domainOf(site.domain.node('a').system).forceOn(['a', 'b']));
  await site.write('a', 'anew', 'few');
  t.deepEqual(await site.settle('c', 'few'), ['anew']);
});

test('H2: a group begins anew when the process with its state is back without it', async (t) => {
  const site = await withHolder();
  await site.restart('c');
  t.deepEqual(await site.settle('a', 'few'), []);
});

test('H3: a group resumes from the member that was cut off last, whichever comes back first', async (t) => {
  const site = await Site.written('abcde', { voters: 5 });
  site.spawn('de', 'few');
  await site.domain.expectConverged();
  await site.write('e', 'by both', 'few');
  site.split('abcd', 'e');
  await site.write('d', 'by d', 'few');
  site.split('abc', 'd', 'e');
  await site.form('abc');
  site.split('abce', 'd');
  await site.form('abce');
  t.false(await site.confirms('e', 'few'));
  t.deepEqual(await site.settle('e', 'few'), ['by both', 'by d']);
});

test('H3: a confirmed write survives at the last member, although that had not delivered it', async (t) => {
  const site = await Site.written('abcxyz', { ...inMemory, weights: { x: 0, y: 0, z: 0 } });
  for (const machine of 'xyz') {
    site.spawn(machine, 'few');
    await site.domain.expectConverged();
  }
  // z does not learn the order, which the oldest member gives
  cutOnly(site.domain, [['x', 'z']]);
  await site.domain.until(site.send('y', 'last', 'few'));
  site.split('abcxy', 'z');
  await site.form('abcxy');
  await site.restart('xy');
  t.deepEqual(await site.settle('z', 'few'), ['last']);
});

test('H5: a new lineage waits for the state of a process that it does not know as a holder', async (t) => {
  const site = await Site.written('abcde', { voters: 5 });
  site.split(...'abcde');
  site.kill('cde');
  site.start('cde');
  await site.domain.advance(5000);
  site.split();
  // b gives up its votes for a lineage that a begins, and never gets into that
  await site.domain.until(() => /have founded/.test(site.complaints('b')));
  // four processes without memory begin a third one, and b joins it before its groups form
  site.domain.pause('b');
  await site.restart('acde');
  await site.domain.advance(1800);
  site.domain.resume('b');
  await site.write('c', 'second');
  t.deepEqual(await site.list('b'), ['first', 'second']);
});

test('H4: a group still waits for its state after the domain was bootstrapped anew', async (t) => {
  const site = await Site.written('abcx', { ...inMemory, weights: { x: 0 } });
  site.spawn('x', 'few');
  await site.write('x', 'held', 'few');
  site.split('abc', 'x');
  await site.form('abc');
  await site.restart('bc');
  await site.domain.until(() => /founded anew/.test(site.complaints('a')));
  site.spawn('a', 'few');
  t.false(await site.confirms('a', 'few'));
  t.deepEqual(await site.settle('a', 'few'), ['held']);
});

/** Two domains of one name: an older one of a and b, and c by itself. */
async function twoDomains(options: Options = {}, props: Parameters<typeof Site.open>[2] = {}): Promise<Site> {
  const site = await Site.open('ab', options, props);
  site.split('ab', 'c');
  await site.domain.advance(15_000);
  site.start('c');
  await site.form('c');
  return site;
}

test('J9: a domain without writes gives way to one with writes, although it is older and larger', async (t) => {
  const site = await twoDomains();
  await site.write('c', 'by c');
  t.deepEqual(await site.settle('a'), ['by c']);
  t.notRegex(['a', 'b', 'c'].map((machine) => site.complaints(machine)).join(), / error /);
});

test('J9: messages that leave a state empty by isEmpty are no writes', async (t) => {
  const site = await twoDomains({}, { isEmpty: (list) => list.length === 0 });
  await site.write('a', '?');
  await site.write('c', 'by c');
  t.deepEqual(await site.settle('a'), ['by c']);
});

test('J9: of two domains with writes the larger wins, and the other keeps its state aside, with an error', async (t) => {
  const site = await Site.open('c', {});
  site.split('ab', 'c');
  await site.write('c', 'by c');
  site.start('ab');
  await site.form('ab');
  await site.write('a', 'by a');
  t.deepEqual(await site.settle('c'), ['by a']);
  const aside = (machine: string) => [...domainOf(site.domain.node(machine).system).setAside];
  t.deepEqual([aside('a'), aside('c')], [[], [['all', ['by c']]]]);
  t.regex(site.complaints('c'), /error .*both have confirmed writes.*option voters/);
  t.regex(site.complaints('c'), /error 'all' goes on with the state of another history.*setAside/);
});

/** The history of c has lost. Both histories have a state of `few`, but the winner's is only at x, which is cut off. */
async function withSilentWinner(): Promise<Site> {
  const site = await Site.open('c', {});
  site.split('abx', 'c');
  site.spawn('c', 'few');
  await site.write('c', 'by c', 'few');
  site.start('abx');
  await site.form('abx');
  site.spawn('x', 'few');
  await site.write('x', 'by x', 'few');
  await site.write('a', 'by a');
  site.split('abc', 'x');
  await site.form('abc');
  return site;
}

test("J9: a group waits for the winner's holder, and then sets the loser's state aside", async (t) => {
  const site = await withSilentWinner();
  t.false(await site.confirms('c', 'few'));
  t.regex(site.waits('c', 'few'), /would give up that state; missing: x/);
  t.deepEqual(await site.settle('c', 'few'), ['by x']);
  t.deepEqual(domainOf(site.domain.node('c').system).setAside.get('few'), ['by c']);
});

test("J9: a group goes on from the loser's state if an operator gives the winner's holder up", async (t) => {
  const site = await withSilentWinner();
  t.false(await site.confirms('c', 'few'));
  await site.domain.until(domainOf(site.domain.node('c').system).forceOn(['a', 'b', 'c']));
  t.deepEqual(await site.list('c', 'few'), ['by c']);
});

test("J9: a group goes on from the loser's state if the winner's holder has ended", async (t) => {
  const site = await withSilentWinner();
  await site.restart('x');
  t.deepEqual(await site.settle('c', 'few'), ['by c']);
});

/** Starts a process that has to be refused. Returns the reason. */
async function refusalOf(site: Site, machine: string): Promise<string> {
  site.start(machine);
  const error = await site.domain.until(ready(site.domain.node(machine).system)).catch((error: unknown) => error);
  return error instanceof DomainRefused ? error.message : `not refused: ${String(error)}`;
}

function logsOf(site: Site, machine: string): unknown {
  const disk = site.domain.disk(machine);
  return disk
    .files()
    .flatMap((file) => (file.endsWith('.log') ? [[file, Buffer.from(disk.read(file)).toString('hex')]] : []));
}

test('P10: the directory of a second checkout is refused, and both histories stay', async (t) => {
  const site = await Site.written('x', { directory: 'data' });
  await site.stop('x');
  const logs = logsOf(site, 'x');
  site.start('a');
  await site.write('a', 'running');
  const { id } = site.domain.node('a');
  t.regex(await refusalOf(site, 'x'), /another history.*second checkout.*so keep it/);
  t.deepEqual([await site.list('a'), site.domain.node('a').id], [['running'], id]);
  t.deepEqual(logsOf(site, 'x'), logs);
});

test('P10: a second checkout is refused although a node without logs has told it of an ended lineage', async (t) => {
  const site = await Site.written('x', { directory: 'data', quorum: 'majority' });
  site.split('x', 'n');
  site.start('n', { directory: undefined });
  site.spawn('n', 'own');
  await site.write('n', 'rival', 'own');
  site.split();
  await site.form('nx');
  await site.stop('n');
  await site.stop('x');
  site.start('a');
  await site.write('a', 'running');
  t.regex(await refusalOf(site, 'x'), /another history/);
});

test('P10: a second checkout is refused by a domain that waits for its quorum, too', async (t) => {
  const site = await Site.written('x', { directory: 'data', voters: 1 });
  await site.stop('x');
  site.start('abc', { voters: 3 });
  await site.form('abc');
  await site.write('a', 'running');
  site.kill('bc');
  t.regex(await refusalOf(site, 'x'), /another history/);
  site.start('bc', { voters: 3 });
  t.deepEqual(await site.settle('a'), ['running']);
});

test('P10: a directory that is ahead of nodes that run on old copies is refused', async (t) => {
  const site = await Site.written('abc', onDisk);
  const restore = ['a', 'b'].map((machine) => site.domain.disk(machine).backUp());
  await groupRecord(site, 'ab', {});
  await site.write('c', 'after the backup');
  site.kill('abc');
  for (const each of restore) each();
  site.start('ab');
  await site.write('a', 'running');
  t.regex(await refusalOf(site, 'c'), /behind this directory.*backup.*Nothing was changed/);
  t.deepEqual(await site.list('a'), ['first', 'running']);
});

test('P10: directories stay out of a domain that an old copy has taken another way, however far', async (t) => {
  const site = await Site.written('abc', onDisk);
  const toOld = site.domain.disk('a').backUp();
  site.split('ab', 'c');
  await site.write('a', 'after the backup');
  site.kill('a');
  toOld();
  site.split('ac', 'b');
  site.start('a');
  for (const write of ['one', 'two', 'three']) {
    await site.write('c', write);
    await site.restart('ac');
  }
  await site.write('c', 'four');
  site.split();
  await site.domain.until(() => site.complaints('b').includes('one of the two is a copy'));
  site.kill('b');
  t.regex(await refusalOf(site, 'b'), /one of the two is a copy/);
  t.true(String(logsOf(site, 'b')).includes(Buffer.from('after the backup').toString('hex')));
  t.true(await site.confirms('a'));
});

test('P10: a node on an old copy of its directory catches up', async (t) => {
  const site = await Site.written('abc', onDisk);
  const restore = site.domain.disk('c').backUp();
  await groupRecord(site, 'c', {});
  await site.write('c', 'after the backup');
  site.kill('c');
  restore();
  site.start('c');
  t.deepEqual(await site.settle('c'), ['first', 'after the backup']);
});

test('P10: a disk that an operator has given up keeps its log, and does not replace the running state', async (t) => {
  const site = await Site.written('abc', { directory: 'data' });
  site.split('ab', 'c');
  await site.write('a', 'given up');
  site.kill('abc');
  site.start('c');
  await site.domain.advance(5000);
  await site.domain.until(domainOf(site.domain.node('c').system).forceOn(['c']));
  await site.write('c', 'running');
  site.split();
  const { id } = site.domain.node('c');
  site.start('a');
  await site.domain.advance(10_000);
  t.deepEqual([await site.list('c'), site.domain.node('c').id], [['first', 'running'], id]);
  t.regex(site.complaints('a'), /another history/);
  const disk = site.domain.disk('a');
  t.true(disk.files().some((file) => Buffer.from(disk.read(file)).includes('given up')));
});

test('H3: a request that is in the copy does not take effect again', async (t) => {
  const site = await Site.written('abcx', { ...inMemory, weights: { x: 0 } });
  site.spawn('x', 'few');
  await site.domain.expectConverged();
  const few = groupRef(site.domain.node('a').system, 'few', { timeout: 60_000 });
  await site.domain.until(multicast(few, 'before').delivered);
  const receipt = multicast(few, 'once');
  // the request is under way at the partition, so x applies it, and a never hears of that
  await site.domain.advance(0);
  site.split('abc', 'x');
  await site.form('abc');
  site.domain.heal();
  await site.domain.until(receipt.delivered);
  t.deepEqual(await site.settle('x', 'few'), ['before', 'once']);
});
