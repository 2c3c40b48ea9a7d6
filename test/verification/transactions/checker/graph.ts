/** Which transaction must come before which, and the cycles in that. */
import { type History, outerReads, startsWith, type Transaction } from './history.js';

/** `to` appends after `from` (`ww`), reads its value (`wr`), appends what it has missed (`rw`), or begins after its end. */
type Why = 'ww' | 'wr' | 'rw' | 'time';

interface Edge {
  readonly from: Transaction;
  readonly to: Transaction;
  readonly why: Why;
  readonly list?: string;
}

type Graph = Map<Transaction, Edge[]>;

/** Each kind of cycle has one edge `through`, and leads `back` by others. An edge counts for the first kind that fits. */
const kinds: readonly { name: string; through: Why; back: readonly Why[] }[] = [
  { name: 'WRITE-CYCLE', through: 'ww', back: ['ww'] },
  { name: 'CIRCULAR-FLOW', through: 'wr', back: ['ww', 'wr'] },
  { name: 'READ-SKEW', through: 'rw', back: ['ww', 'wr'] },
  { name: 'WRITE-SKEW', through: 'rw', back: ['ww', 'wr', 'rw'] },
  { name: 'REAL-TIME', through: 'time', back: ['ww', 'wr', 'rw', 'time'] },
];

function* dependencies({ transactions, lists }: History, writers: ReadonlyMap<string, Transaction>): Iterable<Edge> {
  const writerAt = (list: string, place: number) => writers.get(lists[list]?.[place] ?? '');
  function* edge(from: Transaction | undefined, to: Transaction | undefined, why: Why, list: string): Iterable<Edge> {
    if (from && to && from !== to) yield { from, to, why, list };
  }
  for (const [list, values] of Object.entries(lists))
    for (const place of values.keys()) yield* edge(writerAt(list, place - 1), writerAt(list, place), 'ww', list);
  for (const reader of transactions) {
    for (const { list, seen } of outerReads(reader.accesses)) {
      if (!startsWith(lists[list] ?? [], seen)) continue;
      yield* edge(writerAt(list, seen.length - 1), reader, 'wr', list);
      yield* edge(reader, writerAt(list, seen.length), 'rw', list);
    }
  }
}

/** It leaves out the edges that others imply. */
function* orderInTime(transactions: readonly Transaction[]): Iterable<Edge> {
  // the sort is stable, so an end and a beginning at one time stay concurrent
  const moments = (['begin', 'end'] as const)
    .flatMap((which) => transactions.map((to) => ({ which, to, time: to[which] })))
    .filter(({ time }) => time < Infinity)
    .sort((one, other) => one.time - other.time);
  let latest: Transaction[] = [];
  for (const { which, to } of moments) {
    if (which === 'end') latest = [...latest.filter(({ end }) => end >= to.begin), to];
    else for (const from of latest) yield { from, to, why: 'time' };
  }
}

/** Takes away each transaction to which no cycle leads. A correct history leaves nothing. */
function coreOf(transactions: readonly Transaction[], edges: readonly Edge[]): Graph {
  const graph: Graph = new Map(transactions.map((each) => [each, []]));
  const entries = new Map<Transaction, number>();
  for (const edge of edges) {
    graph.get(edge.from)!.push(edge);
    entries.set(edge.to, (entries.get(edge.to) ?? 0) + 1);
  }
  const free = transactions.filter((each) => !entries.has(each));
  for (const each of free) {
    for (const { to } of graph.get(each)!) {
      entries.set(to, entries.get(to)! - 1);
      if (entries.get(to) === 0) free.push(to);
    }
    graph.delete(each);
  }
  return graph;
}

/** The shortest cycle that begins with this edge. */
function cycleThrough(graph: Graph, first: Edge, back: readonly Why[]): Edge[] | undefined {
  const reachedBy = new Map([[first.to, first]]);
  for (const [at, last] of reachedBy) {
    if (at === first.from) {
      const cycle = [last];
      while (cycle[0] !== first) cycle.unshift(reachedBy.get(cycle[0]!.from)!);
      return cycle;
    }
    for (const edge of graph.get(at) ?? [])
      if (back.includes(edge.why) && !reachedBy.has(edge.to)) reachedBy.set(edge.to, edge);
  }
  return undefined;
}

/** The shortest cycle of each kind. `writers` are by their values. */
export function* cyclesIn(history: History, writers: ReadonlyMap<string, Transaction>): Iterable<string> {
  const { transactions } = history;
  const edges = [...dependencies(history, writers), ...orderInTime(transactions)];
  const explained = new Set<Edge>();
  for (const { name, through, back } of kinds) {
    const usable = edges.filter((edge) => (edge.why === through || back.includes(edge.why)) && !explained.has(edge));
    const graph = coreOf(transactions, usable);
    let shortest: Edge[] | undefined;
    for (const edge of [...graph.values()].flat().filter(({ why }) => why === through)) {
      const cycle = cycleThrough(graph, edge, back);
      if (cycle) explained.add(edge);
      if (cycle && cycle.length < (shortest?.length ?? Infinity)) shortest = cycle;
    }
    const links = shortest?.map(({ why, list, to }) => `-${why}${list ? ` ${list}` : ''}-> ${to.name}`);
    if (links) yield `${name}: ${shortest![0]!.from.name} ${links.join(' ')}`;
  }
}
