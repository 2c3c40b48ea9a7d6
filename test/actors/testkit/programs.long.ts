/** Random programs over the public API: new seeds in each run, and programs that once failed. */
import test from 'ava';
import { excuses } from './programs/excuses.js';
import { play } from './programs/play.js';
import type { Program, Step } from './programs/program.js';
import { describe, programOf, tryProgram } from './programs/shrink.js';

const seeds = 40;

test(`${seeds} fresh programs: all converge, and nothing that was acknowledged or dispatched is lost`, async (t) => {
  t.timeout(120_000);
  const first = Math.floor(Math.random() * 1e9);
  t.log(`npm run verify -- programs --seed ${first} --seeds ${seeds}`);
  for (let seed = first; seed < first + seeds; seed += 1) {
    const failure = await tryProgram(await programOf(seed));
    t.is(failure && describe(failure), undefined, `npm run verify -- programs --seed ${seed}`);
  }
});

test(`${seeds / 4} fresh programs with voters and partitions: the same`, async (t) => {
  t.timeout(120_000);
  const first = Math.floor(Math.random() * 1e9);
  for (let seed = first; seed < first + seeds / 4; seed += 1) {
    const failure = await tryProgram(await programOf(seed, true));
    t.is(failure && describe(failure), undefined, `npm run verify -- programs --voters --seed ${seed}`);
  }
});

function program(begin: number, steps: readonly Step[], others: Partial<Program> = {}): Program {
  return { seed: 1, begin, quorum: 'majority', steps, ...others };
}

const stall: Step = { when: 'receiving', who: 'newcomers', do: 'stall', millis: 500, says: false };
const failedOnce: Readonly<Record<string, Program>> = {
  'what a process says after it stood still': program(3, [
    { when: 'offered', who: 'newcomers', do: 'stall', millis: 2000, says: true },
    { when: 2560, do: 'start', count: 1 },
  ]),
  'both holders end, and a node that they have excluded still shows its old view': program(
    3,
    [
      { when: 'offered', who: 'newcomers', do: 'cut', way: 'in' },
      { when: 0, who: 'oldest', do: 'say', how: 'stable' },
      { when: 'receiving', who: 'oldest', do: 'leave' },
      { when: 3506, who: 'youngest', do: 'crash' },
    ],
    { voters: 3 },
  ),
  'newcomers that die right after their offer': program(1, [
    { when: 0, do: 'start', count: 2 },
    { when: 'offered', who: 'newcomers', do: 'crash' },
  ]),
  'newcomers that leave as they are let in': program(3, [
    { when: 0, do: 'start', count: 7 },
    { when: 'let in', who: 'newcomers', do: 'leave' },
  ]),
  'the only member and a newcomer leave, one after the other': program(1, [
    { when: 'started', do: 'start', count: 1 },
    { when: 30, who: 'newcomers', do: 'leave' },
    { when: 1000, do: 'start again' },
    { when: 'receiving', who: 'oldest', do: 'leave' },
  ]),
  'the only member stands still while others start': program(1, [
    { when: 'in', who: 'newcomers', do: 'say', how: 'ask' },
    stall,
    { when: 0, do: 'start', count: 4 },
    { when: 'in', who: 'newcomers', do: 'say', how: 'uniform' },
  ]),
  'one process replaced by another that has something to say': program(1, [
    { when: 'in view', do: 'start', count: 1 },
    { when: 'offered', who: 'newcomers', do: 'say', how: 'dispatch' },
    { when: 'started', who: 'oldest', do: 'leave' },
  ]),
  'a newcomer stands still before its offer, and the only other process is killed': program(
    1,
    [
      { when: 0, do: 'start', count: 1 },
      { when: 'discovering', who: 'newcomers', do: 'stall', millis: 488, says: false },
      { when: 'in', who: 'oldest', do: 'crash' },
    ],
    { quorum: 'verified-deaths' },
  ),
  'a joiner and the one that let it in are killed': program(
    2,
    [
      { when: 0, do: 'start', count: 1 },
      { when: 'let in', who: 'oldest', do: 'crash' },
      { when: 'offered', who: 'newcomers', do: 'crash' },
    ],
    { quorum: 'verified-deaths' },
  ),
  'a member that nobody hears dispatches, leaves its group and is excluded': program(
    2,
    [
      { when: 0, who: 'newcomers', do: 'cut', way: 'out' },
      { when: 'let in', do: 'start', count: 1 },
      { when: 0, who: 'youngest', do: 'say', how: 'dispatch' },
      { when: 0, who: 'second', do: 'leave group' },
      { when: 11_042, who: 'oldest', do: 'cut', way: 'both' },
    ],
    { voters: 3 },
  ),
  'a member that nobody hears dispatches, begins to leave its group and is killed': program(
    3,
    [
      { when: 0, who: 'oldest', do: 'cut', way: 'out' },
      { when: 0, who: 'oldest', do: 'say', how: 'dispatch' },
      { when: 0, who: 'oldest', do: 'leave group' },
      { when: 10, who: 'oldest', do: 'crash' },
    ],
    { voters: 3 },
  ),
};

for (const [what, once] of Object.entries(failedOnce)) {
  test(`once failed: ${what}`, async (t) => {
    const { problems, missed } = await play(once);
    t.deepEqual(problems, []);
    // the program still comes to its moments
    t.deepEqual(missed, []);
  });
}

for (const [what, seed, excuse, line] of [
  [
    'a newcomer dispatches and leaves its group while the domain waits',
    20_080,
    excuses.cutOffLeaver,
    /multicasts .* failed: left before it was in/,
  ],
  [
    'a leaver learns of its exclusion in a moment of contact',
    20_212,
    excuses.cutOffLeaver,
    /multicasts .* failed: the others did not hear this node/,
  ],
  [
    'a crash and a leave cut a leaver off from a quorum',
    31_123_367,
    excuses.cutOffLeaver,
    /not in touch with a quorum[^]*multicasts .* were never sent/,
  ],
  [
    'the quorum of a leaver with a last copy returns late',
    17_985_862_140_074,
    excuses.lastCopy,
    / a warn this node stays to hand over[^]* a info in touch with a quorum again/,
  ],
] as const) {
  test(`once failed: ${what}`, async (t) => {
    const { problems, excused, log } = await play(await programOf(seed, true));
    t.deepEqual(problems, []);
    // the seed still comes to its moment
    t.deepEqual(
      excused.map(({ name }) => name),
      [excuse],
    );
    t.regex(log.join('\n'), line);
  });
}
