/**
 * The demo's events: JSON values, repeated with new ids until the stream is long enough. Every process reads the file
 * itself, so that only ids travel between parent and children.
 */
import { readFileSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { readUserText } from '../../../lib/user-text.js';
import { messageOf } from '../../../transport/errors.js';
import { between, createRandom, integer, pick } from '../../../transport/simulation/random.js';
import { ifPossible } from '../../storage/disk/failures.js';

/** One event of the stream, as the demo multicasts it. */
export interface DemoEvent {
  /** Counts from 0; unique in the stream. */
  readonly id: number;
  readonly record: unknown;
}

/** The events of the demo before repetition. */
export interface DemoInput {
  /** Null if the flights are made up. */
  readonly file: string | null;
  readonly records: readonly unknown[];
}

/** The file of flights in the development dependency `vega-datasets`; null if that is not installed. */
export function defaultInput(): string | null {
  // the package does not export its data, which lies beside its main file
  const main = ifPossible(() => createRequire(import.meta.url).resolve('vega-datasets'));
  return main === undefined ? null : path.join(path.dirname(main), '..', 'data', 'flights-20k.json');
}

const airports =
  'ATL BOS BWI CLE CLT DAL DEN DFW DTW HNL HOU IAH JFK LAS LAX MCO MDW MIA MSP OAK ORD PHL PHX SEA SFO STL'.split(' ');
const madeUpFlights = 20_000;
/** Time between two departures, in milliseconds. */
const departureMillis = 390_000;

/** Makes up flights, the same ones in every process. */
function makeUpFlights(): unknown[] {
  const random = createRandom(2001);
  return Array.from({ length: madeUpFlights }, (_, i) => {
    // a few airports are busy; few flights are early, most are a little late, some very late
    const origin = airports[Math.floor(between(random, 0, 1) ** 2 * airports.length)] as string;
    const others = airports.filter((airport) => airport !== origin);
    const destination = pick(random, others);
    const date = new Date(Date.UTC(2001, 0, 1) + i * departureMillis).toISOString();
    const delay = Math.round(-20 * Math.log(1 - between(random, 0, 1))) - 15;
    return { date, delay, distance: integer(random, 150, 2700), origin, destination };
  });
}

function parse(place: string, text: string, hint: string): unknown {
  try {
    return JSON.parse(text) as unknown;
  } catch (error) {
    throw new Error(`${place}: not JSON: ${messageOf(error)} (${hint})`);
  }
}

/** Reads a JSON array or one JSON value a line; makes up flights if there is no file. Errors name the line. */
export function readInput(file: string | null): DemoInput {
  if (file === null) return { file, records: makeUpFlights() };
  if (statSync(file).isDirectory()) throw new Error(`'${file}' is a folder: give a file with events`);
  const text = readUserText(readFileSync(file), file);
  if (/\.json$/i.test(file)) {
    const value = parse(file, text, 'a file with one value a line must be named .jsonl');
    if (!Array.isArray(value)) throw new Error(`${file}: not a JSON array`);
    return { file, records: value };
  }
  const hint = 'one value a line is expected; a file with one array must be named .json';
  const records = text.split('\n').flatMap((line, i) => (line.trim() ? [parse(`${file}:${i + 1}`, line, hint)] : []));
  if (records.length === 0) throw new Error(`${file}: contains no events`);
  return { file, records };
}

/** The event with this id. */
export function eventOf(input: DemoInput, id: number): DemoEvent {
  return { id, record: input.records[id % input.records.length] };
}

/** The airport of a flight; `-` for any other event. */
export function airportOf(record: unknown): string {
  const origin = typeof record === 'object' && record !== null ? (record as { origin?: unknown }).origin : undefined;
  return typeof origin === 'string' ? origin : '-';
}

/** The delay of a flight in minutes, which some files hold as text; 0 for any other event. */
export function delayOf(record: unknown): number {
  const delay = typeof record === 'object' && record !== null ? (record as { delay?: unknown }).delay : undefined;
  const minutes = typeof delay === 'string' && delay.trim() !== '' ? Number(delay) : delay;
  return typeof minutes === 'number' && Number.isFinite(minutes) ? minutes : 0;
}
