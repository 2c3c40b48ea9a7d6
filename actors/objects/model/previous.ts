/** A `previous` that has only what has changed gets the rest from the present definition. */
import { InvalidOption } from '../../groups/api/index.js';
import { checkOptions } from '../../groups/errors/checks.js';
import type { Code } from './code.js';
import type { CollectionDefinition } from './collection-types.js';
import { isPlain } from './fields.js';

/** What `previous` may give one by one. `undefined` there says that the earlier version lacks it. */
const byName = ['methods', 'collections', 'indexes', 'unique', 'errors', 'formerly'] as const;

/** A mark on the results of `defineObject`. */
export const defined = new WeakSet<object>();

/** A mark on each `previous`: the indexes that it has from the present definition. Their functions know only the new shape. */
export const inheritedIndexes = new WeakMap<Code, ReadonlySet<string>>();

/** The state of a definition whose schema fills all fields. */
const blank = (): object => ({});

/** The definition with a `state`, and with a whole `previous`. It is the argument itself if that lacks nothing. */
export function completed(given: Partial<Code>): Code {
  const code = (given.schema && given.state === undefined ? { ...given, state: blank } : given) as Code;
  const previous = code.previous as Partial<Code> | undefined;
  if (!isPlain(previous) || defined.has(previous)) return code;
  // without a schema, a literal with a state and methods is a whole definition
  if (!code.schema && previous.state && previous.methods) return code;
  const whole = completed(withRestOf(code, previous));
  const own = Object.keys({ ...(previous.indexes as object), ...(previous.unique as object) });
  const present = Object.keys({ ...(code.indexes as object), ...(code.unique as object) });
  // the copy of a definition has a previous that is whole already
  const before = inheritedIndexes.get(previous as Code);
  inheritedIndexes.set(whole, new Set(present.filter((name) => !own.includes(name) || before?.has(name))));
  return { ...code, previous: whole };
}

/**
 * Until the switch, `previous` gets the calls of new processes. Only its own schema can refuse a field of the new shape, which
 * `upgrade` would overwrite (rule SC7). Throws `InvalidOption`.
 */
export function checkPreviousSchemas(present: Code, previous: Code): void {
  const lacking = (option: string, remedy: string): InvalidOption =>
    new InvalidOption(
      `${option} is missing, so the old code could confirm a field of the new shape that upgrade then overwrites: ${remedy}`,
    );
  if (present.schema && !previous.schema)
    throw lacking(
      'previous.schema',
      'give previous a schema that describes the old state; if the shape has not changed, that is the same schema',
    );
  const formerRows = collectionsOf(previous);
  for (const [name, { schema, upgrade }] of Object.entries(collectionsOf(present)))
    if (schema && upgrade && formerRows[name] && !formerRows[name].schema)
      throw lacking(`the schema of previous.collections.${name}`, 'describe the old rows in collection({ schema })');
}

/** The collections of a definition, by name. */
export function collectionsOf({ collections = {} }: Code): Record<string, CollectionDefinition> {
  return collections as Record<string, CollectionDefinition>;
}

function withRestOf(present: Code, changes: Partial<Code>): Partial<Code> {
  checkOptions('previous', changes, [
    ...byName,
    'state',
    'schema',
    'defaults',
    'atomic',
    'emits',
    'version',
    'upgrade',
    'previous',
  ]);
  const { state, defaults, version = 0 } = present;
  checkUpgradedRows(present, changes);
  const hasOwnShape = ['state', 'schema', 'defaults'].some((name) => name in changes);
  const parts = Object.fromEntries(byName.flatMap((name) => mergedEntry(name, present[name], changes[name])));
  const has = (method: string): boolean => Object.hasOwn(parts.methods ?? {}, method);
  const formerly = Object.entries(parts.formerly ?? {}).filter(
    ([name, earlier]) => has(name) && ![earlier].flat().some((each) => has(each as string)),
  );
  return {
    state,
    ...(!hasOwnShape && { defaults }),
    version: Math.max(0, version - 1),
    atomic: present.atomic?.filter(has),
    ...changes,
    ...parts,
    formerly: Object.fromEntries(formerly) as Code['formerly'],
  };
}

/** Otherwise rows in the new shape might be stored with the old version, and be upgraded once more. */
function checkUpgradedRows(present: Code, changes: Partial<Code>): void {
  for (const [name, { upgrade }] of Object.entries(collectionsOf(present)))
    if (upgrade && !Object.hasOwn(changes.collections ?? {}, name))
      throw new InvalidOption(
        `the collection '${name}' has an upgrade: give previous.collections.${name} as it was in that version`,
      );
}

function mergedEntry(name: string, present: unknown, changes: unknown): [string, Record<string, unknown>][] {
  if (present === undefined && changes === undefined) return [];
  const all = Object.entries({ ...(present as object), ...(changes as object) });
  return [[name, Object.fromEntries(all.filter(([, value]) => value !== undefined))]];
}
