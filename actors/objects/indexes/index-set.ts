/** The indexes in force at a shard. For one whose function this process lacks, it borrows positions from a holder (rule IX11). */
import { isSame, type Packed } from '../../common/packing.js';
import type { Cells, FullPort } from '../../sharding/index.js';
import type { ObjectType } from '../model/definition.js';
import { type Index, type IndexFunctions, uniqueTag } from '../model/index-functions.js';
import { positionIn, separator } from '../model/listing.js';
import { encodeKey } from '../model/row-keys.js';
import type { Stamps } from '../replica/index-entries.js';
import { lendersOf } from './in-force.js';

/** A lender gets so long to answer, and the next is asked after a pause. In milliseconds. */
const loan = { timeout: 2000, pause: 20 };
/** An object with work keeps the loans for so many states. A run needs two. */
const loansMax = 4;

/** What it needs of its coordinator. */
interface Owner {
  readonly type: ObjectType;
  readonly runtime: { readonly port: FullPort };
  readonly activations: ReadonlyMap<string, object>;
}

/** The errand that asks for a position. */
type LoanRequest = readonly [
  key: string,
  data: Packed,
  version: number,
  name: string,
  stamp: string,
  present: string | undefined,
];

/** Tells such an errand from that of a transaction. */
export function isLoanRequest(cells: Cells): cells is LoanRequest {
  return cells.length > 2;
}

/** Answers it, unless a reload has taken the function away. */
export function lend(type: ObjectType, [key, data, version, name, stamp, present]: LoanRequest): Cells | undefined {
  const functions = type.indexFunctions.get(version);
  const index = functions?.find(name);
  return functions && index?.stamp === stamp
    ? [positionIn(index, functions.listingOf(key, data, present)) ?? '']
    : undefined;
}

/** A term makes a new one whenever its stamps or its code change. */
export class IndexSet {
  /** In the order of their names. */
  readonly indexes: readonly Index[];
  /** Some of those. */
  readonly unique: readonly Index[];
  readonly borrowed: readonly Index[];
  /** By activation, the latest first. */
  readonly #loans = new WeakMap<object, { readonly data: Packed; readonly lent: string }[]>();
  #turn = 0;

  constructor(
    private readonly owner: Owner,
    /** What this process has. */
    readonly functions: IndexFunctions,
    readonly stamps: Stamps,
  ) {
    this.indexes = stamps.map(([name, stamp]) => ({
      name,
      stamp,
      start: encodeKey(name),
      digest: stamp.slice(0, stamp.indexOf(' ')),
    }));
    this.unique = this.indexes.filter(({ stamp }) => stamp.endsWith(uniqueTag));
    this.borrowed = this.indexes.filter(({ name, stamp }) => functions.find(name)?.stamp !== stamp);
  }

  find(name: string): Index | undefined {
    return this.indexes.find((index) => index.name === name);
  }

  /** The listing for a stored state. `lent` has the positions in the borrowed indexes. For `present` see `Schema`. */
  listingOf(key: string, data: Packed | undefined, lent = this.lentFor(key, data) ?? '', present?: string): string {
    const { functions, indexes, borrowed } = this;
    if (data === undefined) return '';
    const own = borrowed.length < indexes.length ? functions.listingOf(key, data, present) : '';
    if (borrowed.length === 0 && indexes.length === functions.indexes.length) return own;
    return indexes.flatMap((index) => positionIn(index, borrowed.includes(index) ? lent : own) ?? []).join(separator);
  }

  /** Undefined until it has learnt this state. */
  lentFor(key: string, data: Packed | undefined): string | undefined {
    if (data === undefined || this.borrowed.length === 0) return '';
    const activation = this.owner.activations.get(key);
    return activation && this.#loans.get(activation)?.find((each) => isSame(each.data, data))?.lent;
  }

  /** Tries to borrow for a state, and keeps the result while the object has work. */
  async learn(key: string, data: Packed | undefined): Promise<void> {
    const activation = this.owner.activations.get(key);
    const lent = this.lentFor(key, data) ?? (await this.#borrow(key, data));
    if (!activation || lent === undefined || data === undefined) return;
    this.#loans.set(activation, [{ data, lent }, ...(this.#loans.get(activation) ?? [])].slice(0, loansMax));
  }

  /** Borrows for any state. Undefined if the wish ends first. */
  async insist(
    key: string,
    data: Packed | undefined,
    isWanted: () => boolean,
    present?: string,
  ): Promise<string | undefined> {
    let lent: string | undefined;
    while (lent === undefined && isWanted()) lent = await this.#borrow(key, data, present);
    return lent;
  }

  /** The positions of a state in the borrowed indexes. Undefined, after a pause, if some holder has not told. */
  async #borrow(key: string, data: Packed | undefined, present?: string): Promise<string | undefined> {
    if (data === undefined) return '';
    const turn = this.#turn++;
    const positions = await Promise.all(this.borrowed.map((index) => this.#ask(index, key, data, present, turn)));
    if (!positions.includes(undefined)) return positions.filter(Boolean).join(separator);
    await new Promise<void>((resolve) => this.owner.type.env.after(loan.pause, resolve));
    return undefined;
  }

  /** Why a listing has the mark of a failure. */
  whyFailed({ name, stamp }: Index, key: string, data: Packed | undefined): string {
    const own = this.functions.find(name);
    if (own?.stamp === stamp) return this.functions.whyFailed(own, key, data);
    return `the function of another holder has failed for ${this.owner.type.title(key)}`;
  }

  async #ask(
    index: Index,
    key: string,
    data: Packed,
    present: string | undefined,
    turn: number,
  ): Promise<string | undefined> {
    const { port } = this.owner.runtime;
    const { version = 0 } = this.functions.code;
    const agreement = port.agreement();
    const lenders = agreement ? lendersOf(agreement, version, index) : [];
    const lender = lenders[turn % lenders.length];
    const request: LoanRequest = [key, data, version, index.name, index.stamp, present];
    const reply = lender && (await port.askHolder(lender, request, loan.timeout));
    return typeof reply === 'object' ? String(reply[0]) : undefined;
  }
}
