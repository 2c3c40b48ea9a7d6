/** A node leaves its domain or its group while it cannot pass its dispatches on. */
import test from 'ava';
import { excuses } from './programs/excuses.js';
import { play } from './programs/play.js';
import type { Step } from './programs/program.js';

/** The steps after the leaves decide whether the others regain their quorum, and so exclude the leaver. */
const courses: readonly [why: string, voters: number, leavesAfter: number, rest: Step[]][] = [
  ['left the domain', 4, 2105, []],
  ['the others did not hear this node', 3, 0, [{ when: 'receiving', do: 'start again' }]],
];

const oneCrashes: readonly Step[] = [
  { when: 0, who: 'second', do: 'crash' },
  { when: 500, who: 'oldest', do: 'heal' },
];

for (const [why, voters, leavesAfter, rest] of courses) {
  test(`a node that is cut off leaves its group and then its domain, and drops its dispatch with '${why}'`, async (t) => {
    const { problems, excused, log } = await play({
      ...{ seed: 1, begin: voters, quorum: 'majority', voters },
      steps: [
        ...(voters > 3 ? oneCrashes : []),
        { when: 'let in', who: 'oldest', do: 'cut', way: 'out' },
        { when: 'let in', who: 'oldest', do: 'say', how: 'dispatch' },
        { when: leavesAfter, who: 'oldest', do: 'leave group' },
        { when: 'let in', who: 'oldest', do: 'leave' },
        ...rest,
        { when: 1682, do: 'start again' },
      ],
    });
    t.deepEqual({ problems, excused }, { problems: [], excused: [{ name: excuses.cutOffLeaver, covers: ['a1.1'] }] });
    t.regex(log.join('\n'), new RegExp(`a warn multicasts 1 to 1 of 'log' failed: ${why}`));
  });
}

test('a node that a stall has excluded leaves before it starts anew, and warns of the dispatch that it drops', async (t) => {
  const { problems, excused, log } = await play({
    ...{ seed: 1, begin: 3, quorum: 'verified-deaths' },
    steps: [
      { when: 'let in', do: 'start again' },
      { when: 'in', who: 'oldest', do: 'stall', millis: 1854, says: false },
      { when: 100, who: 'second', do: 'stall', millis: 2819, says: true },
      { when: 0, do: 'start again' },
      { when: 'in view', who: 'second', do: 'leave' },
    ],
  });
  t.deepEqual({ problems, excused }, { problems: [], excused: [{ name: excuses.cutOffLeaver, covers: ['b1.1'] }] });
  t.regex(log.join('\n'), /b warn multicasts 1 to 1 of 'log' failed: the others did not hear this node/);
});

test('a member that a stall has excluded leaves its group, and warns of the dispatch that it drops', async (t) => {
  const { problems, excused, log } = await play({
    ...{ seed: 208182, begin: 3, quorum: 'verified-deaths' },
    steps: [
      { when: 'in', do: 'start again' },
      { when: 100, who: 'oldest', do: 'stall', millis: 1382, says: true },
      { when: 45, do: 'start again' },
      { when: 'let in', who: 'second', do: 'leave' },
      { when: 153, do: 'start', count: 1 },
      { when: 'offered', who: 'second', do: 'say', how: 'dispatch' },
      { when: 'started', who: 'oldest', do: 'leave group' },
    ],
  });
  t.deepEqual({ problems, excused }, { problems: [], excused: [{ name: excuses.underWay, covers: ['a1.1'] }] });
  t.regex(log.join('\n'), /a warn multicasts 1 to 1 of 'log' failed: the others did not hear this node/);
});
