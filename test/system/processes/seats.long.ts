/** Q9 and Q10 beside real processes of the last release: voters return under new names and addresses while one is silent. */
import test, { type ExecutionContext } from 'ava';
import { compiled, lastRelease, needing, thisTree } from './release.js';
import { Voters } from './seats.js';

type Course = (t: ExecutionContext, voters: Voters, old: string) => Promise<void>;

function testSeats(title: string, durable: boolean, course: Course): void {
  needing(test.serial, lastRelease)(title, async (t) => {
    const voters = new Voters(t, 3, durable);
    await course(t, voters, compiled(lastRelease));
    await voters.finish();
  });
}

for (const durable of [true, false]) {
  const where = durable ? 'on disk' : 'in memory';
  testSeats(`a list ${where} lasts before, during and after an upgrade`, durable, async (t, voters, old) => {
    await voters.start(old, 'abc');
    const steps = [
      { silent: 'a', returning: 'c', release: old },
      { silent: 'a', returning: 'c', release: thisTree },
      { silent: 'b', returning: 'a', release: old },
      { silent: 'c', returning: 'a', release: thisTree },
      { silent: 'a', returning: 'b', release: thisTree },
    ];
    for (const { silent, returning, release } of steps) {
      await voters.exclude(silent);
      await voters.restart(release, returning);
      t.is(voters.vacantAt(returning), silent);
      await voters.wake(silent);
    }
    await voters.exclude('a');
    await voters.restart(thisTree, 'c');
    t.is(voters.vacantAt('c'), 'a');
    await voters.end('SIGKILL', 'c');
    await voters.wake('a');
  });
}

testSeats(
  'a silent voter of the last release votes for the seat that was kept for it',
  true,
  async (t, voters, old) => {
    await voters.start(thisTree, 'bc');
    await voters.start(old, 'a');
    await voters.exclude('a');
    await voters.restart(thisTree, 'c');
    t.is(voters.vacantAt('c'), 'a');
    await voters.end('SIGKILL', 'c');
    await voters.wake('a');
    t.true(voters.knowsOfSeat('a'));
    await voters.start(thisTree, 'c');
  },
);

testSeats('the last release goes on from directories in which a seat was named', true, async (t, voters, old) => {
  await voters.start(thisTree, 'abc');
  await voters.exclude('a');
  await voters.restart(thisTree, 'bc');
  t.is(voters.vacantAt('c'), 'a');
  await voters.restart(old, 'bc');
  t.true(voters.knowsOfSeat('c'));
  await voters.wake('a');
});

testSeats('two voters change their release just as the third falls silent', true, async (_, voters, old) => {
  await voters.start(old, 'abc');
  for (const release of [thisTree, thisTree, old]) {
    voters.silence('a');
    await voters.restart(release, 'bc');
    await voters.wake('a');
  }
});
