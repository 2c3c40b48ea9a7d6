/**
 * The state of the model in which a parent P hands one shard to a child C. Every node is meant to hold both.
 *
 * A copy of the shard is one bit: whether it has all confirmed writes. So the writes need no bound.
 * The core is taken on trust: a group has one order, and a crash changes the views of all groups at once.
 */

/** The rules that a world can do without. */
export const rules = {
  freeze: 'P applies nothing to the shard after the split',
  proof: 'a read checks after its proof that the group holds the shard',
  flush: 'a holder reports only a flushed split',
  forward: "within an epoch, P's record never goes back",
  carveInside: 'only a slot that was inside begins to gather',
  gatherUnseen: 'a slot that was inside gathers even if the placement has not seen P whole',
  awaitRecord: 'a founder waits until P is on record',
  awaitCut: "a founder waits while P's record reaches over the slot",
  awaitBackup: 'a founder waits while a backup holds its node',
  ownReplica: 'a founder without the parting fails',
  emptyIfLost: 'a founder copies no parting into an open slot with a record',
  fence: 'a gathering slot is fenced',
  allMembers: 'a slot opens only when all its members hold it',
  enoughToOpen: 'a slot opens only with as many holders as P',
  gather: 'a slot does not open at its first holder',
  dropRecord: 'a gathering slot without holders loses its record',
  noOldHolder: 'a gathering group in memory waits for no old holder',
  clear: 'a clearer deletes a stuck group',
  clearGathering: 'only a gathering slot is cleared',
  nextClearer: 'a clearer that has crashed is replaced',
  ignoreClearing: 'reports for C are ignored while it has a clearer',
  attempt: 'a report for C that was sent before `cleared` is ignored',
  partOpen: 'P drops the parting only when C is open',
  enoughToPart: 'P drops the parting only when C has as many holders',
  ledger: 'a new placement takes the groups of the ledger',
  fenceWide: 'a group that reaches over the next one is fenced',
  keepChild: 'reports for a group of the table count, even while P reaches over it',
  backupLedger: 'a backup needs a log of each group in a ledger',
  backupBlank: 'a blank log does not count for a backup',
} as const;

/** The bounds of a search. Faults that are left out do not happen. */
export interface World extends Partial<Budget> {
  readonly nodes: number;
  readonly isDurable: boolean;
  readonly without: readonly (keyof typeof rules)[];
}

/** How often each fault may still happen. */
export interface Budget {
  crashes: number;
  /** All nodes stop at once. */
  blackouts: number;
  /** A joiner of C cannot get the state for a while. */
  failures: number;
  /** An operator resumes P from a log of before the split. */
  forces: number;
  backups: number;
}

/** How far P's log has come. */
export const stages = { unknown: 0, whole: 1, parting: 2, parted: 3 };
/** The phases of C's slot. */
export const phases = { inside: 0, gathering: 1, open: 2 };
/** The subjects of reports. */
export const news = { none: 0, parent: 1, child: 2, nothing: 3, stuck: 4, cleared: 5 };
/** What a backup has of C. */
export const pins = { due: 0, absent: 1, blank: 2, stale: 3, fresh: 4 };

/** What a node loses in a crash, and the placement forgets of it. */
export const crashed = {
  isUp: false,
  hasParent: false,
  isJoined: false,
  hasChild: false,
  isAvoiding: false,
  // its one report under way (Z3)
  report: news.none,
  reported: 0,
  // what the placement says of it
  holdsParent: false,
  isMember: false,
  holdsChild: false,
  isStuck: false,
  isClearer: false,
  // its own view of the placement, which lags
  seenStage: stages.unknown,
  seenPhase: phases.inside,
  seenOrigin: 0,
  seesMember: false,
  seesClearer: false,
  seesEnough: false,
  hasMissedClearing: false,
};

/** A node. Its logs are those of the last durable views. It `isAwaited` if P4 needs it before C begins anew. */
export type Node = typeof crashed & { hasParentLog: boolean; hasChildLog: boolean; isAwaited: boolean };

const shared = {
  stage: stages.whole,
  flushedStage: stages.whole,
  isParentFresh: true,
  // names the founding from which C's state comes; 0 for none
  origin: 0,
  isChildFresh: false,
  // the placement
  recordedStage: stages.whole,
  phase: phases.inside,
  recordedOrigin: 0,
  isClearing: false,
  // the backup
  isHeld: false,
  pinnedStage: stages.unknown,
  isPinnedFresh: false,
  pinnedChild: pins.due,
  needsChildLog: false,
  isChildRestored: false,
  // only for the judge
  isWeakened: false,
  mustSurvive: false,
  isExcused: false,
};

/** One state of the model. */
export interface State {
  readonly all: typeof shared & Budget;
  readonly nodes: readonly Node[];
}

/** P is whole, and all nodes hold it. */
export function firstOf(world: World): State {
  const { crashes = 0, blackouts = 0, failures = 0, forces = 0, backups = 0 } = world;
  const holder = { ...crashed, isUp: true, hasParent: true, holdsParent: true, seenStage: stages.whole };
  const disk = { hasParentLog: world.isDurable, hasChildLog: false, isAwaited: false };
  return {
    all: { ...shared, crashes, blackouts, failures, forces, backups },
    nodes: Array.from({ length: world.nodes }, () => ({ ...holder, ...disk })),
  };
}

/** The number of nodes of which something is true. */
export function count({ nodes }: State, field: keyof Node): number {
  return nodes.reduce((sum, node) => (node[field] ? sum + 1 : sum), 0);
}

/** True if the ledger has C. */
export function isInLedger(state: State): boolean {
  return state.all.isChildRestored || count(state, 'isAwaited') > 0;
}
