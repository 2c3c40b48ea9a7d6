/** Puts each run of a unit together from what it and its visits have told, in whichever processes. */
import type { Return, Told } from '../told.js';
import { type Access, misfitIn, outerReads } from './history.js';

/** What counts if a run commits. `posts` are the ids of its sends and timers. */
interface Work {
  readonly accesses: readonly Access[];
  readonly posts: readonly string[];
}

/** A run that has come to its end. */
export type UnitRun = Work & Pick<Told<'return'>, 'id' | 'mark' | 'process'>;

/** The accesses of parallel visits, in an order of the visits that explains them. */
function serialized(visits: readonly Work[], before: readonly Access[] = []): readonly Access[] | undefined {
  if (misfitIn(before)) return undefined;
  if (visits.length === 0) return before;
  return visits.map(({ accesses }, i) => serialized(visits.toSpliced(i, 1), [...before, ...accesses])).find(Boolean);
}

function joined(parts: readonly Work[]): Work {
  return { accesses: parts.flatMap(({ accesses }) => accesses), posts: parts.flatMap(({ posts }) => posts) };
}

function workOf({ deeds, hasThrown }: Return, visited: ReadonlyMap<string, Return>): Work {
  const parts = deeds.map((deed): Work => {
    if ('list' in deed) return { accesses: [deed], posts: [] };
    if ('post' in deed) return { accesses: [], posts: [deed.post] };
    const visits = deed.visits.map((mark) => workOf(visited.get(mark)!, visited));
    const { accesses, posts } = joined(visits);
    return { accesses: serialized(visits) ?? accesses, posts };
  });
  const work = joined(parts);
  // a rollback must not hide that a run has missed its own appends
  return hasThrown && !misfitIn(work.accesses) ? { accesses: outerReads(work.accesses), posts: [] } : work;
}

/** All those runs, committed or not. */
export function runsIn(told: readonly Told[]): UnitRun[] {
  const visited = new Map(told.flatMap((word) => (word.event === 'visited' ? [[word.mark, word] as const] : [])));
  return told.flatMap((word) => (word.event === 'return' ? { ...word, ...workOf(word, visited) } : []));
}
