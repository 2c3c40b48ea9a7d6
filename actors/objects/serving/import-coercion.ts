/**
 * Finds where a schema has changed what an imported value says. JavaScript makes 0 of '', true of 'false', and a day in
 * March of '2024-02-31'. A schema that parses a text by rules of its own is left alone.
 */
import { inspect, types } from 'node:util';
import type { Code } from '../model/definition.js';
import { isPlain, partAt, type Path, withPart } from '../model/fields.js';
import { Violation } from '../model/schema.js';

/** The schema of a state. */
export type Schema = NonNullable<Code['schema']>;

/** A place at which the result says something else than the file. */
export interface Distortion {
  readonly path: Path;
  readonly violation: Violation;
  /** The value that the file means, if that is clear. */
  readonly meant?: unknown;
  /** True if `meant` takes a time without a zone for UTC. */
  readonly assumesUtc?: boolean;
}

type Finding = Pick<Distortion, 'meant' | 'assumesUtc'> & { readonly why: string };

const yes = /^(?:true|t|yes|y|on|1|wahr|ja|vrai|oui|verdadei?ro|vero|waar|s[ií])$/i;
const no = /^(?:false|f|no|n|off|0|falsch|nein|faux|non|falso|onwaar|nee)$/i;
const decimal = /^([+-]?)(\d*)(?:\.(\d*))?(?:e([+-]?\d+))?$/i;
const isoTime = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?) ?(Z|UTC|([+-]\d\d)(?::?(\d\d))?)?)?$/;
/** As milliseconds this is in 1973. A smaller number may count seconds, or a spreadsheet's days. */
const millisMin = 1e11;
/** This is in 2286. A larger number may count microseconds, or be the digits of a date. */
const millisMax = 1e13;

/** The truth value for which a word stands. */
export function truthIn(text: string): boolean | undefined {
  return yes.test(text.trim()) ? true : no.test(text.trim()) ? false : undefined;
}

/** The paths of which a schema complains. One that throws or is async has none here: `conform` reports it. */
export function refusedPaths(schema: Schema, value: unknown): PropertyKey[][] {
  try {
    const result = schema['~standard'].validate(value);
    if ('then' in result) result.then(undefined, () => undefined);
    const issues = 'then' in result ? [] : (result.issues ?? []);
    return issues.map(({ path = [] }) => Array.from(path, (step) => (typeof step === 'object' ? step.key : step)));
  } catch {
    return [];
  }
}

/** False if the schema complains of this part at this path. */
export function takesAt(schema: Schema, whole: unknown, path: Path, part: unknown): boolean {
  const changed = withPart(whole, path, () => part);
  return !refusedPaths(schema, changed).some((refused) => path.every((step, at) => refused[at] === step));
}

/** `result` is what the schema has made of `given`. */
export function distortionsOf(schema: Schema, given: unknown, result: unknown): Distortion[] {
  function within(path: Path, part: unknown, made: unknown): Distortion[] {
    if (Object.is(part, made)) return [];
    if (isPlain(part) && isPlain(made))
      return Object.keys(made).flatMap((name) => within([...path, name], partAt(part, [name]), made[name]));
    if (Array.isArray(part) && Array.isArray(made))
      return part.length === made.length ? part.flatMap((item, at) => within([...path, at], item, made[at])) : [];
    const finding = findingOf(part, made, () => takesAt(schema, given, path, '\0'));
    return finding ? [{ ...finding, path, violation: new Violation(path, part, finding.why) }] : [];
  }
  return within([], given, result);
}

function findingOf(given: unknown, made: unknown, takesAnyText: () => boolean): Finding | undefined {
  if (given === undefined)
    return made === 'undefined' ? { why: "the schema makes 'undefined' of it: give the field a default" } : undefined;
  if (!types.isDate(made) && (typeof made === 'object' || made === undefined)) return undefined;
  const makes = `the schema makes ${types.isDate(made) ? made.toJSON() : inspect(made, { maxStringLength: 60 })} of it`;
  if (given === null || (typeof given === 'string' && given.trim() === '')) {
    if (typeof made === 'string' && made !== 'null') return undefined;
    return { why: `${makes}: give a value, leave the field out, or make it nullable and write null` };
  }
  if (types.isDate(made)) return types.isDate(given) ? undefined : ofTime(given, made);
  // oxlint-disable-next-line typescript/no-base-to-string -- a schema that coerces makes [object Object] too
  const text = String(given).trim();
  if (typeof given === 'object') {
    const isNative = made === true || made === 0 || (typeof made === 'string' && made.trim() === text);
    return isNative ? { why: `${makes}: give a single value` } : undefined;
  }
  if (typeof given === 'boolean') return undefined;
  if (typeof made === 'boolean') {
    const meant = truthIn(text);
    return meant === made || !takesAnyText() ? undefined : { why: `${makes}: write true or false`, meant };
  }
  if (made === text && typeof given === 'number' && !Number.isSafeInteger(given) && +given.toPrecision(15) !== given)
    return { why: `${makes}, which may lack digits: write it in quotes` };
  if (typeof made === 'string' || Number(made) !== Number(text)) return undefined;
  if (typeof made === 'bigint' && typeof given === 'number' && !Number.isSafeInteger(given))
    return { why: `${makes}: write its digits as text` };
  if (!decimal.test(text) && Number.isFinite(Number(text))) return { why: `${makes}: write a decimal number` };
  return typeof made === 'number' && losesDigits(text, made)
    ? { why: `${makes}: keep such a number as text or as a bigint` }
    : undefined;
}

/** Each fraction is rounded, in JSON too. But the whole part has to stay. */
function losesDigits(text: string, made: number): boolean {
  const [, sign, whole = '', fraction = '', exponent] = decimal.exec(text) ?? [];
  if (made === 0) return /[1-9]/.test(whole + fraction);
  if (sign === undefined || !Number.isFinite(made)) return sign !== undefined;
  if (exponent !== undefined || Math.abs(made) <= Number.MAX_SAFE_INTEGER) return false;
  return /[1-9]/.test(fraction) || String(Math.abs(made)) !== String(BigInt(whole));
}

function ofTime(given: unknown, made: Date): Finding | undefined {
  if (+new Date(given as string) !== +made) return undefined;
  const why = `the schema makes ${made.toJSON()} of it: write it like 2030-01-31 or 2030-01-31T12:00:00Z`;
  if (typeof given !== 'string')
    return Math.abs(+made) >= millisMin && Math.abs(+made) < millisMax ? undefined : { why };
  const [, day = '', time, zone, hours = '+00', minutes = '00'] = isoTime.exec(given.trim()) ?? [];
  const meant = new Date(`${day}T${time ?? '00:00'}${hours}:${minutes}`);
  if (Number.isNaN(+meant) || new Date(day).getUTCDate() !== Number(day.slice(-2))) return { why };
  const assumesUtc = time !== undefined && zone === undefined;
  return assumesUtc || +meant !== +made ? { why, meant, assumesUtc } : undefined;
}
