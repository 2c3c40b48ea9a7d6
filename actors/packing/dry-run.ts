/** Tries a definition's `upgrade`, schemas and indexes on objects as a backup has them. It needs no node. */
import type { ObjectRecord } from '../common/object-records.js';
import { summaryOf } from '../common/thrown.js';
import { shownAt, valuesIn } from '../objects/indexes/unique-values.js';
import type { Code } from '../objects/model/code.js';
import { ObjectType } from '../objects/model/definition.js';
import type { IndexFunctions } from '../objects/model/index-functions.js';
import { declaredAmong, renewedRows, renewedState } from '../objects/replica/rows/renewing.js';
import { encodeKey } from '../objects/model/row-keys.js';
import { decodeShown, encodeShown } from '../operating/values.js';
import { entryOf } from '../../lib/lists.js';
import { shardOf } from '../sharding/keys.js';

/** One map takes only 16 million keys. */
const ownerMaps = 64;

/** For the objects of one type. */
export class DryRun {
  readonly #type: ObjectType;
  readonly #functions: IndexFunctions;
  /** By the position of a unique value: the first object that has it. */
  readonly #owners = new Map<number, Map<string, string>>();

  /** `onWarning` gets what a node would log. Throws `InvalidOption`. */
  constructor(
    private readonly code: Code,
    name: string,
    onWarning: (text: string) => void,
  ) {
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
    const { code } = this;
    try {
      const items = rows.map(([name, at, value]) => [encodeKey(name) + encodeKey(at), value] as const);
      const data = state && (renewedState(this.#type, code, key, state) ?? state);
      if (data !== undefined) this.#functions.check(key, this.#type.stateIn(data, key), data);
      renewedRows(this.#type, code, key, declaredAmong(code, items));
      return this.#duplicateOf(key, this.#functions.listingOf(key, data));
    } catch (error) {
      return error instanceof Error ? error.message : summaryOf(error);
    }
  }

  #duplicateOf(key: string, listing: string): string | undefined {
    let fault: string | undefined;
    for (const { index, position } of valuesIn(this.#functions, listing)) {
      const owners = entryOf(this.#owners, shardOf(position, ownerMaps), () => new Map<string, string>());
      const owner = entryOf(owners, position, () => key);
      const both = (): string => `${this.#type.title(owner)} and ${this.#type.title(key)}`;
      if (owner !== key)
        fault ??= `${both()} both have ${JSON.stringify(shownAt(position))} in the unique index '${index.name}'`;
    }
    return fault;
  }
}
