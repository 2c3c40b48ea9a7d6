/**
 * Pairs the two ends of each point-to-point message: the n-th that q receives from p is the n-th that p has sent to q.
 */
import { entryOf } from '../lists.js';
import type { History, TracedP2pMessage } from './history.js';

/** All point-to-point messages from one process to another, in the orders of their two traces. */
export interface Correspondence {
  readonly from: string;
  readonly to: string;
  readonly tells: TracedP2pMessage[];
  readonly tolds: TracedP2pMessage[];
}

/** The point-to-point messages of a history. */
export interface TracedP2pMessages {
  readonly correspondences: Iterable<Correspondence>;
  /** The `tell` of each `told` point-to-point message. Messages whose `tell` is in no trace are missing. */
  readonly tellOf: ReadonlyMap<TracedP2pMessage, TracedP2pMessage>;
}

/** Pairs the ends of all point-to-point messages. */
export function pairP2pMessages(history: History): TracedP2pMessages {
  const byPeers = new Map<string, Correspondence>();
  for (const process of history.processes.values()) {
    for (const p2pMessage of process.p2pMessages) {
      const { from, to } = peersOf(p2pMessage);
      const between = entryOf(byPeers, `${from}\n${to}`, () => ({ from, to, tells: [], tolds: [] }));
      (p2pMessage.record.e === 'tell' ? between.tells : between.tolds).push(p2pMessage);
    }
  }
  const tellOf = new Map<TracedP2pMessage, TracedP2pMessage>();
  for (const { tells, tolds } of byPeers.values()) {
    for (const told of tolds) {
      const tell = tells[told.record.n - 1];
      if (tell?.record.n === told.record.n) tellOf.set(told, tell);
    }
  }
  return { correspondences: byPeers.values(), tellOf };
}

function peersOf({ record }: TracedP2pMessage): { readonly from: string; readonly to: string } {
  return record.e === 'tell' ? { from: record.p, to: record.to } : { from: record.from, to: record.p };
}
