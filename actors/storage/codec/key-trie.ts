/** A map whose keys are lists of property names. A lookup costs one `Map.get` for each name, and allocates nothing. */
export class KeyTrie<T> {
  #value: T | undefined;
  #children: Map<string, KeyTrie<T>> | undefined;

  get(keys: readonly string[], from = 0): T | undefined {
    const key = keys[from];
    return key === undefined ? this.#value : this.#children?.get(key)?.get(keys, from + 1);
  }

  set(keys: readonly string[], value: T | undefined, from = 0): void {
    const key = keys[from];
    if (key === undefined) {
      this.#value = value;
      return;
    }
    this.#children ??= new Map();
    const child = this.#children.get(key) ?? new KeyTrie();
    this.#children.set(key, child);
    child.set(keys, value, from + 1);
  }
}
