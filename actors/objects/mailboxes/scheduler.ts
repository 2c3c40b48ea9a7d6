/**
 * Decides when the sends and timers of a shard run (rule B3). They wait in the replicated state until the commit of their
 * method takes them out. A letter runs only when no crash can lose it, so its `ctx.id` never changes.
 *
 * Invariant: a key has at most one *drain* at a time, which lasts until its commits are confirmed.
 */
import { assert } from '../assert.js';
import type { Activation, Coordinator } from '../coordinator.js';
import type { BoxName, Effect, Slot } from '../replica/records.js';
import { methodOf } from '../run/run.js';
import { Alarm } from './alarm.js';
import type { Backpressure } from './backpressure.js';
import type { Delivery, Found } from './delivery.js';

/** A key's letters run for a multiple of the milliseconds that they have waited behind its calls, within these bounds. */
const slice = { factor: 4, least: 100, shareOfTimeout: 1 / 6 };
/** After so many milliseconds they let the event loop go on. */
const turnMillis = 5;

const boxes = ['timers', 'inboxes'] as const;

/** One turn of a key's letters. */
interface Drain {
  /** The methods whose slots it has. It keeps one while the letters of that method follow each other. */
  readonly slots: Set<string>;
  last?: string;
}

/** The letters of one shard. */
export class Scheduler {
  /** The keys whose letters may have changed, or become due. */
  readonly #touched = new Set<string>();
  readonly #drains = new Map<string, Drain>();
  /** By key: the methods for whose slots it is queued. */
  readonly #queued = new Map<string, Set<string>>();
  /** The keys that may have a letter that is due. No other key's letters are read. */
  readonly #ripe = { timers: new Set<string>(), inboxes: new Set<string>() };
  /** The first time of the letters that were put for later. An alarm is set only outside the replica's function. */
  readonly #soonest = { timers: Infinity, inboxes: Infinity };
  readonly #alarms: Readonly<Record<BoxName, Alarm>>;

  constructor(
    private readonly coordinator: Coordinator,
    private readonly delivery: Delivery,
    private readonly backpressure: Backpressure,
    private readonly afterApplying: () => void,
  ) {
    const { term, env } = coordinator;
    const { derived } = coordinator.rows;
    const alarmOf = (box: BoxName): Alarm =>
      new Alarm(coordinator, derived.indexes[box], (key) => this.#ripen(box, key));
    this.#alarms = { timers: alarmOf('timers'), inboxes: alarmOf('inboxes') };
    term.onApply = (key) => this.#touch(key);
    derived.onLetter = (box, key, at) => {
      if (at <= env.now()) this.#ripe[box].add(key);
      else this.#soonest[box] = Math.min(this.#soonest[box], at);
      this.#touch(key);
    };
    term.signal.addEventListener('abort', () => {
      derived.onLetter = undefined;
      for (const drain of this.#drains.values()) this.#giveBack(drain);
    });
    for (const box of boxes) this.#alarms[box].ring();
  }

  #ripen(box: BoxName, key: string): void {
    this.#ripe[box].add(key);
    this.#touch(key);
  }

  #touch(key: string): void {
    if (this.#touched.size === 0) this.coordinator.env.beforeSend(() => this.#poll());
    this.#touched.add(key);
  }

  #poll(): void {
    const { coordinator } = this;
    if (coordinator.isOver) return;
    for (const box of boxes) {
      this.#alarms[box].expect(this.#soonest[box]);
      this.#alarms[box].check();
      this.#soonest[box] = Infinity;
    }
    const { inboxes, timers } = this.#ripe;
    for (const key of this.#touched) {
      this.backpressure.check(key);
      if ((inboxes.has(key) || timers.has(key)) && !this.#drains.has(key)) this.#schedule(key);
    }
    this.#touched.clear();
    this.afterApplying();
  }

  #schedule(key: string): void {
    void this.#withLetters(key, () => {
      if (this.#drains.has(key)) return;
      if (boxes.some((box) => this.#due(key, box).length > 0)) this.#beginDrain(key, new Set());
    });
  }

  #withLetters(key: string, then: () => Promise<void> | void): Promise<void> | void {
    const { coordinator } = this;
    const read = (): unknown => boxes.map((box) => this.#ripe[box].has(key) && [...coordinator.rows[box].range(key)]);
    return coordinator.load(read, then);
  }

  /**
   * The letters of a box that may run now, in their order. A send that pauses holds back its source, and a letter that
   * is queued for a slot holds back its box.
   */
  #due(key: string, box: BoxName): Found[] {
    if (!this.#ripe[box].has(key)) return [];
    const { rows, env } = this.coordinator;
    const now = env.now();
    const due: Found[] = [];
    const held = new Set<string | null>();
    let next = Infinity;
    for (const [slot, letter] of rows[box].range(key)) {
      if (letter.source !== null && held.has(letter.source)) continue;
      if (letter.at <= now) due.push({ box, slot, letter });
      else {
        next = Math.min(next, letter.at);
        held.add(letter.source);
      }
    }
    if (due.length === 0) this.#ripe[box].delete(key);
    this.#alarms[box].expect(next);
    if (box === 'timers') due.sort(({ letter: one }, { letter: other }) => one.at - other.at || one.id - other.id);
    const queued = this.#queued.get(key);
    const [first] = due;
    return first && queued?.has(methodOf(env.codec, first.letter.call)) ? [] : due;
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
    const { lastLetter } = coordinator.rows.counters;
    if (!(await coordinator.confirmed()) || coordinator.isOver) return;
    const most = slice.shareOfTimeout * coordinator.kind.limits.timeout;
    const millis = Math.min(Math.max(slice.factor * waited, slice.least), most);
    await this.#withLetters(activation.key, () => this.#runDue(activation, drain, lastLetter, millis));
  }

  async #runDue(activation: Activation, drain: Drain, lastLetter: number, millis: number): Promise<void> {
    const { coordinator } = this;
    const { key } = activation;
    const timers = this.#due(key, 'timers');
    const sends = this.#due(key, 'inboxes').filter(({ letter }) => letter.id <= lastLetter);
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
