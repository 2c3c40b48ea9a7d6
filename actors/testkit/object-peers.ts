/** The objects under test that share a definition: their keys, indexes and unique values. */
import type { Packed } from '../storage/codec/packed.js';
import type { Hit, IndexQuery } from '../objects/client/query-wire.js';
import { indexQueryOf, queriesOf } from '../objects/indexes/handle.js';
import { isAt, type Owner, valueAt } from '../objects/indexes/locked-get.js';
import { shownAt, valuesIn } from '../objects/indexes/unique-values.js';
import { errorAnswer } from '../objects/model/answer.js';
import type { Code, ObjectType } from '../objects/model/definition.js';
import type { IndexCode, IndexFunctions } from '../objects/model/index-functions.js';
import type { ObjectIndex } from '../objects/model/index-types.js';
import { entryAt, failedTag, positionsIn, separator } from '../objects/model/listing.js';
import { encodeKey } from '../objects/model/row-keys.js';
import { NotUnique } from '../objects/model/not-unique.js';
import type { Effect } from '../objects/replica/records/shard.js';
import type { Outcome } from '../objects/run/outcome.js';
import { scopeOfCalls } from '../objects/run/stub.js';
import { Misused } from './errors.js';
import { Branch, effectsOn, type Intents, type Party } from './object-transaction.js';
import { Turns } from './object-turns.js';

/** One of them. */
export interface Peer {
  readonly key: string;
  readonly type: ObjectType;
  readonly party: Party;
  /** What the test gets. */
  readonly shown: { readonly ref: unknown };
  /** Its stored state, after these uncommitted effects. */
  stored(effects?: readonly Effect[]): Packed | undefined;
  /** The same, or the state so far of its run in a transaction. */
  seen(effects: readonly Effect[]): Packed | undefined;
  /** Gives a function that runs a send, each time with the same id. */
  letterOf(message: unknown): () => Promise<unknown>;
}

/** One type. */
export class Peers {
  readonly byKey = new Map<string, Peer>();
  /** By position: the locks that `get` takes in transactions. */
  readonly #valueLocks = new Map<string, Pick<Party, 'turns'>>();

  /** `code` has the doubles of methods. `idPrefix` keeps the ids of its calls apart from those of other types. */
  constructor(
    public code: Code,
    readonly idPrefix: string,
  ) {}

  /** Those of the stored objects. */
  keys(): string[] {
    return [...this.byKey.values()].filter((peer) => peer.stored() !== undefined).map(({ key }) => key);
  }

  /** As in a domain, it shows only what has committed, except for `get` of a unique value in a transaction. */
  index(type: ObjectType, name: string): ObjectIndex<unknown, unknown> {
    const mark = failedTag + encodeKey(name);
    return {
      ...queriesOf(
        type,
        name,
        async (verb, range, show) => {
          const query = indexQueryOf(type, name, verb, range);
          const hits = this.#hits(query);
          const found = { hits: hits.slice(0, query.limit), hasMore: hits.length > query.limit, count: hits.length };
          const hasMarks = [...this.byKey.values()].some((peer) => this.#positions(peer, []).includes(mark));
          return show(hasMarks ? { ...found, isIncomplete: true } : found, query);
        },
        (index, key, find) => this.#lockedGet(type, index, key) ?? find(),
      ),
      watch() {
        throw new Misused(`testObject cannot watch the index '${name}': use a testDomain`);
      },
    };
  }

  /** The refusal, if these intents give an object a unique value in common with another. */
  refusalOf(key: string, intents: Intents): Outcome | undefined {
    const own = this.byKey.get(key);
    if (!own || !this.code.unique) return undefined;
    const others = [...this.byKey.values()].filter((peer) => peer !== own);
    for (const { index, position } of valuesIn(this.#schema(own), this.#positions(own, intents).join(separator))) {
      const has = (peer: Peer, after: Intents = []): boolean => this.#positions(peer, after).includes(position);
      if (others.some((peer) => has(peer, intents) && !(has(peer) && has(own))))
        return { answer: errorAnswer(own.type.env.codec, new NotUnique(index.name, shownAt(position))), effects: [] };
    }
    return undefined;
  }

  /** Undefined unless it has to lock the key (rule UQ10). */
  #lockedGet(type: ObjectType, index: IndexCode, key: unknown): Promise<Owner | undefined> | undefined {
    const run = scopeOfCalls()?.run;
    const branch = run?.isOpen ? run.inner : undefined;
    const position = valueAt(type, index, key);
    if (!run || !(branch instanceof Branch) || position === undefined) return undefined;
    const asOwner = ({ key: own }: Peer, state: Packed | undefined): Owner | undefined =>
      state !== undefined && isAt(type, index, position, [own, state]) ? [own, state] : undefined;
    const get = async (): Promise<Owner | undefined> => {
      await branch.look(this.#valueLocks.getOrInsertComputed(position, () => ({ turns: new Turns() })));
      const peers = [...this.byKey.values()];
      const committed = peers.filter((peer) => asOwner(peer, peer.stored()));
      for (const { party } of committed) await branch.look(party);
      const locked = [...committed, ...peers].filter(({ party }) => branch.holds(party));
      return locked.map((peer) => asOwner(peer, peer.seen(effectsOn(peer.party, branch.intents)))).find(Boolean);
    };
    return run.give(get(), () => `its get from the index '${index.name}'`);
  }

  #hits({ from, to, reverse }: IndexQuery): Hit[] {
    const hits = [...this.byKey].flatMap(([key, peer]) =>
      this.#positions(peer, []).map((position): Hit => [entryAt(position, key), key, peer.stored() as Packed]),
    );
    const sorted = hits.filter(([entry]) => entry >= from && entry < to).sort(([a], [b]) => (a < b ? -1 : 1));
    return reverse ? sorted.reverse() : sorted;
  }

  #positions(peer: Peer, intents: Intents): string[] {
    return positionsIn(this.#schema(peer).listingOf(peer.key, peer.stored(effectsOn(peer.party, intents))));
  }

  #schema({ type }: Peer): IndexFunctions {
    return type.indexFunctions.get(this.code.version ?? 0) as IndexFunctions;
  }
}
