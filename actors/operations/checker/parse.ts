/**
 * Reads the text of a trace into records.
 *
 * A killed process may tear its last line, so the parser ignores a last line that has no newline and is no JSON.
 * Anything else that is not a record is an error, reported with its place: a checker that skipped such lines would
 * approve what it has not seen.
 */
import type { Traced } from '../../../lib/trace/format.js';

/** A line that is no record. */
export interface ParseError {
  readonly file: string;
  /** The line's number, from 1. */
  readonly line: number;
  readonly reason: string;
}

/** The records of a trace, or what is wrong with it. */
export type Parsed =
  | { readonly ok: true; readonly records: Traced[]; readonly torn: boolean }
  | { readonly ok: false; readonly error: ParseError };

/** Reads one trace. Errors name it by `file`. */
export function parseTrace(file: string, text: string): Parsed {
  return parseTraces([{ file, text }]);
}

/** Reads several traces and puts their records one after the other. Stops at the first error. */
export function parseTraces(traces: readonly { readonly file: string; readonly text: string }[]): Parsed {
  const records: Traced[] = [];
  let torn = false;
  for (const { file, text } of traces) {
    for (let from = 0, line = 1; from < text.length; line++) {
      const newline = text.indexOf('\n', from);
      const row = text.slice(from, newline < 0 ? text.length : newline);
      from += row.length + 1;
      if (row.trim() === '') continue;
      const value = parseJson(row);
      const reason = value === undefined ? notJson(row) : whatIsWrong(value);
      if (reason === null) records.push(value as Traced);
      else if (value === undefined && newline < 0) torn = true;
      else return { ok: false, error: { file, line, reason } };
    }
  }
  return { ok: true, records, torn };
}

/** An error as one line: file, line and what is wrong. */
export function formatParseError({ file, line, reason }: ParseError): string {
  return `${file}:${line}: ${reason}`;
}

function notJson(row: string): string {
  const shown = row.length > shownMax ? `${row.slice(0, shownMax)}...` : row;
  return `not JSON, of which a trace has one record a line: ${shown}`;
}

/** How many characters of a line an error shows. */
const shownMax = 40;

function parseJson(row: string): unknown {
  try {
    return JSON.parse(row) as unknown;
  } catch {
    return undefined;
  }
}

const isString = (value: unknown): boolean => typeof value === 'string';
const isPair = (value: unknown): boolean => Array.isArray(value) && value.length === 2 && value.every(isString);

/** The types of fields: what an error calls each, and its test. */
const types = {
  string: ['a string', isString],
  number: ['a number', (value) => typeof value === 'number'],
  boolean: ['true or false', (value) => typeof value === 'boolean'],
  'string|null': ['a string or null', (value) => value === null || isString(value)],
  strings: ['a list of strings', (value) => Array.isArray(value) && value.every(isString)],
  left: ['a list of pairs of a member and a cause', (value) => Array.isArray(value) && value.every(isPair)],
  want: ['a string or a number', (value) => isString(value) || typeof value === 'number'],
} satisfies Record<string, [string, (value: unknown) => boolean]>;

/** The type that a field must have. With a question mark, the field may be missing. */
type FieldType = keyof typeof types | `${keyof typeof types}?`;

const callPlace = {
  g: 'string',
  c: 'string',
  i: 'number',
  dom: 'string',
  v: 'string',
  pos: 'number',
  time: 'number',
  replayed: 'boolean?',
} as const;

/** The fields of each record that the checker reads. A record may have others too. */
const shapes: { readonly [E in Traced['e']]: Readonly<Record<string, FieldType>> } = {
  start: { domain: 'string', protocol: 'number' },
  view: {
    g: 'string',
    v: 'string',
    k: 'number',
    m: 'strings',
    primary: 'boolean',
    prev: 'string|null',
    joined: 'strings',
    left: 'left',
    h: 'string?',
    dead: 'strings?',
    folders: 'strings?',
    voters: 'number?',
    seated: 'number?',
    dom: 'string?',
    divisible: 'boolean?',
    shard: 'boolean?',
  },
  posted: { ...callPlace, to: 'string', f: 'string', n: 'number', h: 'string' },
  taken: { ...callPlace, from: 'string', to: 'string?', f: 'string', n: 'number', h: 'string' },
  timer: { ...callPlace, op: 'string', n: 'number', at: 'number' },
  outbox: { ...callPlace, op: 'string', to: 'string', f: 'string', n: 'number' },
  entered: { ...callPlace, prev: 'string|null' },
  keyed: { ...callPlace, k: 'string', s: 'number?' },
  split: { ...callPlace, to: 'string', f: 'string', h: 'string' },
  'split-off': { ...callPlace, f: 'string', n: 'number', h: 'string' },
  version: { g: 'string', dom: 'string', v: 'string', pos: 'number', n: 'number', replayed: 'boolean?' },
  'given-up': { g: 'string', f: 'string' },
  saved: { g: 'string', c: 'string', i: 'number', h: 'string' },
  loaded: { g: 'string', c: 'string', h: 'string' },
  blocked: { g: 'string', v: 'string' },
  send: { g: 'string', id: 'string', o: 'string', u: 'boolean', v: 'string|null', h: 'string', r: 'string?' },
  xmit: { g: 'string', id: 'string', v: 'string' },
  sendfail: { g: 'string', id: 'string', why: 'string' },
  deliver: {
    g: 'string',
    id: 'string',
    v: 'string',
    o: 'string',
    u: 'boolean',
    pos: 'number?',
    time: 'number?',
    h: 'string',
    r: 'string?',
    repeated: 'boolean?',
  },
  durable: { g: 'string', v: 'string', pos: 'number' },
  resumed: {
    g: 'string',
    v: 'string',
    dom: 'string',
    pos: 'number',
    from: 'string|null',
    fromView: 'string|null',
    fromDom: 'string|null',
    forced: 'boolean',
  },
  leased: { g: 'string', v: 'string', pos: 'number?', since: 'number' },
  stable: { g: 'string', id: 'string' },
  hash: { g: 'string', dom: 'string?', v: 'string', pos: 'number', h: 'string' },
  diverged: { g: 'string', v: 'string', pos: 'number' },
  'state-out': { g: 'string', for: 'string', v: 'string', h: 'string' },
  'state-in': { g: 'string', from: 'string', v: 'string', h: 'string' },
  ask: { g: 'string', r: 'string', id: 'string|null', want: 'want' },
  tell: { to: 'string', n: 'number' },
  told: { from: 'string', n: 'number' },
  answered: { g: 'string', r: 'string', silent: 'boolean?' },
  asked: { g: 'string', r: 'string', outcome: 'string', got: 'strings', missing: 'strings' },
  part: { side: 'string', from: 'string', k: 'number' },
  transitional: { g: 'string', r: 'string?', id: 'string', v: 'string', h: 'string', pos: 'number' },
  carry: { g: 'string', c: 'string', by: 'string?', dom: 'string', v: 'string', pos: 'number' },
  merge: { g: 'string', c: 'string', by: 'string?', dom: 'string', v: 'string', pos: 'number', m: 'strings' },
  contained: { g: 'string', c: 'string', by: 'string?', dom: 'string', v: 'string', pos: 'number' },
  adopt: { g: 'string', c: 'string', by: 'string?', dom: 'string', v: 'string', pos: 'number' },
  internal: { g: 'string', id: 'string' },
  reborn: { was: 'string' },
  unmerged: { g: 'string', c: 'string', why: 'string' },
  suspect: { who: 'string' },
  leave: { g: 'string?' },
  left: { g: 'string?' },
  excluded: { rest: 'strings?', g: 'string?', to: 'string?', v: 'string', why: 'string' },
  gauge: {
    unstable: 'number',
    unstableBytes: 'number',
    queued: 'number',
    reorder: 'number',
    reassembly: 'number',
    rss: 'number',
    lagMs: 'number',
  },
};

function fieldOf([name, shape]: [string, FieldType]) {
  const [description, fits] = types[shape.replace('?', '') as keyof typeof types];
  return { name, description, fits, isOptional: shape.endsWith('?') };
}

/** The same as lists, since the parser goes through them for every record. */
const fields = new Map(Object.entries(shapes).map(([e, shape]) => [e, Object.entries(shape).map(fieldOf)]));

function whatIsWrong(value: unknown): string | null {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return 'not an object';
  const record = value as Record<string, unknown>;
  if (typeof record['t'] !== 'number') return '"t" is not a number';
  if (typeof record['p'] !== 'string') return '"p" is not a string';
  if ('side' in record && typeof record['side'] !== 'string') return '"side" is not a string';
  if (typeof record['e'] !== 'string') return '"e" is not a string';
  const expected = fields.get(record['e']);
  if (expected === undefined) return `"e" is ${JSON.stringify(record['e'])}, which is no event of a trace`;
  for (const { name, description, fits, isOptional } of expected) {
    if (isOptional && record[name] === undefined) continue;
    if (!fits(record[name])) return `"${name}" of ${record['e']} is not ${description}`;
  }
  return null;
}
