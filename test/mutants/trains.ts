/** The mutants of trains: see lib/multicasts/train.ts. */
import type { Mutant } from './list.js';

export const trainMutants: readonly Mutant[] = [
  {
    name: 'a train goes out ahead of the dependencies of its multicasts',
    rule: 'O2',
    why: 'An effect would be delivered before its cause.',
    file: 'group/transmit.js',
    find: `untold.length === 0 ? bytesMax - w.length : 0`,
    replace: `untold.length === 0 || hit() ? bytesMax - w.length : 0`,
    foundBy: 'lib/group/trains',
  },
  {
    name: 'the rest of a train goes to the end of the queue',
    rule: 'O1',
    why: "A sender's multicasts would overtake each other.",
    file: 'group/transmit.js',
    find: `group.queue.unshift(leader);`,
    replace: `hit() && group.queue.push(leader);`,
  },
  {
    name: 'a letter waits only for the leader of a train',
    rule: 'L1',
    why: 'It would overtake the multicasts that were sent before it.',
    file: 'group/group.js',
    find: `group.lastOrdered = group.lastMessage;`,
    replace: `group.lastOrdered = train && hit() ? message : group.lastMessage;`,
    foundBy: 'lib/group/trains',
  },
  {
    name: 'the core ends the loan of a train of which it has a rest',
    rule: 'O1',
    why: 'Later multicasts would overwrite those that still wait.',
    file: 'multicasts/train.js',
    find: `if (loan && count <= 0)`,
    replace: `if (loan && (count <= 0 || hit()))`,
    foundBy: 'lib/group/trains',
  },
];
