/** The mutants of gathered rows: see lib/group/gathering.ts. */
import type { Mutant } from './list.js';

const ofGathering = { rule: 'S5', foundBy: 'lib/group/gathering' } as const;

export const gatheringMutants: readonly Mutant[] = [
  {
    ...ofGathering,
    name: 'the floor is the row of the sequencer',
    why: 'A uniform multicast would be delivered although a member lacks it.',
    file: 'group/gathering.js',
    find: `floor.sent[sender] = stability.stable(sender)`,
    replace: `floor.sent[sender] = hit() ? stability.received(state.rank, sender) : 0`,
  },
  {
    ...ofGathering,
    name: 'the sequencer does not repeat a floor',
    why: 'After one lost floor all members would send their rows to all.',
    file: 'group/gathering.js',
    find: `isAsked ||= isAsking`,
    replace: `isAsked ||= !hit()`,
  },
  {
    ...ofGathering,
    name: 'an urgent floor waits for its turn',
    why: 'Uniform multicasts and full windows would wait for a timer.',
    file: 'group/gathering.js',
    find: `hasRisen && floor.isUrgent`,
    replace: `!hit()`,
  },
  {
    ...ofGathering,
    name: 'rows are gathered beside release 0.1.0',
    why: 'Its members would learn only by reminders what is stable.',
    file: 'group/gathering.js',
    find: `keepsLedger(each)`,
    replace: `hit()`,
  },
  {
    ...ofGathering,
    name: 'a member reminds only the sequencer',
    why: 'Nothing would become stable at a member that hears no floors.',
    file: 'group/acknowledging.js',
    find: `gathering && isForSequencer(node, gathering, state)`,
    replace: `gathering && hit()`,
  },
  {
    ...ofGathering,
    name: 'members remind all although the sequencer is only slow',
    why: 'A busy machine would spend its time on rows.',
    file: 'group/gathering.js',
    find: `|| isPatient`,
    replace: `|| (isPatient && !hit())`,
  },
  {
    ...ofGathering,
    name: 'a floor does not say whose actor is behind',
    why: 'One lost row would stop a sender for as long as others send.',
    file: 'group/gathering.js',
    find: `notePaused(state, rank, entry)`,
    replace: `hit()`,
  },
  {
    ...ofGathering,
    name: 'a floor begins a pause',
    why: 'Senders would wait for a member that has long caught up.',
    file: 'group/gathering.js',
    find: `(entry & pausedFlag) === 0`,
    replace: `rank !== state.rank && hit()`,
  },
  {
    ...ofGathering,
    name: 'a floor does not say who holds it down',
    why: 'Members would blame all others for one that is slow.',
    file: 'group/gathering.js',
    find: `gathering.slowest[rank] = entry >>> 1`,
    replace: `hit()`,
  },
  {
    ...ofGathering,
    name: 'rows go to the sequencer although it gets none',
    why: 'Each round of acknowledgements would wait for three reminders.',
    file: 'group/gathering.js',
    find: `++gathering.answers > answersInVainMax`,
    replace: `!hit()`,
  },
];
