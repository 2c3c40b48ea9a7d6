/** A member that the group excludes in the very view of a leave does not keep the leaver's messages. */
import test from 'ava';
import { excuses } from './programs/excuses.js';
import { play } from './programs/play.js';

test('the last copy ends with its node if the only one that stays is cut off, and the log says so', async (t) => {
  const { problems, excused, log } = await play({
    ...{ seed: 1, begin: 3, quorum: 'majority', voters: 3 },
    steps: [
      { when: 'let in', who: 'oldest', do: 'say', how: 'dispatch' },
      { when: 'in view', who: 'second', do: 'cut', way: 'both' },
      { when: 'let in', who: 'oldest', do: 'say', how: 'ask' },
      { when: 33, who: 'newcomers', do: 'leave' },
      { when: 0, who: 'oldest', do: 'leave' },
      { when: 2343, who: 'oldest', do: 'say', how: 'ask' },
    ],
  });
  t.deepEqual(problems, []);
  // one view removes both b, which is cut off, and c, which leaves; then a leaves with the only copy
  t.deepEqual(
    excused,
    ['a1.1', 'a1.2'].map((id) => ({ name: excuses.allGone, covers: [id] })),
  );
  t.regex(log.join('\n'), /a warn the last copy of 'log' ends with this node/);
  t.regex(log.join('\n'), /b error 'log' goes on with the state of .* Check whether it lacks writes/);
});
