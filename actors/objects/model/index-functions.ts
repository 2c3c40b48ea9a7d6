/** Checks the indexes of a definition, and runs their functions. */
import { types } from 'node:util';
import { InvalidOption } from '../../groups/api/index.js';
import { checkCount, checkOptions, invalid } from '../../groups/errors/checks.js';
import type { Packed } from '../../storage/codec/packed.js';
import { framesOf, summaryOf, thrownOf } from '../../storage/codec/thrown.js';
import { unawaited } from '../../groups/host/runtime/unawaited.js';
import type { Code } from './code.js';
import { defaultsNamedIn } from './defaults.js';
import type { IndexDefinition, IndexFunction, IndexKeys } from './index-types.js';
import { failedTag, positionsIn, separator, unreadableTag } from './listing.js';
import { digestOf } from './origin.js';
import { inheritedIndexes } from './previous.js';
import { encodeKey } from './row-keys.js';
import { isUnreadable } from './upgrading.js';

const indexesMax = 32;
/** The characters of an object's positions in one index. A commit carries the old and the new ones of all indexes. */
const positionsLengthMax = 65_000;
/** Ends the stamp of a unique index. */
export const uniqueTag = ' unique';

/** What the functions need of their `ObjectType`. */
interface StateReader {
  readonly onUnindexed: ((key: string, why: string) => void) | undefined;
  title(key: string): string;
  stateIn(stored: Packed | undefined, key: string, code: Code): unknown;
  stored(code: Code, state: unknown): Packed;
}

/** One index in one version of the code. */
export interface Index {
  readonly name: string;
  /** What its positions begin with. */
  readonly start: string;
  /** Stands for the meaning of its keys. A query and its coordinator must agree on it. */
  readonly digest: string;
  /** Stands for the text of all that decides its entries. It begins with the digest. */
  readonly stamp: string;
}

/** One whose function this process has. */
export interface IndexCode extends Index {
  readonly by: IndexFunction<unknown, IndexKeys>;
}

/** Throws `InvalidOption`. */
export function checkIndexes({ indexes = {}, unique = {} }: Code): void {
  checkFunctions('indexes', indexes);
  checkFunctions('unique', unique);
  for (const name of Object.keys(unique))
    if (Object.hasOwn(indexes, name))
      throw new InvalidOption(
        `'${name}' is in both indexes and unique: keep it in unique alone, which answers queries too`,
      );
}

function checkFunctions(option: string, indexes: unknown): asserts indexes is object {
  if (typeof indexes !== 'object' || indexes === null || Symbol.iterator in indexes)
    throw invalid(option, 'an object such as { byName: (state) => state.name }', indexes);
  const all = Object.entries(indexes as Record<string, unknown>);
  if (all.length > indexesMax) throw invalid('the number of indexes', `at most ${indexesMax}`, all.length);
  for (const [name, each] of all) {
    if (!/^[\p{L}\p{N}_$-]{1,64}$/u.test(name)) throw invalid("an index's name", 'up to 64 letters and digits', name);
    const isObject = typeof each === 'object' && each !== null;
    if (isObject) checkOptions(`the index '${name}'`, each, ['by', 'revision']);
    const { by, revision } = (isObject ? each : { by: each, revision: 0 }) as Record<string, unknown>;
    if (typeof by !== 'function' || types.isAsyncFunction(by))
      throw invalid(`the index '${name}'`, 'a function that is not async, or { by, revision } with one', by);
    checkCount(`the revision of the index '${name}'`, revision, 0);
  }
}

function indexCodeOf(name: string, definition: IndexDefinition<unknown, IndexKeys>, code: Code): IndexCode {
  const { version = 0, upgrade } = code;
  const isPlain = typeof definition === 'function';
  const digest = digestOf(`${name} ${String(isPlain ? definition : definition.revision)}`, 12);
  const by = isPlain ? definition : definition.by;
  const stamp = `${digest} ${digestOf([by, version, upgrade].join() + defaultsNamedIn(String(by), code), 12)}`;
  return { name, start: encodeKey(name), by, digest, stamp };
}

/** The indexes of one version of the code. */
export class IndexFunctions {
  /** In the order of their names. */
  readonly indexes: readonly IndexCode[];
  /** Some of those. */
  readonly unique: readonly IndexCode[];
  /** Most states are staged right after their check, which then saves decoding them. */
  #checked: { readonly key: string; readonly data: Packed; readonly listing: string } | undefined;

  /** `next` has those of the version whose `previous` this is. */
  constructor(
    private readonly kind: StateReader,
    readonly code: Code,
    next?: IndexFunctions,
  ) {
    const codesOf = (definitions: unknown = {}): IndexCode[] =>
      Object.entries(definitions as Record<string, IndexDefinition<unknown, IndexKeys>>).map(([name, definition]) =>
        next && inheritedIndexes.get(code)?.has(name)
          ? next.#behindUpgrade(name, code)
          : indexCodeOf(name, definition, code),
      );
    // an index that becomes unique has to be searched for duplicates
    this.unique = codesOf(code.unique).map((index) => ({
      ...index,
      stamp: index.stamp + uniqueTag,
    }));
    this.indexes = [...codesOf(code.indexes), ...this.unique].sort((one, other) => (one.name < other.name ? -1 : 1));
  }

  /** One of its indexes, for the states of an earlier version. No old process has this stamp, since its keys may differ. */
  #behindUpgrade(name: string, earlier: Code): IndexCode {
    const { kind, code } = this;
    const index = this.find(name) as IndexCode;
    const by: IndexCode['by'] = (state, object) =>
      index.by(kind.stateIn(kind.stored(earlier, state), object.key, code), object);
    return { ...index, by, stamp: `${index.digest} ${digestOf(index.stamp, 12)}` };
  }

  find(name: string): IndexCode | undefined {
    return this.indexes.find((index) => index.name === name);
  }

  /** Throws `InvalidOption` unless all indexes can take a run's state, which is stored as `data`. */
  check(key: string, state: unknown, data: Packed): void {
    if (this.indexes.length === 0) return;
    this.#checked = { key, data, listing: this.#listing((index) => this.positionsOf(index, key, state)) };
  }

  /**
   * The listing for a stored state. It marks the indexes that cannot take it, since nobody is there to refuse. Such a state
   * also keeps the unique values of its `present` listing, if that is given.
   */
  listingOf(key: string, data: Packed | undefined, present?: string): string {
    if (data === undefined) return '';
    if (this.#checked?.key === key && this.#checked.data === data) return this.#checked.listing;
    let state: unknown;
    return this.#listing((index) => {
      try {
        state ??= this.kind.stateIn(data, key, this.code);
        return this.positionsOf(index, key, state);
      } catch (error) {
        // an unreadable state has a warning of its own
        if (!isUnreadable(error)) this.#warn(key, error);
        if (present === undefined) return failedTag + index.start;
        const kept = positionsIn(present).filter((each) => this.unique.includes(index) && each.startsWith(index.start));
        return [...kept, (isUnreadable(error) ? unreadableTag : failedTag) + index.start].join(separator);
      }
    });
  }

  /** A listing for one index. It is empty if that leaves the object out. Throws `InvalidOption`. */
  positionsOf({ name, start, by }: IndexCode, key: string, state: unknown): string {
    try {
      const found = unawaited(by(state, { key }));
      if (types.isSet(found)) return listingAt(start, found);
      return found === undefined ? '' : start + encodeKey(found, 'its key', true);
    } catch (cause) {
      const what = `the index '${name}' cannot take the state of ${this.kind.title(key)}`;
      const remedy = 'let its function return a whole key, a Set of keys, or only undefined to leave the object out';
      throw Object.assign(new InvalidOption(`${what} (${summaryOf(cause)}): ${remedy}`), { cause });
    }
  }

  #warn(key: string, error: unknown): void {
    const thrown = error instanceof InvalidOption ? error.cause : error;
    this.kind.onUnindexed?.(key, summaryOf(error) + framesOf(thrownOf(thrown)));
  }

  #listing(positionsOf: (index: IndexCode) => string): string {
    return this.indexes.map(positionsOf).filter(Boolean).join(separator);
  }
}

/** Equal keys give one position, and their order does not count. Throws `InvalidOption`. */
function listingAt(start: string, keys: ReadonlySet<unknown>): string {
  const positions = new Set(Array.from(keys, (each) => start + encodeKey(each, 'each of its keys', true)));
  const listing = [...positions].sort().join(separator);
  if (listing.length <= positionsLengthMax) return listing;
  throw new InvalidOption(
    `its ${positions.size} keys take ${listing.length} characters, and ${positionsLengthMax} may be, so give fewer or shorter ones`,
  );
}

/** A unique index and a plain one of its name come and go by themselves, and so do those of each version. */
export function topicOf(version: number, name: string, stamp: string): string {
  return `${version} ${name} ${stamp.endsWith(uniqueTag) ? 'unique' : 'plain'}`;
}

/** See `ShardLayer.offer`. */
export function offerOf(schemas: ReadonlyMap<number, IndexFunctions>): ReadonlyMap<string, string> {
  const offer = new Map<string, string>();
  for (const [version, { indexes }] of schemas)
    for (const { name, stamp } of indexes) offer.set(topicOf(version, name, stamp), stamp);
  return offer;
}
