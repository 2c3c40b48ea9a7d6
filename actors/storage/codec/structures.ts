/**
 * The structures of a group: numbered lists of keys that objects in its messages often have. An object with such keys
 * is sent as the number and the values. For an object with three short fields that saves a quarter of the bytes, and
 * almost half of the time to decode it (`node dist/bench/values.js`).
 *
 * Every member of a group has the same table. A member that has often sent objects with the same keys proposes them in
 * a uniform multicast in total order. Each member appends the proposal when it is delivered, if it is new and there is
 * room. The multicast is uniform so that members which have died had the same order of definitions; otherwise a message
 * from a dead sender could have another meaning for the survivors. A member uses a number only in causal and total
 * multicasts, and only after it has delivered the definition. So every member delivers the definition first.
 *
 * A joiner gets the table before the state. A group that is bootstrapped anew has a new table, and messages that were
 * queued with the old table must not be read with the new one. So a table is named after the view in which it began,
 * and messages name their table.
 */
import {
  structureCharactersMax,
  structureKeysMax,
  structuresCharactersMax,
  structuresMax,
} from '../../../lib/limits.js';
import { createReader, decode, type ValueReader } from './decoder.js';
import { encode } from './encoder.js';
import { NotDecodable } from './errors.js';
import { KeyTrie } from './key-trie.js';
import { noRefs } from './wire-format.js';

/**
 * Number of times that keys are sent before they are proposed. Proposed again whenever the number has doubled, as a
 * proposal can be lost.
 */
const countMin = 8;
/** Most lists of keys that are counted without a proposal. Above this number counting starts over. */
const candidatesMax = 256;

/** A member's copy of its group's table. */
export class StructureTable {
  /** The id of the view in which the table began. 0 means that there is none yet, and nothing is sent with it. */
  epoch = 0;
  /** True if the table begins with the next view. */
  isBootstrapping = false;
  reader: ValueReader = noStructures;
  /** The numbers of the structures; undefined while there are none. */
  ids: KeyTrie<number> | undefined;
  characters = 0;
  /** How often this member has sent lists of keys that have no structure, by their joined keys. */
  counts: Map<string, number> | undefined;
  /** Keys to propose. */
  wanted: (readonly string[])[] = [];
}

/** The reader of all tables that have no structure yet. */
const noStructures = createReader([]);

/** Forgets everything. */
export function clearTable(table: StructureTable): void {
  Object.assign(table, new StructureTable());
}

/** The number of the structure with these keys, if there is one. Otherwise counts one more use of the keys. */
export function structureOf(table: StructureTable, keys: readonly string[]): number | undefined {
  const id = table.ids?.get(keys);
  if (id === undefined && keys.length <= structureKeysMax && hasRoom(table, keys)) count(table, keys);
  return id;
}

function count(table: StructureTable, keys: readonly string[]): void {
  const name = keys.join('\0');
  const counts = (table.counts ??= new Map<string, number>());
  const uses = (counts.get(name) ?? 0) + 1;
  if (uses === 1 && counts.size >= candidatesMax) counts.clear();
  counts.set(name, uses);
  const isPowerOfTwo = (uses & (uses - 1)) === 0;
  if (uses >= countMin && isPowerOfTwo && isStructure(keys)) table.wanted.push(keys);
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
  table.wanted = [];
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
    keys.every((key) => typeof key === 'string' && key !== '__proto__' && key.isWellFormed())
  );
}

function append(table: StructureTable, keys: readonly string[]): void {
  if (!hasRoom(table, keys) || table.ids?.get(keys) !== undefined) return;
  if (table.reader === noStructures) table.reader = createReader([]);
  (table.ids ??= new KeyTrie()).set(keys, table.reader.structures.push([...keys]) - 1);
  table.characters += charactersOf(keys);
  table.counts?.delete(keys.join('\0'));
}

/** Notes that the group is bootstrapped: its table begins with the next view. */
export function bootstrapTable(table: StructureTable): void {
  clearTable(table);
  table.isBootstrapping = true;
}

/** Notes that a view is installed. */
export function openTable(table: StructureTable, view: number): void {
  if (!table.isBootstrapping) return;
  table.isBootstrapping = false;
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
  const copy = new StructureTable();
  copy.epoch = table.epoch;
  for (const keys of table.reader.structures) append(copy, keys);
  return copy;
}
