/**
 * A coordinator's part in sends and timers. They wait in the replicated state until the commit of their method takes
 * them out. A letter runs only when no crash can lose it, so its `ctx.id` never changes.
 */
import { unpack } from '../common/packing.js';
import type { Thrown } from '../common/thrown.js';
import type { Activation, Coordinator } from './coordinator.js';
import type { FullKeys } from './crowding.js';
import { errorOf } from './errors.js';
import { type Effect, endOf, type Letter, quietUntil, type Slot } from './replica.js';
import type { Outcome } from './run.js';

/** The first and the longest pause after a failure. In milliseconds, as the others. */
const pauseMillis = { first: 100, last: 60_000 };
/** A key's letters run for a multiple of the time that they have waited behind its calls, within these bounds. */
const slice = { factor: 4, least: 100, shareOfTimeout: 1 / 6 };
/** After so long they let the event loop go on. */
const turnMillis = 5;

type Found = readonly [box: 'inboxes' | 'timers', slot: Slot, letter: Letter];

/** The letters of one shard. */
export class Letters {
  /** The keys that may have new letters, and those whose letters are running or not confirmed yet. */
  readonly #touched = new Set<string>();
  readonly #draining = new Set<string>();
  readonly #alarms = new Map<string, { readonly at: number; readonly cancel: () => void }>();
  /** Letters up to this id may have run in an earlier term. */
  readonly #inherited: number = 0;

  constructor(
    private readonly coordinator: Coordinator,
    private readonly fullKeys: FullKeys,
    private readonly afterApplying: () => void,
  ) {
    const { term } = coordinator;
    term.onApply = (key) => this.#touch(key);
    term.signal.addEventListener('abort', () => this.#alarms.forEach(({ cancel }) => cancel()));
    for (const [key, box] of [...term.shared.inboxes, ...term.shared.timers]) {
      for (const { id } of box.values()) this.#inherited = Math.max(this.#inherited, id);
      this.#touch(key);
    }
  }

  #touch(key: string): void {
    if (this.#touched.size === 0) this.coordinator.env.beforeSend(() => this.#poll());
    this.#touched.add(key);
  }

  #poll(): void {
    const { coordinator } = this;
    if (coordinator.isOver) return;
    const { inboxes, timers } = coordinator.term.shared;
    for (const key of this.#touched) {
      this.fullKeys.check(key);
      if ((inboxes.has(key) || timers.has(key) || this.#alarms.has(key)) && !this.#draining.has(key))
        this.#schedule(key);
    }
    this.#touched.clear();
    this.afterApplying();
  }

  #schedule(key: string): void {
    const { env } = this.coordinator;
    const { due, next: at } = this.#due(key);
    const alarm = this.#alarms.get(key);
    if (due.length > 0) {
      const since = env.elapsed();
      this.#draining.add(key);
      this.coordinator.enqueue(key, (activation) => this.#drain(activation, env.elapsed() - since));
    } else if (at === Infinity || at < (alarm?.at ?? Infinity)) {
      alarm?.cancel();
      const ring = (): void => (this.#alarms.delete(key), this.#touch(key));
      if (at === Infinity) this.#alarms.delete(key);
      else this.#alarms.set(key, { at, cancel: env.after(Math.max(1, at - env.now()), ring) });
    }
  }

  /** The letters that may run now, in their order, and the time of the next. A send that pauses holds back its source. */
  #due(key: string): { due: Found[]; next: number } {
    const { term, env } = this.coordinator;
    const [due, held, now] = [[] as Found[], new Set<string | null>(), env.now()];
    let next = Infinity;
    for (const box of ['timers', 'inboxes'] as const) {
      const letters = term.shared[box].get(key);
      if (!letters) continue;
      let first = quietUntil.get(letters) ?? -Infinity;
      if (first <= now) {
        const before = due.length;
        first = Infinity;
        for (const [slot, letter] of letters) {
          if (letter.source !== null && held.has(letter.source)) continue;
          if (letter.at <= now) due.push([box, slot, letter]);
          else {
            first = Math.min(first, letter.at);
            held.add(letter.source);
          }
        }
        quietUntil.set(letters, due.length > before ? -Infinity : first);
      }
      next = Math.min(next, first);
      if (box === 'timers') due.sort(([, , one], [, , other]) => one.at - other.at || one.id - other.id);
    }
    return { due, next };
  }

  /** Once the key's commits are confirmed, the replica shows its true letters. */
  async #drain(activation: Activation, waited: number): Promise<void> {
    const { coordinator } = this;
    const { term, kind } = coordinator;
    const { key } = activation;
    const { lastLetter } = term.shared;
    if (coordinator.isOver || !(await coordinator.confirmed()) || coordinator.isOver) return;
    const millis = Math.min(Math.max(slice.factor * waited, slice.least), slice.shareOfTimeout * kind.limits.timeout);
    const { due } = this.#due(key);
    // each box has a slice of its own, so that a timer that is always due cannot starve the sends
    await this.#runAll(
      activation,
      due.filter(([box]) => box === 'timers'),
      millis,
    );
    await this.#runAll(
      activation,
      due.filter(([box, , { id }]) => box === 'inboxes' && id <= lastLetter),
      millis,
    );
    coordinator.whenConfirmed(() => (this.#draining.delete(key), this.#touch(key)));
  }

  /** Runs letters of one box for about so long. Leaves out those that an earlier one has cancelled or holds back. */
  async #runAll(activation: Activation, letters: readonly Found[], millis: number): Promise<void> {
    const { coordinator } = this;
    const { term, kind, env } = coordinator;
    const [ref, until] = [coordinator.refOf(activation.key), env.elapsed() + millis];
    const [cancelled, failing] = [new Set<unknown>(), new Set<string | null>()];
    let [pauseAt, isRemoved] = [env.elapsed() + turnMillis, false];
    for (const found of letters) {
      const [box, slot, { id, call, source, failures: attempt, trace }] = found;
      const isTimer = box === 'timers';
      if (coordinator.isOver || env.elapsed() > until) return;
      if (isTimer ? isRemoved || cancelled.has(slot) : source !== null && failing.has(source)) continue;
      const [root, isFirst] = [[ref, id] as const, attempt === 0 && id > this.#inherited];
      const origin = { id: `${kind.name}:${term.shard}:${id}`, keep: 0, root, attempt, isFirst, isTimer, trace };
      await coordinator.run(activation, call, origin, (outcome, { calls }) => {
        const effects = this.#effectsOf(activation.key, found, outcome);
        coordinator.stage(activation, effects);
        if (calls && outcome.answer[0] === 'result') coordinator.whenConfirmed(calls.release);
        for (const effect of effects) {
          if (effect[0] === 'after' || effect[0] === 'take') cancelled.add(effect[effect[0] === 'after' ? 3 : 2]);
          else if (effect[0] === 'fail') failing.add(source);
          else if (effect[0] === 'remove') isRemoved = true;
        }
      });
      if (env.elapsed() < pauseAt) continue;
      await new Promise<void>((resolve) => env.soon(resolve));
      pauseAt = env.elapsed() + turnMillis;
    }
  }

  #effectsOf(key: string, [box, slot, letter]: Found, { answer, effects }: Outcome): Effect[] {
    const { kind, env } = this.coordinator;
    const { call, failures } = letter;
    const end = endOf(box, slot, letter, env.now());
    if (answer[0] === 'result') return [end, ...effects];
    const why = String(errorOf(unpack(env.codec, answer[1]) as Thrown));
    // an operator's retry grants as many attempts again
    const earlier = failures % kind.limits.attempts;
    const pause = Math.min(pauseMillis.last, pauseMillis.first * 2 ** earlier);
    const name = typeof slot === 'string' ? ([slot] as const) : ([] as const);
    const what = `${box === 'inboxes' ? 'a send' : name[0] ? `the timer '${slot}'` : 'a timer'} of ${kind.title(key)} has failed`;
    const isLast = earlier + 1 >= kind.limits.attempts || !Array.isArray(unpack(env.codec, call));
    if (end[0] === 'after' && (isLast || env.now() + pause >= end[1])) {
      env.error(`tick ${kind.name}`, `${what}, and goes on with its next tick: ${why}`);
      return [end];
    }
    if (isLast) env.error(`failed ${kind.name}`, `${what} for good; see nact-groups failed list ${kind.name}: ${why}`);
    else env.warn(`retry ${kind.name}`, `${what}, and runs again in ${pause} ms: ${why}`);
    return [['fail', box, slot, why, isLast ? undefined : env.now() + pause, ...name]];
  }
}
