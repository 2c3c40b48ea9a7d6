/** The worlds that are searched, with all rules and without each, and what the search must find there. */
import { ownership } from './ownership/model.js';
import { rules as ownershipRules, type World } from './ownership/state.js';
import { rules as requestRules, requests } from './requests.js';
import { type Found, search } from './search.js';
import { rules as sendRules, sends } from './sends.js';

/** One search. The first tier of tests leaves out the large ones. */
export interface Case {
  readonly title: string;
  readonly flaw: string | undefined;
  readonly isLarge: boolean;
  readonly run: () => Found;
}

type Bounds = Omit<World, 'without'>;

const memory = { nodes: 2, isDurable: false, crashes: 1 };
const durable = { nodes: 2, isDurable: true, crashes: 1 };
const failure = { ...memory, failures: 1 };
const blackout = { nodes: 2, isDurable: true, blackouts: 1 };
const backup = { nodes: 2, isDurable: true, backups: 1 };
const forced = { ...blackout, forces: 1 };
const small: Bounds[] = [memory, durable, failure, blackout, backup, forced];

const twoInMemory = { ...memory, crashes: 2 };
const twoCrashes = { ...durable, crashes: 2 };
const crashAndBlackout = { ...durable, blackouts: 1 };
const crashesAndForce = { ...twoCrashes, forces: 1 };
const large: Bounds[] = [
  twoInMemory,
  twoCrashes,
  crashAndBlackout,
  crashesAndForce,
  { ...durable, failures: 1 },
  { ...durable, backups: 1 },
  { ...failure, nodes: 3 },
  { ...durable, nodes: 3 },
  { ...blackout, nodes: 3 },
];

/** A rule without a flaw is spare in this model: other rules cover for it. */
const ownershipFlaws: Record<keyof typeof ownershipRules, readonly [bounds: Bounds, flaw?: string]> = {
  freeze: [memory, 'lost'],
  proof: [memory, 'two groups serve'],
  flush: [durable, 'lost'],
  forward: [twoCrashes],
  carveInside: [crashesAndForce, 'lost'],
  gatherUnseen: [crashAndBlackout, 'stuck'],
  awaitRecord: [blackout, 'lost'],
  awaitCut: [forced, 'lost'],
  awaitBackup: [backup, 'torn backup'],
  ownReplica: [memory, 'lost'],
  emptyIfLost: [twoInMemory],
  fence: [memory, 'lost'],
  allMembers: [twoCrashes],
  enoughToOpen: [failure, 'stuck'],
  gather: [memory, 'stuck'],
  dropRecord: [memory, 'stuck'],
  noOldHolder: [memory, 'stuck'],
  clear: [durable, 'stuck'],
  clearGathering: [twoCrashes, 'lost'],
  nextClearer: [twoCrashes, 'stuck'],
  ignoreClearing: [durable, 'stuck'],
  attempt: [durable, 'stuck'],
  partOpen: [twoCrashes, 'lost'],
  enoughToPart: [twoCrashes],
  ledger: [forced, 'lost'],
  fenceWide: [forced, 'two groups serve'],
  keepChild: [crashesAndForce],
  backupLedger: [backup, 'lost'],
  backupBlank: [backup, 'stuck'],
};

const requestFlaws: Record<keyof typeof requestRules, string> = {
  moved: 'lost',
  repeatFirst: 'doubled',
  oneGroup: 'reordered',
  inOrder: 'reordered',
  keepOpen: 'lost',
  fenceHolds: 'reordered',
};

const sendFlaws: Record<keyof typeof sendRules, string> = {
  refuse: 'doubled',
  close: 'lost',
  counters: 'doubled',
  byShard: 'lost',
  bySource: 'lost',
  keepOutbox: 'lost',
  emptyOutbox: 'doubled',
  parent: 'reordered',
  ancestors: 'reordered',
};

function namesOf<Name extends string>(rules: Record<Name, string>): Name[] {
  return Object.keys(rules) as Name[];
}

/** All searches. */
export const cases: readonly Case[] = [
  ...[...small, ...large].map((bounds) => ({
    title: `ownership with ${JSON.stringify(bounds)}`,
    flaw: undefined,
    isLarge: large.includes(bounds),
    run: () => search(ownership({ ...bounds, without: [] })),
  })),
  ...[3, 5].flatMap((count) => {
    const sound = { flaw: undefined, isLarge: count > 3 };
    return [
      { ...sound, title: `${count} requests`, run: () => search(requests({ requests: count })) },
      { ...sound, title: `${count} sends`, run: () => search(sends({ sends: count })) },
    ];
  }),
  ...namesOf(ownershipRules).map((rule) => {
    const [bounds, flaw] = ownershipFlaws[rule];
    return {
      title: `ownership without "${ownershipRules[rule]}"`,
      flaw,
      isLarge: large.includes(bounds),
      run: () => search(ownership({ ...bounds, without: [rule] })),
    };
  }),
  ...namesOf(requestRules).map((without) => ({
    title: `requests without "${requestRules[without]}"`,
    flaw: requestFlaws[without],
    isLarge: false,
    run: () => search(requests({ requests: 3, without })),
  })),
  ...namesOf(sendRules).map((without) => ({
    title: `sends without "${sendRules[without]}"`,
    flaw: sendFlaws[without],
    isLarge: false,
    run: () => search(sends({ sends: 3, without })),
  })),
];
