/**
 * The structures of a group: numbered lists of keys that objects in its messages often have. An object with such keys
 * is sent as the number and the values.
 *
 * Every member of a group has the same table. A member that has often sent objects with the same keys proposes them in
 * a uniform multicast in total order. Each member appends the proposal when it is delivered, if it is new and there is
 * room. The multicast is uniform so that members which have died had the same order of definitions; otherwise a message
 * from a dead sender could have another meaning for the survivors. A member uses a number only in causal and total
 * multicasts, and only after it has delivered the definition. So every member delivers the definition first.
 *
 * A joiner gets the table before the state. A group that is founded anew has a new table, and messages that were queued
 * with the old table must not be read with the new one. So a table is named after the view in which it began, and
 * messages name their table.
 */
import { structureCharactersMax, structureKeysMax, structuresCharactersMax, structuresMax } from '../../lib/limits.js';
import { createReader, decode, type Reader } from './decoder.js';
import { encode, type FindStructure } from './encoder.js';
import { NotDecodable } from '../types/errors.js';
import { isWellFormed, noRefs } from './wire-format.js';
import { grown } from '../../lib/lists.js';

/**
 * Number of times that keys are sent before they are proposed. Proposed again whenever the number has doubled, as a
 * proposal can be lost.
 */
const countMin = 8;
/** Most lists of keys that are counted without a proposal. Above this number counting starts over. */
const candidatesMax = 256;
/** After that, this many unknown objects are not counted, because their keys seem to be data. Doubles each time. */
const restMin = 4096;
const restMax = 1024 * 1024;

/**
 * Structures with the same number of keys that can be found without a search. The first letter of the last key tells
 * them apart.
 */
const recentWays = 8;

/** A known list of keys: in the table or only counted. */
interface Shape {
  readonly keys: readonly string[];
  /** Its number in the table, or -1. */
  id: number;
  count: number;
}

/** A member's copy of its group's table. */
export interface StructureTable {
  /** The id of the view in which the table began. 0 means that there is none yet, and nothing is sent with it. */
  epoch: number;
  /** True if the table begins with the next view. */
  founding: boolean;
  reader: Reader;
  /** See {@link finderOf}. */
  find: FindStructure | undefined;
  /** All known lists of keys, by their number of keys and by the last key; the first key is often `type`. */
  shapes: Map<string, Shape[]>[];
  /** The structures that were found last: {@link recentWays} for each number of keys. */
  recent: (Shape | undefined)[];
  characters: number;
  candidates: number;
  /** Number of unknown objects that are still not counted, and the number for the next time. */
  rest: number;
  nextRest: number;
  /** Keys to propose. */
  wanted: readonly (readonly string[])[];
}

/** The reader of all tables that have no structure yet. */
const noStructures = createReader([]);
/** All tables share this empty list until they have something to put into one. */
const unused: never[] = [];

/** An empty table that is not in use. */
export function createTable(): StructureTable {
  return {
    epoch: 0,
    founding: false,
    reader: noStructures,
    find: undefined,
    shapes: unused,
    recent: unused,
    characters: 0,
    candidates: 0,
    rest: 0,
    nextRest: restMin,
    wanted: unused,
  };
}

/** Forgets everything. */
export function clearTable(table: StructureTable): void {
  Object.assign(table, createTable());
}

/** The function that returns the number of the structure with some keys, or -1. It counts unknown keys. */
export function finderOf(table: StructureTable): FindStructure {
  return table.find ?? makeFinder(table);
}

/** A function of its own, because a closure in {@link finderOf} would take memory at each call. */
function makeFinder(table: StructureTable): FindStructure {
  return (table.find = (keys) => structureOf(table, keys));
}

function structureOf(table: StructureTable, keys: readonly string[]): number {
  if (keys.length === 0 || keys.length > structureKeysMax) return -1;
  const shape = known(table, keys);
  if (!shape) note(table, keys);
  else if (shape.id >= 0) return shape.id;
  else count(table, shape);
  return -1;
}

function known(table: StructureTable, keys: readonly string[]): Shape | undefined {
  const { length } = keys;
  const last = keys[length - 1] as string;
  const at = (length * recentWays + (last.charCodeAt(0) % recentWays)) | 0;
  const recent = table.recent[at];
  if (recent?.keys.length === length && isSame(recent.keys, keys)) return recent;
  const shape = table.shapes[length]?.get(last)?.find((one) => isSame(one.keys, keys));
  if (!shape) return undefined;
  while (table.recent.length < at) table.recent.push(undefined);
  table.recent[at] = shape;
  return shape;
}

/** Compares two lists of equal length. */
function isSame(one: readonly string[], other: readonly string[]): boolean {
  for (let i = 0; i < one.length; i++) if (one[i] !== other[i]) return false;
  return true;
}

function count(table: StructureTable, shape: Shape): void {
  shape.count += 1;
  const { count, keys } = shape;
  if (count < countMin || (count & (count - 1)) !== 0) return;
  if (hasRoom(table, keys) && isStructure(keys)) table.wanted = grown(table.wanted, keys);
}

function note(table: StructureTable, keys: readonly string[]): void {
  if (table.rest > 0) {
    table.rest -= 1;
    return;
  }
  if (!hasRoom(table, keys)) return;
  if (table.candidates >= candidatesMax) {
    forgetCandidates(table);
    table.rest = table.nextRest;
    table.nextRest = Math.min(restMax, 2 * table.nextRest);
    return;
  }
  table.candidates += 1;
  add(table, { keys, id: -1, count: 1 });
}

function add(table: StructureTable, shape: Shape): void {
  const { keys } = shape;
  if (table.shapes === unused) [table.shapes, table.recent] = [[], []];
  const alike = (table.shapes[keys.length] ??= new Map<string, Shape[]>());
  const last = keys[keys.length - 1] as string;
  const others = alike.get(last);
  if (others) others.push(shape);
  else alike.set(last, [shape]);
}

function forgetCandidates(table: StructureTable): void {
  table.shapes = table.recent = unused;
  table.candidates = 0;
  table.reader.structures.forEach((keys, id) => add(table, { keys, id, count: 0 }));
}

function charactersOf(keys: readonly string[]): number {
  return keys.reduce((sum, key) => sum + key.length, 0);
}

function hasRoom(table: StructureTable, keys: readonly string[]): boolean {
  const characters = charactersOf(keys);
  return (
    table.reader.structures.length < structuresMax &&
    characters <= structureCharactersMax &&
    table.characters + characters <= structuresCharactersMax
  );
}

/** Returns the keys to propose since the last call. */
export function takeWanted(table: StructureTable): readonly (readonly string[])[] {
  const { wanted } = table;
  if (wanted.length > 0) table.wanted = unused;
  return wanted;
}

/** A proposal, encoded. */
export function definition(table: StructureTable, keys: readonly string[]): Uint8Array {
  return encode([table.epoch, ...keys], noRefs);
}

/** Applies a delivered proposal. All members do this at the same place in the order. Throws {@link NotDecodable}. */
export function define(table: StructureTable, bytes: Uint8Array): void {
  const [epoch, ...keys] = listOf(bytes);
  if (epoch === table.epoch && epoch !== 0 && isStructure(keys)) append(table, keys);
}

function listOf(bytes: Uint8Array): unknown[] {
  const list = decode(bytes, noRefs);
  if (!Array.isArray(list)) throw new NotDecodable('a list is expected');
  return list;
}

function isStructure(keys: readonly unknown[]): keys is string[] {
  return (
    keys.length > 0 &&
    keys.length <= structureKeysMax &&
    new Set(keys).size === keys.length &&
    keys.every((key) => typeof key === 'string' && key !== '__proto__' && isWellFormed(key))
  );
}

function append(table: StructureTable, keys: readonly string[]): void {
  if (table.reader === noStructures) table.reader = createReader([]);
  const { structures } = table.reader;
  const shape = known(table, keys);
  if (!hasRoom(table, keys) || (shape && shape.id >= 0)) return;
  const id = structures.length;
  structures.push([...keys]);
  table.characters += charactersOf(keys);
  table.nextRest = restMin;
  if (!shape) add(table, { keys, id, count: 0 });
  else {
    shape.id = id;
    table.candidates -= 1;
  }
}

/** Notes that the group is founded: its table begins with the next view. */
export function foundTable(table: StructureTable): void {
  clearTable(table);
  table.founding = true;
}

/** Notes that a view is installed. */
export function openTable(table: StructureTable, view: number): void {
  if (!table.founding) return;
  table.founding = false;
  table.epoch = view;
}

/** The table for a joiner, encoded. */
export function packTable(table: StructureTable): Uint8Array {
  return encode([table.epoch, table.reader.structures.map((keys) => [...keys])], noRefs);
}

/** Takes over a donor's table. Throws {@link NotDecodable}. */
export function unpackTable(table: StructureTable, bytes: Uint8Array): void {
  const [epoch, structures] = listOf(bytes);
  if (typeof epoch !== 'number' || !Array.isArray(structures)) throw new NotDecodable('malformed table of structures');
  clearTable(table);
  table.epoch = epoch;
  for (const keys of structures as unknown[]) {
    if (!Array.isArray(keys) || !isStructure(keys)) throw new NotDecodable('malformed structure');
    append(table, keys);
  }
}

/** A copy without counts, to look ahead. */
export function copyTable(table: StructureTable): StructureTable {
  const copy = createTable();
  copy.epoch = table.epoch;
  for (const keys of table.reader.structures) append(copy, keys);
  return copy;
}
