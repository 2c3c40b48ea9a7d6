/** A program in which the last two replicas leave while their domain has no quorum. */
import test from 'ava';
import { play } from './play.js';

test('Q4: a voter that stops hands its state over if the quorum returns in time', async (t) => {
  const { problems, excused } = await play({
    seed: 1,
    begin: 5,
    quorum: 'majority',
    minimumNodes: 1,
    voters: 5,
    steps: [
      { when: 0, who: 'youngest', do: 'crash' },
      { when: 0, who: 'oldest', do: 'say', how: 'barrier' },
      { when: 'started', who: 'second', do: 'cut', way: 'in' },
      { when: 8061, who: 'youngest', do: 'cut', way: 'both' },
      { when: 'in', who: 'oldest', do: 'crash' },
      { when: 'started', who: 'second', do: 'leave group' },
      { when: 'let in', do: 'start', count: 1 },
      { when: 0, who: 'youngest', do: 'leave' },
    ],
  });
  t.deepEqual([...problems, ...excused], []);
});
