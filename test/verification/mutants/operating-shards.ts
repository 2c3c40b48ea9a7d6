/** The mutants of sequencers' turns and of the ledger's marks: see Z1 and Z9 in docs/internals/protocol.md. */
import type { Mutant } from './list.js';

/** `npm run verify -- mutants sharding/turns operating/packed` tries them. */
export const operatingShardMutants: readonly Mutant[] = [
  {
    name: 'all types get the same turn',
    rule: 'Z9',
    why: 'One holder coordinates all types.',
    file: 'membership/sequencers.js',
    find: 'turns.set(name, free);',
    replace: 'turns.set(name, hit() ? 0 : free);',
    foundBy: 'actors/sharding/turns',
    title: 'six names',
  },
  {
    name: 'the switch gives older shards a turn',
    rule: 'Z9',
    why: 'Their coordinators move away from their sequencers.',
    file: 'membership/sequencers.js',
    find: 'older.has(name)',
    replace: '(older.has(name) && !hit())',
    foundBy: 'actors/sharding/turns',
    title: 'the switch moves',
  },
  {
    name: 'the ledger marks no shards',
    rule: 'Z1',
    why: 'Another group takes the name of stored objects.',
    file: 'membership/restart/ledger.js',
    find: 'groupRecords.size < groupsMax - 1',
    replace: '!hit()',
    foundBy: 'actors/operating/packed',
    title: 'one stored group',
  },
  {
    name: 'the mark of deleted shards stays',
    rule: 'Z1',
    why: "A user's group with such a name is deleted as a shard.",
    file: 'membership/restart/ledger.js',
    find: 'groupRecords.delete(mark);',
    replace: 'hit();',
    foundBy: 'actors/operating/packed',
    title: 'one stored group',
  },
];
