/**
 * Write-ahead logging: what the core delivers to a durable member goes into its write-ahead log (WAL) on the way to the
 * mailbox. So the disk does not wait for the actor, and the actor does not wait for the disk.
 */
import { must } from '../../../../lib/assert.js';
import { loggedView, messagesOf } from '../../../../lib/durable/records.js';
import type { GroupItem } from '../../../../lib/events.js';
import { hasState, isCurrent, isGone } from '../../../../lib/member-phase.js';
import { singlesOf } from '../../../../lib/multicasts/deliveries.js';
import { tell } from '../../host/host.js';
import { type LocalMember, schedule } from '../../host/local-member.js';
import { append, WriteAheadLog, type Disk, type WalListener } from '../../host/wal/write-ahead-log.js';
import { endCheckpoints, reviewCheckpoints } from '../compaction/checkpoints.js';
import { beginSnapshot, snapshotAtEnd, snapshotIfDue } from '../compaction/snapshots.js';
import { takeMissed } from './catching-up.js';
import { giveUpLog, stopNode } from './failing.js';
import {
  oldLogOf,
  refuseOlderCopy,
  refuseOtherHistory,
  refuseOtherVersion,
  removeOldLogs,
  survey,
} from './old-logs.js';
import { recoverFrom } from './recovering.js';
import { takeLent } from './row-transfer.js';

/** A state that comes in is synced after this many bytes, so that it does not fill the memory. */
const incomingBytesMax = 32 * 1024 * 1024;

/** Logs an item and puts it into the mailbox. */
export function logAndPut(member: LocalMember, item: GroupItem): void {
  const disk = must(member.host.disk, 'the disk of a durable member');
  let wal = disk.wals.get(member.group);
  if (isGone(member)) return;
  if (item.kind === 'survey' && item.isFirst) wal = openWal(member, disk);
  if (!wal || wal.isOver || wal.incarnation !== member.host.incarnation) return member.mailbox.put(item);
  try {
    take(member, wal, item);
  } catch (error) {
    wal.fail(error);
    member.mailbox.put(item);
  }
}

function openWal(member: LocalMember, { folder, wals }: Disk): WriteAheadLog {
  const { host, group, mailbox } = member;
  const { incarnation } = host;
  const listener: WalListener = {
    now: () => host.runtime.now(),
    synced({ view, position, bytes }) {
      if (host.incarnation === incarnation) tell(host, { kind: 'synced', group, view, position, bytes });
    },
    applied: () => (hasState(member) && isCurrent(member) ? member.replica.position : 0),
    published: () => reviewCheckpoints(member),
    closed: () => endCheckpoints(member, wal),
    failed(error) {
      if (host.incarnation !== incarnation) return;
      // in the mailbox, because the actor may still be busy with an earlier membership
      mailbox.put({ kind: 'task', run: () => void giveUpLog(member, error) });
      schedule(member);
    },
  };
  const wal = new WriteAheadLog(folder, group, incarnation, listener, wals.get(group));
  wals.set(group, wal);
  return wal;
}

function take(member: LocalMember, wal: WriteAheadLog, item: GroupItem): void {
  if (item.kind === 'view') return takeView(member, wal, item);
  if (item.kind === 'state') return takeState(member, wal, item);
  if (item.kind === 'deliveries') {
    for (const each of item.request ? singlesOf(item) : [item]) wal.write(messagesOf(each), each.payloadBytes);
    member.mailbox.put(item);
    return snapshotIfDue(member, wal);
  }
  if (item.kind === 'durable') {
    wal.durable = item.position;
    removeOldLogs(member, wal);
  } else if (item.kind === 'survey') survey(member, wal, item.domain);
  else if (item.kind === 'status') takeStatus(member, wal, item);
  else takeBeginning(member, wal, item);
  if (!isGone(member)) member.mailbox.put(item);
}

/** Takes the items that say where the state of this membership comes from. */
function takeBeginning(member: LocalMember, wal: WriteAheadLog, item: GroupItem): void {
  if (item.kind === 'found') wal.atFirstView = 'snapshot';
  else if (item.kind === 'resume') {
    const old = oldLogOf(wal, item.copy);
    if (refuseOtherVersion(member, [old], 0)) return;
    wal.atFirstView = 'publish';
    recoverFrom(member, wal, wal.begin(old));
  } else if (item.kind === 'incoming') {
    if (refuseOtherHistory(member, wal, item.history) || refuseOlderCopy(member, wal, item)) return;
    append(wal.begin(), {
      kind: 'start',
      codec: member.codec.name,
      served: item.served,
      within: null,
      rules: 'current',
    });
  } else if (item.kind === 'irreplaceable') {
    const lost = [...wal.old.values()].find(
      ({ file, damage }) => damage && item.incarnations.includes(file.incarnation),
    );
    if (lost?.damage) stopNode(member, lost.damage);
  }
}

function takeView(member: LocalMember, wal: WriteAheadLog, item: GroupItem & { kind: 'view' }): void {
  const view = loggedView(item.view, must(item.durable, 'the history of a durable group').history);
  const { atFirstView } = wal;
  wal.atFirstView = undefined;
  if (atFirstView !== 'snapshot') wal.write({ kind: 'view', view, isOwn: true, rules: 'current' });
  member.mailbox.put(item);
  if (atFirstView === 'publish') wal.publish(wal.draft);
  else if (atFirstView === 'snapshot') {
    const within = { view, position: view.position, time: view.time, order: 0 };
    beginSnapshot(member, wal, { served: [], within, rules: 'current' });
  }
}

/**
 * Logs a transferred state chunk by chunk. The log is published only once the actor has accepted the state: the donor
 * may have sent a refusal instead.
 */
function takeState(member: LocalMember, wal: WriteAheadLog, item: GroupItem & { kind: 'state' }): void {
  if (takeMissed(member, wal, item) || takeLent(member, wal, item)) return;
  const draft = must(wal.draft, 'the log of an incoming state');
  append(draft, { kind: 'chunk', last: item.last, body: item.chunk });
  const run = () => {
    if (item.last && hasState(member)) wal.publish(draft);
    if (item.last || wal.draft !== draft || draft.writer.pendingBytes < incomingBytesMax) return undefined;
    return draft.writer.sync().catch((error: unknown) => void (wal.draft === draft && wal.fail(error)));
  };
  member.mailbox.put(item);
  member.mailbox.put({ kind: 'task', run });
}

/** Closes the WAL when the membership is over. If a last snapshot is due, the member's clean-up closes it instead. */
function takeStatus(member: LocalMember, wal: WriteAheadLog, { status }: GroupItem & { kind: 'status' }): void {
  if (status === 'excluded' || (status === 'left' && !snapshotAtEnd(member, wal))) void wal.close();
}
