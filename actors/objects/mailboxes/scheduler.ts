/**
 * Decides when the sends and timers of a shard run (rule B3). They wait in the replicated state until the commit of their
 * method takes them out. A letter runs only when no crash can lose it, so its `ctx.id` never changes.
 *
 * Invariant: a key has at most one *drain* at a time, which lasts until its commits are confirmed.
 */
import { assert } from '../assert.js';
import type { Activation, Coordinator } from '../coordinator.js';
import { quietUntil } from '../replica/mailboxes.js';
import type { BoxName, Effect, Slot } from '../replica/records.js';
import { methodOf } from '../run/run.js';
import type { Backpressure } from './backpressure.js';
import type { Delivery, Found } from './delivery.js';

/** A key's letters run for a multiple of the milliseconds that they have waited behind its calls, within these bounds. */
const slice = { factor: 4, least: 100, shareOfTimeout: 1 / 6 };
/** After so many milliseconds they let the event loop go on. */
const turnMillis = 5;

/** One turn of a key's letters. */
interface Drain {
  /** The methods whose slots it has. It keeps one while the letters of that method follow each other. */
  readonly slots: Set<string>;
  last?: string;
}

/** The letters of one shard. */
export class Scheduler {
  /** The keys that may have new letters. */
  readonly #touched = new Set<string>();
  readonly #drains = new Map<string, Drain>();
  /** By key: the methods for whose slots it is queued. */
  readonly #queued = new Map<string, Set<string>>();
  readonly #alarms = new Map<string, { readonly at: number; readonly cancel: () => void }>();

  constructor(
    private readonly coordinator: Coordinator,
    private readonly delivery: Delivery,
    private readonly backpressure: Backpressure,
    private readonly afterApplying: () => void,
  ) {
    const { term } = coordinator;
    term.onApply = (key) => this.#touch(key);
    term.signal.addEventListener('abort', () => {
      for (const { cancel } of this.#alarms.values()) cancel();
      for (const drain of this.#drains.values()) this.#giveBack(drain);
    });
    for (const key of [...term.shared.inboxes.keys(), ...term.shared.timers.keys()]) this.#touch(key);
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
      this.backpressure.check(key);
      if ((inboxes.has(key) || timers.has(key) || this.#alarms.has(key)) && !this.#drains.has(key)) this.#schedule(key);
    }
    this.#touched.clear();
    this.afterApplying();
  }

  #schedule(key: string): void {
    const { env } = this.coordinator;
    const timers = this.#due(key, 'timers');
    const sends = this.#due(key, 'inboxes');
    if (timers.due.length + sends.due.length > 0) return this.#beginDrain(key, new Set());
    const at = Math.min(timers.next, sends.next);
    const alarm = this.#alarms.get(key);
    if (at !== Infinity && at >= (alarm?.at ?? Infinity)) return;
    alarm?.cancel();
    const ring = (): void => {
      this.#alarms.delete(key);
      this.#touch(key);
    };
    if (at === Infinity) this.#alarms.delete(key);
    else this.#alarms.set(key, { at, cancel: env.after(Math.max(1, at - env.now()), ring) });
  }

  /**
   * The letters of a box that may run now, in their order, and the time of the next. A send that pauses holds back its
   * source, and a letter that is queued for a slot holds back its box.
   */
  #due(key: string, box: BoxName): { due: Found[]; next: number } {
    const { term, env } = this.coordinator;
    const letters = term.shared[box].get(key);
    if (!letters) return { due: [], next: Infinity };
    const now = env.now();
    const quiet = quietUntil.get(letters) ?? -Infinity;
    if (quiet > now) return { due: [], next: quiet };
    const due: Found[] = [];
    const held = new Set<string | null>();
    let next = Infinity;
    for (const [slot, letter] of letters) {
      if (letter.source !== null && held.has(letter.source)) continue;
      if (letter.at <= now) due.push({ box, slot, letter });
      else {
        next = Math.min(next, letter.at);
        held.add(letter.source);
      }
    }
    quietUntil.set(letters, due.length > 0 ? -Infinity : next);
    if (box === 'timers') due.sort(({ letter: one }, { letter: other }) => one.at - other.at || one.id - other.id);
    const queued = this.#queued.get(key);
    const [first] = due;
    return first && queued?.has(methodOf(env.codec, first.letter.call)) ? { due: [], next } : { due, next };
  }

  #beginDrain(key: string, slots: Set<string>): void {
    const { coordinator } = this;
    assert(!this.#drains.has(key), 'a key has one drain at a time');
    const since = coordinator.env.elapsed();
    const drain = { slots };
    this.#drains.set(key, drain);
    coordinator.enqueue(key, (activation) => this.#drain(activation, drain, coordinator.env.elapsed() - since));
  }

  /** Once the key's commits are confirmed, the replica shows its true letters. */
  async #drain(activation: Activation, drain: Drain, waited: number): Promise<void> {
    const { coordinator } = this;
    const { key } = activation;
    const { lastLetter } = coordinator.term.shared;
    if (!(await coordinator.confirmed()) || coordinator.isOver) return;
    const most = slice.shareOfTimeout * coordinator.kind.limits.timeout;
    const millis = Math.min(Math.max(slice.factor * waited, slice.least), most);
    const timers = this.#due(key, 'timers').due;
    const sends = this.#due(key, 'inboxes').due.filter(({ letter }) => letter.id <= lastLetter);
    // each box has a slice of its own, so that a timer that is always due cannot starve the sends
    await this.#runAll(activation, drain, timers, millis);
    await this.#runAll(activation, drain, sends, millis);
    this.#giveBack(drain);
    coordinator.whenConfirmed(() => {
      this.#drains.delete(key);
      if (drain.slots.size === 0) this.#touch(key);
      else this.#beginDrain(key, drain.slots);
    });
  }

  /** Runs letters of one box for about so long. Leaves out those that an earlier one has cancelled or holds back. */
  async #runAll(activation: Activation, drain: Drain, letters: readonly Found[], millis: number): Promise<void> {
    const { coordinator } = this;
    const { env } = coordinator;
    const until = env.elapsed() + millis;
    const cancelled = new Set<Slot | undefined>();
    const failing = new Set<string | null>();
    let pauseAt = env.elapsed() + turnMillis;
    let isRemoved = false;
    for (const found of letters) {
      const { source, call } = found.letter;
      if (coordinator.isOver || env.elapsed() > until) return;
      if (found.box === 'timers' ? isRemoved || cancelled.has(found.slot) : source !== null && failing.has(source))
        continue;
      const method = methodOf(env.codec, call);
      if (!this.#takeSlot(drain, method)) return this.#queue(activation.key, method);
      const onStaged = (effects: readonly Effect[]): void => {
        for (const effect of effects) {
          if (effect.kind === 'after') cancelled.add(effect.name);
          else if (effect.kind === 'take') cancelled.add(effect.slot);
          else if (effect.kind === 'fail') failing.add(source);
          else if (effect.kind === 'remove') isRemoved = true;
        }
      };
      await this.delivery.run(activation, found, { onWait: () => this.#giveBack(drain), onStaged });
      if (env.elapsed() < pauseAt) continue;
      await new Promise<void>((resolve) => env.soon(resolve));
      pauseAt = env.elapsed() + turnMillis;
    }
  }

  #queue(key: string, method: string): void {
    const methods = this.#queued.get(key) ?? new Set<string>();
    if (methods.has(method)) return;
    this.#queued.set(key, methods.add(method));
    this.coordinator.site.slots.wait(method, () => {
      methods.delete(method);
      if (methods.size === 0) this.#queued.delete(key);
      const drain = this.#drains.get(key);
      if (this.coordinator.isOver || drain?.slots.has(method)) return false;
      if (drain) drain.slots.add(method);
      else this.#beginDrain(key, new Set([method]));
      return true;
    });
  }

  #takeSlot(drain: Drain, method: string): boolean {
    const { slots, last = method } = drain;
    if (last !== method && slots.delete(last)) this.coordinator.site.slots.give(last);
    drain.last = method;
    if (!slots.has(method) && this.coordinator.site.slots.take(method)) slots.add(method);
    return slots.has(method);
  }

  #giveBack({ slots }: Drain): void {
    const methods = [...slots];
    slots.clear();
    for (const method of methods) this.coordinator.site.slots.give(method);
  }
}
