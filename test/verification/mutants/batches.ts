/** The mutants of batches: see lib/multicasts/batch.ts. */
import type { Mutant } from './list.js';

export const batchMutants: readonly Mutant[] = [
  {
    name: 'a batch goes out ahead of the dependencies of its multicasts',
    rule: 'O2',
    why: 'An effect would be delivered before its cause.',
    file: 'group/transmit.js',
    find: `untold.length === 0 ? bytesMax - w.length : 0`,
    replace: `untold.length === 0 || hit() ? bytesMax - w.length : 0`,
    foundBy: 'lib/group/batches',
  },
  {
    name: 'the rest of a batch goes to the end of the queue',
    rule: 'O1',
    why: "A sender's multicasts would overtake each other.",
    file: 'group/transmit.js',
    find: `group.queue.unshift(head);`,
    replace: `hit() && group.queue.push(head);`,
  },
  {
    name: 'a point-to-point message waits only for the head of a batch',
    rule: 'L1',
    why: 'It would overtake the multicasts that were sent before it.',
    file: 'group/group.js',
    find: `group.lastOrdered = group.lastMessage;`,
    replace: `group.lastOrdered = batch && hit() ? message : group.lastMessage;`,
    foundBy: 'lib/group/batches',
  },
  {
    name: 'the core ends the loan of a batch of which it has a rest',
    rule: 'O1',
    why: 'Later multicasts would overwrite those that still wait.',
    file: 'multicasts/batch.js',
    find: `if (loan && count <= 0)`,
    replace: `if (loan && (count <= 0 || hit()))`,
    foundBy: 'lib/group/batches',
  },
  {
    name: 'a busy node holds its batches of spare replies no longer than an idle one',
    rule: 'R11',
    why: 'Under load all holders would answer nearly every call.',
    file: 'requests/serving.js',
    find: `spareReplies.length > spareBatchesFew`,
    replace: `spareReplies.length > spareBatchesFew && !hit()`,
    foundBy: 'actors/spare-replies',
  },
];
