/**
 * The schema of a state or of a collection's rows (rules SC1 to SC3).
 *
 * A field that the schema does not know is *unknown*, whether its library strips or rejects such fields. It is never
 * dropped: a stored one stays as it is, and any other is refused.
 */
import { inspect } from 'node:util';
import type { StandardSchemaV1 } from '@standard-schema/spec';
import { asContents } from '../../../lib/contents.js';
import { type Codec, InvalidOption } from '../../groups/api/index.js';
import { invalid } from '../../groups/errors/checks.js';
import { isSame, pack, unpack } from '../../storage/codec/packed.js';
import { summaryOf } from '../../storage/codec/thrown.js';
import {
  Comparison,
  type Field,
  hasField,
  isPlain,
  partAt,
  type Path,
  spell,
  withoutFields,
  withPart,
} from './fields.js';

/** Why a schema does not take a value. */
export class Violation {
  constructor(
    readonly path: Path,
    private readonly value: unknown,
    private readonly why: string,
    /** True if the cause is in the words of a schema's library that quotes values. */
    private readonly mayQuote = false,
  ) {}

  /** Names the path, from this name on, with its value and the cause. `mark` gets those parts that are users' data. */
  describe(root: string, mark = asContents): string {
    const shown = inspect(this.value, { depth: 1, maxStringLength: 60, maxArrayLength: 5, breakLength: Infinity });
    return `${root}${spell(this.path)} is ${mark(shown.slice(0, 200))} (${this.mayQuote ? mark(this.why) : this.why})`;
  }
}

/** A value that its schema takes, with its defaults and its unknown fields. */
export interface Conforming {
  readonly value: unknown;
  readonly unknown: readonly Field[];
  /** Where the schema has added or changed something. */
  readonly changed?: readonly Path[];
}

/** What a new value replaces. */
export interface Replaced {
  /** True for an unknown field that was stored already. */
  readonly has: (field: Field) => boolean;
  /** A copy of the whole value. */
  readonly read?: () => unknown;
  /** The unknown fields of the copy that its method has got. */
  readonly unknown?: readonly Field[] | undefined;
}

type Issue = StandardSchemaV1.Issue & { readonly keys?: unknown };

/** A mark on a user's schema: the names of the fields that it has filled alike at two times. */
const constantFields = new WeakMap<StandardSchemaV1, Set<string>>();
/** A schema gets about so many such names at most, since a record's keys may be countless. */
const triedMax = 200;
/** Defaults may lie so deep within each other. */
const depthMax = 8;
/** The results of {@link strippingFormOf}, as a cache and as a mark on the user's schema. */
const strippingForms = new WeakMap<StandardSchemaV1, StandardSchemaV1>();

/** Some fields, known by their names and values. So one may move with its object, as from one list to another, or be cleared. */
export class FieldSet {
  readonly #texts = new Set<string>();

  constructor(private readonly codec: Codec) {}

  add(fields: readonly Pick<Field, 'path' | 'value'>[]): this {
    for (const { path, value } of fields)
      this.#texts.add(this.#textOf({ path, value })).add(this.#textOf({ path, value: undefined }));
    return this;
  }

  has(field: Field): boolean {
    return this.#texts.has(this.#textOf(field));
  }

  #textOf({ path, value }: Pick<Field, 'path' | 'value'>): string {
    return Buffer.from(this.codec.encode([path.at(-1), value])).toString('latin1');
  }
}

/** Throws `InvalidOption`. */
export function checkSchema({ schema, defaults }: { readonly schema?: unknown; readonly defaults?: unknown }): void {
  if (schema === undefined) return;
  if (typeof (schema as StandardSchemaV1 | null)?.['~standard']?.validate !== 'function')
    throw invalid('schema', 'a Standard Schema, such as z.object({ title: z.string() })', schema);
  try {
    strippingFormOf(schema as StandardSchemaV1);
  } catch (cause) {
    throw new InvalidOption(
      `schema cannot tell unknown fields (${summaryOf(cause)}): give each union of objects a tag`,
    );
  }
  if (defaults !== undefined) throw invalid('defaults', 'left out beside a schema: move them into that', defaults);
}

/** Checks a stored value, and fills its defaults. It does not change the value, and shares no part with the schema. */
export function conform(codec: Codec, schema: StandardSchemaV1, given: unknown, depth = 0): Conforming | Violation {
  const first = validate(schema, given);
  if (first instanceof Violation || first.value === given) return first;
  const data = pack(codec, first.value);
  const untried = untriedAmong(schema, first.changed);
  // within one millisecond, a clock would seem constant
  if (untried.length > 0) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2);
  const again = validate(schema, given);
  if (again instanceof Violation || !isSame(data, pack(codec, again.value))) {
    const path = again instanceof Violation ? again.path : placeOfChange(first.value, again.value);
    return new Violation(
      path,
      partAt(given, path),
      'the schema gives it another value each time: use constant defaults',
    );
  }
  for (const name of untried) constantFields.get(schema)?.add(name);
  const filled = unpack(codec, data);
  const last = validate(schema, filled);
  if (!(last instanceof Violation) && last.value === filled) return { ...last, changed: first.changed };
  // Zod does not fill the fields of a default
  if (
    !(last instanceof Violation) &&
    depth < depthMax &&
    last.changed.every((at) => partAt(filled, at) === undefined)
  ) {
    const deeper = conform(codec, schema, filled, depth + 1);
    return deeper instanceof Violation ? deeper : { ...deeper, changed: [...first.changed, ...last.changed] };
  }
  const path = last instanceof Violation ? last.path : placeOfChange(filled, last.value);
  return new Violation(
    path,
    partAt(given, path),
    'the schema does not leave its own result as it is: remove its transform',
  );
}

/** As {@link conform}, for a value that is to be stored. */
export function admit(
  codec: Codec,
  schema: StandardSchemaV1,
  given: unknown,
  replaced?: Replaced,
): Conforming | Violation {
  const result = conformKeeping(codec, schema, given, replaced?.unknown ?? []);
  if (result instanceof Violation || result.unknown.length === 0) return result;
  // another member of a union may have known a field that is cleared
  let before: unknown;
  const isCleared = ({ path, value }: Field): boolean => {
    if (value === undefined) before ??= replaced?.read?.();
    return value === undefined && hasField(before, path);
  };
  const added = result.unknown.find((field) => !replaced?.has(field) && !isCleared(field));
  return added ? new Violation(added.path, added.value, 'the schema has no such field') : result;
}

/** Puts back the unknown fields that a method has lost by replacing their object. One that it has deleted stays away. */
function conformKeeping(
  codec: Codec,
  schema: StandardSchemaV1,
  given: unknown,
  unknown: readonly Field[],
): Conforming | Violation {
  const lost = unknown.filter(({ path, owner }) => {
    const now = partAt(given, path.slice(0, -1));
    const hasFixedPlace = path.every((step) => typeof step === 'string');
    return hasFixedPlace && isPlain(now) && now !== owner && !Object.hasOwn(now, path.at(-1) as string);
  });
  if (lost.length > 0) {
    const whole = lost.reduce((value, field) => withPart(value, field.path, () => field.value), given);
    const result = conform(codec, schema, whole);
    // the new value may be another member of a union, which gives that name a meaning
    const paths = result instanceof Violation ? [] : result.unknown.map(({ path }) => spell(path));
    if (lost.every(({ path }) => paths.includes(spell(path)))) return result;
  }
  return conform(codec, schema, given);
}

/** The names of those fields that this schema changes for the first time. */
function untriedAmong(schema: StandardSchemaV1, changed: readonly Path[]): string[] {
  const tried = constantFields.getOrInsertComputed(schema, () => new Set());
  const names = changed.map((path) => path.findLast((step) => typeof step === 'string') ?? '');
  return tried.size < triedMax ? names.filter((name) => !tried.has(name)) : [];
}

function placeOfChange(before: unknown, after: unknown): Path {
  const comparison = new Comparison();
  comparison.merge(before, after);
  return comparison.changed[0] ?? [];
}

function validate(schema: StandardSchemaV1, given: unknown): (Conforming & Pick<Comparison, 'changed'>) | Violation {
  let result = run(schema, given);
  if (result.issues && !strippingForms.has(schema)) result = withoutUnknown(schema, given, result.issues);
  if (result.issues) {
    const [issue = { message: 'refused' }] = result.issues;
    // Zod's words name only types and bounds
    const mayQuote = schema['~standard'].vendor !== 'zod';
    return new Violation(pathOf(issue), partAt(given, pathOf(issue)), issue.message, mayQuote);
  }
  const comparison = new Comparison();
  return { value: comparison.merge(given, result.value), unknown: comparison.stripped, changed: comparison.changed };
}

/** ArkType's objects pass all undeclared fields by default, so no comparison would find the unknown ones. */
function strippingFormOf(
  schema: StandardSchemaV1 & { onDeepUndeclaredKey?(how: 'delete'): StandardSchemaV1 },
): StandardSchemaV1 {
  if (!schema.onDeepUndeclaredKey) return schema;
  if (!strippingForms.has(schema)) strippingForms.set(schema, schema.onDeepUndeclaredKey('delete'));
  return strippingForms.get(schema) as StandardSchemaV1;
}

function run(schema: StandardSchemaV1, value: unknown): StandardSchemaV1.Result<unknown> {
  try {
    const result = strippingFormOf(schema)['~standard'].validate(value);
    if (!('then' in result)) return result;
    result.then(undefined, () => undefined);
    return { issues: [{ message: 'the schema is async, or a check in it has thrown: use only synchronous checks' }] };
  } catch (error) {
    return { issues: [{ message: `the schema has thrown ${summaryOf(error)}` }] };
  }
}

function pathOf({ path = [] }: Issue): Path {
  return Array.from(path, (step) => {
    const key = typeof step === 'object' ? step.key : step;
    return typeof key === 'number' ? key : String(key);
  });
}

/** The fields of which an issue may complain. Some libraries list them at their object. */
function fieldsOf(issue: Issue): Path[] {
  const path = pathOf(issue);
  return Array.isArray(issue.keys) ? issue.keys.map((key) => [...path, String(key)]) : [path];
}

/** Runs a strict schema without the fields that it rejects whatever their values. So it gives what a stripping one would. */
function withoutUnknown(
  schema: StandardSchemaV1,
  given: unknown,
  issues: readonly Issue[],
): StandardSchemaV1.Result<unknown> {
  const suspects = issues.filter((issue) => fieldsOf(issue).every((path) => hasField(given, path)));
  if (suspects.length === 0) return { issues };
  const blanked = withoutFields(given, suspects.flatMap(fieldsOf), true);
  const textOf = (issue: Issue): string => spell(pathOf(issue)) + issue.message;
  const lasting = new Set(run(schema, blanked).issues?.map(textOf));
  const unknown = suspects.filter((issue) => lasting.has(textOf(issue))).flatMap(fieldsOf);
  if (unknown.length === 0) return { issues };
  const known = withoutFields(given, unknown);
  const result = run(schema, known);
  // a field that is missed, or gets a default, is known after all
  const paths = result.issues
    ? result.issues.map(pathOf)
    : unknown.filter((path) => partAt(result.value, path) !== undefined);
  const dropped = new Set(unknown.map(spell));
  if (paths.some((path) => dropped.has(spell(path)))) return { issues };
  // some libraries name only the first
  return result.issues ? withoutUnknown(schema, known, result.issues) : result;
}
