/** A map as it was at one moment, for a snapshot. Listing a map is many times quicker than filling a new one. */

/** Only a snapshot's writer knows it. The reader gets a `Map`. */
export class CapturedMap {
  constructor(
    readonly keys: readonly unknown[],
    private readonly values: readonly unknown[],
  ) {}

  /** Keys and values in turn. */
  *parts(): Generator<unknown, void> {
    for (let i = 0; i < this.keys.length; i++) {
      yield this.keys[i];
      yield this.values[i];
    }
  }
}

/** `copy` is for values that may change. */
export function captureMap<Value>(map: ReadonlyMap<unknown, Value>, copy?: (value: Value) => unknown): CapturedMap {
  const values = [...map.values()];
  return new CapturedMap([...map.keys()], copy ? values.map((value) => copy(value)) : values);
}
