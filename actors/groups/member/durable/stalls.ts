/**
 * Disk stalls. Every write of a durable group waits for the disks of all members (rule P2). So a member *steps out*,
 * that is, leaves the group, if its disk hangs for a `timeout`, or makes writes wait for longer than
 * `limits.behindMax`. It comes back when the disk is quick again.
 *
 * The member first tells the others that its disk stalls. Each of them tries a sync, and answers if that was quick. The
 * member steps out only after such an answer. So nobody leaves if all share the disk that hangs, or if nobody else has
 * the state.
 */
import type { NodeId } from '../../../../lib/ids.js';
import { hasState, isCurrent, isDiscarding, isGone, isJoined, isLeaving } from '../../../../lib/member-phase.js';
import { tell, type Host } from '../../host/host.js';
import type { LocalMember } from '../../host/local-member.js';
import { DiskWatch, type OpenCall } from '../../host/wal/disk-watch.js';
import type { WriteAheadLog } from '../../host/wal/write-ahead-log.js';
import { giveUpLog, othersOf } from './failing.js';

/** A disk stalls if something has waited for it this long, in milliseconds. Healthy disks need a hundredth of that. */
const stallMillis = 200;
/** A call that has much to write gets more time before it counts as hung. */
const bytesPerMilli = 8 * 1024;
/** After a process pause, the event loop needs some turns to learn that a disk call has finished. */
const pollsMin = 4;
/** Warns of a disk after this many stalls, at most once in the interval below. A single stall is normal. */
const stallsToName = 3;
const nameEveryMillis = 60_000;
const slowRemedy = 'If this repeats, give that node a faster disk, or less load';

/** A watch for the disk of this node. */
export function watchDisk(host: Host): DiskWatch {
  return new DiskWatch(host.runtime, stallOf(host) / 4, {
    poll() {
      for (const wal of host.disk?.wals.values() ?? []) poll(host, wal);
    },
    blocked(millis) {
      const text = `the disk of ${host.incarnation.id} is slow: one call has held up the process for ${Math.round(millis)} ms. ${slowRemedy}`;
      host.notes.note('warn', 'disk-blocked', text);
    },
  });
}

/** The shortest wait for its disk that can make a member step out. */
function limitOf({ options: { timeout, behindMax = Infinity } }: Host): number {
  return Math.min(timeout, behindMax);
}

function stallOf(host: Host): number {
  return Math.min(stallMillis, limitOf(host) / 2);
}

/** The WAL of a member that is in its group now. */
function walOf(member: LocalMember): WriteAheadLog | undefined {
  const { host, group } = member;
  const wal = host.disk?.wals.get(group);
  const isIn = isCurrent(member) && (isJoined(member) || isLeaving(member));
  return isIn && wal?.incarnation === host.incarnation && !wal.isOver ? wal : undefined;
}

function poll(host: Host, wal: WriteAheadLog): void {
  const member = host.members.get(wal.group);
  const call = host.disk?.watch.oldest;
  if (!member || !call || walOf(member) !== wal || !(wal.isBusy || member.transfers.outgoing.size > 0)) return;
  const now = host.runtime.now();
  const since = Math.min(call.since, wal.awaitedSince);
  const { stall } = wal;
  if (now - since < stallOf(host)) return;
  // an answer from before this member has asked may be older than the stall
  if (stall.answeredAt < since + stallOf(host)) stall.answeredAt = -Infinity;
  // after a view change the member that answered may be gone, leaving only joiners
  if (stall.answeredIn !== wal.current?.cursor.view?.id) stall.answeredAt = -Infinity;
  // if the disk is shared and has just come back, the answer may have been quicker than this member's own call
  const isAlone = stall.answeredAt > -Infinity && now - stall.answeredAt >= limitOf(host) / 4;
  const why = isAlone ? faultOf(member, wal, call, now) : undefined;
  if (why !== undefined) return stepOut(member, wal, why);
  if (now - stall.toldAt < stallOf(host)) return;
  stall.toldAt = now;
  tell(host, { kind: 'notice', group: member.group, notice: 'disk-stalls' });
  nameDisk(member, host.incarnation.id);
}

/** Why the member has to step out; undefined if it need not. */
function faultOf({ host }: LocalMember, wal: WriteAheadLog, call: OpenCall, now: number): string | undefined {
  const { timeout, behindMax = Infinity } = host.options;
  // the allowance doubles with each failed join, so that a large state reaches a slow disk in the end
  const patience = wal.current ? 1 : 2 ** wal.stall.joinsInVain;
  if (call.polls >= pollsMin && now - call.since >= timeout + (patience * call.bytes) / bytesPerMilli)
    return `the disk of ${host.incarnation.id} has not answered for ${Math.round(now - call.since)} ms`;
  if (now - wal.awaitedSince < behindMax) return undefined;
  return `the disk of ${host.incarnation.id} has been behind for ${behindMax} ms (limits.behindMax)`;
}

function stepOut(member: LocalMember, wal: WriteAheadLog, why: string): void {
  const others = othersOf(member);
  if (others.length === 0) return;
  wal.stall.joinsInVain = wal.current ? 0 : wal.stall.joinsInVain + 1;
  // the next membership waits for this WAL's pending work, so the member rejoins only when the disk is quick
  wal.later(() => awaitQuickDisk(member, wal, others));
  wal.abandon();
  giveUpLog(member, new Error(`${why}; the member comes back when the disk is quick again`));
}

/**
 * Probes the disk until it is quick. Stops early if all the other members are gone, since the group may then need this
 * log.
 */
async function awaitQuickDisk(member: LocalMember, wal: WriteAheadLog, others: readonly NodeId[]): Promise<void> {
  const { host, group } = member;
  const { runtime } = host;
  await wal.syncing;
  while (host.life.phase === 'running' && !isGone(member) && othersOf(member).some((id) => others.includes(id))) {
    const writer = wal.folder.createLog(group, wal.incarnation.number);
    const from = runtime.now();
    const millis = await writer
      .sync()
      .then(() => runtime.now() - from)
      .finally(() => writer.close());
    // a write waits for up to two syncs
    if (millis < limitOf(host) / 2) return;
    await runtime.files.sleep(Math.min(host.options.timeout, 1000));
  }
}

/** Another member says that its disk stalls. Answers if the disk of this one is quick. */
export function tryOwnDisk(member: LocalMember, stalled: NodeId): void {
  const { host, group } = member;
  const wal = walOf(member);
  nameDisk(member, stalled);
  if (!wal?.current || wal.stall.isTrying) return;
  const from = host.runtime.now();
  wal.stall.isTrying = true;
  wal.afterNextSync(() => {
    wal.stall.isTrying = false;
    const isQuick = host.runtime.now() - from < limitOf(host) / 2;
    if (isQuick && walOf(member) === wal && isJoined(member) && hasState(member) && !isDiscarding(member))
      tell(host, { kind: 'notice', group, notice: 'disk-works' });
  });
}

/** Another member says that its disk is quick. */
export function noteQuickDisk(member: LocalMember): void {
  const wal = walOf(member);
  // answers to another member's question count too, but only the first of a stall
  if (wal?.stall.answeredAt !== -Infinity) return;
  wal.stall.answeredAt = member.host.runtime.now();
  wal.stall.answeredIn = wal.current?.cursor.view?.id;
}

function nameDisk({ host, group, log }: LocalMember, node: NodeId): void {
  if (!host.disk) return;
  const { stalls } = host.disk;
  const now = host.runtime.now();
  for (const [id, { since }] of stalls) if (now - since >= nameEveryMillis) stalls.delete(id);
  const seen = stalls.get(node) ?? { count: 0, since: now, at: -Infinity };
  stalls.set(node, seen);
  // all groups of a node tell of the same stall
  if (now - seen.at < stallOf(host) / 2) return;
  seen.at = now;
  seen.count += 1;
  if (seen.count === stallsToName)
    log.warn(`the disk of ${node} is slow: writes to '${group}' wait for it. ${slowRemedy}`);
}
