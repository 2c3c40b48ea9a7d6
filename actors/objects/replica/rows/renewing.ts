/** Turns stored states and rows into what some code would store. The census, a migration and its dry run share this. */
import { isSame, type Packed, sizeOf, unpack } from '../../../storage/codec/packed.js';
import type { Code, ObjectType } from '../../model/definition.js';
import { decodeKeys } from '../../model/row-keys.js';
import type { Item } from './queries.js';
import { RowCodec } from './row-codec.js';

/** The version in which a state or a row is stored. */
export function versionOf({ env }: ObjectType, data: Packed): number {
  return (unpack(env.codec, data) as [number])[0];
}

/** Whether a state or a row is stored in the version of some code, so that it needs no upgrade. */
export function isOfVersion(type: ObjectType, { version = 0 }: Code, data: Packed): boolean {
  return versionOf(type, data) === version;
}

/** A state with its upgrade and its defaults. Undefined if it is stored so. Throws if the code cannot take it. */
export function renewedState(type: ObjectType, code: Code, key: string, stored: Packed): Packed | undefined {
  const data = type.stored(code, type.stateIn(stored, key, code));
  if (isSame(data, stored)) return undefined;
  type.checkSize(key, 'the upgraded state', sizeOf(data), type.limits.stateBytesMax, 'raise stateBytesMax');
  return data;
}

/** Those rows of an object whose collections the code has. Others stay as they are. */
export function declaredAmong({ collections = {} }: Code, rows: readonly Item[]): Item[] {
  return rows.filter(([stored]) => Object.hasOwn(collections as object, decodeKeys(stored)[0] as string));
}

/** Those of an object's rows that are not stored as the code would, in their new form. Throws as {@link renewedState}. */
export function renewedRows(type: ObjectType, code: Code, key: string, rows: readonly Item[]): Item[] {
  return rows.flatMap((row) => {
    const codec = new RowCodec(type, key, decodeKeys(row[0])[0] as string, code);
    const renewed = codec.writeOf(...codec.rowIn(row));
    return isSame(renewed[1], row[1]) ? [] : [renewed];
  });
}
