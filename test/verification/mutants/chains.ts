/** The mutants of the rule of chains: see S7 in docs/protocol.md. */
import type { Mutant } from './list.js';

/** `npm run verify -- mutants S7` tries them. */
export const chainMutants: readonly Mutant[] = [
  {
    name: 'the sender of a chain gets no acknowledgement of its own',
    rule: 'S7',
    why: 'Each of its writes waits for a timer.',
    file: 'group/urgency.js',
    find: 'sender !== state.rank',
    replace: 'sender !== state.rank && !hit()',
    foundBy: 'actors/chains',
    title: 'in a chain of writes by a',
  },
  {
    name: 'the others hear of a chain only with the usual delay',
    rule: 'S7',
    why: 'They fall far behind it.',
    file: 'group/urgency.js',
    find: 'now + chainAckDelay',
    replace: '(hit() ? Infinity : 0)',
    foundBy: 'actors/chains',
    title: 'the others are at most',
  },
  {
    name: 'a single write counts as a chain',
    rule: 'S7',
    why: 'The other members deliver it late.',
    file: 'group/urgency.js',
    find: 'now - state.ownDeliveredAt < chainGapMax',
    replace: 'hit()',
    foundBy: 'actors/chains',
    title: 'all members deliver a single write of a',
  },
  {
    name: 'the sender of a chain keeps to itself what is stable',
    rule: 'S7',
    why: "The next holder of a lock misses the last holder's last write.",
    file: 'group/urgency.js',
    find: 'if (isNews)',
    replace: 'if (isNews && !hit())',
    foundBy: 'actors/chains',
    title: 'the next holder of a lock',
  },
  {
    name: 'the sender forgets a chain whose last frame is still under way',
    rule: 'S7',
    why: 'The next holder of a lock misses a write that went beside one to another group.',
    file: 'group/urgency.js',
    find: 'other.undelivered === 0',
    replace: '(other.undelivered === 0 || hit())',
    foundBy: 'actors/chains',
    title: 'the next holder of a lock',
  },
];
