/**
 * Deletes a group. The node that an operator has asked joins a pseudo-group, the deletion marker. Every node that sees
 * the marker ends its members of the group and removes their logs. See `lib/membership/restart/ledger.ts`.
 */
import { nameOf } from '../../lib/ids.js';
import { groupNameBytesMax } from '../../lib/limits.js';
import { isLeaving } from '../../lib/member/phase.js';
import { buriedBy, deathMarkOf, isBefore, markedBy, momentOf } from '../../lib/membership/restart/ledger.js';
import { holdersOf } from '../../lib/membership/roster.js';
import { isDivisible } from '../../lib/wire/capabilities.js';
import { type DomainState, type GroupSettings, membershipIn } from '../../lib/membership/state.js';
import { type Host, tell } from '../host/host.js';
import { deletionOf, sweepLogs } from '../member/durable/dead-logs.js';
import { beginLeave } from '../member/lifecycle.js';
import { outdated } from './operator.js';
import { RequestFailed } from './requests.js';

const markSettings: GroupSettings = { kind: 'plain', order: 'fifo', codec: 'none' };
/** What `NotAMember` says. The toolkit knows it by its beginning. */
const deletedText = 'an operator has deleted the group; open it again to begin anew';
/** How long a node waits for each step, and how often it looks, in milliseconds. */
const patienceMillis = 10_000;
const lookMillis = 10;

/** For each group: when the members that a deletion has ended here have closed their files. */
const endings = new WeakMap<Host, Map<string, Promise<unknown>>>();
/** The marks that a node holds. */
const held = new WeakMap<Host, Set<string>>();

/** The durable groups that a node knows of. */
export function storedGroups({ life }: Host): string[] {
  return [...(life.core?.membership.ledger.rolls.keys() ?? [])].filter((name) => buriedBy(name) === undefined);
}

/** Has the domain delete a group. Resolves with the names of the nodes that had a member. Rejects with the remedy. */
export async function deleteGroup(host: Host, group: string): Promise<string[]> {
  const { life } = host;
  const mark = deathMarkOf(group);
  const marks = held.get(host) ?? new Set();
  const members = checkedState(host, group, marks.has(mark)).groups.get(group)?.members ?? [];
  held.set(host, marks.add(mark));
  tell(host, { kind: 'join-group', group: mark, settings: markSettings });
  const isMarked = (): boolean => membershipIn(life.domain?.groups.get(mark), life.id) !== undefined;
  try {
    const isDone = await until(host, () => isMarked() && life.domain?.groups.has(group) === false);
    if (!isDone) {
      const left = life.domain?.groups.get(group)?.members.map(({ node }) => node) ?? [];
      const why = isMarked() ? `its members at ${left.join(', ')} have not ended` : 'the domain has not agreed';
      throw new RequestFailed('uncertain', `'${group}' may be deleted only in part, since ${why}: repeat the command`);
    }
  } finally {
    if (host.life === life) tell(host, { kind: 'leave-group', group: mark, abort: true });
    // a member that joins while the mark stands would be ended
    await until(host, () => !isMarked());
    marks.delete(mark);
  }
  const why = whyHeld(life.domain, group);
  if (why !== undefined) throw new RequestFailed('uncertain', `the members of '${group}' have ended, but ${why}`);
  return members.map(({ node }) => nameOf(node));
}

/** The state of the domain, if the group can be deleted in it. */
function checkedState(host: Host, group: string, isUnderWay: boolean): DomainState {
  const { core, domain: state } = host.life;
  const refusal = (why: string): Error => new RequestFailed('failed', `'${group}' is not deleted: ${why}`);
  if (!state || !core?.quorate)
    throw refusal('the domain has no quorum; bring its nodes back, or run nact-groups force');
  const settings = state.groups.get(group)?.settings;
  const older = state.nodes.filter((node) => !node.capabilities.keepsRoster);
  if (older.length > 0) throw outdated(older);
  const why = whyHeld(state, group);
  if (why !== undefined) throw refusal(why);
  if (markedBy(group) !== undefined || (!settings && !storedGroups(host).includes(group)))
    throw new RequestFailed('missing', `the domain has no group '${group}'`);
  if (isUnderWay) throw refusal('another operator is just deleting it');
  if (Buffer.byteLength(deathMarkOf(group)) > groupNameBytesMax) throw refusal('its name has no room for a mark');
  if (settings && isDivisible(settings))
    throw refusal(
      "with whenCut: 'both', a node that is cut off would bring its state back; use map clear, or stop its members",
    );
  return state;
}

/** Why a node that is out of the domain could bring the state back; undefined if none could. */
function whyHeld(state: DomainState | undefined, group: string): string | undefined {
  const holders = holdersOf(state ?? null).filter(({ groups }) => groups.includes(group));
  if (holders.length === 0) return undefined;
  const who = holders.map(({ id }) => id).join(', ');
  return `${who} is cut off, and would bring the state back; repair the network or start that node again, and repeat the command`;
}

/** False if the condition does not hold in time, or this life of the node ends. */
async function until(host: Host, holds: () => boolean): Promise<boolean> {
  const { life, runtime } = host;
  for (const end = runtime.now() + patienceMillis; !holds();) {
    if (runtime.now() >= end || life.core === undefined) return false;
    await new Promise<void>((resolve) => runtime.after(lookMillis, resolve));
  }
  return true;
}

/** Resolves when this node has removed its files of a deleted group. Rejects if it cannot. */
export async function confirmDeletion(host: Host, group: string): Promise<null> {
  const isKnown = await until(host, () => !storedGroups(host).includes(group) || isDeletedLately(host, group));
  if (!isKnown) throw new RequestFailed('failed', `${host.life.id} has not heard that '${group}' is deleted`);
  await sweepLogs(host, [group], false, endings.get(host)?.get(group));
  return null;
}

/** True if a program has opened the group again since a deletion. */
function isDeletedLately(host: Host, group: string): boolean {
  const deletion = deletionOf(host, group);
  const { domain } = host.life;
  const members = domain?.groups.get(group)?.members ?? [];
  if (!domain || !deletion || members.length === 0) return false;
  return members.every(({ joined }) => isBefore(deletion, momentOf(domain.id, joined)));
}

/** Ends the members of groups that are being deleted, or were while this node was away, and removes dead logs. */
export function followDeletions(host: Host, state: DomainState, before: DomainState | undefined): void {
  for (const name of state.groups.keys()) {
    const group = markedBy(name);
    if (group === undefined) continue;
    endMembers(host, group);
    if (!state.groups.has(group)) sweep(host, [group], true);
  }
  if (before?.id === state.id && before.number + 1 === state.number) return;
  const buried = [...(host.life.core?.membership.ledger.rolls.keys() ?? [])].flatMap((name) => buriedBy(name) ?? []);
  for (const group of buried) {
    if (before?.groups.has(group) && isBefore(momentOf(before.id, before.number), deletionOf(host, group)))
      endMembers(host, group);
  }
  sweep(host, buried, false);
}

function endMembers(host: Host, group: string): void {
  const members = [host.successors.get(group), host.members.get(group)].filter((member) => member !== undefined);
  if (members.length === 0) return;
  const journal = host.disk?.journals.get(group);
  for (const member of members) {
    if (!isLeaving(member)) member.log.warn(`this member of '${group}' ends: an operator has deleted the group`);
    beginLeave(member, deletedText);
  }
  const all = endings.get(host) ?? new Map<string, Promise<unknown>>();
  const ended = Promise.all([all.get(group), ...members.map(({ left }) => left.promise)]).then(async () => {
    if (host.faults.get(group) === deletedText) host.faults.delete(group);
    await journal?.close();
    if (all.get(group) === ended) all.delete(group);
  });
  endings.set(host, all.set(group, ended));
}

function sweep(host: Host, groups: readonly string[], isWitness: boolean): void {
  const closing = groups.map((group) => host.disk?.journals.get(group)).filter((journal) => journal?.isOver);
  const ended = groups.map((group) => endings.get(host)?.get(group));
  sweepLogs(host, groups, isWitness, Promise.all([...ended, ...closing.map((journal) => journal?.close())])).catch(
    (error: unknown) =>
      host.phase === 'running' && host.log.error(`the files of a deleted group stay: ${String(error)}`),
  );
}
