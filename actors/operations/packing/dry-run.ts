/** Tries a definition's `upgrade`, schemas and indexes on objects as a backup has them. It needs no node. */
import type { ObjectRecord } from '../../groups/admin/object-records.js';
import type { Packed } from '../../storage/codec/packed.js';
import { summaryOf } from '../../storage/codec/thrown.js';
import { shownAt, valuesIn } from '../../objects/indexes/unique-values.js';
import type { Code } from '../../objects/model/code.js';
import { ObjectType } from '../../objects/model/definition.js';
import type { IndexFunctions } from '../../objects/model/index-functions.js';
import type { Item } from '../../objects/replica/rows/queries.js';
import { declaredAmong, renewedRows, renewedState, versionOf } from '../../objects/replica/rows/renewing.js';
import { encodeKey } from '../../objects/model/row-keys.js';
import { decodeShown, encodeShown } from '../../groups/admin/values.js';
import { shardOf } from '../../sharding/keys.js';

/** One map takes only 16 million keys. */
const ownerMaps = 64;

/** For the objects of one type. */
export class DryRun {
  readonly #type: ObjectType;
  readonly #functions: IndexFunctions;
  /** By the position of a unique value: the first object that has it. */
  readonly #owners = new Map<number, Map<string, string>>();

  /** `onWarning` gets what a node would log. Throws `InvalidOption`. */
  constructor(code: Code, name: string, onWarning: (text: string) => void) {
    const ignore = (): void => undefined;
    const codec = { name: 'shown', encode: encodeShown, decode: decodeShown };
    const env = {
      codec,
      messageBytesMax: Infinity,
      now: Date.now,
      elapsed: Date.now,
      after: () => ignore,
      soon: ignore,
    };
    // the limits are props of the program, which this does not know
    this.#type = new ObjectType({ ...env, warn: (_, text) => onWarning(text) }, name).load(code, {
      stateBytesMax: Infinity,
    });
    this.#type.onMisfit = (_, why) => onWarning(why);
    this.#functions = this.#type.indexFunctions.get(code.version ?? 0) as IndexFunctions;
  }

  /** Why the code cannot take this record. Undefined if it can. */
  faultOf({ key, state, rows }: ObjectRecord): string | undefined {
    const items = rows.map(([name, at, value]): Item => [encodeKey(name) + encodeKey(at), value]);
    let place = '';
    try {
      const duplicate = this.#duplicateOf(key, this.#listingBy(this.#functions, key, state, items));
      // until the switch, `previous` serves all calls
      place = 'in previous: ';
      for (const functions of this.#type.indexFunctions.values()) {
        if (functions === this.#functions) continue;
        const fits = (data: Packed): boolean => versionOf(this.#type, data) <= (functions.code.version ?? 0);
        const earlier = items.filter(([, data]) => fits(data));
        this.#listingBy(functions, key, state && fits(state) ? state : undefined, earlier);
      }
      return duplicate;
    } catch (error) {
      return place + (error instanceof Error ? error.message : summaryOf(error));
    }
  }

  /** Throws if the code of these functions cannot take the state or a row. */
  #listingBy(functions: IndexFunctions, key: string, state: Packed | undefined, rows: readonly Item[]): string {
    const { code } = functions;
    const data = state && (renewedState(this.#type, code, key, state) ?? state);
    if (data !== undefined) functions.check(key, this.#type.stateIn(data, key, code), data);
    renewedRows(this.#type, code, key, declaredAmong(code, rows));
    return functions.listingOf(key, data);
  }

  #duplicateOf(key: string, listing: string): string | undefined {
    let fault: string | undefined;
    for (const { index, position } of valuesIn(this.#functions, listing)) {
      const owners = this.#owners.getOrInsertComputed(shardOf(position, ownerMaps), () => new Map<string, string>());
      const owner = owners.getOrInsertComputed(position, () => key);
      const both = (): string => `${this.#type.title(owner)} and ${this.#type.title(key)}`;
      if (owner !== key)
        fault ??= `${both()} both have ${JSON.stringify(shownAt(position))} in the unique index '${index.name}'`;
    }
    return fault;
  }
}
