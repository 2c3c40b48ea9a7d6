/** The mutants of weight that rests on newcomers: see lib/membership/backing.ts. */
import type { Mutant } from './list.js';

const ofBacking = { rule: 'D22', foundBy: 'membership/backing' } as const;

export const backingMutants: readonly Mutant[] = [
  {
    ...ofBacking,
    name: 'the first group forms by the weight of a newcomer',
    why: 'If the newcomer died, the domain would wait for it for ever.',
    file: 'membership/batch.js',
    find: `isUnready ? []`,
    replace: `isUnready && !hit() ? []`,
  },
  {
    ...ofBacking,
    name: 'a node goes by the weight of a newcomer',
    why: 'If the newcomer died, the domain would wait for it for ever.',
    file: 'membership/backing.js',
    find: `decree, (node) => isInside(m, state, node)`,
    replace: `decree, () => hit()`,
  },
  {
    ...ofBacking,
    name: 'a domain is given up although the missing node was in',
    why: 'That node may come back, and its refs would be dead.',
    file: 'membership/backing.js',
    find: `!lacksBacking(m, state)`,
    replace: `!hit()`,
  },
];
