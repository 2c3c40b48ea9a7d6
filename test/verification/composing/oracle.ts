/** Judges a run by the actors' own books, without the trace. */
import type { Excused } from '../excusing/tally.js';
import type { Books, Witness } from './actor.js';
import { excuses } from './excuses.js';

/** A group at the end of a run, when nothing waits any more. */
export interface Outcome {
  readonly name: string;
  readonly books: Books;
  readonly witness: Pick<Witness, 'made' | 'arrivals'>;
  /** When the group last began anew or went on from an older state; -Infinity if never. Nothing later is excused. */
  readonly lostAt: number;
}

/** What is wrong, in sentences. Adds what is missing by right to `excused`. */
export function faultsIn(groups: readonly Outcome[], excused: Excused[]): string[] {
  return groups.flatMap((source) => [
    ...source.books.faults.map((fault) => `${source.name}: ${fault}`),
    ...groups.flatMap((target) =>
      faultsBetween(source, target, excused).map((fault) => `${source.name} to ${target.name}: ${fault}`),
    ),
  ]);
}

function faultsBetween(source: Outcome, target: Outcome, excused: Excused[]): string[] {
  const sent = new Set(source.books.sent[target.name]);
  const got = target.books.got[source.name] ?? [];
  const places = new Map(got.map(({ id }, place) => [id, place]));
  const followed = new Set(got.map(({ previous }) => previous));
  const { arrivals } = target.witness;
  const faults: string[] = [];
  const excuse = (name: string, id: string) => excused.push({ name, covers: [`${id} of '${source.name}'`] });
  for (const [place, { id, previous }] of got.entries()) {
    if (places.get(id) !== place) faults.push(`${id} has come twice`);
    else if (previous !== undefined && (!arrivals.has(previous) || (places.get(previous) ?? -1) > place))
      faults.push(`${id} has come before ${previous}`);
  }
  for (const id of sent) if (!arrivals.has(id)) faults.push(`${id} has never come`);
  for (const [id, { from, at }] of arrivals) {
    if (from !== source.name) continue;
    // a power loss may undo a target's last sends before it confirms them, and only their source can repeat them
    if (!places.has(id) && (sent.has(id) || followed.has(id))) {
      if (at <= target.lostAt) excuse(excuses.lostAtTarget, id);
      else faults.push(`the target has lost ${id}`);
    }
    if (sent.has(id)) continue;
    if ((source.witness.made.get(id) ?? Infinity) <= source.lostAt) excuse(excuses.lostCause, id);
    else faults.push(`${id} has come, and the source has lost its cause`);
  }
  return faults;
}
