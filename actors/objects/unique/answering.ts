/** A group's answer to a lookup. Unlike a query, it gives what an unbuilt index has so far, and says so (rules UQ2 and UQ5). */
import type { Indexer } from '../indexes/indexer.js';
import { entryAt } from '../indexes/entries.js';
import { awaitDecided } from '../indexes/intents.js';
import { pageAmong } from '../indexes/reading.js';
import type { Found, Question } from '../indexes/wire.js';

/** A lookup waits for a build until that is so many milliseconds old. Most take less. */
const graceMillis = 1000;

/** True if a lookup should come again, since a build may end soon. */
export function isAboutToBeBuilt(indexers: readonly Indexer[], { name }: Question): boolean {
  return indexers.some(
    (each) =>
      each.schema?.find(name) && !each.isBuilt(name) && each.coordinator.env.elapsed() < each.since + graceMillis,
  );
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
      (each) => each.schema?.find(question.name)?.stamp === question.digest && each.isBuilt(question.name),
    );
  const wasComplete = isComplete();
  const { changing, isClaimed } = intentsAmong(indexers, question);
  let page = await pageAmong(indexers, question, bytesMax, false);
  // other transactions cannot change the answer, and need not delay it
  if (isClaimed || page?.hits.some(([, key]) => changing.has(key))) {
    await awaitDecided(indexers, isWanted);
    page = await pageAmong(indexers, question, bytesMax, false);
  }
  return page && { hits: page.hits, hasMore: page.next !== undefined, count: wasComplete && isComplete() ? 0 : 1 };
}

/** The objects with intents, and whether one of those gains an entry in the question's span. */
function intentsAmong(indexers: readonly Indexer[], { from, to }: Question) {
  const changing = new Set<string>();
  let isClaimed = false;
  for (const { coordinator } of indexers) {
    for (const [key, { intents }] of coordinator.rows.locks.range()) {
      if (intents.length > 0) changing.add(key);
      const entries = intents
        .flatMap(({ effects }) => effects)
        .flatMap((effect) => (effect.kind === 'claim' && effect.key === key ? entryAt(effect.position, key) : []));
      isClaimed ||= entries.some((entry) => entry >= from && entry < to);
    }
  }
  return { changing, isClaimed };
}
