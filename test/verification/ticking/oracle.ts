/** Judges one metronome by the promises of docs/composing.md. */
import type { Excused } from '../excusing/tally.js';
import { excuses } from './excuses.js';
import { isUnlucky, periodOf, type Score, type Series } from './metronome.js';

/** In a calm, a tick comes within so many milliseconds of its time. */
const lateMillisMax = 100;

/** A time without faults, by the nodes' clocks. */
export type Calm = readonly [from: number, until: number];

/** What is known of a note that some run has made. */
export interface Fate {
  readonly madeAt: number;
  readonly receiver: string;
  /** True if a fault has met a node that may dispatch it, or that of its receiver, while it was under way. */
  isStruck: boolean;
  /** True if a replica has left meanwhile, which then does not wait for the disks. */
  isHurried: boolean;
  /** True if the receiver's node has a joined replica of a replicated actor. */
  isOrdered: boolean;
  /** Its places among all arrivals. */
  readonly arrivals: number[];
}

/** A metronome at the end of a run. */
export interface Outcome {
  readonly score: Score;
  readonly isDurable: boolean;
  /** When its group has last lost writes, by the nodes' clocks; -Infinity if never. */
  readonly lostAt: number;
}

/** What is wrong with the ticks. */
export function* faultsInTicks({ score, lostAt }: Outcome, calms: readonly Calm[]): Iterable<string> {
  yield* score.faults;
  for (const series of score.series) {
    const periods = series.ticks.map((time) => periodOf(series, time));
    if (periods.some((period) => period < 0)) yield `${series.id} ticks early`;
    if (new Set(periods).size < periods.length) yield `${series.id} ticks twice in one period`;
    if (series.endedAt === undefined) yield `${series.id} has stopped ticking`;
    for (const due of calms.flatMap((calm) => (calm[0] > lostAt ? dueIn(series, calm) : [])))
      if (!series.ticks.some((time) => due <= time && time <= due + lateMillisMax))
        yield `${series.id} misses its tick of period ${periodOf(series, due)}`;
  }
}

/** The times at which a series must tick without a throw. */
function dueIn({ since, every, endedAt = Infinity }: Series, [from, until]: Calm): number[] {
  const length = Math.ceil((Math.min(until, endedAt) - lateMillisMax - since) / every);
  const all = Array.from({ length }, (_, period) => since + period * every);
  return all.filter((due, period) => due >= from && !isUnlucky(period));
}

/** What is wrong with the notes. Adds what is lost or repeated by right to `excused`. */
export function* faultsInNotes(
  { score, isDurable, lostAt }: Outcome,
  fates: ReadonlyMap<string, Fate>,
  excused: Excused[],
): Iterable<string> {
  for (const [id, { arrivals, madeAt, isStruck, isHurried }] of fates) {
    const owed = Number(score.notes.includes(id));
    const excuse = (name: string) => excused.push({ name, covers: [id] });
    if (arrivals.length < owed) {
      if (isStruck) excuse(excuses.lostNote);
      else yield `${id} has never come`;
    } else if (arrivals.length > owed) {
      if (madeAt <= lostAt || (isDurable && isStruck && isHurried)) excuse(excuses.forgottenNote);
      else if (isStruck && !isDurable) excuse(excuses.repeatedNote);
      else yield owed ? `${id} has come ${arrivals.length} times` : `${id} has come, and its cause is lost`;
    }
  }
  const last = new Map<string, number>();
  for (const id of score.notes) {
    const { receiver, arrivals, isOrdered, isStruck, madeAt } = fates.get(id)!;
    const [place] = arrivals;
    if (!isOrdered || isStruck || madeAt <= lostAt || place === undefined) continue;
    if (place < (last.get(receiver) ?? 0)) yield `${id} has overtaken an earlier note`;
    last.set(receiver, place);
  }
}
