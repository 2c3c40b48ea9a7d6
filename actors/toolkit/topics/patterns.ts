/** Patterns of topics. Dots split a name into words; `*` stands for one word, and a last `>` for one or more. */

/** True if a name has a wildcard. */
export function isPattern(name: string): boolean {
  return /(^|\.)[*>](\.|$)/.test(name);
}

class Branch<Item> {
  readonly items = new Set<Item>();
  readonly next = new Map<string, Branch<Item>>();
}

/** A trie of items by pattern. Finding those for a topic takes no longer if there are many other patterns. */
export class Patterns<Item> {
  /** Names without wildcards, each as one word. */
  readonly #plain = new Branch<Item>();
  readonly #wild = new Branch<Item>();

  add(pattern: string, item: Item): void {
    const [root, words] = this.#pathOf(pattern);
    let branch = root;
    for (const word of words) {
      const next = branch.next.get(word) ?? new Branch();
      branch.next.set(word, next);
      branch = next;
    }
    branch.items.add(item);
  }

  delete(pattern: string, item: Item): void {
    prune(...this.#pathOf(pattern), item);
  }

  /** Calls `f` for each item whose pattern matches the topic. */
  match(topic: string, f: (item: Item) => void): void {
    const plain = this.#plain.next.get(topic);
    if (plain) for (const item of plain.items) f(item);
    if (this.#wild.next.size > 0) visit(this.#wild, topic.split('.'), 0, f);
  }

  #pathOf(pattern: string): [Branch<Item>, string[]] {
    return isPattern(pattern) ? [this.#wild, pattern.split('.')] : [this.#plain, [pattern]];
  }
}

function prune<Item>(branch: Branch<Item>, [word, ...rest]: string[], item: Item): void {
  if (word === undefined) return void branch.items.delete(item);
  const next = branch.next.get(word);
  if (!next) return;
  prune(next, rest, item);
  if (next.items.size + next.next.size === 0) branch.next.delete(word);
}

function visit<Item>(branch: Branch<Item> | undefined, words: string[], at: number, f: (item: Item) => void): void {
  if (!branch) return;
  const word = words[at];
  if (word === undefined) return branch.items.forEach(f);
  branch.next.get('>')?.items.forEach(f);
  visit(branch.next.get(word), words, at + 1, f);
  visit(branch.next.get('*'), words, at + 1, f);
}
