/** A node that was excluded goes on as a new incarnation. */
import type { NodeId } from '../../../lib/ids.js';
import { isLeaving } from '../../../lib/member-phase.js';
import type { Forced } from '../../../lib/membership/outputs.js';
import { formerNodeOf } from '../../../lib/node/node.js';
import { DomainRefused, GroupRefused, NotAMember } from '../errors/errors.js';
import type { Undelivered } from '../queues/mailbox.js';
import { failRest, noteAccepted } from '../queues/receipts.js';
import { endRequests } from '../queues/requests.js';
import type { Host } from '../host/host.js';
import type { LocalMember } from '../host/local-member.js';
import { textOf } from '../host/logging/logging.js';
import { endRemote } from '../messages/remote.js';
import { askAnew } from '../messages/requesting.js';
import { ownMulticastsOf } from '../messages/sending.js';
import { requeueUnsent } from '../member/lifecycle/unsent-multicasts.js';
import { enqueueRestarted, takeLastWords } from '../member/pipeline/arriving.js';
import { endFlushes } from '../member/answering/flushes.js';
import { advance, finish } from '../member/lifecycle/lifecycle.js';
import { endTransfers } from '../member/transfer/joiner.js';
import { conclude } from './ending.js';
import { endHost } from './leave-domain.js';
import { newIncarnation, startCore } from './starting.js';
import { inheritVotes } from './folder.js';

/** A node gives up after this many bugs within a minute, because another new incarnation would not help. */
const bugsMax = 5;

/**
 * Begins a new incarnation under the same name, with a new core. The members join their groups again and send what was
 * not sent in the old incarnation.
 */
export function restart(host: Host, why: string, forced?: Forced, isDisplaced = false): void {
  if (host.life.phase !== 'running' || (!host.options.rejoin && !forced)) {
    void conclude(
      host,
      'excluded',
      host.life.phase === 'running' ? new DomainRefused(host.options.domain, why) : undefined,
    );
    return;
  }
  const old = host.incarnation;
  const { core } = old;
  old.core = undefined;
  const groups = [core, core?.partition.component?.core].flatMap((one) => [...(one?.groups.values() ?? [])]);
  // after a bug the core may have sent multicasts without having reported it
  for (const { name, acceptedMessage } of groups) noteAccepted(ownMulticastsOf(host, name), acceptedMessage);
  old.rekeying?.close();
  const unsent = new Map<LocalMember, Undelivered>();
  for (const member of [...host.members.values()]) {
    // the core may have cancelled a leave, and the actor has not learned that yet
    if (core?.copies.has(member.group)) advance(member, { kind: 'stay' });
    takeLastWords(member, ['progress']);
    if (!isLeaving(member)) unsent.set(member, { forced: forced !== undefined, isDisplaced, ...undelivered(member) });
    takeLastWords(member);
  }
  // after a bug no change of status has closed the WALs, and a member's next one may come late
  for (const wal of host.disk?.wals.values() ?? []) void wal.close();
  endRemote(host, `this node starts anew: ${why}`);
  // the new incarnation counts its messages anew, so events of the old incarnation must not reach the new core
  host.incarnation = newIncarnation(host, forced);
  host.inbox.takeAll();
  const line = `${old.id} starts anew as ${host.incarnation.id}: ${why}`;
  // nodes that start together may need several attempts to form one domain
  if (core?.membership.complete === false) host.log.info(line);
  else
    host.log.warn(
      `${line}; refs that others hold to its actors are dead. If this repeats, check its load and its network`,
    );
  old.trace?.close();
  startCore(host, core && formerNodeOf(core, isDisplaced));
  host.incarnation.core?.effects.push({ kind: 'trace', record: { e: 'reborn', was: old.id } });
  const leaving = [...host.members.values()].filter(isLeaving);
  for (const member of [...host.members.values(), ...host.members.successors.values()]) {
    endTransfers(member, why);
    if (!member.merging) endFlushes(member, new NotAMember(member.group, why));
    if (!isLeaving(member)) beginAgain(member, old.id, unsent.get(member));
  }
  // comes last, because the end of a member makes its successor join
  for (const member of leaving) finish(member, new GroupRefused(member.group, why));
  for (const multicasts of old.multicastsByGroup.values())
    if (!host.members.get(multicasts.group)?.merging?.formerMulticasts.includes(multicasts)) failRest(multicasts, why);
  askAnew(host, old, core?.asks);
  endRequests(old.requests, why);
  inheritVotes(host);
  host.loop.wake();
}

/**
 * For a member that a subscriber spawned while the former incarnation was ending: it has no messages from that
 * incarnation.
 */
const nothingUnsent: Undelivered = { forced: false, isDisplaced: false, unsent: [], uncertain: [], dispatched: [] };

/**
 * Lets the member number its multicasts anew. `node` is the id of the former incarnation, and `unsent` what the
 * member has left there. Unless it waits for a predecessor, the member joins its group again.
 */
function beginAgain(member: LocalMember, node: NodeId, unsent = nothingUnsent): void {
  const { host, group, merging, multicasts: former } = member;
  member.multicasts = ownMulticastsOf(host, group, member.isDurable);
  member.sending.replaceHeld(requeueUnsent(member, former, node));
  if (host.members.get(group) !== member) return;
  merging?.formerMulticasts.push(former);
  enqueueRestarted(member, unsent);
  const hasRows = host.shards.routes.get(group)?.rows !== undefined;
  // if the domain was bootstrapped anew, the join first has to decide whether the WAL is still valid
  const waits = hasRows && !unsent.forced && !unsent.isDisplaced;
  advance(member, { kind: 'reincarnate', hasToMerge: merging !== undefined, waits });
}

/** The messages that a member still keeps at the end of an incarnation. Also logs what becomes of them. */
function undelivered(member: LocalMember): Omit<Undelivered, 'forced' | 'isDisplaced'> {
  const { accepted, kept, last, stable, waiting } = member.multicasts;
  noteUndelivered(member, waiting.countBetween(accepted + 1, last), accepted - stable);
  const uncertain = [...kept].filter(({ number }) => number <= accepted);
  const unsent = [...kept].slice(uncertain.length);
  const messages = (some: typeof unsent) => some.map(({ message }) => message);
  return {
    unsent: messages(unsent),
    uncertain: messages(uncertain),
    dispatched: messages(unsent.filter(({ number }) => member.multicasts.receipts.get(number) === undefined)),
  };
}

function noteUndelivered({ group, behavior, log, merging }: LocalMember, unsent: number, uncertain: number): void {
  const doubt = 'may or may not be delivered by the others';
  if (behavior.restore && !merging && unsent + uncertain > 0) {
    log.warn(`${unsent} multicasts of '${group}' were not sent, ${uncertain} ${doubt}; its 'restore' gets them`);
    return;
  }
  if (unsent > 0) log.info(`${unsent} multicasts of '${group}' were not sent: they follow in the node's new life`);
  if (uncertain === 0) return;
  log.warn(
    `${uncertain} multicasts of '${group}' ${doubt}, and are not sent again; a 'restore' function would get them`,
  );
}

/** The core has found a bug in itself. Ends this incarnation at once and begins a new one. */
export function restartAfterBug(host: Host, error: unknown): void {
  const text = textOf(error);
  host.log.error(`${host.incarnation.id} stops for a bug in the protocol: ${text}`);
  if (host.life.countBug(host.runtime.now()) >= bugsMax) {
    const why = `gave up after ${bugsMax} bugs within a minute`;
    host.log.error(`${host.incarnation.id} does not start anew: it ${why}`);
    endHost(host, new DomainRefused(host.options.domain, `${why}: ${text}`));
    return;
  }
  // nobody knows what the core did with these requests
  endRequests(host.incarnation.requests, 'a bug in the protocol');
  restart(host, 'a bug in the protocol');
}
