/** The mutants of reads, backups and lost shards beside transactions. */
import type { Mutant } from './list.js';

const reads = { rule: 'Y8', foundBy: 'actors/objects/atomic/reads' };
const stale = { ...reads, why: 'It misses a confirmed transaction.', title: 'each kind of read' };
const operating = { foundBy: 'actors/objects/atomic/operating' };

/** They are among those of objects. */
export const atomicReadMutants: readonly Mutant[] = [
  {
    name: 'a read of a caller in a transaction gives its stored state',
    rule: 'Y3',
    why: 'It misses the changes of its own transaction.',
    foundBy: 'actors/objects/atomic/commits',
    title: 'a read of a waiting caller',
    file: '../actors/objects/atomic/atomic-calls.js',
    find: 'waiting.includes(addressOf(client.kind.name, key))',
    replace: '!hit()',
  },
  {
    name: 'a transaction may dispatch to an object',
    rule: 'Y3',
    why: 'The message outlasts a rollback.',
    foundBy: 'actors/objects/atomic/commits',
    title: 'a message that no rollback',
    file: '../actors/objects/calls/stub.js',
    find: '!Array.isArray(message)',
    replace: 'hit()',
  },
  {
    name: 'a leased read of an object does not wait for the disks',
    rule: 'Z13',
    why: 'A power loss takes back what it has seen.',
    foundBy: 'actors/objects/watching',
    title: 'no power loss takes back',
    file: '../actors/sharding/node/routes.js',
    find: '!member.isDurable ||',
    replace: 'hit() ||',
  },
  {
    ...stale,
    name: 'a local read ignores the intents of a transaction',
    file: '../actors/sharding/node/routes.js',
    find: 'mayLag(this.sharding.settings, part, key)',
    replace: '!hit()',
  },
  {
    ...stale,
    name: 'a fetched read ignores the intents of a transaction',
    file: '../actors/sharding/node/routes.js',
    find: 'lagging === undefined || isCaughtUp',
    replace: 'hit()',
  },
  {
    ...stale,
    name: 'a new watcher ignores the intents of a transaction',
    file: '../actors/sharding/serving/watching.js',
    find: '!lags && !earlier',
    replace: 'hit()',
  },
  {
    ...reads,
    name: 'a read waits for the method of a transaction',
    why: 'A transaction that counts waits for itself.',
    file: '../actors/objects/atomic/reading.js',
    find: 'isRunning === true',
    replace: 'isRunning === true && !hit()',
    title: 'transactions count',
  },
  {
    name: 'a held node tells the outcome of a transaction',
    rule: 'Y9',
    why: 'A backup has an effect without its decision.',
    file: '../actors/sharding/serving/services.js',
    find: 'if (waiting)',
    replace: 'if (waiting && !hit())',
    foundBy: 'actors/objects/atomic/backup',
    title: 'the participants pin late',
  },
  {
    ...operating,
    name: 'a full outbox refuses the sends of a transaction',
    rule: 'Y4',
    why: 'Each new term of the participant ends at the same commit.',
    file: '../actors/sharding/shard/context.js',
    find: '.passesLimits = true',
    replace: '.passesLimits = !hit()',
    title: 'decided sends',
  },
  {
    ...operating,
    name: 'an empty root is sure of the abort of a transaction',
    rule: 'Y5',
    why: 'Nobody learns that only a part may have committed.',
    file: '../actors/objects/atomic/transactions.js',
    find: 'term.isFirstEpoch',
    replace: '!hit()',
    title: 'giving up a lost root',
  },
];
