/** A group's answer to a lookup. It goes by its own function, and says if it may lack entries (rules UQ2 and UQ5). */
import type { Indexer } from '../indexes/indexer.js';
import { entryAt } from '../indexes/entries.js';
import { awaitDecided } from '../indexes/intents.js';
import { orderOf, pageAmong } from '../indexes/reading.js';
import type { Found, Question } from '../indexes/wire.js';
import type { Span } from '../rows/rows.js';
import { spanAt, storedIn } from './lookup.js';
import { unlessThrown } from './values.js';

/** A lookup waits for any build until that is so many milliseconds old. Most take less. */
const graceMillis = 1000;

/** Why a lookup has to come again, if it has to. That follows the index's title. */
export function whyLookupWaits(indexers: readonly Indexer[], { name, digest, claimant }: Question): string | undefined {
  for (const each of indexers) {
    const { env, version } = each.coordinator;
    const index = each.schema?.find(name);
    if (!index) continue;
    if (claimant && claimant.version > version && !digest.startsWith(index.digest))
      return 'has another function in a group that has yet to switch its version: try again later';
    if (each.isBuilt(name)) continue;
    const { obstacle } = each;
    if (obstacle !== undefined) return obstacle;
    if (each.catalog?.shifted?.includes(name)) return 'is being built for a changed function: try again later';
    if (!each.hasSampled || env.elapsed() < each.since + graceMillis) return 'is still being built: try again later';
  }
  return undefined;
}

/** Call it between two confirmations. Undefined if the entries are too large. */
export async function holdersAmong(
  indexers: readonly Indexer[],
  question: Question,
  bytesMax: number,
  isWanted: () => boolean,
): Promise<Found | undefined> {
  const isComplete = (): boolean =>
    indexers.every(
      (each) => each.schema?.find(question.name)?.edition === question.digest && each.isBuilt(question.name),
    );
  const read = async (span: Span) => {
    const query = { ...span, limit: question.limit };
    const { changing, keys } = intentsAmong(indexers, span);
    const page = await pageAmong(indexers, query, bytesMax, false);
    for (const [, key] of page?.hits ?? []) if (changing.has(key)) keys.add(key);
    if (keys.size === 0) return page;
    // other transactions cannot change the answer, and need not delay it
    await awaitDecided(indexers, isWanted, { keys });
    return pageAmong(indexers, query, bytesMax, false);
  };
  const wasComplete = isComplete();
  const aliases = aliasesAt(indexers[0] as Indexer, question);
  const pages = await Promise.all([question, ...aliases.map(spanAt)].map(read));
  if (!pages.every((page) => page !== undefined)) return undefined;
  return {
    hits: pages.flatMap(({ hits }) => hits).sort(orderOf(question)),
    hasMore: pages.some(({ next }) => next !== undefined),
    count: wasComplete && isComplete() && aliases.length === 0 ? 0 : 1,
    aliases,
  };
}

/** The position that the code here gives the claimant, if that is another. */
function aliasesAt({ schema, coordinator: { env, kind } }: Indexer, { name, from, claimant }: Question): string[] {
  const index = schema?.find(name);
  if (!schema || !index || !claimant?.state) return [];
  const { key } = claimant;
  const position = unlessThrown(() =>
    schema.positionOf(index, key, kind.stateIn(storedIn(env.codec, claimant), key, schema.code)),
  );
  return position === undefined || spanAt(position).from === from ? [] : [position];
}

/** The objects with intents, and the `keys` of those that gain an entry in a span. */
function intentsAmong(indexers: readonly Indexer[], { from, to }: Span) {
  const changing = new Set<string>();
  const keys = new Set<string>();
  for (const { coordinator } of indexers) {
    for (const [key, { intents }] of coordinator.rows.locks.range()) {
      if (intents.length > 0) changing.add(key);
      const entries = intents
        .flatMap(({ effects }) => effects)
        .flatMap((effect) => (effect.kind === 'claim' && effect.key === key ? entryAt(effect.position, key) : []));
      if (entries.some((entry) => entry >= from && entry < to)) keys.add(key);
    }
  }
  return { changing, keys };
}
