/**
 * Deletes a group. The node that an operator has asked joins a pseudo-group, the deletion marker. Every node that sees
 * the marker ends its members of the group and removes their logs. See `lib/membership/restart/ledger.ts`.
 */
import { nameOf } from '../../../lib/ids.js';
import { groupNameBytesMax } from '../../../lib/limits.js';
import { isLeaving } from '../../../lib/member-phase.js';
import {
  deletedGroupOf,
  deletionMarkerOf,
  isBefore,
  markedBy,
  momentOf,
} from '../../../lib/membership/restart/ledger.js';
import { holdersOf } from '../../../lib/membership/roster.js';
import { isPartitionable } from '../../../lib/membership/group-modes.js';
import { type Config, type GroupSettings, membershipIn } from '../../../lib/membership/configuration.js';
import { isShardMark } from '../../../lib/membership/shards.js';
import { sleep } from '../host/runtime/sleep.js';
import { type Host, tell } from '../host/host.js';
import { deletionOf, sweepLogs } from '../member/durable/dead-logs.js';
import { beginLeave } from '../member/lifecycle/lifecycle.js';
import { RequestFailed } from './requests.js';
import { Deletions } from './deletions.js';

const markerSettings: GroupSettings = { kind: 'plain', order: 'fifo', codec: 'none' };
/** What `NotAMember` says. The toolkit recognizes it by its prefix. */
const deletedText = 'an operator has deleted the group; open it again to begin anew';
/** How long a node waits for each step, and how often it polls, in milliseconds. */
const patienceMillis = 10_000;
const pollMillis = 10;

/** The durable groups that a node knows of. */
export function storedGroups({ incarnation }: Host): string[] {
  return [...(incarnation.core?.membership.ledger.groupRecords.keys() ?? [])].filter(
    (name) => deletedGroupOf(name) === undefined,
  );
}

/** The entries of the ledger, the record of durable groups, that say which of these groups are shards. */
export function shardMarks({ incarnation }: Host): string[] {
  return [...(incarnation.core?.membership.ledger.groupRecords.keys() ?? [])].filter(isShardMark);
}

/** True while a group is being deleted, and for a durable one until it has a member again. */
export function isDeleted(host: Host, group: string): boolean {
  const { core } = host.incarnation;
  if (core?.domain?.groups.has(deletionMarkerOf(group))) return true;
  return deletionOf(host, group) !== undefined && !core?.membership.ledger.groupRecords.has(group);
}

/** Has the domain delete a group. Resolves with the names of the nodes that had a member. An error names the remedy. */
export async function deleteGroup(host: Host, group: string): Promise<string[]> {
  const { incarnation } = host;
  const marker = deletionMarkerOf(group);
  const { markers } = host.extensions.get(Deletions);
  const members = checkedConfig(host, group, markers.has(marker)).groups.get(group)?.members ?? [];
  markers.add(marker);
  tell(host, { kind: 'join-group', group: marker, settings: markerSettings });
  const isMarked = (): boolean => membershipIn(incarnation.domain?.groups.get(marker), incarnation.id) !== undefined;
  try {
    const isDone = await until(host, () => isMarked() && incarnation.domain?.groups.has(group) === false);
    if (!isDone) {
      const left = incarnation.domain?.groups.get(group)?.members.map(({ node }) => node) ?? [];
      const why = isMarked() ? `its members at ${left.join(', ')} have not ended` : 'the domain has not agreed';
      throw new RequestFailed('uncertain', `'${group}' may be deleted only in part, since ${why}: repeat the command`);
    }
  } finally {
    if (host.incarnation === incarnation) tell(host, { kind: 'leave-group', group: marker, abort: true });
    // a member that joins while the marker exists would be ended
    await until(host, () => !isMarked());
    markers.delete(marker);
  }
  const why = whyHeld(incarnation.domain, group);
  if (why !== undefined) throw new RequestFailed('uncertain', `the members of '${group}' have ended, but ${why}`);
  return members.map(({ node }) => nameOf(node));
}

/** The configuration, if the group can be deleted in it. */
function checkedConfig(host: Host, group: string, isUnderWay: boolean): Config {
  const { core, domain: config } = host.incarnation;
  const refusal = (why: string): Error => new RequestFailed('failed', `'${group}' is not deleted: ${why}`);
  if (!config || !core?.quorate)
    throw refusal('the domain has no quorum; bring its nodes back, or run nact-groups force');
  const settings = config.groups.get(group)?.settings;
  const why = whyHeld(config, group);
  if (why !== undefined) throw refusal(why);
  if (markedBy(group) !== undefined || (!settings && !storedGroups(host).includes(group)))
    throw new RequestFailed('missing', `the domain has no group '${group}'`);
  if (isUnderWay) throw refusal('another operator is just deleting it');
  if (Buffer.byteLength(deletionMarkerOf(group)) > groupNameBytesMax) throw refusal('its name has no room for a mark');
  if (settings && isPartitionable(settings))
    throw refusal(
      "with whenCut: 'both', a node that is cut off would bring its state back; use map clear, or stop its members",
    );
  return config;
}

/** Why a node that is out of the domain could bring the state back; undefined if none could. */
function whyHeld(config: Config | undefined, group: string): string | undefined {
  const holders = holdersOf(config ?? null).filter(({ groups }) => groups.includes(group));
  if (holders.length === 0) return undefined;
  const who = holders.map(({ id }) => id).join(', ');
  return `${who} is cut off, and would bring the state back; repair the network or start that node again, and repeat the command`;
}

/** False if the condition does not hold in time, or this incarnation of the node ends. */
async function until(host: Host, holds: () => boolean): Promise<boolean> {
  const { incarnation, runtime } = host;
  for (const end = runtime.now() + patienceMillis; !holds();) {
    if (runtime.now() >= end || incarnation.core === undefined) return false;
    await sleep(runtime, pollMillis);
  }
  return true;
}

/** Resolves when this node has removed its files of a deleted group. Rejects if it cannot. */
export async function confirmDeletion(host: Host, group: string): Promise<null> {
  const isKnown = await until(host, () => !storedGroups(host).includes(group) || isDeletedLately(host, group));
  if (!isKnown) throw new RequestFailed('failed', `${host.incarnation.id} has not heard that '${group}' is deleted`);
  await host.extensions.get(Deletions).untilTidied(group);
  await sweepLogs(host, [group]);
  return null;
}

/** True if a program has opened the group again since a deletion. */
function isDeletedLately(host: Host, group: string): boolean {
  const deletion = deletionOf(host, group);
  const { domain } = host.incarnation;
  const members = domain?.groups.get(group)?.members ?? [];
  if (!domain || !deletion || members.length === 0) return false;
  return members.every(({ joined }) => isBefore(deletion, momentOf(domain.id, joined)));
}

/** Ends the members of groups that are being deleted, or were while this node was away, and removes their logs. */
export function followDeletions(host: Host, config: Config, before: Config | undefined): void {
  for (const name of config.groups.keys()) {
    const group = markedBy(name);
    if (group === undefined) continue;
    endMembers(host, group);
    if (!config.groups.has(group)) sweep(host, [group], true);
  }
  if (before?.id === config.id && before.number + 1 === config.number) return;
  const buried = [...(host.incarnation.core?.membership.ledger.groupRecords.keys() ?? [])].flatMap(
    (name) => deletedGroupOf(name) ?? [],
  );
  for (const group of buried) {
    if (before?.groups.has(group) && isBefore(momentOf(before.id, before.number), deletionOf(host, group)))
      endMembers(host, group);
  }
  sweep(host, buried, false);
}

function endMembers(host: Host, group: string): void {
  const wal = host.disk?.wals.get(group);
  for (const member of [host.members.successors.get(group), host.members.get(group)]) {
    if (!member) continue;
    if (!isLeaving(member)) member.log.warn(`this member of '${group}' ends: an operator has deleted the group`);
    host.members.forget(group);
    beginLeave(member, deletedText);
    const ended = member.life.left.promise.then(() => host.members.incidents.withdrawFault(group, deletedText));
    if (wal) tidy(host, [group], () => ended.then(() => wal.close()));
  }
}

/**
 * Removes the logs of deleted groups. Sweeps run one at a time, and closing a WAL may need one, so it waits for the
 * WALs first.
 */
function sweep(host: Host, groups: readonly string[], isWitness: boolean): void {
  for (const group of groups) {
    const wal = host.disk?.wals.get(group);
    if (wal?.isOver) tidy(host, [group], () => wal.close());
  }
  tidy(host, groups, () => sweepLogs(host, groups, isWitness));
}

function tidy(host: Host, groups: readonly string[], step: () => Promise<void>): void {
  const failed = (error: unknown) =>
    host.life.phase === 'running' &&
    host.log.error(`the files of a deleted group stay: ${String(error)}; mend that, and delete it again`);
  host.extensions.get(Deletions).tidy(groups, step, failed);
}
