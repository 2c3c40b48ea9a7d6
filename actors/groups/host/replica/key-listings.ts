/**
 * Lists a shard's keys in pages. A listing sorts them once, into an index that is dropped after its last page.
 *
 * Invariant: a page is the same with any index and with none, since replicas compare their replies.
 */
import { bisect } from '../../../../lib/sorted-list.js';

type Actors = ReadonlyMap<string, unknown>;

/** The reply to `keys`: the next ones in their order, and whether more follow. */
export type KeysReply = readonly [keys: readonly string[], hasMore: boolean];

/** The keys in one reply have about this many characters at most. */
export const pageCharsMax = 64 * 1024;

/** The listings that are under way at one replica. */
export class KeyListings {
  /** By shard: the keys with a prefix, and all keys added since. Some may have been deleted. */
  readonly #indexes = new WeakMap<Actors, { prefix: string; sorted: readonly string[]; added: string[] }>();

  /**
   * Call it for each new key. After many new keys the index is dropped, which also frees that of an abandoned listing.
   */
  noteAdded(actors: Actors, key: string): void {
    const index = this.#indexes.get(actors);
    if (index && index.added.push(key) > index.sorted.length / 8) this.#indexes.delete(actors);
  }

  /** The keys with this prefix that sort after `after`, as many as fit into a reply. */
  pageOf(actors: Actors, after: string | null, prefix = ''): KeysReply {
    let index = this.#indexes.get(actors);
    if (!index || !prefix.startsWith(index.prefix)) {
      // listings with different prefixes share an index of all keys
      const shared = index ? '' : prefix;
      index = { prefix: shared, sorted: [...actors.keys()].filter((key) => key.startsWith(shared)).sort(), added: [] };
      this.#indexes.set(actors, index);
    }
    const { sorted, added } = index;
    const isAhead = (key: string): boolean => key >= prefix && (after === null || key > after);
    let at = bisect(sorted.length, (place) => !isAhead(sorted[place] as string));
    const found = new Set(added.filter((key) => isAhead(key) && key.startsWith(prefix) && actors.has(key)));
    for (let room = pageCharsMax; room >= 0 && sorted[at]?.startsWith(prefix); at++) {
      const key = sorted[at] as string;
      if (!actors.has(key)) continue;
      found.add(key);
      room -= key.length + 2;
    }
    let chars = 0;
    const keys = [...found].sort().filter((key) => (chars += key.length + 2) <= pageCharsMax);
    if (keys.length === found.size) this.#indexes.delete(actors);
    return [keys, keys.length < found.size];
  }
}
