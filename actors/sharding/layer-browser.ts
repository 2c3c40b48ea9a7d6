/** What a layer of objects shows the inspector beyond its monitor: see sharding/node/browsing.ts. */

/** A journal with its first entries. `why` is set if its call has failed. */
export interface BrowsedJournal {
  readonly call: unknown;
  readonly why: string | undefined;
  readonly copyMark: string | undefined;
  readonly entries: readonly { readonly title: string; readonly status: string; readonly answer: unknown }[];
}

/** None of these runs a method, or waits for one. */
export interface LayerBrowser {
  /** The names that the definition declares. */
  names(): Record<'indexes' | 'collections', string[]>;
  /** The keys of some objects that this process has lately failed to read. */
  unreadable(): string[];
  /** One page of an index. */
  list(
    index: string,
    range: { readonly limit: number },
  ): Promise<{ items: { key: string; state: unknown; indexKey: unknown }[]; cursor: string | undefined }>;
  /**
   * Up to `most` journals of a key, with as many entries each. `ids` are those that its sends and timers refer to. Call
   * it in `LayerStore.read`.
   */
  journals(shared: object, key: string, ids: readonly string[], most: number): BrowsedJournal[];
}
