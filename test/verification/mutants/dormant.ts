/** The mutants of dormant shards. */
import type { Mutant } from './list.js';

/** They are among those of rows. */
export const dormantMutants: readonly Mutant[] = [
  {
    name: 'a shard with work stays dormant',
    rule: 'Z12',
    why: 'Its timers wait for a call.',
    file: '../actors/sharding/serving/terms.js',
    find: '!layer?.isBlank?.(shared)',
    replace: '!hit()',
    foundBy: 'actors/objects/dormant',
    title: 'timers, inboxes',
  },
  {
    name: 'no shard is dormant',
    rule: 'Z12',
    why: 'Each empty shard costs a coordinator.',
    file: '../actors/sharding/serving/terms.js',
    find: '!layer?.isBlank?.(shared)',
    replace: 'hit()',
    foundBy: 'actors/objects/dormant',
    title: 'a message begins',
  },
  {
    name: 'a message leaves its shard dormant',
    rule: 'Z12',
    why: 'A send waits for a call.',
    file: '../actors/sharding/serving/terms.js',
    find: '!this.isDormant(offset)',
    replace: 'hit()',
    foundBy: 'actors/objects/dormant',
    title: 'a message begins',
  },
  {
    name: 'a conversion opens the rows of a dormant shard',
    rule: 'Z12',
    why: 'Each empty shard costs its tables.',
    file: '../actors/objects/rows/stored/store.js',
    find: 'states.size === 0',
    replace: '!hit()',
    foundBy: 'actors/objects/dormant',
    title: 'only a shard in use',
  },
];
