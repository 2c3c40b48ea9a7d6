/** The part of KEY-HISTORY that is about splits: a child begins with what its parent had at the split (rule Z15). */
import { keyOf } from '../copies.js';
import { violate, type Finding } from '../finding.js';
import type { Of } from '../history.js';

/** The splits of a run, each with the past of the state that was split. */
export class Splits<Past> {
  readonly #byChild = new Map<string, { readonly step: Of<'split'>; readonly past: Past }[]>();

  constructor(private readonly finding: Finding) {}

  add(step: Of<'split'>, past: Past): void {
    this.#byChild.getOrInsertComputed(step.to, () => []).push({ step, past });
  }

  /** True if a trace shows that this group was split off. */
  hasMade(group: string): boolean {
    return this.#byChild.has(group);
  }

  /** The past with which a child begins; undefined if no trace shows its split. */
  pastOf(child: Of<'split-off'>, mayDiffer: ReadonlySet<string>): Past | undefined {
    const name = keyOf(child.f, child.n);
    const splits = this.#byChild.get(child.g)?.filter(({ step }) => keyOf(step.f, step.pos) === name) ?? [];
    const same = splits.find(({ step }) => step.h === child.h);
    const parent = splits[0]?.step;
    if (parent && !same && !mayDiffer.has(parent.g))
      violate(this.finding, `${child.g} does not begin with what ${parent.g} has split off`, parent, child);
    return same?.past;
  }
}
