/** Follows the trace to know who has each group's latest state, and so which deaths excuse a loss. */
import { nameOf } from '../../../lib/ids.js';
import type { Traced } from '../../../lib/trace/format.js';

/** The nodes that are in each group's latest view with a state. */
export class LatestCopies {
  readonly #latest = new Map<string, { readonly view: string; readonly nodes: Set<string> }>();
  readonly #seen = new Set<string>();
  /** Memberships whose copies count no more, as `node group`. One that is leaving may still install views. */
  readonly #ended = new Set<string>();
  #read = 0;

  constructor(private readonly trace: readonly Traced[]) {}

  /** Notes that a node has lost its copies of these groups. Returns those of which it had the last one. */
  lose(node: string, isLost: (group: string) => boolean): string[] {
    for (const record of this.trace.slice(this.#read)) this.#take(record);
    this.#read = this.trace.length;
    for (const group of this.#latest.keys()) if (isLost(group)) this.#ended.add(`${node} ${group}`);
    return [...this.#latest].flatMap(([group, { nodes }]) =>
      isLost(group) && nodes.delete(node) && nodes.size === 0 ? [group] : [],
    );
  }

  #take(record: Traced): void {
    // a joiner writes its first view when it has the state
    if (record.e !== 'view' || record.g === '$domain') return;
    const { p, g } = record;
    if (record.prev === null) this.#ended.delete(`${nameOf(p)} ${g}`);
    if (this.#ended.has(`${nameOf(p)} ${g}`)) return;
    const view = `${g} ${record.dom} ${record.v}`;
    if (!this.#seen.has(view)) this.#latest.set(g, { view, nodes: new Set() });
    this.#seen.add(view);
    const latest = this.#latest.get(g);
    if (latest?.view === view) latest.nodes.add(nameOf(p));
  }
}
