/** Judges a run by what callers were told and by the actors' own books, without the trace. */
import type { Books } from './actor.js';

/** What callers know of one key, since its shard has last begun. */
export class KeyOracle {
  /** The calls that were confirmed, in the order of that. */
  readonly confirmed: string[] = [];
  /** The longest history that a reply has shown. */
  #known: readonly string[] = [];

  /** What is wrong with a history that a caller got. It has to contain the `owed` calls. */
  faultIn(got: readonly string[], owed: readonly string[]): string | undefined {
    const places = new Map(got.map((id, place) => [id, place]));
    const twice = got.find((id, place) => places.get(id) !== place);
    if (twice !== undefined) return `${twice} has taken effect twice`;
    const lost = owed.find((id) => !places.has(id));
    if (lost !== undefined) return `${lost} is lost`;
    const last = new Map<string, number>();
    for (const id of got) {
      const [, source = '', number] = /^(\w#\d+):(\d+)$/.exec(id) ?? [];
      if (number === undefined) continue;
      if (Number(number) < (last.get(source) ?? 0)) return `${id} comes after ${source}:${String(last.get(source))}`;
      last.set(source, Number(number));
    }
    return undefined;
  }

  /** Takes a history that can no longer get lost, such as a reply. Says so if the key has another. */
  faultInSafe(got: readonly string[], owed: readonly string[]): string | undefined {
    const fault = this.faultIn(got, owed) ?? this.forkIn(got);
    if (got.length > this.#known.length) this.#known = got;
    return fault;
  }

  /** Says where a history departs from that of the replies. */
  forkIn(got: readonly string[]): string | undefined {
    const place = got.findIndex((id, i) => id !== (this.#known[i] ?? id));
    return place < 0 ? undefined : `message ${place} is both ${String(got[place])} and ${String(this.#known[place])}`;
  }

  /** The oracle for a key that has kept only these messages. */
  keeping(kept: ReadonlySet<string>): KeyOracle {
    const next = new KeyOracle();
    next.confirmed.push(...this.confirmed.filter((id) => kept.has(id)));
    next.#known = this.#known.filter((id) => kept.has(id));
    return next;
  }

  /** All that the key must still have. */
  get owed(): string[] {
    return [...this.confirmed, ...this.#known];
  }
}

/** What is wrong with the sends between actors that have lost nothing, when none is under way. */
export function faultInSends(intact: ReadonlyMap<string, Books>): string | undefined {
  for (const [source, { sent }] of intact) {
    for (const [target, { got }] of intact) {
      const wanted = sent.flatMap(([to, id]) => (to === target ? [id] : [])).join(' ');
      const come = got.filter((id) => id.startsWith(`${source}:`)).join(' ');
      if (wanted !== come) return `${source} has sent [${wanted}] to ${target}, which has got [${come}]`;
    }
  }
  return undefined;
}
