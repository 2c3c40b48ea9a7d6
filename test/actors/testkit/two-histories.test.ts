/** What `programs` does when the voters belong to two domains that both have writes. */
import test from 'ava';
import { excuses } from './programs/excuses.js';
import { play } from './programs/play.js';
import type { Program } from './programs/program.js';

/** c is left of the first domain and cut off. a and b found a second one, and then b restarts without its vote. */
const programWith = (lastWrite: Program['steps']): Program => ({
  seed: 599_018,
  begin: 3,
  quorum: 'majority',
  voters: 3,
  steps: [
    { when: 0, who: 'second', do: 'say', how: 'dispatch' },
    { when: 'started', who: 'second', do: 'leave' },
    { when: 'let in', who: 'oldest', do: 'leave' },
    { when: 10_568, who: 'newcomers', do: 'cut', way: 'out' },
    { when: 10_943, who: 'youngest', do: 'cut', way: 'out' },
    { when: 6, do: 'start again' },
    { when: 16, do: 'start', count: 1 },
    ...lastWrite,
    { when: 'in', who: 'second', do: 'leave' },
  ],
});

test('two domains with writes and without a majority wait until the run chooses one', async (t) => {
  const { problems, excused } = await play(
    programWith([{ when: 'started', who: 'youngest', do: 'say', how: 'dispatch' }]),
  );
  t.deepEqual(problems, []);
  t.deepEqual(excused[0], { name: excuses.twoHistories, covers: ['the wait of c1 a2'] });
});

test('a second domain without writes needs no force', async (t) => {
  const { problems, excused } = await play(programWith([]));
  t.deepEqual(problems, []);
  t.false(excused.some(({ name }) => name === excuses.twoHistories));
});
