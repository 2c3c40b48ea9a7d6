/**
 * The indexes in force at a shard. One whose function this process lacks is *remote*: a holder that has the function evaluates
 * it for each state (rule IX11).
 */
import { isSame, type Packed } from '../../storage/codec/packed.js';
import { sleep } from '../../groups/host/runtime/sleep.js';
import type { Cells, LayerPort } from '../../sharding/layer.js';
import type { ObjectType } from '../model/definition.js';
import { type Index, type IndexFunctions, uniqueTag } from '../model/index-functions.js';
import { partsIn, separator } from '../model/listing.js';
import { encodeKey } from '../model/row-keys.js';
import type { Stamps } from '../replica/index-entries.js';
import { encodeEvaluation, type EvaluationRequest } from './forwarded-request.js';
import { holdersWith } from './in-force.js';

/** A holder gets so long to answer, and the next is asked after a pause. In milliseconds. */
const evaluation = { timeout: 2000, pause: 20 };
/** An object with work keeps the remote positions of so many states. A run needs two. */
const cachedMax = 4;

/** What it needs of its coordinator. */
interface Owner {
  readonly type: ObjectType;
  readonly runtime: { readonly port: LayerPort };
  readonly activations: ReadonlyMap<string, object>;
}

/** Replies to another holder with the position of a state, unless a reload has taken the function away. */
export function evaluate(type: ObjectType, request: EvaluationRequest): Cells | undefined {
  const { key, data, version, name, stamp, present } = request;
  const functions = type.indexFunctions.get(version);
  const index = functions?.find(name);
  return functions && index?.stamp === stamp
    ? [partsIn(index, functions.listingOf(key, data, present)).join(separator)]
    : undefined;
}

/** Makes the listings for one list of stamps. A term makes a new one whenever its stamps or its code change. */
export class IndexSet {
  /** In the order of their names. */
  readonly indexes: readonly Index[];
  /** The unique ones among them. */
  readonly unique: readonly Index[];
  /** Those whose functions this process lacks. */
  readonly remote: readonly Index[];
  /** The results of remote evaluations by activation, the latest first. */
  readonly #cache = new WeakMap<object, { readonly data: Packed; readonly remotePositions: string }[]>();
  #turn = 0;

  constructor(
    private readonly owner: Owner,
    /** The functions that this process has. */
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
    this.remote = this.indexes.filter(({ name, stamp }) => functions.find(name)?.stamp !== stamp);
  }

  find(name: string): Index | undefined {
    return this.indexes.find((index) => index.name === name);
  }

  /** The listing for a stored state. For `present` see `IndexFunctions.listingOf`. */
  listingOf(
    key: string,
    data: Packed | undefined,
    remotePositions = this.remotePositionsOf(key, data) ?? '',
    present?: string,
  ): string {
    const { functions, indexes, remote } = this;
    if (data === undefined) return '';
    const own = remote.length < indexes.length ? functions.listingOf(key, data, present) : '';
    if (remote.length === 0 && indexes.length === functions.indexes.length) return own;
    return indexes.flatMap((index) => partsIn(index, remote.includes(index) ? remotePositions : own)).join(separator);
  }

  /** The positions of a state in the remote indexes. Undefined until `learn` has cached them. */
  remotePositionsOf(key: string, data: Packed | undefined): string | undefined {
    if (data === undefined || this.remote.length === 0) return '';
    const activation = this.owner.activations.get(key);
    return activation && this.#cache.get(activation)?.find((each) => isSame(each.data, data))?.remotePositions;
  }

  /** Tries once to evaluate the remote indexes for a state, and caches the result while the object has work. */
  async learn(key: string, data: Packed | undefined): Promise<void> {
    const activation = this.owner.activations.get(key);
    const remotePositions = this.remotePositionsOf(key, data) ?? (await this.#evaluateRemotely(key, data));
    if (!activation || remotePositions === undefined || data === undefined) return;
    const cached = [{ data, remotePositions }, ...(this.#cache.get(activation) ?? [])];
    this.#cache.set(activation, cached.slice(0, cachedMax));
  }

  /** Evaluates the remote indexes for any state, with retries. Undefined if that is no longer wanted. */
  async insist(
    key: string,
    data: Packed | undefined,
    isWanted: () => boolean,
    present?: string,
  ): Promise<string | undefined> {
    let positions: string | undefined;
    while (positions === undefined && isWanted()) positions = await this.#evaluateRemotely(key, data, present);
    return positions;
  }

  /** The positions of a state in the remote indexes. Undefined, after a pause, if some holder has not told. */
  async #evaluateRemotely(key: string, data: Packed | undefined, present?: string): Promise<string | undefined> {
    if (data === undefined) return '';
    const turn = this.#turn++;
    const positions = await Promise.all(this.remote.map((index) => this.#ask(index, key, data, present, turn)));
    if (!positions.includes(undefined)) return positions.filter(Boolean).join(separator);
    await sleep(this.owner.type.env, evaluation.pause);
    return undefined;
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
    const holders = agreement ? holdersWith(agreement, version, index) : [];
    const holder = holders[turn % holders.length];
    const request = encodeEvaluation({ key, data, version, name: index.name, stamp: index.stamp, present });
    const reply = holder && (await port.askHolder(holder, request, evaluation.timeout));
    return typeof reply === 'object' ? String(reply[0]) : undefined;
  }
}
