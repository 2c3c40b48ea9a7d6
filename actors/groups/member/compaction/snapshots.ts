/**
 * Log compaction. A snapshot begins a new write-ahead log at some point of the total order. The new log is a *draft*
 * until the snapshot is complete, and is then *published*: it replaces the old one. The actor encodes its state when it
 * reaches that point, as it does for a joiner. Meanwhile the old log goes on, so messages still become durable.
 */
import { createHash } from 'node:crypto';
import { servedAt, type Cursor } from '../../../../lib/durable/cursor.js';
import { type LogRecordOf } from '../../../../lib/durable/records.js';
import { hasState, isCurrent, isDiscarding, isLeaving } from '../../../../lib/member-phase.js';
import { snapshotEncoder, stateEncoder, type SnapshotEncoder } from '../../../storage/codec/snapshot.js';
import { summaryOf } from '../../../storage/codec/thrown.js';
import { type LocalMember, schedule } from '../../host/local-member.js';
import { outlineOf } from '../../host/replica/system-state.js';
import { nextRound } from '../../host/runtime/run-loop.js';
import { append, type WriteAheadLog, type OpenLog } from '../../host/wal/write-ahead-log.js';
import { withHeads } from '../transfer/head.js';
import { captureState, hasTablets } from './capturing.js';

/** A snapshot that has to wait for another tries again after so many milliseconds. */
const retryMillis = 50;
/** Messages between two snapshots by default. A restart replays all logs of a node, so they divide this number. */
const snapshotEveryDefault = 100_000;
const snapshotEveryMin = 1000;
/**
 * By default a log is at least this old when it is replaced. A restart applies its messages in no more time than they
 * took.
 */
const logMillisMin = 2000;
/**
 * The same for logs of shards with rows on disk. It is lower, since a replay may have to read rows for each message.
 */
const storedMessagesMax = 10_000;
/**
 * When the messages in all logs of a node reach this many bytes, each log with at least its share is compacted, unless
 * its snapshot is larger than its messages. The total then stays below twice this limit. A log recomputes the total
 * whenever it has grown by `weighBytes`.
 */
const messageBytesMax = 32 * 1024 * 1024;
const weighBytes = 64 * 1024;
/** Encoding waits for the disk after this many bytes, which also gives the event loop a turn. */
const sliceBytes = 2 * 1024 * 1024;
/** A member that leaves has the time for a last snapshot of about this many bytes. */
const lastSnapshotBytesMax = 128 * 1024 * 1024;

/** Begins a snapshot if the log has grown enough. By default, snapshots never cost more bytes than the messages do. */
export function snapshotIfDue(member: LocalMember, wal: WriteAheadLog): void {
  const cursor = wal.current?.cursor;
  if (!cursor || wal.draft || cursor.messages < wal.snapshotFrom) return;
  // a snapshot now would repeat the changes that are on their way into the volumes
  if (wal.checkpoints?.isFlushing && cursor.messageBytes < messageBytesMax) return;
  const { snapshotEvery } = member.props;
  const isWorthIt = cursor.messageBytes >= cursor.snapshotBytes;
  const hasVolumes = cursor.volumes.length > 0;
  const messagesMax = hasVolumes ? storedMessagesMax : snapshotEveryDefault;
  const share = Math.max(snapshotEveryMin, messagesMax / (member.host.disk?.wals.size ?? 1));
  const isLong =
    snapshotEvery === undefined
      ? (isWorthIt || hasVolumes) && cursor.messages >= share && member.host.runtime.now() >= wal.snapshotAfter
      : cursor.messages >= snapshotEvery;
  if (isLong || (isWorthIt && isHeavy(member, wal, cursor))) trySnapshot(member, wal);
}

function isHeavy({ host: { disk } }: LocalMember, wal: WriteAheadLog, { messageBytes }: Cursor): boolean {
  if (!disk || messageBytes < Math.max(wal.weighFrom, messageBytesMax / disk.wals.size)) return false;
  wal.weighFrom = messageBytes + weighBytes;
  const logs = [...disk.wals.values()].map(({ current }) => current?.cursor.messageBytes ?? 0);
  return logs.reduce((sum, bytes) => sum + bytes, 0) >= messageBytesMax;
}

/** Begins a snapshot. False if one is under way. */
export function trySnapshot(member: LocalMember, wal: WriteAheadLog): boolean {
  const cursor = wal.current?.cursor;
  if (!cursor || wal.draft) return false;
  beginSnapshot(member, wal, startAt(wal, cursor));
  return true;
}

/** Resolves with true once a snapshot covers all messages so far, or with false if the membership ends or it fails. */
export async function checkpointNow(member: LocalMember): Promise<boolean> {
  const wal = member.host.disk?.wals.get(member.group);
  if (!wal) return false;
  const pause = () => member.host.runtime.files.sleep(retryMillis / 10);
  const earlier = wal.draft;
  while (!wal.isOver && (!wal.current || (earlier && wal.draft === earlier))) await pause();
  const before = wal.current;
  if (wal.isOver || !before) return false;
  if (!wal.draft && before.cursor.messages === 0) return true;
  if (!wal.draft) beginSnapshot(member, wal, startAt(wal, before.cursor));
  schedule(member);
  while (!wal.isOver && wal.draft && wal.current === before) await pause();
  return !wal.isOver && wal.current !== before;
}

/** Takes a snapshot as soon as the files allow it, so that no restart applies the messages so far again. */
export function snapshotSoon(member: LocalMember): void {
  const { host, group, isDurable, replica } = member;
  const wal = isDurable ? host.disk?.wals.get(group) : undefined;
  const attempt = (): void => {
    if (!wal || wal.isOver || member.replica !== replica || !isCurrent(member)) return;
    if (!wal.current || wal.draft) return void host.runtime.after(retryMillis, attempt, 'background');
    beginSnapshot(member, wal, startAt(wal, wal.current.cursor));
    schedule(member);
  };
  attempt();
}

/**
 * Begins the last snapshot of a member that has left gracefully; false if it takes none. The next start then applies no
 * message again, and so may bring another version of the function.
 */
export function snapshotAtEnd(member: LocalMember, wal: WriteAheadLog): boolean {
  if (!wantsLastSnapshot(member, wal)) return false;
  const run = async (): Promise<void> => {
    if (wal.draft && wantsLastSnapshot(member, wal)) {
      // no message comes any more, so an earlier snapshot can end first
      await wal.snapshotting;
      await wal.syncing;
    }
    if (!wal.current || wal.draft || !wantsLastSnapshot(member, wal)) return;
    await addState(member, wal, beginDraft(member, wal, startAt(wal, wal.current.cursor)));
  };
  member.mailbox.put({ kind: 'task', run });
  return true;
}

function wantsLastSnapshot(member: LocalMember, { current, isOver }: WriteAheadLog): boolean {
  if (!current || isOver || !isLeaving(member) || isDiscarding(member)) return false;
  const { messages, messageBytes, snapshotBytes } = current.cursor;
  return messages > 0 && snapshotBytes + messageBytes <= lastSnapshotBytesMax;
}

/** What a new log takes over from the point of the order at which it begins. */
type SnapshotStart = Pick<LogRecordOf<'start'>, 'served' | 'within' | 'rules'>;

function startAt(wal: WriteAheadLog, cursor: Cursor): SnapshotStart {
  const { view, position, time, order } = cursor;
  // a client that is out of the domain never asks again
  const served = servedAt(cursor).filter(({ client }) => wal.incarnation.core?.addresses.has(client) ?? true);
  return { served, within: view && { view, position, time, order }, rules: cursor.rules };
}

/** Begins a new log here, and lets the actor add its state once it has applied all that is in its mailbox now. */
export function beginSnapshot(member: LocalMember, wal: WriteAheadLog, at: SnapshotStart): void {
  const draft = beginDraft(member, wal, at);
  member.mailbox.put({ kind: 'task', run: () => addState(member, wal, draft) });
}

function beginDraft({ host, codec }: LocalMember, wal: WriteAheadLog, at: SnapshotStart): OpenLog {
  const draft = wal.begin();
  wal.snapshotAfter = host.runtime.now() + logMillisMin;
  append(draft, { kind: 'start', codec: codec.name, ...at });
  return draft;
}

/** Writes the actor's state into the draft, and publishes the draft. The actor has to wait for a returned promise. */
export function addState(member: LocalMember, wal: WriteAheadLog, draft: OpenLog): Promise<void> | undefined {
  if (wal.isOver || !hasState(member)) return undefined;
  const encoded = encode(member, wal, draft);
  const written = (wal.snapshotting = encoded
    .then(async (isWhole) => {
      if (!isWhole) return;
      // the current log's syncs would wait while a large draft is published
      if (wal.current) await draft.writer.sync();
      wal.publish(draft);
    })
    .catch((error: unknown) => drop(member, wal, error))
    .finally(() => {
      if (wal.checkpoints) wal.checkpoints.isEncoding = false;
    }));
  if (isLeaving(member)) return written;
  if (encodesBeside(member) || hasTablets(member)) return undefined;
  // once the state is encoded, the actor need not wait for the disk
  return encoded.then(
    () => undefined,
    () => written,
  );
}

/** True if the actor may go on while its state is encoded, because what is encoded cannot change. */
export function encodesBeside({ behavior }: LocalMember): boolean {
  return behavior.snapshot !== undefined || behavior.immutable === true;
}

function encoderOf({ behavior, replica: { state }, host }: LocalMember): SnapshotEncoder {
  return behavior.snapshot ? snapshotEncoder(behavior.snapshot(state), host.refs) : stateEncoder(state, host.refs);
}

/** A checksum of the snapshot that the actor's state gives now. */
export async function checksumOf(member: LocalMember): Promise<string> {
  const encoder = encoderOf(member);
  const hash = createHash('sha256');
  const { systemState, version } = member.replica;
  if (version > 0) hash.update(String(version));
  if (systemState) hash.update(JSON.stringify(outlineOf(systemState)));
  for (;;) {
    const { chunk, last } = await encoder.next();
    hash.update(chunk);
    if (last) return hash.digest('base64');
    await nextRound(member.host.runtime.scheduler);
  }
}

/** Writes the state into the draft. False if the membership ends first. */
async function encode(member: LocalMember, wal: WriteAheadLog, draft: OpenLog): Promise<boolean> {
  const copy = hasTablets(member) ? captureState(member, wal, draft) : undefined;
  const encoder = withHeads(member, copy ? stateEncoder(copy, member.host.refs) : encoderOf(member));
  try {
    for (;;) {
      const { chunk, last } = await encoder.next();
      if (wal.isOver) return false;
      append(draft, { kind: 'chunk', last, body: chunk });
      if (last) return true;
      if (draft.writer.pendingBytes >= sliceBytes) await draft.writer.sync();
      // yields after each chunk: with small rows, `sliceBytes` would block the event loop for a quarter of a second
      else if (copy) await nextRound(member.host.runtime.scheduler);
    }
  } finally {
    encoder.cancel();
  }
}

/** A snapshot has failed. The old log goes on if there is one. */
function drop({ log, group }: LocalMember, wal: WriteAheadLog, error: unknown): void {
  // without snapshots, the changes of stored rows would fill the memory
  if (!wal.current || wal.isOver || wal.checkpoints?.isSlowed) return wal.fail(error);
  wal.dropDraft();
  wal.snapshotFrom = 2 * wal.current.cursor.messages;
  log.error(`'${group}' cannot write a snapshot, so its log grows: ${summaryOf(error)}`);
}
