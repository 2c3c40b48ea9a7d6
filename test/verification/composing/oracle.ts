/** Judges a run by the actors' own books, without the trace. */
import type { Books, Witness } from './actor.js';

/** A group at the end of a run, when nothing waits any more. */
export interface Outcome {
  readonly name: string;
  readonly books: Books;
  readonly witness: Witness;
  /** True if the group cannot have lost anything that it has confirmed. */
  readonly isIntact: boolean;
}

/** What is wrong, in sentences. */
export function faultsIn(groups: readonly Outcome[]): string[] {
  return groups.flatMap((source) => [
    ...source.books.faults.map((fault) => `${source.name}: ${fault}`),
    ...groups.flatMap((target) =>
      faultsBetween(source, target).map((fault) => `${source.name} to ${target.name}: ${fault}`),
    ),
  ]);
}

function faultsBetween(source: Outcome, target: Outcome): string[] {
  const sent = new Set(source.books.sent[target.name]);
  const got = target.books.got[source.name] ?? [];
  const places = new Map(got.map(({ id }, place) => [id, place]));
  const faults: string[] = [];
  const isGivenUp = (id = ''): boolean => !source.isIntact && source.witness.doubtful.has(id);
  for (const [place, { id, previous }] of got.entries()) {
    const before = previous === undefined ? -1 : places.get(previous);
    if (places.get(id) !== place) faults.push(`${id} has come twice`);
    else if (before === undefined ? target.isIntact && !isGivenUp(previous) : before > place)
      faults.push(`${id} has come before ${String(previous)}`);
  }
  for (const id of [...sent].filter((each) => !isGivenUp(each))) {
    if (!target.witness.arrivals.has(id)) faults.push(`${id} has never come`);
    else if (target.isIntact && !places.has(id)) faults.push(`the target has lost ${id}`);
  }
  for (const [id, from] of source.isIntact ? target.witness.arrivals : [])
    if (from === source.name && !sent.has(id)) faults.push(`${id} has come, and the source has lost its cause`);
  return faults;
}
