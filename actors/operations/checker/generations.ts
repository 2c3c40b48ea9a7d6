/**
 * The generations of a durable group. One begins each time the group resumes, and goes on from a log of an earlier one.
 * So they form a tree, across all lineages of the domain.
 */
import type { TracedGroup, Of, Stay, TracedView } from './history.js';

/** The views of a durable group from one resumption up to the next. */
export interface Generation {
  readonly views: readonly TracedView[];
  /** Null if the bootstrapper's trace is missing. */
  readonly resumed: Of<'resumed'> | null;
  /** The generation that wrote the log. Null with the initial state, and if the traces do not show it. */
  parent: Generation | null;
  /** The last confirmation: that of the highest position in the latest view. */
  readonly durable: Of<'durable'> | null;
  /** The last confirmation before this generation in its lineage, unless a force or a missing trace lies between. */
  readonly earlier: Of<'durable'> | null;
}

/** The generations of a settled group, lineage after lineage. */
export function generationsOf(group: TracedGroup): Generation[] {
  const all: Generation[] = [];
  for (const { epochs } of group.lineages.values())
    for (const [i, views] of epochs.entries()) all.push(generationOf(views, i > 0 ? all.at(-1) : undefined));
  const byView = new Map(all.flatMap((one) => one.views.map((view) => [view, one] as const)));
  for (const generation of all) {
    const view = generation.resumed && lastViewInLog(group, generation.resumed);
    generation.parent = (view && byView.get(view)) ?? null;
  }
  return all;
}

function generationOf(views: readonly TracedView[], before: Generation | undefined): Generation {
  let durable: Of<'durable'> | null = null;
  for (const stay of views.flatMap(({ stays }) => stays)) {
    if (stay.durable !== null && stay.durable.pos >= (durable?.pos ?? 0)) durable = stay.durable;
  }
  const resumed = views[0]?.resumed ?? null;
  const earlier = before && resumed?.forced === false ? (before.durable ?? before.earlier) : null;
  return { views, resumed, parent: null, durable, earlier };
}

/** The view in which the log of a resumption ends, if the traces show it. */
export function lastViewInLog(group: TracedGroup, { fromDom, fromView }: Of<'resumed'>): TracedView | undefined {
  return fromDom === null || fromView === null ? undefined : group.lineages.get(fromDom)?.views.get(fromView);
}

/** The stay in which the log of a resumption was written last, if the traces show it. */
export function writerOf(group: TracedGroup, resumed: Of<'resumed'>): Stay | undefined {
  return lastViewInLog(group, resumed)?.stays.find(({ record }) => record.p === resumed.from);
}

/**
 * The nearest ancestor that has confirmed something, or else the first ancestor. An operator's force begins a new line.
 * A generation without an ancestor is its own anchor.
 */
export function anchorOf(generation: Generation): Generation {
  const seen = new Set<Generation>();
  let at = generation;
  while (at.parent !== null && at.resumed?.forced === false && !seen.has(at)) {
    seen.add(at);
    at = at.parent;
    if (at.durable !== null) break;
  }
  return at;
}
