/** A watched range of a collection. Its argument is the percent-encoded JSON of `[collection, range]`. */
import type { StandardSchemaV1 } from '@standard-schema/spec';
import type { Observable } from 'rxjs';
import { InvalidOption } from '../../../groups/api/index.js';
import type { RowRange } from '../../../objects/index.js';
import { unawaited } from '../../../groups/host/runtime/unawaited.js';
import { type WatchedRows, type WatchRows, watchRows } from '../../../objects/model/watched-rows.js';
import { pushed } from '../exposing.js';
import { validated } from '../input.js';
import { Problem, quoted } from '../problem.js';
import type { Topic } from './feeds.js';
import { argumentsIn, type Target } from './paths.js';

/** What the target's argument names. Throws a {@link Problem} unless the program has listed it. */
export async function rangeOf(target: Target, depthMax: number): Promise<Topic> {
  const { exposure, key } = target;
  const [name, given = {}] = argumentsIn(target, depthMax);
  if (typeof name !== 'string' || typeof given !== 'object' || given === null || Array.isArray(given))
    throw new Problem('bad-request', 'give a collection and a range, such as ["lines",{"limit":50}]');
  const { collections = {} } = exposure.rules;
  const rules = Object.hasOwn(collections, name) ? collections[name] : undefined;
  if (!rules) throw new Problem('not-found', `${quoted(target.name)} has no exposed collection ${quoted(name)}`);
  const { limitMax = 100 } = rules;
  const range = await withCheckedKeys(given, rules.key);
  const tooMany = (): Problem => new Problem('too-large', `give a limit of at most ${limitMax} rows`);
  if (typeof range.limit === 'number' && range.limit > limitMax) throw tooMany();
  // a state may be large, so it travels only for a rule that has a parameter for it
  const pages = pagesOf(target, name, { limit: limitMax + 1, ...range }, rules.watch.length > 4);
  return {
    key,
    source: pushed(() => pages),
    viewOf(page, user) {
      const { rows, state } = page as WatchedRows;
      if (rows.length > limitMax) throw tooMany();
      const visible = rows.flatMap(([rowKey, value]) => {
        const shown = unawaited(rules.watch(value, user, key, rowKey as never, state)) ?? false;
        return shown === false ? [] : [[rowKey, shown === true ? value : shown]];
      });
      return target.jsonOf(visible);
    },
  };
}

async function withCheckedKeys(given: object, schema: StandardSchemaV1 | undefined): Promise<RowRange<unknown>> {
  const range: Record<string, unknown> = { ...given };
  for (const bound of ['after', 'before', 'from', 'to', 'prefix'])
    if (schema && range[bound] !== undefined) [range[bound]] = await validated([schema], [range[bound]]);
  return range;
}

function pagesOf({ exposure, key }: Target, ...asked: Parameters<WatchRows>): Observable<WatchedRows> {
  try {
    return (exposure.objectAt(key) as unknown as { [watchRows]: WatchRows })[watchRows](...asked);
  } catch (error) {
    throw error instanceof InvalidOption ? new Problem('invalid', error.message.slice(0, 300)) : error;
  }
}
