/** The mutants of gathered ack vectors: see lib/group/ack-aggregation.ts. */
import type { Mutant } from './list.js';

const ofAggregation = { rule: 'S5', foundBy: 'lib/group/ack-aggregation' } as const;

export const aggregationMutants: readonly Mutant[] = [
  {
    ...ofAggregation,
    name: 'the stable watermark is the ack vector of the sequencer',
    why: 'A uniform multicast would be delivered although a member lacks it.',
    file: 'group/ack-aggregation.js',
    find: `watermark.sent[sender] = stability.stable(sender)`,
    replace: `watermark.sent[sender] = hit() ? stability.received(state.rank, sender) : 0`,
  },
  {
    ...ofAggregation,
    name: 'the sequencer does not repeat a stable watermark',
    why: 'After one lost stable watermark all members would send their ack vectors to all.',
    file: 'group/ack-aggregation.js',
    find: `isAsked ||= isAsking`,
    replace: `isAsked ||= !hit()`,
  },
  {
    ...ofAggregation,
    name: 'an urgent stable watermark waits for its turn',
    why: 'Uniform multicasts and full windows would wait for a timer.',
    file: 'group/ack-aggregation.js',
    find: `hasRisen && watermark.isUrgent`,
    replace: `!hit()`,
  },
  {
    ...ofAggregation,
    name: 'a member reminds only the sequencer',
    why: 'Nothing would become stable at a member that hears no stable watermarks.',
    file: 'group/acknowledging.js',
    find: `aggregation && isForSequencer(node, aggregation, state)`,
    replace: `aggregation && hit()`,
  },
  {
    ...ofAggregation,
    name: 'members remind all although the sequencer is only slow',
    why: 'A busy machine would spend its time on ack vectors.',
    file: 'group/ack-aggregation.js',
    find: `|| isPatient`,
    replace: `|| (isPatient && !hit())`,
  },
  {
    ...ofAggregation,
    name: 'a stable watermark does not say whose actor is behind',
    why: 'One lost ack vector would stop a sender for as long as others send.',
    file: 'group/ack-aggregation.js',
    find: `notePaused(state, rank, entry)`,
    replace: `hit()`,
  },
  {
    ...ofAggregation,
    name: 'a stable watermark begins a pause',
    why: 'Senders would wait for a member that has long caught up.',
    file: 'group/ack-aggregation.js',
    find: `(entry & pausedFlag) === 0`,
    replace: `rank !== state.rank && hit()`,
  },
  {
    ...ofAggregation,
    name: 'a stable watermark does not say who holds it down',
    why: 'Members would blame all others for one that is slow.',
    file: 'group/ack-aggregation.js',
    find: `aggregation.slowest[rank] = entry >>> 1`,
    replace: `hit()`,
  },
  {
    ...ofAggregation,
    name: 'ack vectors go to the sequencer although it gets none',
    why: 'Each round of acknowledgements would wait for three reminders.',
    file: 'group/ack-aggregation.js',
    find: `++aggregation.answers > answersInVainMax`,
    replace: `!hit()`,
  },
];
