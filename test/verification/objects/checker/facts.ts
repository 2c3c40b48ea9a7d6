/** The evidence of a run, indexed. */
import { type Evidence, type Seen, type Told, wordsOf } from '../told.js';

/** See the head of this file. */
export class Facts {
  /** By ticket. */
  readonly calls: ReadonlyMap<string, Told<'call'>>;
  readonly results: ReadonlyMap<string, Told<'result'>>;
  /** By mark. */
  readonly runs: ReadonlyMap<string, Told<'run'>>;
  readonly returns: ReadonlyMap<string, Told<'return'>>;
  /** The run that has committed, by the id of its call, send or timer. */
  readonly commits = new Map<string, Told<'run'> & { readonly index: number }>();

  constructor(readonly evidence: Evidence) {
    const { told, histories } = evidence;
    this.calls = new Map(wordsOf(told, 'call').map((word) => [word.ticket, word]));
    this.results = new Map(wordsOf(told, 'result').map((word) => [word.ticket, word]));
    this.runs = new Map(wordsOf(told, 'run').map((word) => [word.mark, word]));
    this.returns = new Map(wordsOf(told, 'return').map((word) => [word.mark, word]));
    for (const marks of Object.values(histories)) {
      for (const [index, mark] of marks.entries()) {
        const run = this.runs.get(mark);
        if (run) this.commits.set(run.id, { ...run, index });
      }
    }
  }

  marksOf(key: string): readonly string[] {
    return this.evidence.histories[key] ?? [];
  }

  /** The state of a key after so many commits. */
  stateAt(key: string, commits: number): Seen {
    const mark = this.marksOf(key)[commits - 1];
    return mark === undefined || this.runs.get(mark)?.verb === 'remove' ? null : mark;
  }

  /** The least number of commits, from `least` on, after which a key had this state. */
  positionOf(key: string, seen: Seen, least = 0): number | undefined {
    for (let at = least; at <= this.marksOf(key).length; at++) if (this.stateAt(key, at) === seen) return at;
    return undefined;
  }

  /** True if a fault has struck this process within these times. */
  isStruck(process: string, from: number, until = from): boolean {
    return this.evidence.outages.some(
      (each) =>
        each.from <= until && from <= each.until && (each.processes === 'all' || each.processes.includes(process)),
    );
  }
}
