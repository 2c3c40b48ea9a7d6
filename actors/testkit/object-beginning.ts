/** What an object under test has stored before its first call. */
import { checkCount, checkOptions } from '../groups/errors/checks.js';
import type { Packed } from '../storage/codec/packed.js';
import type { Code, ObjectType } from '../objects/model/definition.js';
import type { Write } from '../objects/replica/records/shard.js';
import { RowCodec } from '../objects/replica/rows/row-codec.js';
import { InvalidOption } from '../groups/errors/errors.js';
import type { TestObjectOptions } from './object-types.js';

/** The state, and the rows of each collection. */
interface Beginning {
  readonly stored: Packed | undefined;
  readonly rows: readonly Write[][];
}

/** Throws `InvalidOption` and `NotEncodable`. */
export function beginningOf(type: ObjectType, key: string, options: TestObjectOptions<unknown>): Beginning {
  const code = type.versions[0] as Code;
  const { stored, initialRows } = options;
  if (stored === undefined) {
    const rows = writesOf(type, key, code, initialRows);
    if ('initialState' in options)
      return { stored: type.stored(code, type.states.admit(code, key, options.initialState)), rows };
    return { stored: rows.length > 0 ? type.states.first(code, key) : undefined, rows };
  }
  if ('initialState' in options || initialRows)
    throw new InvalidOption('stored has the state and the rows: leave out initialState and initialRows');
  checkOptions('stored', stored, ['version', 'state', 'rows']);
  checkCount('the version in stored', stored.version, 0);
  // other code has written these, so no schema applies
  const names = Object.keys(code.collections ?? {});
  const writer = { ...code, version: stored.version, collections: Object.fromEntries(names.map((name) => [name, {}])) };
  return { stored: type.stored(writer, stored.state), rows: writesOf(type, key, writer, stored.rows) };
}

function writesOf(type: ObjectType, key: string, writer: Code, collections = {}): Write[][] {
  return Object.entries<Iterable<readonly unknown[]> | undefined>(collections).map(([name, rows = []]) => {
    const codec = new RowCodec(type, key, name, writer);
    return Array.from(rows, ([each, value]) => codec.writeOf(each, value));
  });
}
