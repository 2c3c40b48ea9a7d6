/**
 * Pairs the two ends of each point-to-point message: the n-th that q receives from p is the n-th that p has sent to q.
 */
import { entryOf } from '../lists.js';
import type { History, Letter } from './history.js';

/** All letters from one process to another, in the orders of their two traces. */
export interface Correspondence {
  readonly from: string;
  readonly to: string;
  readonly tells: Letter[];
  readonly tolds: Letter[];
}

/** The letters of a history. */
export interface Letters {
  readonly correspondences: Iterable<Correspondence>;
  /** The `tell` of each `told` letter. Letters whose `tell` is in no trace are missing. */
  readonly tellOf: ReadonlyMap<Letter, Letter>;
}

/** Pairs the ends of all letters. */
export function pairLetters(history: History): Letters {
  const byPeers = new Map<string, Correspondence>();
  for (const process of history.processes.values()) {
    for (const letter of process.letters) {
      const { from, to } = peersOf(letter);
      const between = entryOf(byPeers, `${from}\n${to}`, () => ({ from, to, tells: [], tolds: [] }));
      (letter.record.e === 'tell' ? between.tells : between.tolds).push(letter);
    }
  }
  const tellOf = new Map<Letter, Letter>();
  for (const { tells, tolds } of byPeers.values()) {
    for (const told of tolds) {
      const tell = tells[told.record.n - 1];
      if (tell?.record.n === told.record.n) tellOf.set(told, tell);
    }
  }
  return { correspondences: byPeers.values(), tellOf };
}

function peersOf({ record }: Letter): { readonly from: string; readonly to: string } {
  return record.e === 'tell' ? { from: record.p, to: record.to } : { from: record.from, to: record.p };
}
