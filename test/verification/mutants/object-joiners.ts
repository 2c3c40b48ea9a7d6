/** The mutants of the snapshot that a joiner gets of objects in memory. */
import type { Mutant } from './list.js';

/** They are among those of objects. */
export const joinerMutants: readonly Mutant[] = [
  {
    name: 'a donor of objects encodes all before it goes on',
    rule: 'T1',
    why: 'Calls wait for a joiner.',
    file: '../actors/sharding/shard/snapshot.js',
    find: 'isDurable || !layer.snapshot',
    replace: 'hit()',
    foundBy: 'actors/objects/joiners',
  },
  {
    name: 'a donor of objects sends its later count of commits',
    rule: 'T1',
    why: 'The joiner skips commits.',
    file: '../actors/sharding/shard/snapshot.js',
    find: 'term: { ...term }',
    replace: 'term: hit() && term',
    foundBy: 'actors/objects/joiners',
  },
  {
    name: 'a donor of objects sends its later rows',
    rule: 'T1',
    why: 'The joiner has events twice.',
    file: '../actors/sharding/shard/snapshot.js',
    find: 'layer.snapshot?.(shared, captureMap)',
    replace: 'hit() && shared',
    foundBy: 'actors/objects/joiners',
  },
];
