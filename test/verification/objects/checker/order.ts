/**
 * Linearizability. A key's history fixes the order of its commits, so no search is needed: each call and each state of a
 * watcher gets the earliest *position* that fits, a number of commits. Only the state of a removed object has several.
 */
import type { Seen, Told } from '../told.js';
import type { Facts } from './facts.js';

interface Watcher extends Told<'subscribe'> {
  position: number;
  seen?: Seen;
}

/** Goes through the words in the order of time. */
class Sweep {
  readonly faults: string[] = [];
  readonly watchers = new Map<string, Watcher>();
  /** By key: the latest position that anybody has been told. By id: that position when the call was first made. */
  readonly #known = new Map<string, number>();
  readonly #floors = new Map<string, number>();
  /** The position after each ticket, and after each process's last call of a key. */
  readonly #positions = new Map<string, number>();
  readonly #lanes = new Map<string, number>();

  constructor(private readonly facts: Facts) {}

  take(word: Told): void {
    if (word.event === 'call') this.#place(word);
    else if (word.event === 'result') this.#end(word);
    else if (word.event === 'unsubscribe') this.watchers.delete(word.watcher);
    else if (word.event === 'subscribe')
      this.watchers.set(word.watcher, { ...word, position: this.#known.get(word.key) ?? 0 });
    else if (word.event === 'state') {
      const watcher = Object.assign(this.watchers.get(word.watcher)!, { seen: word.seen });
      const isKept = this.facts.positionOf(watcher.key, word.seen) !== undefined;
      this.expect(watcher, 0, isKept ? 'goes back' : 'is lost');
      this.#learn(watcher.key, watcher.position);
    }
  }

  /** A watcher's last state must have this position at least. */
  expect(watcher: Watcher, least: number, otherwise: string): void {
    const { key, seen, position } = watcher;
    const found = seen === undefined ? undefined : this.facts.positionOf(key, seen, Math.max(least, position));
    if (found !== undefined) watcher.position = found;
    else this.faults.push(`WATCH: ${watcher.watcher} shows ${String(seen)} of ${key}, which ${otherwise}`);
  }

  #learn(key: string, position: number): void {
    this.#known.set(key, Math.max(position, this.#known.get(key) ?? 0));
  }

  #place({ id, ticket, key, how, process }: Told<'call'>): void {
    const { facts } = this;
    const floor = this.#floors.get(id) ?? this.#known.get(key) ?? 0;
    this.#floors.set(id, floor);
    const { seen, hasThrown } = facts.results.get(ticket) ?? {};
    const commit = hasThrown ? undefined : facts.commits.get(id);
    if (!commit && seen === undefined) return;
    const from = (least: number): number | undefined => {
      if (!commit) return facts.positionOf(key, seen ?? null, least);
      return commit.index >= least ? commit.index + 1 : undefined;
    };
    const lane = how === 'call' ? `${process} ${key}` : ticket;
    const position = from(Math.max(floor, this.#lanes.get(lane) ?? 0));
    const what = `the ${how} ${id} of ${key}`;
    if (position !== undefined) {
      this.#positions.set(ticket, position);
      this.#lanes.set(lane, position);
    } else if (from(0) === undefined) this.faults.push(`KEPT: ${what} has seen ${String(seen)}, which is lost`);
    else if (from(floor) === undefined) this.faults.push(`LINEAR: ${what} misses what was told before it began`);
    else this.faults.push(`ORDER: ${what} comes before an earlier call of its process`);
  }

  #end({ ticket, seen, hasThrown }: Told<'result'>): void {
    const { key, how, process, time, id } = this.facts.calls.get(ticket)!;
    const position = this.#positions.get(ticket);
    if (position === undefined || seen === undefined) return;
    this.#learn(key, position);
    if (how === 'read' || hasThrown) return;
    for (const watcher of this.watchers.values()) {
      const isConcerned = watcher.process === process && watcher.key === key;
      if (isConcerned && (watcher.time < time || watcher.seen !== undefined))
        this.expect(watcher, position, `lacks the awaited call ${id}`);
    }
  }
}

/** Calls, reads and errors are linearizable, and those of one process in order. Watchers only go forward, to the end. */
export function faultsInOrder(facts: Facts): Iterable<string> {
  const { told, living } = facts.evidence;
  const sweep = new Sweep(facts);
  for (const word of told) sweep.take(word);
  for (const watcher of sweep.watchers.values())
    if (living.includes(watcher.process)) sweep.expect(watcher, facts.marksOf(watcher.key).length, 'is not the last');
  return sweep.faults;
}
