/** `objects.index(name)`: checks ranges and cursors, and turns what a query finds into pages. */
import { distinctUntilChanged, firstValueFrom, map, Observable } from 'rxjs';
import { checkChoice, checkFunction, checkOptions, invalid, invalidData } from '../../groups/errors/checks.js';
import { isSame } from '../../storage/codec/packed.js';
import type { Found, IndexQuery } from '../client/query-wire.js';
import type { ObjectType } from '../model/definition.js';
import { CallFailed } from '../model/errors.js';
import { type IndexCode, uniqueTag } from '../model/index-functions.js';
import type { CountRange, IndexPage, IndexRange, ObjectIndex } from '../model/index-types.js';
import { entryAt } from '../model/listing.js';
import { digestOf } from '../model/origin.js';
import { decodeKeys, hasNull } from '../model/row-keys.js';
import { ifReadable } from '../model/upgrading.js';
import { queryOf } from '../replica/rows/queries.js';
import { scopeOfCalls } from '../run/stub.js';
import { type FindOwner, lockedGet, valueAt } from './locked-get.js';
import { type Groups, ScatterGather } from './scatter-gather.js';

const bounds = ['after', 'before', 'from', 'to', 'prefix'];
/** No entry gives a longer cursor. */
const cursorLengthMax = 32 * 1024;

/** Makes one query, and gives what `show` makes of its result. */
type AskOnce = <Result>(
  verb: IndexQuery['verb'],
  range: IndexRange<unknown> | undefined,
  show: (found: Found, query: IndexQuery) => Result,
) => Promise<Result>;

/** Throws `InvalidOption`. */
export function indexOf(groups: Groups, name: string): ObjectIndex<unknown, unknown> {
  const { type } = groups;
  const gather = (query: IndexQuery) => new Observable<Found>((each) => void new ScatterGather(groups, query, each));
  const once: AskOnce = (verb, range, show) => {
    const scope = scopeOfCalls();
    const ask = async (): Promise<ReturnType<typeof show>> => {
      if (groups.env.isApplying())
        throw new CallFailed(
          'unavailable',
          `each replica would query the index '${name}': query it first, and put the result into the message`,
        );
      const query = indexQueryOf(type, name, verb, range);
      const read = (): Promise<Found> => groups.metrics.query(`${name}.${verb}`, () => firstValueFrom(gather(query)));
      if (!scope?.run.isOpen || scope.step) return show(await read(), query);
      // a run that goes on after a deploy must find its entry
      const subject = `index ${name} ${digestOf(JSON.stringify({ ...query, digest: '', isUnique: undefined }), 12)}`;
      return show((await scope.run.innerCalls().read(type, subject, read)) as Found, query);
    };
    return scope ? scope.run.give(ask(), () => `its query of the index '${name}' of '${type.name}'`) : ask();
  };
  codeOf(type, name);
  return {
    ...queriesOf(type, name, once, (index, key, find) => lockedGet(groups, index, key, find)),
    watch(range) {
      const query = indexQueryOf(type, name, 'watch', range);
      return gather(query).pipe(
        distinctUntilChanged(isSamePage),
        map((found) => pageOf(type, found, query, range?.cursors)),
      );
    },
  };
}

/** The queries of an index that have one answer. `lock` adds what a transaction needs of `get`. */
export function queriesOf(
  type: ObjectType,
  name: string,
  once: AskOnce,
  lock: (index: IndexCode, key: unknown, find: FindOwner) => ReturnType<FindOwner>,
): Omit<ObjectIndex<unknown, unknown>, 'watch'> {
  const warnOf = (verb: string): void =>
    type.env.warn(
      `incomplete ${verb} ${type.name} ${name}`,
      `a ${verb} of the index '${name}' of '${type.name}' may lack objects that it cannot take: explain at their holders names them`,
    );
  return {
    async get(key) {
      // as a bound, undefined would mean any object
      if (key === undefined)
        throw invalidData(
          `the key to get from the index '${name}'`,
          'a number, date, string, boolean, null or array',
          key,
        );
      const find: FindOwner = () =>
        once('list', { from: key, to: key, limit: 1 }, ({ hits: [hit], isIncomplete }) => {
          if (!hit && isIncomplete) warnOf('get');
          return hit && [hit[1], hit[2]];
        });
      const index = codeOf(type, name);
      // nobody owns such a key, and a token that is null must find no user
      if (hasNull(valueAt(type, index, key) ?? '')) return undefined;
      const owner = await lock(index, key, find);
      return owner && { key: owner[0], state: type.stateIn(owner[1], owner[0]) };
    },
    list: (range) => once('list', range, (found, query) => pageOf(type, found, query, range?.cursors)),
    count: (range) =>
      once('count', range, ({ count, isIncomplete }) => {
        if (isIncomplete && range?.onIncomplete) range.onIncomplete();
        else if (isIncomplete) warnOf('count');
        return count;
      }),
  };
}

/** What a caller gets of these hits. */
function pageOf(
  type: ObjectType,
  { hits, hasMore, isIncomplete }: Found,
  query: IndexQuery,
  cursors = false,
): IndexPage<unknown> {
  const last = hasMore ? hits.at(-1) : undefined;
  const itemOf = ([entry, key, state]: Found['hits'][number]) => ({
    key,
    state: type.stateIn(state, key),
    ...(cursors && { cursor: cursorAt(query, entry) }),
  });
  const items = hits.flatMap((hit) => ifReadable(() => itemOf(hit)) ?? []);
  const page = { items, cursor: last && cursorAt(query, last[0]) };
  return isIncomplete || items.length < hits.length ? { ...page, isIncomplete: true } : page;
}

/** The newest index with this name. A method of the same type gets that of its own version. */
function codeOf(type: ObjectType, name: string): IndexCode {
  const run = scopeOfCalls()?.run;
  const own = run?.runner.type === type ? type.indexFunctions.get(run.code.version ?? 0)?.find(name) : undefined;
  const all = [...type.indexFunctions.values()].flatMap(({ indexes }) => indexes);
  const index = own ?? all.find((each) => each.name === name);
  if (index) return index;
  const names = [...new Set(all.map((each) => each.name))].join(', ');
  throw invalid('an index', `one that '${type.name}' has (${names || 'none'})`, name);
}

/** Throws `InvalidOption`. */
export function indexQueryOf(
  type: ObjectType,
  name: string,
  verb: IndexQuery['verb'],
  range: IndexRange<unknown> & Pick<CountRange, 'onIncomplete'> = {},
): IndexQuery {
  checkOptions(
    `a ${verb} of the index '${name}'`,
    range,
    verb === 'count' ? [...bounds, 'onIncomplete'] : [...bounds, 'reverse', 'limit', 'cursor', 'cursors'],
  );
  const { cursor, cursors = false, onIncomplete, ...rest } = range;
  if (onIncomplete !== undefined) checkFunction('onIncomplete', onIncomplete);
  checkChoice('cursors', cursors);
  const { digest, stamp } = codeOf(type, name);
  const query = { ...queryOf(name, rest, true), verb, name, digest, isUnique: stamp.endsWith(uniqueTag) };
  if (cursor === undefined) return query;
  const entry = entryIn(query, cursor);
  if (query.reverse) return entry < query.to ? { ...query, to: entry } : query;
  return entry >= query.from ? { ...query, from: `${entry}\0` } : query;
}

/** Its checksum finds mistakes. A forged cursor is just another bound. */
function cursorAt({ digest, reverse }: IndexQuery, entry: string): string {
  return `${Buffer.from(entry).toString('base64url')}.${digestOf(`${digest} ${String(reverse)} ${entry}`, 12)}`;
}

/** The index key at the cursor of an object with this key. */
export function indexKeyAt(cursor: string, key: string): unknown {
  const entry = Buffer.from(cursor.slice(0, cursor.indexOf('.')), 'base64url').toString();
  return decodeKeys(entry.slice(0, -entryAt('', key).length))[1];
}

function entryIn(query: IndexQuery, cursor: unknown): string {
  const text = typeof cursor === 'string' ? cursor.slice(0, cursorLengthMax) : '';
  const entry = Buffer.from(text.slice(0, text.indexOf('.')), 'base64url').toString();
  if (cursorAt(query, entry) === cursor) return entry;
  throw invalid(
    'cursor',
    `undefined, or from a page of the index '${query.name}' with its present function and this direction`,
    cursor,
  );
}

function isSamePage(one: Found, other: Found): boolean {
  if (one.hasMore !== other.hasMore || one.isIncomplete !== other.isIncomplete || one.hits.length !== other.hits.length)
    return false;
  return one.hits.every(([entry, , state], at) => other.hits[at]?.[0] === entry && isSame(state, other.hits[at][2]));
}
