/**
 * Log replay: the actor recovers its state from a write-ahead log. It restores the snapshot, and applies the views and
 * messages after it again, each with the context that it had. Nobody else sees that: there are no events, replies or
 * receipts.
 */
import { readRecord } from '../../../../lib/durable/records.js';
import { replayOf, type Step } from '../../../../lib/durable/replay.js';
import type { Deliveries, Delivery, TransferToken, ViewInfo } from '../../../../lib/events.js';
import { isDiscarding } from '../../../../lib/member-phase.js';
import { takeOne } from '../../../../lib/multicasts/deliveries.js';
import { Queue } from '../../../../lib/queue.js';
import { summaryOf } from '../../../storage/codec/thrown.js';
import { failedSwitchAt } from '../../../storage/codec/version-marks.js';
import { DiskFailed } from '../../../storage/disk/disk-failed.js';
import { noteRules } from '../../../legacy/views.js';
import { thrownHash } from '../../queues/results.js';
import type { LocalMember } from '../../host/local-member.js';
import { emitStatus } from '../../host/member-parts/observables.js';
import { noteReplica } from '../../host/member-phase.js';
import { Budget, nextRound } from '../../host/runtime/run-loop.js';
import type { WriteAheadLog, OpenLog } from '../../host/wal/write-ahead-log.js';
import { memberMaker } from '../../messages/references.js';
import { isSwitch } from '../versions/switching.js';
import { dropCall } from '../calling/outcome.js';
import { applyMessage, applyView } from '../calling/replaying.js';
import { viewOf } from '../calling/views.js';
import { abandonState, reportProgress, restoreChunk } from '../transfer/joiner.js';
import { checksumOf, snapshotSoon } from '../compaction/snapshots.js';
import { beginRefetch } from '../lifecycle/lifecycle.js';
import { refuseLog } from './failing.js';
import { ReplayCheck } from './replay-check.js';

interface LogRecovery {
  readonly member: LocalMember;
  readonly wal: WriteAheadLog;
  readonly log: OpenLog;
  readonly check: ReplayCheck;
  /** Why the replay has failed, for example because the function throws at a message that it once applied. */
  fault?: string;
  /** For `onTransfer`: the state goes from this node to this node. */
  readonly token: TransferToken;
  bytes: number;
}

/**
 * Puts a task into the mailbox that replays what this log holds now. A joiner passes the checksum of its donor's state,
 * and fetches that state whole if its own log leads to another.
 */
export function recoverFrom(member: LocalMember, wal: WriteAheadLog, log: OpenLog, checksum?: string): void {
  const { records, snapshotBytes, messages } = log.cursor;
  const what = `${snapshotBytes} bytes of state and ${messages} messages`;
  const run = async () => {
    const { replica, stream, group } = member;
    const token = { view: 0, donor: wal.incarnation.id, joiner: wal.incarnation.id };
    const check = new ReplayCheck(member, log);
    const recovery: LogRecovery = { member, wal, log, check, token, bytes: 0 };
    emitStatus(stream, 'transferring', `reads ${what} from its disk`);
    noteReplica(member, { kind: 'state-dropped' });
    replica.isRecovering = true;
    try {
      await readLog(recovery, log, records);
      const objection = !isOver(recovery) && member.host.shards.routes.get(group)?.objectionTo(replica.state);
      if (objection) recovery.fault = objection;
      if (check.mismatch !== undefined && !isOver(recovery)) await noteOtherPast(recovery, checksum !== undefined);
      if (checksum !== undefined && !isOver(recovery) && checksum !== (await checksumOf(member)))
        recovery.fault =
          'its log leads to another state than the others have; if this recurs, check that the function is deterministic';
    } catch (error) {
      if (error instanceof DiskFailed) wal.fail(error);
      else if (checksum === undefined) throw error;
      else recovery.fault = `its snapshot cannot be restored: ${summaryOf(error)}`;
    } finally {
      replica.isRecovering = false;
      replica.stepsAhead = undefined;
      replica.leaveView();
      replica.comparing.forLog = undefined;
    }
    if (recovery.fault !== undefined && !wal.isOver) reject(recovery, recovery.fault, checksum !== undefined);
    noteReplica(member, { kind: isOver(recovery) ? 'state-failed' : 'state-installed' });
    if (isDiscarding(member)) return abandonState(member, 'the member is out of its group');
    if (log.version !== replica.version || check.mismatch !== undefined) snapshotSoon(member);
    reportProgress(member, token, recovery.bytes, true);
    member.log.info(`'${group}' has read ${what} from its disk`);
  };
  member.mailbox.put({ kind: 'task', run });
}

/**
 * Handles a replay whose results differ from the logged ones. It fails at a joiner and for an actor with a `version`.
 * Any other actor goes on, logs an error, and keeps a copy of the log.
 */
async function noteOtherPast(recovery: LogRecovery, isJoiner: boolean): Promise<void> {
  const { member, log, check } = recovery;
  const what = `the replay differs from the log in ${String(check.mismatch)}. Suspect a changed function first`;
  if (isJoiner || member.versions) {
    recovery.fault = `${what}: a change needs a new version, with the old function as previous (compare: false accepts the replay)`;
    return;
  }
  const path = await log.writer.copyAside();
  member.log.error(
    `'${member.group}' goes on with a state that callers may never have seen: ${what}. The old log is kept, and with ` +
      `the old function this prints the true state: nact-groups disk '${path}' --group '${member.group}' --module OLD.js. ` +
      'Give the actor a version, and it refuses such a start. If its results differ on purpose, say compare: false',
  );
}

/** The log has not given the right state. The log stays as it is, so that a corrected program can read it. */
function reject({ member, log }: LogRecovery, fault: string, isJoiner: boolean): void {
  if (!isJoiner) return refuseLog(member, log.writer.path, `${fault}; correct the function and start again`);
  member.log.warn(`this replica of '${member.group}' fetches the whole state, because ${fault}`);
  beginRefetch(member);
}

/** Notes in the log of a durable member that its function threw at this message or view. */
export function noteThrown({ host, group, isDurable, replica }: LocalMember, item: Delivery | ViewInfo): void {
  const position = 'among' in item && isSwitch(item) ? failedSwitchAt(item.position) : item.position;
  if (isDurable) host.disk?.wals.get(group)?.thrown.push(position);
  if ('among' in item && !isSwitch(item)) replica.comparing.forLog?.add(position, 'effects', thrownHash);
}

function isOver({ member, wal, fault }: LogRecovery): boolean {
  return fault !== undefined || wal.isOver || isDiscarding(member);
}

async function readLog(recovery: LogRecovery, { writer }: OpenLog, records: number): Promise<void> {
  if (!isOver(recovery)) await writer.sync();
  if (isOver(recovery)) return;
  const { scheduler } = recovery.member.host.runtime;
  const stepsOf = replayOf(recovery.member.group);
  let [left, budget] = [records, new Budget(scheduler)];
  for await (const batch of writer.read()) {
    const ahead = new Queue<readonly Step[]>();
    for (const bytes of batch.slice(0, left)) {
      recovery.bytes += bytes.length;
      ahead.push(stepsOf(readRecord(bytes)));
    }
    recovery.member.replica.stepsAhead = ahead;
    for (let steps = ahead.shift(); steps; steps = ahead.shift()) {
      for (const step of steps) {
        const isMessages = step.kind === 'deliveries';
        do {
          const pending = isMessages ? takeMessage(recovery, step) : takeStep(recovery, step);
          if (pending) await pending;
          if (isMessages ? !budget.spend() : !budget.isSpent) continue;
          // yields to the event loop, so that the node keeps sending heartbeats
          await nextRound(scheduler);
          budget = new Budget(scheduler);
        } while (isMessages && step.count > 0);
        if (isOver(recovery)) return;
      }
      if (--left === 0 || isOver(recovery)) return;
    }
    reportProgress(recovery.member, recovery.token, recovery.bytes, false);
  }
  throw new DiskFailed(writer.path, `${left} records have vanished from it: let nothing else write to the directory`);
}

function takeStep(recovery: LogRecovery, step: Exclude<Step, Deliveries>): Promise<void> | undefined {
  const { member, token } = recovery;
  if (step.kind === 'chunk') return restoreChunk(member, { ...step, kind: 'state', token });
  const view = viewOf(step.info, memberMaker(member.host, member.group));
  member.replica.replayView(step.info, view);
  noteRules(view, step.rules);
  return step.kind === 'view' ? skippingFaults(recovery, applyView, step.info) : undefined;
}

function takeMessage(recovery: LogRecovery, deliveries: Deliveries): Promise<void> | void {
  const { log, check } = recovery;
  const item = takeOne(deliveries);
  // the upgrade threw the first time, so the group stayed in the old version, even if the upgrade would work now
  if (isSwitch(item) && log.cursor.thrown.has(failedSwitchAt(item.position))) return;
  check.before(item.position);
  const pending = skippingFaults(recovery, applyMessage, item);
  return pending ? pending.then(() => check.after(item.position)) : check.after(item.position);
}

/**
 * Skips an item at which the function throws, as the member did the first time. No supervisor is asked: one that
 * stopped the actor would do so at every start. But if the function once applied the item successfully, the replay
 * fails, since skipping it would lose a confirmed write.
 */
function skippingFaults<Item extends Delivery | ViewInfo>(
  recovery: LogRecovery,
  apply: (member: LocalMember, item: Item) => Promise<void> | undefined,
  item: Item,
): Promise<void> | undefined {
  const { member, log } = recovery;
  const note = (error: unknown): undefined => {
    const { position } = item;
    dropCall(member);
    // a view has the position of the last message before it
    const wasTaken = 'members' in item ? position < log.cursor.applied : position <= log.cursor.applied;
    if (wasTaken && !log.cursor.thrown.has(position)) {
      if (recovery.fault === undefined && error instanceof Error) member.log.error(error.stack ?? error.message);
      recovery.fault ??= `the function throws at position ${position}, which it has taken before: ${summaryOf(error)}`;
      return;
    }
    noteThrown(member, item);
    const line = `'${member.group}' leaves out position ${item.position} of its log, as its function threw: ${summaryOf(error)}`;
    member.host.notes.note('error', `recovering ${member.group}`, line, { group: member.group });
  };
  try {
    return apply(member, item)?.catch(note);
  } catch (error) {
    return note(error);
  }
}
