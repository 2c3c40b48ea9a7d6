/** Finds the spans that hold a key, without a look at most others. It is a treap whose nodes know how far their subtrees reach. */
import type { Span } from '../replica/rows/rows.js';

interface Node<Value> extends Span {
  readonly value: Value;
  readonly number: number;
  readonly priority: number;
  reach: string;
  left: Tree<Value>;
  right: Tree<Value>;
}

type Tree<Value> = Node<Value> | undefined;

function linked<Value>(node: Node<Value>, left: Tree<Value>, right: Tree<Value>): Node<Value> {
  node.left = left;
  node.right = right;
  node.reach = left && left.reach > node.to ? left.reach : node.to;
  if (right && right.reach > node.reach) node.reach = right.reach;
  return node;
}

/** The nodes before this one, and those behind it. */
function around<Value>(tree: Tree<Value>, node: Node<Value>): [Tree<Value>, Tree<Value>] {
  if (!tree || tree === node) return [tree?.left, tree?.right];
  const isBefore = tree.from === node.from ? tree.number < node.number : tree.from < node.from;
  const [low, high] = around(isBefore ? tree.right : tree.left, node);
  return isBefore ? [linked(tree, tree.left, low), high] : [low, linked(tree, high, tree.right)];
}

function joined<Value>(low: Tree<Value>, high: Tree<Value>): Tree<Value> {
  if (!low || !high) return low ?? high;
  if (low.priority > high.priority) return linked(low, low.left, joined(low.right, high));
  return linked(high, joined(low, high.left), high.right);
}

function collect<Value>(tree: Tree<Value>, key: string, found: Value[]): Value[] {
  for (let node = tree; node && key < node.reach; node = node.right) {
    collect(node.left, key, found);
    if (key < node.from) break;
    if (key < node.to) found.push(node.value);
  }
  return found;
}

/** Values with spans, which may overlap. */
export class SpanTree<Value> {
  #root: Tree<Value>;
  #count = 0;
  /** Pseudo-random, so that simulations repeat. */
  #priority = 1;

  /** Returns a function that removes it again. */
  add({ from, to }: Span, value: Value): () => void {
    const priority = (this.#priority * 48_271) % 0x7fffffff;
    this.#priority = priority;
    const node = { from, to, value, number: ++this.#count, priority, reach: to, left: undefined, right: undefined };
    const [low, high] = around(this.#root, node);
    this.#root = joined(joined(low, node), high);
    return () => {
      this.#root = joined(...around(this.#root, node));
    };
  }

  at(key: string): Value[] {
    return collect(this.#root, key, []);
  }
}
