/** A watched range of a collection. Its argument is the percent-encoded JSON of `[collection, range]`. */
import type { StandardSchemaV1 } from '@standard-schema/spec';
import type { Observable } from 'rxjs';
import { InvalidOption } from '../../index.js';
import { type RowRange, watchRange } from '../../objects/index.js';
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
  const pages = pagesOf(target, name, { limit: limitMax + 1, ...range });
  return {
    key,
    source: pushed(() => pages),
    viewOf(page, user) {
      const rows = page as [never, unknown][];
      if (rows.length > limitMax) throw tooMany();
      const visible = rows.flatMap(([rowKey, value]) => {
        const shown = rules.watch(value, user, key, rowKey) ?? false;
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

function pagesOf({ exposure, key }: Target, name: string, range: RowRange<unknown>): Observable<unknown> {
  try {
    return watchRange(exposure.objectAt(key), name, range);
  } catch (error) {
    throw error instanceof InvalidOption ? new Problem('invalid', error.message.slice(0, 300)) : error;
  }
}
