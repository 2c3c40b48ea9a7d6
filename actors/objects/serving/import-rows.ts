/** Makes a state of a plain row. Each field gets the first of its readings that the type takes for what it says. */
import type { Codec } from '../../groups/api/index.js';
import type { ImportWarning, PlainField, PlainRow } from '../../groups/admin/object-records.js';
import { withDefaults } from '../model/defaults.js';
import type { Code } from '../model/definition.js';
import { isPlain, partAt, type Path, withPart } from '../model/fields.js';
import { conform, type Conforming, Violation } from '../model/schema.js';
import { distortionsOf, refusedPaths, type Schema, takesAt } from './import-coercion.js';
import { kindOf, newStateOf } from './import-misfits.js';
import { ambiguity, nullRemedy, remedyOf } from './import-remedies.js';

/** Gets what the user should know of a row. */
export type Warn = (warning: Omit<ImportWarning, 'at'>) => void;

/** The type cannot take a row. */
export class RowFault extends Error {
  constructor(
    why: string,
    readonly column?: string | undefined,
  ) {
    super(why);
  }
}

/** The state as its schema makes it, since the node that writes it may lack that schema. Throws {@link RowFault}. */
export function stateOfRow(codec: Codec, code: Code, row: PlainRow, warn: Warn): unknown {
  const { version = 0, schema } = code;
  if (row.version !== undefined && row.version !== version) {
    const why = `the row has version ${row.version}, and the type has ${version}: export and import JSON Lines`;
    const others = 'rows of the present shape need --skip-column version, and those of another program --key-column';
    throw new RowFault(`${why}, which are upgraded; ${others}`, 'version');
  }
  const fields = row.fields.map((field) => codec.decode(field) as PlainField);
  const choices = fields.map((field) => new Choice(field));
  const unclear = fields.find(({ numeral }) => row.origin === 'export' && numeral === null);
  if (unclear) throw new RowFault(ambiguity(unclear), unclear.name);
  if (!schema) fitToNewState(code, row, choices, warn);
  const made = schema ? new SchemaFitting(codec, code, schema, row, choices, warn).run() : stateOf(choices);
  const open = row.origin === 'export' ? nullOrMissing(code, row.key, choices) : undefined;
  const unsure =
    'CSV does not tell null from a missing field: to get each back as it was, export and import JSON Lines';
  if (open) warn({ kind: 'missing', column: open.field.name, why: unsure });
  for (const { field, path, value } of choices) {
    if (field.mark && field.mark !== 'other' && isNumeric(partAt(made, path)))
      warn({ kind: field.mark, column: field.name, why: ambiguity(field) });
    const text = field.isKey ? row.key : value;
    const remedy = row.origin === 'csv' ? nullRemedy(text) : undefined;
    if (remedy) warn({ kind: 'null', column: field.name, why: `${text as string} stays text: ${remedy}` });
    if (value !== '' || field.readings[0] !== null) continue;
    const why = 'an empty cell without quotes becomes empty text: if it stands for NULL, make the field nullable';
    warn({ kind: 'blank', column: field.name, why });
  }
  return made;
}

/** An empty cell for which the type would take both null and no field. */
function nullOrMissing(code: Code, key: string, choices: readonly Choice[]): Choice | undefined {
  const { schema, defaults } = code;
  const blanks = choices.filter(
    ({ field, path, value }) => field.isEmpty && path.length > 0 && (!schema || value === null),
  );
  if (blanks.length === 0) return undefined;
  if (!schema) {
    const fresh = newStateOf(code, key);
    return blanks.find(({ path }) => partAt(defaults, path) !== null && partAt(fresh, path) !== null);
  }
  const needed = refusedPaths(schema, stateOf(choices.filter((choice) => !blanks.includes(choice))));
  return blanks.find(({ path }) => !needed.some(([name]) => name === path[0]));
}

function isNumeric(value: unknown): boolean {
  return typeof value === 'number' || typeof value === 'bigint';
}

/** A field, and the readings that are still open. */
class Choice {
  readonly path: Path;
  readonly #readings: unknown[];
  /** Why the first reading is refused. */
  refusal: Violation | undefined;
  value: unknown;

  constructor(readonly field: PlainField) {
    this.path = field.name === undefined ? [] : [field.name];
    this.#readings = [...field.readings, ...(typeof field.numeral === 'string' ? [field.numeral] : [])];
    this.value = this.#readings.shift();
  }

  /** False if no reading is left. */
  advance(): boolean {
    if (this.#readings.length === 0) return false;
    this.value = this.#readings.shift();
    return true;
  }

  drop(): void {
    this.#readings.length = 0;
    this.value = undefined;
  }
}

function stateOf(choices: readonly Choice[]): unknown {
  if (choices[0]?.path.length === 0) return choices[0].value ?? null;
  return Object.fromEntries(choices.flatMap(({ path, value }) => (value === undefined ? [] : [[path[0], value]])));
}

/** Without a schema, nothing is converted. The kinds of a new state only choose among the readings. */
function fitToNewState(code: Code, { key, origin }: PlainRow, choices: readonly Choice[], warn: Warn): void {
  const fresh = newStateOf(code, key);
  for (const choice of choices) {
    const { name: column, readings, isKey, isEmpty } = choice.field;
    const wanted = partAt(fresh, choice.path);
    const preset = partAt(code.defaults, choice.path);
    const model = wanted ?? preset;
    const fitting = readings.findIndex((reading) => kindOf(reading) === kindOf(model));
    if (isKey && wanted === undefined && preset === undefined) choice.drop();
    else if (isEmpty && choice.value === null && preset !== undefined) choice.drop();
    else if (fitting >= 0 && !(isEmpty && wanted === null)) choice.value = readings[fitting];
    else if (origin === 'json' || (isEmpty && (origin === 'export' || model === undefined || model === null))) continue;
    else if (model === undefined || model === null) {
      if (typeof choice.value !== 'string' || (origin === 'export' && readings.length === 1)) continue;
      const why = 'its cells stay text, since the type has no schema: for other values, give it one that coerces';
      warn({ kind: 'text', column, why });
    } else if (origin === 'csv') {
      const remedy = 'give the type a schema that coerces, as z.coerce.number() does, or import JSON';
      throw new RowFault(`CSV has only text, where state() has ${kindOf(model)}: ${remedy}`, column);
    }
  }
}

/** Runs the schema until it takes the row. Each round uses up a reading or mends a value, so the rounds end. */
class SchemaFitting {
  constructor(
    private readonly codec: Codec,
    private readonly code: Code,
    private readonly schema: Schema,
    private readonly row: PlainRow,
    private readonly choices: readonly Choice[],
    private readonly warn: Warn,
  ) {}

  /** What the schema makes of the row. */
  run(): unknown {
    this.#skipRefusedBlanks();
    for (;;) {
      const given = this.#given();
      const result = conform(this.codec, this.schema, given);
      if (result instanceof Violation) this.#passOver(result);
      else if (!this.#dropUnknown(result) && !this.#undistort(given, result.value) && !this.#readNumerals(result.value))
        return result.value;
    }
  }

  #given(): unknown {
    return withDefaults(this.codec, stateOf(this.choices), this.code.defaults);
  }

  #choiceAt(path: readonly PropertyKey[]): Choice | undefined {
    return this.choices.find((choice) => choice.path.length === 0 || choice.path[0] === path[0]);
  }

  /** A violation names one field. This saves a round for each further empty cell. */
  #skipRefusedBlanks(): void {
    for (let hasMoved = this.choices.some(({ field }) => field.isEmpty); hasMoved;) {
      const refused = new Set(refusedPaths(this.schema, this.#given()).map((path) => this.#choiceAt(path)));
      hasMoved = [...refused].filter((choice) => choice?.field.isEmpty && choice.advance()).length > 0;
    }
  }

  /** Goes on to the next reading, or throws. */
  #passOver(violation: Violation, isExplained = false): void {
    const choice = this.#choiceAt(violation.path);
    if (!choice) {
      // a union complains of the whole row
      const blanks = this.choices.filter((each) => violation.path.length === 0 && each.field.isEmpty);
      if (blanks.filter((each) => each.advance()).length > 0) return;
      const [name] = violation.path;
      const remedy =
        name === undefined
          ? 'mend the row, or the schema'
          : 'add this column, or give its field a default in the schema';
      throw new RowFault(`${violation.describe('state', String)}: ${remedy}`, name?.toString());
    }
    const isFirst = choice.refusal === undefined;
    choice.refusal ??= violation;
    if (choice.advance()) return;
    const shown = violation.path.length > choice.path.length ? violation : choice.refusal;
    const { field, path } = choice;
    if (isExplained && !field.isEmpty && (isFirst || shown === violation))
      throw new RowFault(shown.describe('state', String), field.name);
    const given = this.#given();
    const remedy = remedyOf(field, this.row.origin, (part) => takesAt(this.schema, given, path, part));
    throw new RowFault(field.isEmpty ? remedy : `${shown.describe('state', String)}: ${remedy}`, field.name);
  }

  /** The key's column and empty cells need no field. True if something has changed. */
  #dropUnknown({ unknown }: Conforming): boolean {
    for (const { path, value } of unknown) {
      const choice = this.#choiceAt(path);
      const isColumn = path.length === 1 && choice?.path.length === 1 && choice.value !== undefined;
      if (isColumn && (choice.field.isKey || choice.field.isEmpty)) choice.drop();
      else {
        const mayBeOurs = path[0] === 'version' && this.choices[0]?.field.name === 'key';
        const remedy =
          (isColumn ? 'add it to the schema, rename the column, or give it to --skip-column' : 'add it, or delete it') +
          (mayBeOurs ? '; if export has written the file, leave out --key-column' : '');
        const why = new Violation(path, value, 'the schema has no such field').describe('state', String);
        throw new RowFault(`${why}: ${remedy}`, choice?.field.name);
      }
    }
    return unknown.length > 0;
  }

  /** True if something has changed. */
  #undistort(given: unknown, result: unknown): boolean {
    const changed = new Set<Choice | undefined>();
    for (const { path, violation, meant, assumesUtc } of distortionsOf(this.schema, given, result)) {
      const choice = this.#choiceAt(path);
      if (changed.has(choice) && meant === undefined) continue;
      const inner = path.slice(choice?.path.length);
      const isOwn = choice !== undefined && partAt(choice.value, inner) !== undefined;
      if (meant !== undefined && isOwn) choice.value = withPart(choice.value, inner, () => meant);
      else this.#passOver(violation, true);
      changed.add(choice);
      const why = 'a time without a zone is taken for UTC: if it is local, add its zone, such as +02:00';
      if (assumesUtc) this.warn({ kind: 'zone', column: choice?.field.name, why });
    }
    return changed.size > 0;
  }

  /** A numeral serves only as a number, and its text never does. True if something has changed. */
  #readNumerals(result: unknown): boolean {
    const misread = this.choices.filter(({ field, path, value }) => {
      if (field.numeral === undefined || value === undefined) return false;
      const made = isPlain(result) ? partAt(result, path) : result;
      if (value === field.numeral) return !isNumeric(made);
      const isOther = isNumeric(made) && Number(made) !== Number(field.numeral ?? NaN);
      // a schema that takes any text has given its fallback
      return made === Number(value) || (isOther && takesAt(this.schema, this.#given(), path, '\0'));
    });
    for (const choice of misread) {
      const { name, numeral, readings } = choice.field;
      if (numeral === null) throw new RowFault(ambiguity(choice.field), name);
      this.#passOver(new Violation(choice.path, readings[0], 'it has another decimal mark'));
    }
    return misread.length > 0;
  }
}
