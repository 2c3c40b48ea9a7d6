/** Q13: a domain with stated voters is founded only when all of them are present. */
import test from 'ava';
import { domain, readiness } from '../../../actors/index.js';
import { NotInTime, testDomain } from '../../../actors/testkit/index.js';
import { sharedMap } from '../../../actors/toolkit/index.js';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { holdBack } from '../../harness/simulated-faults.js';
import { type Options, Site } from './site.js';

const onDisk = { voters: 3, directory: 'data' };
const setups = [
  ['with directories', onDisk],
  ['without directories', { voters: 3 }],
] as const;

/** Machines that have been started, and have had the time to find each other. */
async function started(machines: string, options: Options): Promise<Site> {
  const site = await Site.open('', options);
  site.start(machines);
  await site.domain.advance(4000);
  return site;
}

/** Kills these machines, and empties their disks. */
function lose(site: Site, machines: string): void {
  site.kill(machines);
  for (const machine of machines) site.domain.disk(machine).wipe();
}

for (const [title, options] of setups) {
  test(`Q13: an empty majority does not begin anew, ${title}`, async (t) => {
    const site = await Site.written('abc', options);
    site.split('a', 'bc');
    lose(site, 'bc');
    site.start('bc');
    await site.form('bc');
    t.false(await site.confirms('b'));
    site.split();
    await site.domain.advance(10_000);
    // the votes on lost disks need an operator
    if (options === onDisk) await site.domain.until(domain(site.domain.node('a').system).forceOn(['a']));
    t.deepEqual(await site.settle('b'), ['first']);
  });

  test(`Q13: a first start waits for the last voter, and then a majority is enough, ${title}`, async (t) => {
    const site = await started('ab', options);
    t.false(await site.confirms('a'));
    site.start('c');
    await site.write('c', 'first');
    site.kill('a');
    await site.write('b', 'second');
    t.deepEqual(await site.list('c'), ['first', 'second']);
  });

  test(`Q13: a founding goes on after its oldest voter is lost and replaced, ${title}`, async (t) => {
    const site = await started('a', options);
    site.start('b');
    await site.form('ab');
    lose(site, 'a');
    site.start('x');
    await site.domain.advance(10_000);
    t.false(await site.confirms('b'));
    site.start('c');
    t.true(await site.confirms('b'));
  });
}

test('Q13: voters that restart before the founding still wait for the last', async (t) => {
  const site = await started('ab', onDisk);
  await site.restart('ab');
  t.false(await site.confirms('a'));
  site.start('c');
  t.true(await site.confirms('a'));
});

test('Q13: a dead voter and its successor do not count as two', async (t) => {
  const site = await started('abcd', { voters: 5 });
  // the cut hides the crash, so the successor is in before its predecessor is out
  site.split('d', 'abcx');
  site.kill('d');
  site.start('x');
  await site.domain.until(() => site.domain.node('a').actors.nodes === 'abcdx');
  t.false(await site.confirms('a'));
});

test('Q13: a node that states no number does not found the domain', async (t) => {
  const site = await started('ab', onDisk);
  site.start('n', { voters: undefined, weights: 0 });
  await site.form('abn');
  t.false(await site.confirms('n'));
});

test('Q13: a node that states no number does not stand in for a voter', async (t) => {
  const site = await started('ab', onDisk);
  site.start('n', { voters: undefined });
  await site.form('abn');
  t.false(await site.confirms('a'));
  t.regex(site.waits('a'), /all 3 voters, to found the domain: start the other 1/);
});

const strayGroups = ['no group', 'a group', 'a durable group'] as const;

/** Starts a process without `voters`. If it has a group of its own, it writes to that. */
async function startStray(site: Site, group: (typeof strayGroups)[number]): Promise<void> {
  const usual = { voters: undefined, directory: undefined, ...site.options };
  Object.assign(site.options, { voters: undefined, directory: group === 'a durable group' ? 'data' : undefined });
  site.domain.startApart('n', 'n');
  Object.assign(site.options, usual);
  if (group !== 'no group') {
    site.spawn('n', 'own', group === 'a durable group');
    await site.write('n', 'stray', 'own');
  }
  await site.domain.advance(4000);
}

for (const [title, options] of setups)
  for (const group of strayGroups) {
    const stray = `a node without the number that has ${group}, ${title}`;

    test(`Q13: an empty majority does not begin anew beside ${stray}`, async (t) => {
      const site = await Site.written('abc', options);
      site.split('a', 'bcn');
      lose(site, 'bc');
      await startStray(site, group);
      site.start('bc');
      await site.form('bcn');
      t.false(await site.confirms('b'));
      t.regex(site.waits('b'), /all 3 voters, to found the domain: start the other 1/);
      t.regex(readiness(site.domain.node('b').system).reasons.join(), /to found the domain/);
      site.split();
      await site.domain.advance(10_000);
      if (options === onDisk) {
        // the logs on lost disks need an operator. The voter with the data has joined the others if they have writes too
        t.false(await site.confirms('b'));
        const heard = group === 'no group' ? ['a'] : ['a', 'b', 'c', 'n'];
        await site.domain.until(domain(site.domain.node('a').system).forceOn(heard));
      }
      t.is((await site.list('b'))[0], 'first');
    });

    test(`Q13: the last voter or an operator founds a domain that began with ${stray}`, async (t) => {
      for (const isForced of [false, true]) {
        const site = await Site.open('', options);
        await startStray(site, group);
        site.start('ab');
        await site.form('abn');
        if (isForced) await site.found('abn');
        else site.start('c');
        t.true(await site.confirms('a'));
      }
    });
  }

test('Q13: a voter that waits for the founding beside running groups leaves when its grace is over', async (t) => {
  const site = await Site.open('', onDisk);
  await startStray(site, 'a group');
  site.start('a');
  await site.form('an');
  site.send('a', 'never').catch(() => undefined);
  const since = site.domain.now;
  await site.stop('a');
  t.true(site.domain.now - since < 6000);
});

for (const directory of ['data', undefined])
  test(`Q13: a rolling restart gives a running domain ${directory ? 'on disk' : 'in memory'} its voters`, async (t) => {
    const site = await Site.written('abc', { directory });
    Object.assign(site.options, { voters: 3 });
    for (const machine of 'abc') {
      await site.stop(machine);
      site.start(machine);
      await site.write(machine, machine);
      await site.domain.expectConverged();
      t.true(readiness(site.domain.node(machine).system).isReady);
    }
    site.kill('a');
    site.spawn('bc', 'later');
    t.true(await site.confirms('b', 'later'));
    t.deepEqual(await site.list('b'), ['first', 'a', 'b', 'c']);
  });

test('Q13: a domain that is being given voters does not give way to a smaller one', async (t) => {
  const site = await Site.written('abc', {});
  await site.stop('a');
  site.start('a', { voters: 3 });
  await site.write('a', 'second');
  site.split('abc', 'n');
  await startStray(site, 'a group');
  site.spawn('n', 'all');
  await site.write('n', 'stray');
  site.split();
  await site.form('abcn');
  t.deepEqual(await site.list('b'), ['first', 'second']);
});

test('Q13: a majority restarts by itself, also if the domain has never had a group', async (t) => {
  const shop = await testDomain({ groups: onDisk, spawn: () => undefined });
  for (const name of 'abc') shop.crash(name);
  const { system } = shop.start('b');
  shop.start('c');
  await shop.until(() => readiness(system).isReady);
  await t.notThrowsAsync(shop.until(sharedMap(system, 'stock').set('tea', 1)));
});

test('Q13: a founding that a power cut interrupts ends when all voters are back', async (t) => {
  for (const delay of [0, 1, 2, 3, 4, 6, 8, 12]) {
    const site = await started('ab', onDisk);
    site.start('c');
    await site.domain.until(() => site.domain.node('a').actors.nodes === 'abc');
    await site.domain.advance(delay);
    site.kill('abc');
    for (const machine of 'cba') {
      site.start(machine);
      await site.domain.advance(2500);
    }
    t.true(await site.confirms('c'), `after ${delay} ms`);
  }
});

test('Q13: directories of a domain without voters go on when all of the new number are there', async (t) => {
  const site = await Site.written('ab', { directory: 'data' });
  await site.stop('ab');
  site.start('ab', { voters: 3 });
  await site.domain.advance(4000);
  t.regex(site.waits('a'), /all 3 voters, to found the domain: start the other 1/);
  site.start('c', { voters: 3 });
  t.deepEqual(await site.list('a'), ['first']);
});

test('Q13: an operator may found the domain with fewer voters, and a restart remembers that', async (t) => {
  const site = await started('ab', onDisk);
  await site.domain.until(domain(site.domain.node('b').system).forceOn(['a', 'b']));
  await site.write('a', 'first');
  await site.restart('ab');
  t.deepEqual(await site.list('b'), ['first']);
});

test('J13: a voter that knows a domain without groups keeps its incarnation while that does not let it in', async (t) => {
  const site = await started('b', { voters: 5 });
  site.start('a');
  await site.form('ab');
  holdBack(site.domain, { to: 'b', kinds: ['offer'] });
  const first = site.domain.node('a').id;
  site.domain.pause('a');
  await site.form('b');
  site.domain.resume('a');
  const phase = () => hostOf(site.domain.node('a').system).incarnation.core?.membership.phase.kind;
  await site.domain.until(() => phase() === 'joining');
  const { id } = site.domain.node('a');
  await site.domain.advance(6000);
  t.not(id, first);
  t.deepEqual([site.domain.node('a').id, phase()], [id, 'joining']);
});

test('a voter that waits for the founding says so in its log, in readiness and in explain', async (t) => {
  const site = await started('ab', onDisk);
  t.is(site.complaints('a'), '');
  await site.domain.advance(10_000);
  const wait =
    /all 3 voters, to found the domain: start the other 1.* on their directories; forceOn\(\['a', 'b'\]\).*here: a#\d+, b#\d+$/;
  t.regex(site.waits('a'), wait);
  t.is(site.waits('b'), site.waits('a'));
  t.regex(readiness(site.domain.node('a').system).reasons.join('\n'), wait);
  t.regex(site.complaints('a'), wait);
  t.is(site.complaints('a').split('\n').length, 1);
});

test('a test domain with fewer nodes than voters fails with the cause', async (t) => {
  const opening = testDomain({ nodes: 2, groups: onDisk, spawn: (system) => sharedMap(system, 'stock') });
  await t.throwsAsync(opening, { instanceOf: NotInTime, message: /all 3 voters, to found the domain/ });
});
