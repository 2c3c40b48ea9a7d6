/** Checks what a query's `range` returns. A slip there must never show more than its author has meant. */
import type { IndexValue, RowRange } from '../../../objects/index.js';
import { checkOptions, invalidData } from '../../../groups/errors/checks.js';
import { Problem } from '../problem.js';
import type { QueryRange } from './types.js';

const bounds = ['prefix', 'startsWith', 'after', 'before', 'from', 'to'] as const;

/** `title` names the query. Throws a {@link Problem} for a refusal, and `InvalidOption` for a slip. */
export function checkedRange(title: string, given: object | false | undefined): RowRange<unknown> {
  if (!given) throw new Problem('forbidden', `you may not use ${title}`);
  const what = `the range of ${title}`;
  checkOptions(what, given, [...bounds, 'all', 'reverse']);
  const own: QueryRange<IndexValue> = { ...given };
  const { all, startsWith, ...range } = own;
  for (const bound of bounds)
    if (bound in given && own[bound] === undefined)
      throw invalidData(`${bound} in ${what}`, 'a key, or be left out', own[bound]);
  if (range.prefix !== undefined && !Array.isArray(range.prefix))
    throw invalidData(
      `prefix in ${what}`,
      'an array (for one string give from and to, for a search startsWith)',
      own.prefix,
    );
  if (startsWith !== undefined && (typeof startsWith !== 'string' || range.prefix))
    throw invalidData(`startsWith in ${what}`, 'a string, and without prefix', startsWith);
  for (const bound of ['after', 'from'] as const)
    if (all !== true && isOpenBelow(own[bound], [own.prefix, own.to, own.before]))
      throw invalidData(
        `${bound} in ${what}`,
        'without null or a boolean, unless prefix or to has the same there',
        own[bound],
      );
  if (all !== true && bounds.every((bound) => isEmpty(own[bound])))
    throw invalidData(what, 'bounded, or have all: true to show the whole index', given);
  return { prefix: startsWith, ...range } as RowRange<unknown>;
}

function isEmpty(bound: unknown): boolean {
  return bound === undefined || bound === '' || (Array.isArray(bound) && bound.length === 0);
}

/** `null` and booleans are the lowest keys. So a slip such as `user.since && ...` would open a range, unless another bound pins that part. */
function isOpenBelow(bound: unknown, others: readonly unknown[]): boolean {
  const partsOf = (key: unknown): unknown[] => [key].flat(8);
  const pinned = others.map(partsOf);
  return partsOf(bound).some(
    (part, at) => (part === null || typeof part === 'boolean') && !pinned.some((parts) => parts[at] === part),
  );
}
