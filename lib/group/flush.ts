/**
 * The flush: how the members of a group go from one view to the next with the same multicasts delivered.
 *
 * A member that learns of a target view wedges: it sends nothing new. It reports to the target's coordinator, rank 0 of
 * the target, which view it has installed and what it has received. The coordinator waits until it has heard every
 * member of the target that could know of an earlier view, joiners of earlier targets included. Then:
 *
 * - If one of them has installed a view that others lack, those finish that view first, in the context of this target.
 * - Otherwise the cut is the most that any of them has received of each sender. If all ack vectors are equal, the
 *   coordinator installs the target at once. If not, it sends the cut, every member fetches what it lacks and says when
 *   it has all, and then the coordinator sends the install.
 *
 * A failure during the flush leads to a new configuration change and so to a new target, and the flush starts again for
 * that one.
 *
 * Invariants, each found necessary by model checking:
 * - To report for a target is a promise: the member ignores cuts and installs of earlier targets from then on.
 * - After its report, a member takes nothing from the stream of a member that the target lacks, whoever sends it. The
 *   only exception is what it fetches up to the cut of that very target.
 * - A member says `have-all` only if it has every multicast of the cut.
 * - An install counts only at members whose view is the one that the flush started from.
 */
import { doubled } from '../backoff.js';
import { sendTo, sendToAll } from './flush-sending.js';
import { type Reports, checkReport, holderOf, isNewer, participants, wasIn } from './reports.js';
import { type Node, trace } from '../state/node.js';
import type { NodeId, Seqno, ViewId } from '../ids.js';
import { assert, assertNever, must } from '../assert.js';
import { flushRepeat, flushRepeatEveryWay, flushRepeatMax, groupIdsPerConfig } from '../limits.js';
import { Malformed } from '../wire/bytes.js';
import { install } from './install.js';
import type { FlushMessage, InstallRecord, FlushReport } from '../wire/flush-messages.js';
import { holdersOf } from '../membership/roster.js';
import { updateStatus } from './output.js';
import { fetchCut } from './repair.js';
import { type Coordination, type Flush, type Group, selfIn, ViewState } from '../state/group.js';
import { freeze } from '../multicasts/stream.js';
import { assignTransfers } from './transfer.js';
import { type AgreedView, rankIn } from '../state/view.js';
import { durableInstall, holdingsOf, noteObstacle } from '../durable/resuming.js';
import { copyToReport, installFromCopies, tellHolderWait } from './copies.js';
import { loadDelay, firstReportAt } from './load-backoff.js';

/** A configuration change has made a new view of the group. That view is the target from now on. */
export function addTarget(node: Node, group: Group, view: AgreedView): void {
  group.targets.push(view);
  startFlush(node, group);
}

/** Wedges the group and reports for the latest target, if there is a target that is not installed. */
export function startFlush(node: Node, group: Group): void {
  const target = group.targets[group.targets.length - 1];
  if (!target) {
    group.flush = null;
    group.wedged = false;
    return;
  }
  if (group.current && !group.wedged) {
    if (group.replica.kind === 'present')
      trace(node, { e: 'blocked', g: group.name, v: String(group.current.view.id) });
    for (const next of group.queue) next.offset = 0;
  }
  group.wedged = true;
  group.flush = {
    target,
    cut: null,
    repeatAt: firstReportAt(node, group, target),
    repeatDelay: flushRepeat,
    coordination:
      rankIn(target, selfIn(node.self, group)) === 0 ? { reports: new Map(), cut: null, haveAll: new Set() } : null,
  };
  freezeDeparted(group, target);
  node.dirty.add(group);
  continueFlush(node, group);
}

/**
 * Freezes the streams of members that the target lacks. This happens again for every target: what was fetched for an
 * older target and still lies behind a gap goes too, because it may be above this target's cut.
 */
function freezeDeparted(group: Group, target: AgreedView): void {
  const { current } = group;
  if (!current || current.isQuiet) return;
  current.view.members.forEach((member, rank) => {
    if (rankIn(target, member) === undefined) freeze(must(current.streams[rank], 'stream'));
  });
}

/** Replaces a quiet view by one with its own data plane. Must come before anything is sent or received in the view. */
export function activateView(node: Node, group: Group): void {
  const { current, flush } = group;
  if (!current?.isQuiet) return;
  group.current = new ViewState(current.view, current.info, current.rank, node.arena);
  if (flush) freezeDeparted(group, flush.target);
}

/** Repeats what this member has to say for the current target, if it is time. */
export function continueFlush(node: Node, group: Group): void {
  const { flush } = group;
  if (!flush || node.now < flush.repeatAt) return;
  flush.repeatAt = node.now + flush.repeatDelay + loadDelay(node, flush.target);
  flush.repeatDelay = doubled(flush.repeatDelay, flushRepeatMax);
  if (holdersOf(node.domain).length > 0) updateStatus(node, group);
  if (flush.cut && !holdsCut(group)) fetchCut(node, group);
  else if (flush.cut) sayHaveAll(node, group);
  if (flush.coordination) {
    onReport(node, group, node.self, report(node, group, flush));
    repeatCut(node, group, flush.coordination);
  } else sendToCoordinator(node, group, { kind: 'report', ...report(node, group, flush) });
}

function report(node: Node, group: Group, { target, repeatDelay }: Flush): FlushReport {
  const { current, replica } = group;
  return {
    target: target.id,
    installed: current ? current.view.id : 0,
    install: group.lastInstall,
    ackVector: current ? current.streams.map((stream) => stream.received) : [],
    hasState: replica.kind === 'present',
    waitsFor: replica.kind === 'transferring' ? { donor: replica.token.donor, view: replica.token.view } : null,
    inVain: repeatDelay >= flushRepeatEveryWay,
    ...(group.durability ? { holdings: holdingsOf(node, group, group.durability) } : copyToReport(node, group)),
  };
}

/** Takes in a flush message from a node that is, or was, a member. */
export function receiveFlush(node: Node, group: Group, source: NodeId, message: FlushMessage): void {
  switch (message.kind) {
    case 'report':
      return onReport(node, group, source, message);
    case 'cut':
      return onCut(node, group, source, message);
    case 'have-all':
      return onHaveAll(node, group, source, message);
    case 'install':
      return onInstall(node, group, source, message.record);
    case 'finish':
      return onFinish(node, group, source, message);
    case 'waiting':
      if (message.target === group.flush?.target.id) noteObstacle(node, group, message.obstacle);
      return;
    default:
      return assertNever(message);
  }
}

function onReport(node: Node, group: Group, source: NodeId, message: FlushReport): void {
  const coordination = group.flush?.coordination;
  if (coordination && message.target === group.flush?.target.id) {
    checkReport(group, group.flush.target, source, message);
    if (!isNewer(coordination.reports.get(source), message)) return;
    coordination.reports.set(source, message.inVain ? { ...message, inVain: false } : message);
    coordinate(node, group);
  } else if (group.lastInstall?.target === message.target && group.current?.rank === 0) {
    sendTo(node, group, source, { kind: 'install', record: group.lastInstall }, message.inVain);
  }
}

/** At the coordinator: takes the next step that the reports allow. */
function coordinate(node: Node, group: Group): void {
  const flush = must(group.flush, 'flush');
  const coordination = must(flush.coordination, 'coordination');
  // the logs of the newest joiners count too
  if (group.durability && coordination.reports.size < flush.target.members.length) return;
  const heard: [NodeId, FlushReport][] = [];
  for (const id of participants(flush.target)) {
    const report = coordination.reports.get(id);
    if (!report) return;
    heard.push([id, report]);
  }
  const newest = heard.reduce((max, [, { installed }]) => Math.max(max, installed), 0);
  if (newest === 0) {
    // nobody has ever installed a view, so the oldest member's initial state becomes the group's
    return sendInstall(node, group, 0, [], []);
  }
  const record = must(heard.find(([, { installed }]) => installed === newest)?.[1].install, 'install record');
  const behind = heard.filter(([id, { installed }]) => installed < newest && wasIn(flush.target, id, newest));
  if (behind.length > 0) {
    // another member has installed an earlier target, which these have to finish before anything else
    const message = { kind: 'finish', target: flush.target.id, record } as const;
    for (const [id] of behind) if (id !== node.self) sendTo(node, group, id, message);
    // this node comes last, since it begins the flush anew
    if (behind.some(([id]) => id === node.self)) onFinish(node, group, node.self, message);
    return;
  }
  const survivors = heard.filter(([, { installed }]) => installed === newest);
  settleCut(node, group, flush, newest, survivors);
}

function settleCut(node: Node, group: Group, flush: Flush, base: ViewId, survivors: Reports): void {
  const coordination = must(flush.coordination, 'coordination');
  const current = must(group.current, 'the coordinator is in the base');
  assert(current.view.id === base, 'the coordinator is in the base');
  const cut = current.streams.map((_, rank) =>
    survivors.reduce((max, [, { ackVector }]) => Math.max(max, ackVector[rank] ?? 0), 0),
  );
  const allEqual = survivors.every(([, { ackVector }]) => cut.every((seqno, rank) => ackVector[rank] === seqno));
  if (allEqual) {
    sendInstall(node, group, base, cut, survivors);
    return;
  }
  if (coordination.cut) {
    if (survivors.every(([id]) => coordination.haveAll.has(id))) {
      sendInstall(node, group, base, coordination.cut.cut, survivors);
    }
    return;
  }
  coordination.cut = { base, cut };
  const holders = cut.map((seqno, rank) => holderOf(group, survivors, rank, seqno));
  const message = { kind: 'cut', target: flush.target.id, base, cut, holders } as const;
  sendToAll(node, group, flush.target, message);
  onCut(node, group, node.self, message);
}

function repeatCut(node: Node, group: Group, coordination: Coordination): void {
  const { flush } = group;
  if (!coordination.cut || !flush?.cut) return;
  const message = { kind: 'cut', target: flush.target.id, ...flush.cut } as const;
  sendToAll(node, group, flush.target, message);
  if (flush.repeatDelay < flushRepeatEveryWay) return;
  const lacking = participants(flush.target).filter((id) => !coordination.haveAll.has(id));
  for (const id of lacking) if (id !== node.self) sendTo(node, group, id, message);
}

function onCut(node: Node, group: Group, source: NodeId, message: FlushMessage & { kind: 'cut' }): void {
  const { flush, current } = group;
  if (!flush || !current || flush.cut || message.target !== flush.target.id || message.base !== current.view.id) return;
  if (source !== flush.target.members[0]?.node || message.cut.length !== current.size) return;
  if (message.holders.length !== current.size || message.holders.some((rank) => rank >= current.size)) return;
  activateView(node, group);
  flush.cut = message;
  flush.repeatDelay = flushRepeat;
  flush.repeatAt = node.now + flushRepeat + loadDelay(node, flush.target);
  must(group.current, 'current').streams.forEach((stream, rank) => {
    stream.known = Math.max(stream.known, must(message.cut[rank], 'cut'));
  });
  if (!holdsCut(group)) fetchCut(node, group);
  checkCut(node, group);
}

function holdsCut(group: Group): boolean {
  const cut = must(group.flush?.cut, 'cut').cut;
  return must(group.current, 'current').streams.every((stream, rank) => stream.received >= must(cut[rank], 'cut'));
}

/** Says `have-all` once this member holds the whole cut. To be called whenever something was received. */
export function checkCut(node: Node, group: Group): void {
  if (group.flush?.cut && holdsCut(group)) sayHaveAll(node, group);
}

function sayHaveAll(node: Node, group: Group): void {
  const flush = must(group.flush, 'flush');
  const message = { kind: 'have-all', target: flush.target.id, base: must(flush.cut, 'cut').base } as const;
  if (flush.coordination) onHaveAll(node, group, node.self, message);
  else sendToCoordinator(node, group, message);
}

function onHaveAll(node: Node, group: Group, source: NodeId, message: FlushMessage & { kind: 'have-all' }): void {
  const coordination = group.flush?.coordination;
  if (!coordination?.cut || message.target !== group.flush?.target.id || message.base !== coordination.cut.base) return;
  if (coordination.haveAll.has(source)) return;
  coordination.haveAll.add(source);
  coordinate(node, group);
}

/** Installs the target here first, which shows at which position the cut ends, and then everywhere. */
function sendInstall(node: Node, group: Group, base: ViewId, cut: readonly Seqno[], survivors: Reports): void {
  const { target, coordination } = must(group.flush, 'flush');
  const { reports } = must(coordination, 'coordination');
  const { bootstrapper, transfers } = assignTransfers(group, target, new Map(survivors));
  const isFirstView = base === 0 && Math.floor(group.id / groupIdsPerConfig) === target.id;
  const loud = bootstrapper !== null && !isFirstView;
  const planned = { target: target.id, base, cut, position: 0, time: 0, bootstrapper, loud, transfers };
  const record = (group.durability ? durableInstall : installFromCopies)(node, group, target, planned, reports);
  if (record === null) {
    if (!group.durability) return tellHolderWait(node, group);
    return sendToAll(node, group, target, { kind: 'waiting', target: target.id, obstacle: group.durability.obstacle });
  }
  const isBootstrapping = record.base === 0 && !group.durability;
  install(node, group, target, record, isBootstrapping ? 0 : null);
  sendToAll(node, group, target, { kind: 'install', record: must(group.lastInstall, 'install record') });
  startFlush(node, group);
}

function onInstall(node: Node, group: Group, source: NodeId, record: InstallRecord): void {
  const { flush } = group;
  if (!flush || record.target !== flush.target.id || source !== flush.target.members[0]?.node) return;
  if (!fits(group, flush.target, record)) return;
  install(node, group, flush.target, record, record.position);
  startFlush(node, group);
}

function onFinish(node: Node, group: Group, source: NodeId, message: FlushMessage & { kind: 'finish' }): void {
  const { flush } = group;
  if (!flush || message.target !== flush.target.id || source !== flush.target.members[0]?.node) return;
  const view = group.targets.find((target) => target.id === message.record.target);
  if (!view || !fits(group, view, message.record)) return;
  install(node, group, view, message.record, message.record.position);
  startFlush(node, group);
}

/** True if an install starts from where this member is: from its view, or, at a joiner, from none. */
function fits(group: Group, view: AgreedView, record: InstallRecord): boolean {
  const size = view.members.length;
  const ranks = [record.bootstrapper ?? 0, ...record.transfers.flatMap(({ joiner, donor }) => [joiner, donor])];
  if (ranks.some((rank) => rank >= size)) throw new Malformed(`install of ${view.id}: rank above ${size}`);
  if (group.current === null) return true;
  return group.current.view.id === record.base && group.current.size === record.cut.length;
}

function sendToCoordinator(node: Node, group: Group, message: FlushMessage): void {
  sendTo(node, group, must(must(group.flush, 'flush').target.members[0], 'coordinator').node, message);
}
