/** Groups with `whenCut: 'both'`: each component goes on, and the components merge. */
import test from 'ava';
import {
  ask,
  flush,
  groupRef,
  GroupWedged,
  InvalidOption,
  leave,
  multicast,
  read,
  spawnMember,
  spawnReplicated,
  explain,
} from '../../../actors/index.js';
import { boardAt, type boardProps, bustle, partition, formed, healed, office, pin, viewAt } from './board.js';
import type { NetworkRule } from '../../../transport/simulation/network.js';
import { secondTier, sweep } from '../../harness/tiers.js';

test('two sides go on, say that they are parts, and merge once', async (t) => {
  const domain = await office(5);
  pin(domain, 'a0');
  await domain.advance(10);
  await partition(domain, 'abc', 'de');
  t.like(viewAt(domain, 'a'), { primary: true, missing: ['d', 'e'] });
  t.like(viewAt(domain, 'e'), { primary: false, missing: ['a', 'b', 'c'] });
  pin(domain, 'b1', 'd1', 'e1');
  t.deepEqual((await boardAt(domain, 'e')).notes, ['a0', 'd1', 'e1']);
  t.throws(() => multicast(domain.node('d').actors.till, 1), { instanceOf: GroupWedged });
  t.deepEqual(await healed(domain), ['a0 b1 d1 e1', 1]);
  t.true(viewAt(domain, 'e')?.primary);
  t.deepEqual(viewAt(domain, 'e')?.missing, []);
});

test('X1: three components without a quorum merge twice, and the other groups lose nothing', async (t) => {
  const domain = await office(6);
  await domain.until(multicast(domain.node('a').actors.till, 7).stable);
  await partition(domain, 'ab', 'cd', 'ef');
  pin(domain, 'a1', 'd1', 'f1');
  t.deepEqual(await healed(domain), ['a1 d1 f1', 2]);
  t.is(await domain.until(read(domain.node('f').actors.till, (sum) => sum)), 7);
});

test('a component that has written nothing is merged too', async (t) => {
  const domain = await office(3);
  await partition(domain, 'ab', 'c');
  t.deepEqual(await healed(domain), ['', 1]);
});

for (const components of sweep([
  ['abc', 'de'],
  ['ab', 'cde'],
])) {
  secondTier(
    `X5: repeated cuts into ${components.join(' and ')} under load lose nothing, keep each sender's order and merge once each`,
    async (t) => {
      const domain = await office(5, {}, { network: { delay: [5, 30], loss: 0.02 } });
      const notes: string[] = [];
      for (let round = 0; round < 2; round++) {
        domain.partition(...components.map((component) => [...component]));
        await bustle(domain, notes, 4000);
        domain.heal();
        await bustle(domain, notes, 1500);
        t.deepEqual(await healed(domain), [[...notes].sort().join(' '), round + 1]);
      }
      const board = await boardAt(domain, 'a');
      for (const { name } of domain.nodes) {
        const own = (all: string[]) => all.filter((note) => note.startsWith(name));
        t.deepEqual(own(board.notes), own(notes));
      }
    },
  );
}

test('what is under way at the partition is delivered, with its receipts, replies and flushes', async (t) => {
  const domain = await office(5);
  const { actors, system } = domain.node('e');
  domain.partition(['d', 'e']);
  const receipt = multicast(actors.board, 'e1', { uniform: true });
  const asked = ask(actors.board, 'e2', { replies: 'all' });
  const request = multicast(groupRef<string>(system, 'board'), 'e3');
  const [position, replies] = await domain.until(
    Promise.all([receipt.delivered, asked, receipt.stable, request.delivered, flush(actors.board)]),
  );
  t.is(position, 1);
  t.deepEqual(replies.map(({ member }) => member.name).sort(), ['d', 'e']);
  t.deepEqual(await healed(domain), ['e1 e2 e3', 1]);
});

test('X4: a node that is excluded before it has split off brings what only it has', async (t) => {
  const domain = await office(3);
  domain.partition(['c']);
  pin(domain, 'c1');
  await domain.advance(10);
  domain.pause('c');
  await formed(domain, 'ab');
  domain.heal();
  domain.resume('c');
  t.deepEqual(await healed(domain), ['c1', 1]);
});

test('X7: a node that has only stalled brings nothing to merge', async (t) => {
  const domain = await office(3);
  pin(domain, 'c0');
  await domain.advance(100);
  domain.pause('c');
  await formed(domain, 'ab');
  domain.resume('c');
  t.deepEqual(await healed(domain), ['c0', 0]);
});

test('nodes join at both sides, and one that has joined brings the state back alone', async (t) => {
  const domain = await office(3);
  await partition(domain, 'ab', 'c');
  pin(domain, 'a1', 'c1');
  domain.start('x');
  domain.start('y');
  await partition(domain, 'abx', 'cy');
  pin(domain, 'x1', 'y1');
  t.deepEqual((await boardAt(domain, 'y')).notes, ['c1', 'y1']);
  await domain.until(leave(domain.node('c').actors.board));
  t.deepEqual(await healed(domain), ['a1 c1 x1 y1', 1]);
});

secondTier('a component is cut again, and its parts merge while the majority is still away', async (t) => {
  const domain = await office(7);
  await partition(domain, 'abcd', 'efg');
  await partition(domain, 'abcd', 'ef', 'g');
  pin(domain, 'e1', 'g1');
  await partition(domain, 'abcd', 'efg');
  t.deepEqual((await boardAt(domain, 'g')).notes, ['e1', 'g1']);
  t.deepEqual(await healed(domain), ['e1 g1', 1]);
});

secondTier('a partition at any moment of the merge loses nothing', async (t) => {
  for (let millis = 60; millis < 700; millis += 90) {
    const domain = await office(5, {}, { network: { delay: [5, 15] } });
    await partition(domain, 'abc', 'de');
    pin(domain, 'a1', 'e1');
    domain.heal();
    await domain.advance(millis);
    domain.partition(['d', 'e']);
    pin(domain, 'b2', 'd2');
    t.deepEqual(
      (await boardAt(domain, 'd')).notes.filter((note) => note >= 'd'),
      ['e1', 'd2'],
    );
    t.is((await healed(domain))[0], 'a1 b2 d2 e1');
  }
});

secondTier('sites that have started apart merge once when they meet', async (t) => {
  const domain = await office(3, {}, { network: { delay: [5, 30] } });
  domain.start('x');
  domain.start('y');
  await partition(domain, 'abc', 'xy');
  const notes: string[] = [];
  domain.heal();
  await bustle(domain, notes, 3000);
  t.deepEqual(await healed(domain), [notes.sort().join(' '), 1]);
});

test('X8: reads never miss what their component had', async (t) => {
  const domain = await office(3, {}, { network: { delay: [5, 15] } });
  await partition(domain, 'ab', 'c');
  pin(domain, 'c1');
  domain.heal();
  const reads: Promise<boolean>[] = [];
  for (; reads.length < 200; await domain.advance(5))
    reads.push(read(domain.node('c').actors.board, ({ notes }) => notes.includes('c1')));
  t.false((await domain.until(Promise.all(reads))).includes(false));
});

test('a state above the limit of a message merges, through snapshot and restore', async (t) => {
  const restore = async (values: unknown) => {
    const notes: string[] = [];
    for await (const note of values as AsyncIterable<string>) notes.push(note);
    return { notes, merges: [] };
  };
  const merge: typeof boardProps.merge = (state, other) => Promise.resolve({ ...state, notes: other.notes });
  const groups = { limits: { messageBytesMax: 100_000 } };
  const domain = await office(3, { snapshot: ({ notes }) => notes.values(), restore, merge }, { groups });
  await partition(domain, 'ab', 'c');
  pin(domain, ...Array.from({ length: 30 }, (_, i) => `c${i}`.padEnd(90_000, '.')));
  await boardAt(domain, 'c');
  t.is((await healed(domain))[0].length, 30 * 90_001 - 1);
});

test('X9: a merge that returns nothing is reported, and the group goes on', async (t) => {
  const domain = await office(3, { merge: () => undefined as never, onCrash: (_, __, ctx) => ctx.resume });
  await partition(domain, 'ab', 'c');
  pin(domain, 'a1', 'c1');
  t.deepEqual(await healed(domain), ['a1', 0]);
  t.is(domain.log.filter((line) => /error .* side of c is not merged: .*return the merged state/.test(line)).length, 3);
});

test('the last member of a component says that its state ends with it', async (t) => {
  const domain = await office(3);
  await partition(domain, 'ab', 'c');
  await domain.until(leave(domain.node('c').actors.board));
  t.regex(domain.log.join('\n'), /c error .* is not merged: the last member of that side ends/);
});

test('props that cannot be followed are refused with the remedy', async (t) => {
  const domain = await office(2);
  const { system, actors } = domain.node('b');
  const keep = (state: unknown) => state;
  const both = { whenCut: 'both', merge: keep };
  for (const [props, message] of [
    [{ whenCut: 'both' }, /needs a function merge/],
    [{ whenCut: 'all' }, /'majority' or 'both', not 'all'/],
    [{ merge: keep }, /merge needs whenCut: 'both'/],
    [{ ...both, order: 'fifo' }, /the order 'total', not 'fifo'/],
    [{ ...both, durable: true }, /without durable: true/],
  ] as const)
    t.throws(() => spawnReplicated(system, keep, 'x', props as never), { instanceOf: InvalidOption, message });
  t.throws(() => spawnMember(system, keep, 'x', both as never), { message: /needs spawnReplicated/ });
  await domain.until(leave(actors.board));
  await t.throwsAsync(domain.until(read(spawnReplicated(system, keep, 'board'), keep)), {
    message: /the same whenCut/,
  });
});

test('X10: a state is merged if its member has applied its own multicast after other ones than the group has', async (t) => {
  const domain = await office(3);
  const deaf = domain.simulation.processes.find(({ name }) => name === 'c')!.address;
  const rule: NetworkRule = ({ to }) => (to === deaf ? { kind: 'drop' } : undefined);
  domain.simulation.network.rules.add(rule);
  pin(domain, 'a1', 'c1');
  await domain.advance(3);
  domain.partition(['c']);
  domain.pause('c');
  domain.simulation.network.rules.delete(rule);
  await formed(domain, 'ab');
  t.deepEqual((await boardAt(domain, 'a')).notes, ['a1', 'c1']);
  await domain.advance(3000);
  domain.heal();
  domain.resume('c');
  t.deepEqual(await healed(domain), ['a1 c1', 1]);
});

test('a component goes on without most voters when all its first nodes have been replaced', async (t) => {
  const sites = await office(0, {}, { nodes: [], groups: { voters: 3 } });
  for (const name of 'abc') sites.start(name);
  await formed(sites, 'abc');
  await partition(sites, 'ab', 'c');
  pin(sites, 'c1');
  sites.start('x');
  await partition(sites, 'ab', 'cx');
  sites.crash('c');
  await sites.advance(6000);
  pin(sites, 'x1');
  t.deepEqual((await boardAt(sites, 'x')).notes, ['c1', 'x1']);
  t.is(explain(sites.node('x').actors.till).status, 'joining');
  t.is((await healed(sites))[0], 'c1 x1');
});

test('the last member of the majority says that the missing ones will not get its state', async (t) => {
  const domain = await office(2);
  await partition(domain, 'a', 'b');
  await domain.until(leave(domain.node('a').actors.board));
  t.regex(domain.log.join('\n'), /a warn 'board' ends here while b is missing/);
});
