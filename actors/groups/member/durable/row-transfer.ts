/**
 * State transfer for a shard with stored rows (*tablets*). The donor *lends* the rows: its first chunk is an *offer*,
 * with which the joiner pulls them separately. The other chunks have the state without the rows.
 *
 * Invariant: the last chunk is sent only when the joiner has all rows. So the core never counts a joiner that lacks
 * some as a replica, and picks another donor if this one fails.
 */
import { must } from '../../../../lib/assert.js';
import type { GroupItem, TransferToken, ViewInfo } from '../../../../lib/events.js';
import { hasState, isGone } from '../../../../lib/member-phase.js';
import { concat } from '../../../../lib/wire/bytes.js';
import { decode } from '../../../storage/codec/decoder.js';
import { encode } from '../../../storage/codec/encoder.js';
import { refusalOf, type SnapshotEncoder, stateEncoder } from '../../../storage/codec/snapshot.js';
import { noRefs } from '../../../storage/codec/wire-format.js';
import { copyWith, tabletsIn, totalOf } from '../../../storage/store/keeping/stored-state.js';
import type { Descent, RowLoan, RowTransfers } from '../../../storage/store/row-transfers.js';
import { tell } from '../../host/host.js';
import type { LocalMember } from '../../host/local-member.js';
import type { WriteAheadLog } from '../../host/wal/write-ahead-log.js';
import { refusing, startInstead } from '../transfer/donor.js';
import { behind, withHeads } from '../transfer/head.js';
import { addState } from '../compaction/snapshots.js';

/** No state begins with these bytes: see transfer/head.ts. */
const mark = Uint8Array.of(0xff, 0xff, 0xff, 0xfc);
/** Fewer rows than this travel in the state, if they are all in memory. In bytes. */
const lentBytesMin = 64 * 1024;

/** True if the state's rows have to be transferred separately: some are on disk, or they are too large. */
export function hasRowsToLend({ host, group, replica }: LocalMember): boolean {
  const tablets = host.shards.routes.get(group)?.rows ? tabletsIn(replica.state) : [];
  if (tablets.some(({ base }) => base)) return true;
  return totalOf(host.shards.tablets, tablets, 'bytes') >= lentBytesMin;
}

/**
 * Names the member's state in its present view, or at the start of the next, and the states that it descends from.
 * Members that survive a view change have delivered the same messages, so it descends from the state of each.
 */
export function descentOf({ host, replica }: LocalMember, view: ViewInfo): Descent {
  const { viewInfo } = replica;
  const sourceOf = ({ domain, id }: ViewInfo, node: string): string => `${domain} ${id} ${node}`;
  const source = sourceOf(view, host.incarnation.id);
  if (!viewInfo || view === viewInfo) return { source, pasts: [source] };
  const stayers = view.members.filter(({ id }) => !view.joined.some((joiner) => joiner.id === id));
  return { source, pasts: stayers.map(({ id }) => sourceOf(viewInfo, id)) };
}

function transfersOf({ host, group }: LocalMember): RowTransfers {
  return must(host.shards.routes.get(group)?.rows, 'durable objects, since the state has tablets');
}

/** At the donor: begins a transfer for each joiner. The actor need not wait. */
export function lendStates(member: LocalMember, tokens: readonly TransferToken[], view: ViewInfo): undefined {
  const { state } = member.replica;
  const resident = copyWith(state, () => ({}));
  const encoderFor = ({ joiner }: TransferToken): SnapshotEncoder => {
    try {
      const loan = transfersOf(member).lend(state, joiner, descentOf(member, view));
      const rest = endingWith(loan, refusing(member, stateEncoder(resident, member.host.refs)));
      return behind(new Uint8Array(0), withHeads(member, rest), [concat([mark], encode(loan.offer, noRefs))]);
    } catch (error) {
      return withHeads(member, { next: () => refusalOf(String(error)), cancel: () => undefined });
    }
  };
  for (const token of tokens) startInstead(member, token, () => encoderFor(token));
}

/** Holds the last chunk back until the joiner has fetched all rows. */
function endingWith(loan: RowLoan, encoder: SnapshotEncoder): SnapshotEncoder {
  return {
    async next() {
      const next = await encoder.next();
      if (!next.last) return next;
      return loan.returned.then(
        () => next,
        (error: Error) => refusalOf(error.message),
      );
    },
    cancel() {
      encoder.cancel();
      loan.close();
    },
  };
}

/**
 * At the joiner: takes a chunk of such a transfer. False if it is of another kind. The joiner writes its own snapshot.
 */
export function takeLent(member: LocalMember, wal: WriteAheadLog, item: GroupItem & { kind: 'state' }): boolean {
  const { host, group, mailbox } = member;
  const { token, chunk, first, last } = item;
  const { draft } = wal;
  if (first) wal.borrowed = undefined;
  if (first && mark.every((byte, i) => chunk[i] === byte)) {
    const isOver = (): boolean => wal.isOver || wal.draft !== draft || isGone(member);
    const offer = decode(chunk.subarray(mark.length), noRefs);
    const rows = transfersOf(member).borrow(token.donor, offer, isOver, (error) => wal.fail(error));
    wal.borrowed = { rows, chunks: 0 };
    tell(host, { kind: 'state-taken', group, token });
    return true;
  }
  const { borrowed } = wal;
  if (!borrowed) return false;
  const taken = last ? borrowed.rows.take() : undefined;
  if (taken) mailbox.put({ kind: 'task', run: () => void (member.replica.arrival.fetched = taken.tablets) });
  mailbox.put({ ...item, first: borrowed.chunks++ === 0 });
  if (!taken) return true;
  wal.borrowed = undefined;
  const run = (): Promise<void> | undefined => {
    taken.release();
    return draft && hasState(member) ? addState(member, wal, draft) : undefined;
  };
  mailbox.put({ kind: 'task', run });
  return true;
}
