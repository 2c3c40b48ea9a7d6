/**
 * The donor's side: a *loan* is a snapshot of a group's rows, with one tablet for each shard, from which one *borrower*
 * pulls.
 */
import { must } from '../../../lib/assert.js';
import type { NodeId } from '../../../lib/ids.js';
import type { Host } from '../../groups/host/host.js';
import type { Timer } from '../../groups/host/runtime/runtime.js';
import { pagesOf } from '../../groups/member/compaction/cloning.js';
import type { Descent, RowLoan } from '../../storage/store/row-transfers.js';
import { unwatched } from '../../groups/queues/deferred.js';
import { tabletsIn } from '../../storage/store/keeping/stored-state.js';
import type { FrozenTablet, TabletData } from '../../storage/store/tablet-types.js';
import { rowSize } from '../../storage/store/tablets/weights.js';
import type { Change, Summary } from '../../storage/store/volume.js';
import { emptySummary, isSameSummary, summaryOf } from '../../storage/store/volumes/summary.js';
import { DiskFailed } from '../../storage/disk/disk-failed.js';
import type { LocalShard } from '../node/local-shard.js';
import type { ShardState } from '../shard/state.js';
import { answerAt, type Batch, type LoanQuestion, type Offer } from './questions.js';

/** A batch shares its link with calls, and its encoding holds up the node. So it has about so many bytes and rows at most. */
const batchBytesMax = 512 * 1024;
const batchRowsMax = 2048;
/** What the encoding may add to a row, and the bytes that a character may take. */
const rowBytes = 32;
const charBytes = 3;
/** A loan ends after so many milliseconds without a question: its offer may have come too late for its borrower. */
const idleMillisMax = 600_000;

/** One frozen tablet, and the batches that its borrower has begun to pull. */
interface Lent {
  readonly frozen: FrozenTablet;
  readonly base: TabletData['base'];
  readonly release: (() => void) | undefined;
  batches?: AsyncIterator<Batch, Batch>;
}

/** Names the state that a split has frozen, so that donor and borrower can tell that they share it. */
export function splitName(epoch: string | undefined, position: number | undefined): string {
  return JSON.stringify([epoch, position]);
}

/** The tablets of a member's state as they are now. */
export class Loan implements RowLoan {
  readonly offer: Offer;
  readonly #end = unwatched();
  readonly returned = this.#end.promise;
  /** By shard. */
  readonly #lent = new Map<number, Lent>();
  readonly #stop: () => void;
  #expiry: Timer | undefined;

  /** Throws `DiskFailed`. */
  constructor(
    private readonly host: Host,
    private readonly shard: Pick<LocalShard, 'number' | 'group'>,
    state: ShardState,
    readonly borrower: NodeId,
    { source, pasts }: Descent,
  ) {
    const first = shard.number;
    const ticket = host.shards.layers.nextNumber();
    const tablets = tabletsIn(state).map((data) => host.shards.tablets.open(data));
    const heads = tablets.map(({ data, bytes }, i) => ({ shard: first + i, version: data.version, bytes }));
    this.offer = { ticket, heads, source, pasts: [...pasts, splitName(state.parentEpoch, state.parentPosition)] };
    this.#stop = answerAt<LoanQuestion>(host, ticket, (question, from) => this.#answer(question, from));
    this.#renew();
    try {
      for (const [i, tablet] of tablets.entries()) {
        const { base } = tablet.data;
        const frozen = tablet.freeze();
        this.#lent.set(first + i, { frozen, base, release: base && host.disk?.stores.hold(base, 'reading') });
      }
    } catch (error) {
      this.close();
      throw error;
    }
  }

  close(): void {
    this.#end.reject(new Error('the loan has ended'));
    this.#stop();
    this.host.runtime.cancel(this.#expiry);
    for (const { frozen, release } of this.#lent.values()) {
      frozen.close();
      release?.();
    }
    this.#lent.clear();
  }

  #renew(): void {
    const { runtime } = this.host;
    runtime.cancel(this.#expiry);
    this.#expiry = runtime.after(idleMillisMax, () => this.close(), 'background');
  }

  async #answer(question: LoanQuestion, from: NodeId): Promise<Batch | boolean | null> {
    const { host } = this;
    if (from !== this.borrower) throw new Error('the rows are lent to another node');
    this.#renew();
    host.life.departure.noteProgress();
    if (question.kind === 'close') {
      if (question.failure === undefined) this.#end.resolve();
      else this.#end.reject(new Error(`its rows have not arrived: ${question.failure}`));
      this.close();
      return null;
    }
    if (question.kind === 'spare') return hasSecondCopy(host, this.shard.group, from);
    const lent = must(this.#lent.get(question.shard), 'a lent shard');
    if (question.kind === 'doubt') return verify(host, lent);
    if (question.kind === 'begin') {
      const pages = question.since === null ? allOf(lent.frozen) : lent.frozen.changesSince(question.since);
      if (!pages) return null;
      // the checksum is skipped only if all changes are in memory, since damage could hide one on disk
      const isSure = question.isPast && (question.since ?? -1) >= (lent.base?.version ?? 0);
      const summary = async (): Promise<Summary | 'needless'> => (isSure ? 'needless' : lent.frozen.summary());
      lent.batches = batchesOf(summary, pages, Math.min(batchBytesMax, host.options.messageBytesMax / charBytes));
    }
    return (await must(lent.batches, 'batches that have begun').next()).value;
  }
}

/**
 * True if a member other than this donor and the asker has acknowledged in this view that its disk has the state. The end
 * of its transfer proves nothing: it may have failed. Only joiners abort, so no answer depends on an earlier one.
 */
function hasSecondCopy({ incarnation: { core, id } }: Host, name: string, asker: NodeId): boolean {
  const group = core?.groups.get(name);
  if (!group?.current || !group.durability) return false;
  const { synced } = group.durability;
  return group.current.view.members.some(({ node }, rank) => node !== id && node !== asker && synced[rank] !== 0);
}

type Entry = readonly [key: string, change: Change];

async function* allOf(frozen: FrozenTablet): AsyncIterable<Entry[]> {
  for await (const rows of pagesOf(frozen)) yield rows.map(([key, value]) => [key, [value, frozen.version]]);
}

async function* batchesOf(
  summary: () => Promise<Summary | 'needless'>,
  pages: AsyncIterable<Iterable<Entry>>,
  bytesMax: number,
): AsyncIterator<Batch, Batch> {
  let changes: Entry[] = [];
  let bytes = 0;
  for await (const page of pages) {
    for (const entry of page) {
      const size = rowBytes + rowSize(entry[0], entry[1][0]);
      if (changes.length === batchRowsMax || (bytes > 0 && bytes + size > bytesMax)) {
        yield { changes };
        changes = [];
        bytes = 0;
      }
      changes.push(entry);
      bytes += size;
    }
  }
  return { changes, summary: await summary() };
}

/**
 * Rejects, and fails the store, if the rows do not match their checksum. A borrower's complaint alone is not enough for
 * that.
 */
async function verify(host: Host, { frozen, base }: Lent): Promise<null> {
  let sum = emptySummary;
  for await (const rows of pagesOf(frozen)) sum = summaryOf(rows, sum);
  if (!base || isSameSummary(sum, await frozen.summary())) return null;
  const error = new DiskFailed(`${base.store}.rows`, `the rows of the volume ${base.volume} do not have their sum`, 0);
  host.disk?.stores.fail(base, error);
  throw error;
}
