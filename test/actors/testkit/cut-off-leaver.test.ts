/** A node leaves its domain while its leave of a group still waits for a quorum. */
import test from 'ava';
import { excuses } from './programs/excuses.js';
import { play } from './programs/play.js';

test('a node that is cut off leaves its group and then its domain, and warns of the dispatch that it drops', async (t) => {
  const { problems, excused, log } = await play({
    ...{ seed: 1, begin: 3, quorum: 'majority', minimumNodes: 1, voters: 4 },
    steps: [
      { when: 'let in', who: 'oldest', do: 'cut', way: 'out' },
      { when: 'let in', who: 'oldest', do: 'say', how: 'dispatch' },
      { when: 2105, who: 'oldest', do: 'leave group' },
      { when: 'let in', who: 'oldest', do: 'leave' },
      { when: 1682, do: 'start again' },
    ],
  });
  t.deepEqual({ problems, excused }, { problems: [], excused: [{ name: excuses.cutOffLeaver, covers: ['a1.1'] }] });
  t.regex(log.join('\n'), /a warn multicasts 1 to 1 of 'log' failed: left the domain/);
});
