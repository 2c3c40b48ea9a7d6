/**
 * Incremental state transfer: a joiner that has an older write-ahead log fetches only the records that it lacks, if the
 * donor's log still has them (rule P5). They travel like a state, behind four bytes with which no state's header begins
 * (see transfer/head.ts).
 */
import { fieldsOf, readRecord } from '../../../../lib/durable/records.js';
import { seekSuffix, Suffix } from '../../../../lib/durable/suffix.js';
import type { GroupItem, TransferToken } from '../../../../lib/events.js';
import { concat } from '../../../../lib/wire/bytes.js';
import type { StateCopy } from '../../../../lib/wire/durable-messages.js';
import { sizeOf, SnapshotDecoder, stateEncoder } from '../../../storage/codec/snapshot.js';
import { isStored } from '../../../storage/store/keeping/stored-state.js';
import { tell } from '../../host/host.js';
import type { LocalMember } from '../../host/local-member.js';
import { clearOmissions } from '../../host/replica/replica.js';
import { append, type WriteAheadLog } from '../../host/wal/write-ahead-log.js';
import { refusing, startInstead, startSnapshots } from '../transfer/donor.js';
import { behind } from '../transfer/head.js';
import { reportProgress } from '../transfer/joiner.js';
import { checksumOf, encodesBeside } from '../compaction/snapshots.js';
import { oldLogOf } from './old-logs.js';
import { recoverFrom } from './recovering.js';
import { hasRowsToLend, lendStates } from './row-transfer.js';

type ViewItem = Extract<GroupItem, { kind: 'view' }>;
type SuffixItem = Extract<GroupItem, { kind: 'state' }>;

/** The joiner's log, and the records that follow its end. */
interface Missed extends Pick<StateCopy, 'incarnation' | 'end'> {
  readonly records: readonly Uint8Array[];
}

const head = Uint8Array.of(0xff, 0xff, 0xff, 0xff);
/** A smaller state is sent whole: that costs less than the search in the log. */
const stateBytesMin = 64 * 1024;
/**
 * To catch up, the joiner replays a log about as long as the donor's. One message costs as much as sending so many
 * bytes.
 */
const bytesPerMessage = 100;
/** Donor and joiner hold the records in memory. */
const missedBytesMax = 64 * 1024 * 1024;

/** At the donor: gives each joiner of a view the state, or what it lacks. The actor waits for a returned promise. */
export function giveStates(member: LocalMember, item: ViewItem): Promise<void> | undefined {
  if (hasRowsToLend(member)) return lendStates(member, item.snapshots, item.view);
  // replicas with equal stored rows may have different snapshots, so a checksum could not verify the result
  const hasChecksum = !(member.host.shards.routes.has(member.group) && isStored(member.replica.state));
  return item.durable?.older.length && hasChecksum ? giveEither(member, item) : startSnapshots(member, item.snapshots);
}

async function giveEither(member: LocalMember, item: ViewItem): Promise<void> {
  const whole: TransferToken[] = [];
  for (const token of item.snapshots) {
    const missed = await missedBy(member, item, token);
    if (!missed) {
      whole.push(token);
      continue;
    }
    // without a checksum the joiner asks for the whole state, and learns what is wrong with it
    const sent = checksumOf(member)
      .catch(() => '')
      .then((checksum) => refusing(member, stateEncoder({ ...missed, checksum }, member.host.refs)))
      .then((encoder) => startInstead(member, token, () => behind(head, encoder)));
    if (!encodesBeside(member)) await sent;
  }
  await startSnapshots(member, whole);
}

/** What a joiner lacks; undefined if this member's log does not have it, or if the state is smaller. */
async function missedBy(
  member: LocalMember,
  { durable, view }: ViewItem,
  { joiner }: TransferToken,
): Promise<Missed | undefined> {
  const older = durable?.older.find(({ node }) => node === joiner);
  const wal = member.host.disk?.wals.get(member.group);
  const log = wal?.current ?? wal?.draft;
  if (!older || !log) return undefined;
  const isStateAbove = (bytes: number) =>
    (member.behavior.snapshot ? log.cursor.snapshotBytes : sizeOf(member.replica.state, bytes)) > bytes;
  const suffix = new Suffix(older.end, { domain: view.domain, view: view.id });
  try {
    if (!isStateAbove(Math.max(stateBytesMin, bytesPerMessage * log.cursor.messages))) return undefined;
    await log.writer.sync();
    for await (const batch of log.writer.read()) {
      for (const bytes of batch) seekSuffix(suffix, readRecord(bytes));
      if (suffix.phase === 'found' || suffix.phase === 'absent' || suffix.bytes > missedBytesMax) break;
    }
    if (suffix.phase !== 'found' || !isStateAbove(suffix.bytes)) return undefined;
  } catch (error) {
    member.log.warn(
      `${joiner} gets the whole state of '${member.group}', as the log cannot be read: ${String(error)}; check this node's disk`,
    );
    return undefined;
  }
  const records = suffix.records.map((record) => concat([fieldsOf(record)], record.body ?? new Uint8Array(0)));
  return { incarnation: older.incarnation, end: older.end, records };
}

/** At the joiner: takes a chunk of the records that it lacks. False if the chunk is part of a state. */
export function takeMissed(
  member: LocalMember,
  wal: WriteAheadLog,
  { token, chunk, first, last }: SuffixItem,
): boolean {
  const { host, group } = member;
  if (first)
    wal.suffix = head.every((byte, i) => chunk[i] === byte)
      ? { decoder: new SnapshotDecoder(host.refs), values: [] }
      : undefined;
  if (!wal.suffix) return false;
  const { decoder, values } = wal.suffix;
  values.push(...decoder.push(first ? chunk.subarray(head.length) : chunk));
  tell(host, { kind: 'state-taken', group, token });
  reportProgress(member, token, decoder.bytes, last);
  if (!last) return true;
  decoder.finish();
  const { records, checksum, ...older } = values[0] as Missed & { readonly checksum: string };
  wal.suffix = undefined;
  const log = wal.begin(oldLogOf(wal, older));
  for (const bytes of records) append(log, readRecord(bytes));
  wal.atFirstView = 'publish';
  const run = () => void clearOmissions(member.replica.comparing, token.view);
  member.mailbox.put({ kind: 'task', run });
  recoverFrom(member, wal, log, checksum);
  return true;
}
