/**
 * The ledger: who has been a member of each durable group, and up to which view. A configuration forgets a member that
 * is gone, but that member's disk may hold the only copy of a confirmed message (P4).
 *
 * Every node derives its ledger from the configuration changes, gives it to joiners, and stores it with its votes. A
 * ledger forgets its oldest entries first. So if it knows a member, it knows all members of later views.
 *
 * To delete a group, a node joins its *deletion marker*: a group whose name no program can give (P11). Each node that
 * sees the marker ends its member of the group. In a configuration with the marker and without the group, the ledger
 * replaces the group's record by a *tombstone*, which names that configuration. A log that ends before the tombstone is
 * dead, whenever its disk turns up. The marker is a group and the tombstone a record, so nodes agree on them and
 * store them like any other.
 */
import { nameOf, nodeId, type ConfigNumber, type DomainId, type ViewId } from '../../ids.js';
import { endedDomainsMax, formerMembersMax, formerMembersMin, groupsMax, ledgerEntriesMax } from '../../limits.js';
import { isDurable } from '../group-modes.js';
import { bootstrapperOf } from '../domain-ids.js';
import { membershipIn, type Config, type GroupMember } from '../configuration.js';
import { placedShard, shardMarkOf } from '../shards.js';

/** A member that is out of its group. */
export interface FormerMember extends GroupMember {
  /** The last view that had this member; 0 if that view was in another lineage of the domain. */
  readonly last: ViewId;
}

/** The past of one durable group. */
export interface GroupRecord {
  /** In the order in which they went. */
  readonly former: readonly FormerMember[];
  /** True if `former` goes back to the group's first member. */
  readonly isWhole: boolean;
  /** The configuration in which an operator gave up the disks of all members that had gone; 0 if none has. */
  readonly forcedAt: ConfigNumber;
}

/** What a node knows of the past of its domain. */
export interface Ledger {
  /** By the group's name. */
  readonly groupRecords: Map<string, GroupRecord>;
  /** Earlier lineages of the domain that nobody will bring back, oldest first. */
  ended: readonly DomainId[];
}

/** The past of a group that has none. */
export const emptyGroupRecord: GroupRecord = { former: [], isWhole: true, forcedAt: 0 };

/** A ledger that knows nothing. */
export function createLedger(): Ledger {
  return { groupRecords: new Map(), ended: [] };
}

/** True if a ledger knows nothing. */
export function isBlank({ groupRecords, ended }: Ledger): boolean {
  return groupRecords.size === 0 && ended.length === 0;
}

/** Notes the durable groups of the next configuration, the members that they have lost, and those that are deleted. */
export function followInLedger(ledger: Ledger, before: Config, config: Config): void {
  const { groupRecords } = ledger;
  for (const [name, groupRecord] of groupRecords) {
    const group = before.groups.get(name);
    const next = config.groups.get(name);
    if (group === undefined || group === next || !isDurable(group.settings)) continue;
    const gone = group.members.filter(({ node, joined }) => membershipIn(next, node)?.joined !== joined);
    const former = [...groupRecord.former, ...gone.map((member) => ({ ...member, last: group.view }))];
    groupRecords.set(name, bounded({ ...groupRecord, former }, groupRecords.size));
  }
  for (const [name, { settings }] of config.groups) {
    if (isDurable(settings) && !before.groups.has(name)) reviewShardMark(ledger, config, name);
    if (isDurable(settings) && !groupRecords.has(name) && groupRecords.size < groupsMax)
      groupRecords.set(name, emptyGroupRecord);
    const marked = markedBy(name);
    if (marked !== undefined && groupRecords.has(marked) && !config.groups.has(marked))
      addTombstone(ledger, marked, momentOf(config.id, config.number));
  }
}

/**
 * Marks the actors of a durable shard (Z1). The mark outlasts their deletion, whose last steps `authorize` still sees under
 * their name. It goes when a group that is no shard takes over such a name.
 */
function reviewShardMark({ groupRecords }: Ledger, { groups }: Config, group: string): void {
  const mark = shardMarkOf(group);
  if (mark === undefined) return;
  if (placedShard(groups, group)) {
    if (groupRecords.size < groupsMax - 1) groupRecords.set(mark, emptyGroupRecord);
  } else if (groupRecords.has(mark) && ![...groupRecords.keys()].some((name) => shardMarkOf(name) === mark))
    groupRecords.delete(mark);
}

function bounded(groupRecord: GroupRecord, groups: number): GroupRecord {
  const most = Math.max(formerMembersMin, Math.min(formerMembersMax, Math.floor(ledgerEntriesMax / groups)));
  return groupRecord.former.length <= most
    ? groupRecord
    : { ...groupRecord, former: groupRecord.former.slice(-most), isWhole: false };
}

/** All members of this view have the state on disk. So no member that went before it is ever needed again. */
export function forgetBefore({ groupRecords }: Ledger, group: string, view: ViewId): void {
  const former = groupRecords.get(group)?.former.filter(({ last }) => last >= view) ?? [];
  if (groupRecords.has(group)) groupRecords.set(group, { former, isWhole: false, forcedAt: 0 });
}

/** Prepares a ledger for another lineage, in which the numbers of this configuration's views mean nothing. */
export function closeLedger(ledger: Ledger, config: Config, isForced: boolean): void {
  followInLedger(ledger, config, { ...config, groups: new Map() });
  for (const [name, { former, isWhole }] of ledger.groupRecords) {
    ledger.groupRecords.set(name, {
      former: former.map((one) => ({ ...one, last: 0 })),
      isWhole,
      forcedAt: isForced ? 1 : 0,
    });
  }
}

/** Notes lineages that nobody will bring back. */
export function noteEnded(ledger: Ledger, ended: readonly DomainId[]): void {
  ledger.ended = [...new Set([...ledger.ended, ...ended])].slice(-endedDomainsMax);
}

/**
 * Adds what only the other ledger knows; true if there is anything. That ledger may have missed views, so its members
 * count as those of another lineage. A group record that seems whole may lack its beginning: its lineage may have
 * begun without the other's directory.
 *
 * Of a deleted group, only the ledger with the later tombstone counts. But a ledger that `isRunning` keeps its groups:
 * its domain has gone on without the deletion.
 */
export function addUnknown(ledger: Ledger, other: Ledger, isRunning = false): boolean {
  const { groupRecords } = ledger;
  noteEnded(ledger, other.ended);
  let isNews = false;
  for (const group of [...other.groupRecords.keys()].flatMap((name) => deletedGroupOf(name) ?? [])) {
    const theirs = tombstoneOf(other, group);
    const mayTake = groupRecords.has(group) ? !isRunning : groupRecords.size < groupsMax;
    if (!theirs || !mayTake || !isBefore(tombstoneOf(ledger, group), theirs)) continue;
    addTombstone(ledger, group, theirs);
    isNews = true;
  }
  for (const [name, { former, isWhole, forcedAt }] of other.groupRecords) {
    if (deletedGroupOf(name) !== undefined || isBefore(tombstoneOf(other, name), tombstoneOf(ledger, name))) continue;
    const own = groupRecords.get(name);
    if (own === undefined ? groupRecords.size >= groupsMax : !own.isWhole) continue;
    const known = own?.former ?? [];
    const unknown = former.filter(
      (one) => !known.some(({ node, joined }) => node === one.node && joined === one.joined),
    );
    if (own !== undefined && isWhole && unknown.length === 0) continue;
    const all = [...unknown.map((one) => ({ ...one, last: 0 })), ...known];
    // an operator has not given up the members that went after the force, and their views are forgotten here
    const stillForced = former.every(({ last }) => last < forcedAt) ? Math.min(forcedAt, 1) : 0;
    groupRecords.set(
      name,
      bounded({ former: all, isWhole, forcedAt: own?.forcedAt ?? stillForced }, groupRecords.size + 1),
    );
    // a mark comes only with a group, so one that has gone does not come back
    const mark = own ? undefined : shardMarkOf(name);
    if (mark !== undefined && other.groupRecords.has(mark) && groupRecords.size < groupsMax)
      groupRecords.set(mark, emptyGroupRecord);
    isNews = true;
  }
  return isNews;
}

const markStart = '~';
const tombstoneStart = '^';

/** A configuration of any lineage of the domain. */
export interface ConfigId {
  readonly bootstrapper: number;
  readonly number: ConfigNumber;
}

/** The id of a configuration or a view, comparable across lineages. */
export function momentOf(domain: DomainId, number: number): ConfigId {
  return { bootstrapper: bootstrapperOf(domain), number };
}

/** True if one configuration comes before the other. `undefined` comes before all. */
export function isBefore(one: ConfigId | undefined, other: ConfigId | undefined): boolean {
  return (
    other !== undefined &&
    (one === undefined || (one.bootstrapper - other.bootstrapper || one.number - other.number) < 0)
  );
}

/** The name of a group's deletion marker. */
export function deletionMarkerOf(group: string): string {
  return markStart + group;
}

/** The group that a deletion marker is for; undefined for the name of any other group. */
export function markedBy(name: string): string | undefined {
  return name.startsWith(markStart) ? name.slice(markStart.length) : undefined;
}

/** The group that a group record is the tombstone of; undefined for any other group record. */
export function deletedGroupOf(name: string): string | undefined {
  return name.startsWith(tombstoneStart) ? name.slice(tombstoneStart.length) : undefined;
}

/** When a group was last deleted; undefined if it never was. Of several tombstones the latest counts. */
export function tombstoneOf({ groupRecords }: Ledger, group: string): ConfigId | undefined {
  let last: ConfigId | undefined;
  for (const { node, joined } of groupRecords.get(tombstoneStart + group)?.former ?? []) {
    const moment = { bootstrapper: Number(nameOf(node)), number: joined };
    if (isBefore(last, moment)) last = moment;
  }
  return last;
}

/** Forgets the past of a group, and notes when it was deleted. */
function addTombstone({ groupRecords }: Ledger, group: string, { bootstrapper, number }: ConfigId): void {
  // the bootstrapper stands as a name, so that nobody looks for a log of that incarnation
  const former = [{ node: nodeId(String(bootstrapper), 1), joined: number, last: 0 }];
  groupRecords.delete(group);
  groupRecords.set(tombstoneStart + group, { former, isWhole: true, forcedAt: 0 });
}
