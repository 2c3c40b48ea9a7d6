/** Work that must not grow, or only in proportion, with the groups and nodes of a domain. All is counted in virtual time. */
import test from 'ava';
import { emptyGroupRecord } from '../../../lib/membership/restart/ledger.js';
import { addProcess, joinGroup, runUntil, start } from '../simulation/world.js';
import { calmWorld, counted, isSettled, passUntil, settings } from './counting.js';
import { countGroups } from './groups.js';
import { countNodes } from './nodes.js';

test('a group among a thousand costs what it costs among ten', (t) => {
  const [few, many] = [countGroups(10), countGroups(1000)];
  t.is(many.another.visits, few.another.visits, 'a decree leaves other groups alone');
  for (const situation of ['form', 'burst', 'join', 'leave', 'crash'] as const) {
    for (const what of ['visits', 'bytes', 'views'] as const) {
      const ratio = many[situation][what] / (few[situation][what] || 1);
      t.true(ratio <= 125, `${situation}: ${ratio} times the ${what}`);
    }
  }
  t.true(many.crash.packets < 30, 'the groups share packets');
});

test('a join or a crash costs each of sixty nodes a few steps and probes', (t) => {
  const { form, join, crash } = countNodes(60);
  for (const { steps } of [form, join, crash]) t.true(steps < 30 * 60, `${steps} steps`);
  t.true(join.probes < 20, `${join.probes} probes`);
  t.true(crash.millis < 100, 'no timeout is waited for');
});

test('of forty nodes that start at once, only the eldest keeps saying hello', (t) => {
  const world = calmWorld();
  const { packets } = counted(world, () => {
    for (let i = 0; i < 40; i++) start(world, addProcess(world, `n${i}`));
    runUntil(world, 1000);
  });
  t.true(packets < 2 * 40, `${packets} packets`);
  passUntil(world, 'all are in', () => isSettled(world, 40));
});

test('a domain refuses the group that would make its list too long for a joiner, and says why', (t) => {
  const world = calmWorld();
  const bootstrapper = addProcess(world, 'a');
  const long = { ...settings, codec: 'c'.repeat(250) };
  for (let i = 0; i < 2100; i++) joinGroup(world, bootstrapper, String(i).padEnd(250, 'g'), long);
  start(world, bootstrapper, true);
  t.throws(() => passUntil(world, 'the groups are there', () => isSettled(world, 1)), {
    message: /REFUSED.*group \d+g+: the list of the domain's 1\d{3} groups is full.*shorter names/,
  });
});

test('a domain whose list has outgrown a message all the same refuses joiners, and says why', (t) => {
  const world = calmWorld();
  const bootstrapper = addProcess(world, 'a');
  start(world, bootstrapper, true);
  passUntil(world, 'a is in', () => isSettled(world, 1));
  // as an earlier release may have left it
  for (let i = 0; i < 4000; i++)
    bootstrapper.node?.membership.ledger.groupRecords.set(String(i).padEnd(250, 'g'), emptyGroupRecord);
  start(world, addProcess(world, 'b'));
  t.throws(() => passUntil(world, 'b is in', () => isSettled(world, 2)), {
    message: /REFUSED.*a joiner can get.*shorter names/,
  });
});
