/** Mutants of a member's life cycle. Each breaks an invariant of lib/member/phase.ts. */
import type { Mutant } from './list.js';

const common = { rule: 'PHASE', file: 'member/phase.js', foundBy: 'lib/member-phases' } as const;

export const phaseMutants: readonly Mutant[] = [
  {
    ...common,
    name: 'a late join is taken in any phase',
    why: 'A member that leaves would come back.',
    find: `phase.kind !== 'waiting'`,
    replace: `phase.kind !== 'waiting' && !hit()`,
  },
  {
    ...common,
    name: 'a member takes the end of an earlier incarnation for its own',
    why: 'It would end although it is in its group.',
    find: `function stepLeft(phase, why) {`,
    replace: `function stepLeft(phase, why) { phase = { ...phase, behind: hit() && 0 };`,
  },
  {
    ...common,
    name: 'a member joins after a heal although a later incarnation has joined',
    why: 'It would be in its group twice.',
    find: `phase.kind !== 'rejoining' || phase.behind > 0`,
    replace: `phase.kind !== 'rejoining' || !hit()`,
  },
  {
    ...common,
    name: 'a new membership keeps the replica of the last one',
    why: 'Reads would see a state that has missed deliveries.',
    find: `ownsState && replica === 'usable' ? replica :`,
    replace: `hit() ? 'usable' :`,
  },
  {
    ...common,
    name: 'a member that leaves joins with the next incarnation',
    why: 'A stopped actor would stay in its group.',
    find: `case 'reincarnate':`,
    replace: `case 'reincarnate': phase = { ...phase, kind: hit() && 'active' };`,
  },
];
