/** Voters that restart beside a voter that is cut off begin no second history. */
import test from 'ava';
import { play } from './programs/play.js';
import type { Program } from './programs/program.js';

/** c is left of the first domain and cut off. a and b start again, and then b restarts once more. */
const program: Program = {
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
    { when: 'started', who: 'youngest', do: 'say', how: 'dispatch' },
    { when: 'in', who: 'second', do: 'leave' },
  ],
};

test('restarted voters wait for the one that is cut off, and nothing needs an excuse', async (t) => {
  const { problems, excused } = await play(program);
  t.deepEqual([problems, excused], [[], []]);
});
