/** Q9 and Q10 in real processes: voters return under new names and addresses while one is silent. */
import test from 'ava';
import { Voters } from './seats.js';

for (const durable of [true, false]) {
  test.serial(`a list ${durable ? 'on disk' : 'in memory'} lasts while each voter returns`, async (t) => {
    const voters = new Voters(t, 3, durable);
    await voters.start('abc');
    for (const [silent, returning] of [
      ['a', 'c'],
      ['b', 'a'],
      ['c', 'b'],
    ] as const) {
      await voters.exclude(silent);
      await voters.restart(returning);
      t.is(voters.vacantAt(returning), silent);
      await voters.wake(silent);
    }
    await voters.finish();
  });
}

test.serial('a silent voter votes for the seat that was kept for it', async (t) => {
  const voters = new Voters(t, 3, true);
  await voters.start('abc');
  await voters.exclude('a');
  await voters.restart('c');
  t.is(voters.vacantAt('c'), 'a');
  await voters.end('SIGKILL', 'c');
  await voters.wake('a');
  t.true(voters.knowsOfSeat('a'));
  await voters.start('c');
  await voters.finish();
});

test.serial('two voters restart just as the third falls silent', async (t) => {
  const voters = new Voters(t, 3, true);
  await voters.start('abc');
  for (let round = 0; round < 3; round++) {
    voters.silence('a');
    await voters.restart('bc');
    await voters.wake('a');
  }
  await voters.finish();
});
