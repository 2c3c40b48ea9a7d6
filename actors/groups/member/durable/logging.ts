/**
 * Write-ahead logging: what the core delivers to a durable member goes into its journal on the way to the mailbox. So
 * the disk does not wait for the actor, and the actor does not wait for the disk.
 */
import { loggedView, messagesOf } from '../../../../lib/durable/records.js';
import type { GroupItem } from '../../../../lib/events.js';
import { must } from '../../../../lib/assert.js';
import { hasState, isCurrent, isGone } from '../../../../lib/member-phase.js';
import { type LocalMember, schedule, tell } from '../../host/host.js';
import { append, Journal, type Disk, type JournalListener } from '../../host/wal/write-ahead-log.js';
import { takeMissed } from './catching-up.js';
import { endCheckpoints, reviewCheckpoints } from '../compaction/checkpoints.js';
import { giveUpLog, stopNode } from './failing.js';
import { takeLent } from './lending.js';
import {
  oldLogOf,
  refuseOlderCopy,
  refuseOtherHistory,
  refuseOtherVersion,
  removeOldLogs,
  survey,
} from './old-logs.js';
import { recoverFrom } from './recovering.js';
import { beginSnapshot, snapshotAtEnd, snapshotIfDue } from '../compaction/snapshots.js';
import { singlesOf } from '../../../../lib/multicasts/deliveries.js';

/** A state that comes in is synced after this many bytes, so that it does not fill the memory. */
const incomingBytesMax = 32 * 1024 * 1024;

/** Logs an item and puts it into the mailbox. */
export function logAndPut(member: LocalMember, item: GroupItem): void {
  const disk = must(member.host.disk, 'the disk of a durable member');
  let journal = disk.journals.get(member.group);
  if (isGone(member)) return;
  if (item.kind === 'survey' && item.isFirst) journal = openJournal(member, disk);
  if (!journal || journal.isOver || journal.incarnation !== member.host.incarnation) return member.mailbox.put(item);
  try {
    take(member, journal, item);
  } catch (error) {
    journal.fail(error);
    member.mailbox.put(item);
  }
}

function openJournal(member: LocalMember, { folder, journals }: Disk): Journal {
  const { host, group, mailbox } = member;
  const { incarnation } = host;
  const listener: JournalListener = {
    now: () => host.runtime.now(),
    synced({ view, position, bytes }) {
      if (host.incarnation === incarnation) tell(host, { kind: 'synced', group, view, position, bytes });
    },
    applied: () => (hasState(member) && isCurrent(member) ? member.membership.position : 0),
    published: () => reviewCheckpoints(member),
    closed: () => endCheckpoints(member, journal),
    failed(error) {
      if (host.incarnation !== incarnation) return;
      // in the mailbox, because the actor may still be busy with an earlier membership
      mailbox.put({ kind: 'task', run: () => void giveUpLog(member, error) });
      schedule(member);
    },
  };
  const journal = new Journal(folder, group, incarnation, listener, journals.get(group));
  journals.set(group, journal);
  return journal;
}

function take(member: LocalMember, journal: Journal, item: GroupItem): void {
  if (item.kind === 'view') return takeView(member, journal, item);
  if (item.kind === 'state') return takeState(member, journal, item);
  if (item.kind === 'deliveries') {
    for (const each of item.request ? singlesOf(item) : [item]) journal.write(messagesOf(each), each.payloadBytes);
    member.mailbox.put(item);
    return snapshotIfDue(member, journal);
  }
  if (item.kind === 'durable') {
    journal.durable = item.position;
    removeOldLogs(member, journal);
  } else if (item.kind === 'survey') survey(member, journal, item.domain);
  else if (item.kind === 'status') takeStatus(member, journal, item);
  else takeBeginning(member, journal, item);
  if (!isGone(member)) member.mailbox.put(item);
}

/** Takes the items that say where the state of this membership comes from. */
function takeBeginning(member: LocalMember, journal: Journal, item: GroupItem): void {
  if (item.kind === 'found') journal.atFirstView = 'snapshot';
  else if (item.kind === 'resume') {
    const old = oldLogOf(journal, item.copy);
    if (refuseOtherVersion(member, [old], 0)) return;
    journal.atFirstView = 'publish';
    recoverFrom(member, journal, journal.begin(old));
  } else if (item.kind === 'incoming') {
    if (refuseOtherHistory(member, journal, item.history) || refuseOlderCopy(member, journal, item)) return;
    append(journal.begin(), {
      kind: 'start',
      codec: member.codec.name,
      served: item.served,
      within: null,
      rules: 'current',
    });
  } else if (item.kind === 'irreplaceable') {
    const lost = [...journal.old.values()].find(
      ({ file, damage }) => damage && item.incarnations.includes(file.incarnation),
    );
    if (lost?.damage) stopNode(member, lost.damage);
  }
}

function takeView(member: LocalMember, journal: Journal, item: GroupItem & { kind: 'view' }): void {
  const view = loggedView(item.view, must(item.durable, 'the history of a durable group').history);
  const { atFirstView } = journal;
  journal.atFirstView = undefined;
  if (atFirstView !== 'snapshot') journal.write({ kind: 'view', view, isOwn: true, rules: 'current' });
  member.mailbox.put(item);
  if (atFirstView === 'publish') journal.publish(journal.draft);
  else if (atFirstView === 'snapshot') {
    const within = { view, position: view.position, time: view.time, order: 0 };
    beginSnapshot(member, journal, { served: [], within, rules: 'current' });
  }
}

/** Writes a state as it comes. It counts only when the actor has accepted it: the donor may have sent a refusal. */
function takeState(member: LocalMember, journal: Journal, item: GroupItem & { kind: 'state' }): void {
  if (takeMissed(member, journal, item) || takeLent(member, journal, item)) return;
  const draft = must(journal.draft, 'the log of an incoming state');
  append(draft, { kind: 'chunk', last: item.last, body: item.chunk });
  const run = () => {
    if (item.last && hasState(member)) journal.publish(draft);
    if (item.last || journal.draft !== draft || draft.writer.pendingBytes < incomingBytesMax) return undefined;
    return draft.writer.sync().catch((error: unknown) => void (journal.draft === draft && journal.fail(error)));
  };
  member.mailbox.put(item);
  member.mailbox.put({ kind: 'task', run });
}

/** Closes the journal when the membership is over. After a last snapshot, the end of the member closes it. */
function takeStatus(member: LocalMember, journal: Journal, { status }: GroupItem & { kind: 'status' }): void {
  if (status === 'excluded' || (status === 'left' && !snapshotAtEnd(member, journal))) void journal.close();
}
