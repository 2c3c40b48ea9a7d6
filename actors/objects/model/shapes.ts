/** What states and rows have in common: a stored value is upgraded, filled and checked as it is read, and checked as it is written. */
import type { StandardSchemaV1 } from '@standard-schema/spec';
import { type Codec, InvalidOption } from '../../groups/api/index.js';
import { isSame, pack, type Packed, unpack } from '../../storage/codec/packed.js';
import { framesOf, thrownOf } from '../../storage/codec/thrown.js';
import { withDefaults } from './defaults.js';
import type { CallFailed } from './errors.js';
import { type Field, isPlain, partAt, partsLike, partsOf, spell } from './fields.js';
import { admit, conform, type Conforming, FieldSet, type Replaced, Violation } from './schema.js';
import { isUnreadable, type Refused, tryUpgrade, unreadable } from './upgrading.js';

/** What this needs of an `ObjectType`. */
export interface Owner {
  readonly env: { readonly codec: Codec };
  readonly onUnreadable: ((key: string, why: string) => void) | undefined;
  readonly onMisfit: ((topic: string, why: string) => void) | undefined;
  readonly schemasWithLeftovers: Set<object>;
  title(key: string): string;
  stored(code: { readonly version?: number | undefined }, value: unknown, what: string): Packed;
}

/** The shape of one state or row, in one version of the code. */
export interface Shape {
  /** The key of its object. */
  readonly key: string;
  readonly what: 'state' | 'value';
  readonly version: number;
  readonly schema: StandardSchemaV1 | undefined;
  readonly defaults: unknown;
  /** Undefined if a value of an earlier version stays as it is. */
  readonly upgrade: ((value: unknown, version: number) => unknown) | undefined;
  /** The version and the schema of `previous`. */
  readonly former: { readonly version: number; readonly schema: StandardSchemaV1 | undefined } | undefined;
  /** The value as errors show it. */
  readonly title: () => string;
}

const none: Conforming['unknown'] = [];

/** A new copy of a stored value, in this shape. Throws `CallFailed`, and tells `onUnreadable`. */
export function readValue(owner: Owner, shape: Shape, data: Packed): Conforming {
  const { codec } = owner.env;
  const [version, stored] = unpack(codec, data) as [number, unknown];
  if (version > shape.version || (version < shape.version && shape.upgrade))
    return readValue(owner, shape, upgraded(owner, shape, data, version, stored));
  if (!shape.schema) return { value: withDefaults(codec, stored, shape.defaults), unknown: none };
  const result = conform(codec, shape.schema, stored);
  if (!(result instanceof Violation)) {
    if (version < shape.version) warnOfLeftover(owner, shape, result);
    return result;
  }
  const upgrade = version < shape.version ? 'an upgrade of its collection that' : 'a higher version whose upgrade';
  const remedy = `deploy a schema that takes it, or ${upgrade} mends it; or import or remove the object`;
  const why = `${shape.title()} is stored in a shape that its schema refuses: ${result.describe(shape.what)}; ${remedy}`;
  throw reported(owner, shape, unreadable(why));
}

/** A new value with the defaults of its schema. Throws `InvalidOption`, whose `path` leads to the fault. */
export function admitValue(
  owner: Owner,
  shape: Shape,
  value: unknown,
  replaced?: Replaced,
  hint?: () => string,
): unknown {
  if (!shape.schema) return value;
  const result = admit(owner.env.codec, shape.schema, value, replaced);
  if (!(result instanceof Violation)) return result.value;
  const why = `the schema refuses ${shape.title()}: ${result.describe(shape.what)}${hint?.() ?? ''}`;
  throw Object.assign(new InvalidOption(why), { key: shape.key, path: spell(result.path).replace(/^\./, '') });
}

/** For the result of an upgrade: a field was stored already if the old value has it at that path, in any item of a list. */
function beforeUpgrade(codec: Codec, data: Packed): Replaced {
  const byPattern = new Map<string, FieldSet>();
  const has = (field: Field): boolean => {
    const { path } = field;
    if (field.value === undefined) return true;
    const pattern = spell(path.map((step) => (typeof step === 'number' ? 0 : step)));
    if (!byPattern.has(pattern)) {
      const values = partsLike((unpack(codec, data) as [number, unknown])[1], path);
      byPattern.set(pattern, new FieldSet(codec).add(values.map((value) => ({ path, value }))));
    }
    return byPattern.get(pattern)?.has(field) === true;
  };
  return { has };
}

function upgraded(owner: Owner, shape: Shape, data: Packed, from: number, old: unknown): Packed {
  const { codec } = owner.env;
  const { what, version: to, schema } = shape;
  const store = (value: unknown): Packed | Refused => {
    const result = schema && admit(codec, schema, value, beforeUpgrade(codec, data));
    if (result instanceof Violation)
      return { why: `the schema refuses the result of upgrade: ${result.describe(what)}` };
    const lost = result && (resetIn(codec, data, value, result) ?? overwrittenIn(codec, shape, data, result));
    if (lost) return { why: lost.describe(what) };
    if (result) warnOfLeftover(owner, shape, result);
    return owner.stored({ version: to }, value, what);
  };
  const result = tryUpgrade({ title: shape.title(), what, from, to, run: () => shape.upgrade?.(old, from) }, store);
  if (isUnreadable(result)) throw reported(owner, shape, result);
  return result;
}

/** A stored field that the result of `upgrade` lacks, and to which the schema gives another value. */
function resetIn(codec: Codec, data: Packed, result: unknown, filled: Conforming): Violation | undefined {
  for (const path of filled.changed ?? []) {
    if (path.some((step) => typeof step === 'number')) continue;
    const owner = partAt(result, path.slice(0, -1));
    if (!isPlain(owner) || (path.at(-1) as string) in owner) continue;
    const stored = partAt((unpack(codec, data) as [number, unknown])[1], path);
    if (stored !== undefined && !isSame(pack(codec, stored), pack(codec, partAt(filled.value, path))))
      return new Violation(path, stored, 'upgrade leaves it out, so its default would replace it: return the field');
  }
  return undefined;
}

/** A stored field of the new shape that `upgrade` replaces. An old process without a schema may have confirmed its write. */
function overwrittenIn(
  codec: Codec,
  { former, schema }: Shape,
  data: Packed,
  result: Conforming,
): Violation | undefined {
  const [version, stored] = unpack(codec, data) as [number, unknown];
  if (version !== former?.version || !former.schema || !schema) return undefined;
  const old = conform(codec, former.schema, stored);
  // such a state is what an upgrade may mend
  if (old instanceof Violation) return undefined;
  const field = knownAmong(codec, schema, result.value, old.unknown);
  const remedy = 'let upgrade keep it, or add it to the schema of previous if it may go';
  return (
    field && new Violation(field.path, field.value, `it has the new shape, and upgrade would overwrite it: ${remedy}`)
  );
}

/** Puts all these fields into a copy of a valid value. Gives one that changes it, and that the schema keeps or refuses. */
function knownAmong(
  codec: Codec,
  schema: StandardSchemaV1,
  valid: unknown,
  fields: readonly Field[],
): Field | undefined {
  if (fields.length === 0) return undefined;
  const copy = unpack(codec, pack(codec, valid));
  const partOf = partsOf(copy);
  const added = fields.filter(({ path, value }) => {
    const owner = partOf(path.slice(0, -1));
    if (!isPlain(owner) || isSame(pack(codec, value), pack(codec, partOf(path)))) return false;
    return Reflect.defineProperty(owner, path.at(-1) as string, { value, enumerable: true });
  });
  const result = conform(codec, schema, copy);
  if (result instanceof Violation)
    return added.find(({ path }) => path.every((step, at) => step === result.path[at])) ?? added[0];
  const unknown = new Set(result.unknown.map(({ path }) => spell(path)));
  return added.find(({ path }) => !unknown.has(spell(path)));
}

/** An `upgrade` that forgets to move an optional field gives a valid value, in which nobody finds that field. So does a missing one. */
function warnOfLeftover(owner: Owner, { what, title, schema, upgrade }: Shape, { unknown }: Conforming): void {
  const field = unknown.find(({ value }) => value !== undefined);
  if (!field || !schema || owner.schemasWithLeftovers.has(schema)) return;
  owner.schemasWithLeftovers.add(schema);
  const who = upgrade ? `the upgrade of ${title()} leaves` : `${title()} is of an earlier version, and has`;
  const remedy = 'it stays stored, so move or drop it in upgrade';
  owner.onMisfit?.(`leftover ${what}`, `${who} ${what}${spell(field.path)}, which the schema does not know: ${remedy}`);
}

function reported(owner: Owner, { key }: Shape, error: CallFailed): CallFailed {
  owner.onUnreadable?.(key, error.message + ('cause' in error ? framesOf(thrownOf(error.cause)) : ''));
  return error;
}
