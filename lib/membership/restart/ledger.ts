/**
 * The ledger: who has been a member of each durable group, and up to which view. A configuration forgets a member that is
 * gone, but that member's disk may hold the only copy of a confirmed message (P4).
 *
 * Every node derives its ledger from the configuration changes, gives it to joiners, and stores it with its votes. A ledger
 * forgets its oldest entries first. So if it knows a member, it knows all members of later views.
 *
 * To delete a group, a node joins its *deletion marker*: a group whose name no program can give (P11). Each node that sees
 * the marker ends its member of the group. In a configuration with the marker and without the group, the ledger replaces
 * the group's record by a *tombstone*, which names that configuration. A log that ends before the tombstone is dead,
 * whenever its disk turns up. The marker is a group and the tombstone a record, so all releases pass them on and store them.
 */
import { nameOf, nodeId, type DecreeNumber, type DomainId, type ViewId } from '../../ids.js';
import { endedDomainsMax, formerMembersMax, formerMembersMin, groupsMax, ledgerEntriesMax } from '../../limits.js';
import { isDurable } from '../../wire/capabilities.js';
import { founderOf } from '../domain-ids.js';
import { membershipIn, type DomainState, type GroupMember } from '../state.js';

/** A member that is out of its group. */
export interface FormerMember extends GroupMember {
  /** The last view that had this member; 0 if that view was in another founding of the domain. */
  readonly last: ViewId;
}

/** The past of one durable group. */
export interface Roll {
  /** In the order in which they went. */
  readonly former: readonly FormerMember[];
  /** True if `former` goes back to the group's first member. */
  readonly isWhole: boolean;
  /** The state in which an operator gave up the disks of all members that had gone; 0 if none has. */
  readonly forcedAt: DecreeNumber;
}

/** What a node knows of the past of its domain. */
export interface Ledger {
  /** By the group's name. */
  readonly rolls: Map<string, Roll>;
  /** Earlier foundings of the domain that nobody will bring back, oldest first. */
  ended: readonly DomainId[];
}

/** The past of a group that has none. */
export const emptyRoll: Roll = { former: [], isWhole: true, forcedAt: 0 };

/** A ledger that knows nothing. */
export function createLedger(): Ledger {
  return { rolls: new Map(), ended: [] };
}

/** True if a ledger knows nothing. */
export function isBlank({ rolls, ended }: Ledger): boolean {
  return rolls.size === 0 && ended.length === 0;
}

/** Notes the durable groups of the next state, the members that they have lost, and those that are deleted. */
export function followInLedger(ledger: Ledger, before: DomainState, state: DomainState): void {
  const { rolls } = ledger;
  for (const [name, roll] of rolls) {
    const group = before.groups.get(name);
    const next = state.groups.get(name);
    if (group === undefined || group === next || !isDurable(group.settings)) continue;
    const gone = group.members.filter(({ node, joined }) => membershipIn(next, node)?.joined !== joined);
    const former = [...roll.former, ...gone.map((member) => ({ ...member, last: group.view }))];
    rolls.set(name, bounded({ ...roll, former }, rolls.size));
  }
  for (const [name, { settings }] of state.groups) {
    if (isDurable(settings) && !rolls.has(name) && rolls.size < groupsMax) rolls.set(name, emptyRoll);
    const marked = markedBy(name);
    if (marked !== undefined && rolls.has(marked) && !state.groups.has(marked))
      bury(ledger, marked, momentOf(state.id, state.number));
  }
}

function bounded(roll: Roll, groups: number): Roll {
  const most = Math.max(formerMembersMin, Math.min(formerMembersMax, Math.floor(ledgerEntriesMax / groups)));
  return roll.former.length <= most ? roll : { ...roll, former: roll.former.slice(-most), isWhole: false };
}

/** All members of this view have the state on disk. So no member that went before it is ever needed again. */
export function forgetBefore({ rolls }: Ledger, group: string, view: ViewId): void {
  const former = rolls.get(group)?.former.filter(({ last }) => last >= view) ?? [];
  if (rolls.has(group)) rolls.set(group, { former, isWhole: false, forcedAt: 0 });
}

/** Prepares a ledger for another founding, in which the numbers of this state's views mean nothing. */
export function closeLedger(ledger: Ledger, state: DomainState, isForced: boolean): void {
  followInLedger(ledger, state, { ...state, groups: new Map() });
  for (const [name, { former, isWhole }] of ledger.rolls) {
    ledger.rolls.set(name, { former: former.map((one) => ({ ...one, last: 0 })), isWhole, forcedAt: isForced ? 1 : 0 });
  }
}

/** Notes foundings that nobody will bring back. */
export function noteEnded(ledger: Ledger, ended: readonly DomainId[]): void {
  ledger.ended = [...new Set([...ledger.ended, ...ended])].slice(-endedDomainsMax);
}

/**
 * Adds what only the other ledger knows; true if there is anything. That ledger may have missed views, so its members
 * count as those of another founding. A roll that seems whole may lack its beginning: release 0.1.0 passes on no ledger.
 *
 * Of a deleted group, only the ledger with the later tombstone counts. But a ledger that `isRunning` keeps its groups: its
 * domain has gone on without the deletion.
 */
export function addUnknown(ledger: Ledger, other: Ledger, isRunning = false): boolean {
  const { rolls } = ledger;
  noteEnded(ledger, other.ended);
  let isNews = false;
  for (const group of [...other.rolls.keys()].flatMap((name) => buriedBy(name) ?? [])) {
    const theirs = tombstoneOf(other, group);
    const mayTake = rolls.has(group) ? !isRunning : rolls.size < groupsMax;
    if (!theirs || !mayTake || !isBefore(tombstoneOf(ledger, group), theirs)) continue;
    bury(ledger, group, theirs);
    isNews = true;
  }
  for (const [name, { former, isWhole, forcedAt }] of other.rolls) {
    if (buriedBy(name) !== undefined || isBefore(tombstoneOf(other, name), tombstoneOf(ledger, name))) continue;
    const own = rolls.get(name);
    if (own === undefined ? rolls.size >= groupsMax : !own.isWhole) continue;
    const known = own?.former ?? [];
    const unknown = former.filter(
      (one) => !known.some(({ node, joined }) => node === one.node && joined === one.joined),
    );
    if (own !== undefined && isWhole && unknown.length === 0) continue;
    const all = [...unknown.map((one) => ({ ...one, last: 0 })), ...known];
    // an operator has not given up the members that went after the force, and their views are forgotten here
    const stillForced = former.every(({ last }) => last < forcedAt) ? Math.min(forcedAt, 1) : 0;
    rolls.set(name, bounded({ former: all, isWhole, forcedAt: own?.forcedAt ?? stillForced }, rolls.size + 1));
    isNews = true;
  }
  return isNews;
}

const markStart = '~';
const tombstoneStart = '^';

/** A state of any founding of the domain. */
export interface Moment {
  readonly founder: number;
  readonly number: DecreeNumber;
}

/** The moment of a state or a view. */
export function momentOf(domain: DomainId, number: number): Moment {
  return { founder: founderOf(domain), number };
}

/** True if one moment comes before the other. No moment comes before all. */
export function isBefore(one: Moment | undefined, other: Moment | undefined): boolean {
  return other !== undefined && (one === undefined || (one.founder - other.founder || one.number - other.number) < 0);
}

/** The name of a group's death mark. */
export function deathMarkOf(group: string): string {
  return markStart + group;
}

/** The group that a death mark is for; undefined for the name of any other group. */
export function markedBy(name: string): string | undefined {
  return name.startsWith(markStart) ? name.slice(markStart.length) : undefined;
}

/** The group that a roll is the tombstone of; undefined for any other roll. */
export function buriedBy(name: string): string | undefined {
  return name.startsWith(tombstoneStart) ? name.slice(tombstoneStart.length) : undefined;
}

/** When a group was last deleted; undefined if it never was. An earlier release may have joined several tombstones. */
export function tombstoneOf({ rolls }: Ledger, group: string): Moment | undefined {
  let last: Moment | undefined;
  for (const { node, joined } of rolls.get(tombstoneStart + group)?.former ?? []) {
    const moment = { founder: Number(nameOf(node)), number: joined };
    if (isBefore(last, moment)) last = moment;
  }
  return last;
}

/** Forgets the past of a group, and notes when it was deleted. */
function bury({ rolls }: Ledger, group: string, { founder, number }: Moment): void {
  // the founder stands as a name, so that nobody looks for a log of that life
  const former = [{ node: nodeId(String(founder), 1), joined: number, last: 0 }];
  rolls.delete(group);
  rolls.set(tombstoneStart + group, { former, isWhole: true, forcedAt: 0 });
}
