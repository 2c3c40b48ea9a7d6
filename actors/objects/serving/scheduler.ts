/**
 * Decides when the sends and timers of a shard run (rule B3). They wait in the replicated state until the commit of their
 * method takes them out. A letter runs only when no crash can lose it, so its `ctx.id` never changes.
 *
 * Invariant: a key has at most one *drain* at a time, which lasts until its commits are confirmed.
 */
import { sizeOf } from '../../storage/codec/packed.js';
import { nextTurn } from '../../groups/host/runtime/sleep.js';
import type { Activation } from '../coordinator/activation.js';
import type { Backpressure } from '../coordinator/backpressure.js';
import type { Coordinator } from '../coordinator/coordinator.js';
import { assert } from '../model/assert.js';
import { methodOf } from '../model/describing.js';
import type { BoxName, Slot } from '../replica/records/shard.js';
import { Admission } from './admission.js';
import { Alarm } from './alarm.js';
import type { Delivery, DueLetter } from './delivery.js';
import type { Slots } from './slots.js';

/** A key's letters run for a multiple of the milliseconds that they have waited behind its calls, within these bounds. */
const slice = { factor: 4, least: 100, shareOfTimeout: 1 / 6 };
/** After so many milliseconds they let the event loop go on. */
const turnMillis = 5;

/** A drain reads about so much of a stored inbox, and each send counts so much beside its call. */
const readBytes = { most: 1024 * 1024, send: 200 };

const boxes = ['timers', 'inboxes'] as const;

/** One turn of a key's letters. */
interface Drain {
  /** The methods whose slots it has. It keeps one while the letters of that method follow each other. */
  readonly slots: Set<string>;
  last?: string;
  /** The method that has admitted it, and what ends that. */
  readonly method?: string;
  readonly leave?: (() => void) | undefined;
}

/** The letters of a box whose time has come, and the first time of the others. */
interface Scan {
  readonly due: DueLetter[];
  readonly next: number;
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
  readonly #admission: Admission;

  constructor(
    private readonly coordinator: Coordinator,
    private readonly delivery: Delivery,
    private readonly backpressure: Backpressure,
    private readonly slots: Slots,
    admitted: Map<string, number>,
    private readonly afterApplying: () => void,
  ) {
    const { term, env } = coordinator;
    const { derived } = coordinator.rows;
    const alarmOf = (box: BoxName): Alarm =>
      new Alarm(coordinator, derived.indexes[box], (key) => this.#ripen(box, key));
    this.#alarms = { timers: alarmOf('timers'), inboxes: alarmOf('inboxes') };
    this.#admission = new Admission(coordinator, admitted, (box, key, method) => this.#ripen(box, key, method));
    term.onApply = (key) => this.#touch(key);
    derived.onLetter = (box, key, at) => {
      if (at <= env.now()) this.#ripe[box].add(key);
      else this.#soonest[box] = Math.min(this.#soonest[box], at);
      this.#touch(key);
    };
    coordinator.onEnd(() => {
      derived.onLetter = undefined;
      for (const drain of this.#drains.values()) this.#giveBack(drain);
    });
    this.#alarms.timers.seek();
    this.#alarms.inboxes.ring();
  }

  #ripen(box: BoxName, key: string, recalledFor?: string): Promise<void> | void {
    this.#ripe[box].add(key);
    if (!this.#drains.has(key)) return this.#schedule(key, recalledFor);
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
      this.#alarms[box].check(coordinator.rows.derived.totals[box].count === 0);
      this.#soonest[box] = Infinity;
    }
    const { inboxes, timers } = this.#ripe;
    for (const key of this.#touched) {
      // it may have been put off
      if (this.backpressure.check(key)) inboxes.add(key);
      if ((inboxes.has(key) || timers.has(key)) && !this.#drains.has(key)) void this.#schedule(key);
    }
    this.#touched.clear();
    this.afterApplying();
  }

  #schedule(key: string, recalledFor?: string): Promise<void> | void {
    const { env, activations } = this.coordinator;
    const admission = this.#admission;
    return this.#withLetters(key, 0, (due) => {
      // the size of its inbox is at hand now
      if (this.#ripe.inboxes.has(key)) this.backpressure.check(key);
      for (const box of boxes) {
        const letter = this.#drains.has(key) ? undefined : due(box)[0]?.letter;
        if (!letter) continue;
        const method = methodOf(env.codec, letter.call);
        // those who are admitted may wait for room in a full inbox
        if (method === recalledFor || admission.hasRoom(method) || this.backpressure.holdsBackFor(key)) {
          // a key in a long call must not hold back others
          const leave = activations.get(key)?.isBusy ? undefined : admission.admit(method);
          return this.#beginDrain(key, { slots: new Set(), method, leave });
        }
        this.#ripe[box].delete(key);
        admission.putOff(box, { at: letter.at, name: key }, method);
      }
    });
  }

  /** Lets `then` ask for the due letters: about so many bytes of sends, and at least one. */
  #withLetters(
    key: string,
    bytesMax: number,
    then: (due: (box: BoxName) => DueLetter[]) => void,
  ): Promise<void> | void {
    const now = this.coordinator.env.now();
    const scan = (box: BoxName): Scan => this.#scan(key, box, now, box === 'timers' ? Infinity : bytesMax);
    return this.coordinator.load(
      () => boxes.map(scan),
      () => then((box) => this.#due(key, box, scan(box))),
    );
  }

  /** A send that pauses holds back its source. */
  #scan(key: string, box: BoxName, now: number, bytesMax: number): Scan {
    if (!this.#ripe[box].has(key)) return { due: [], next: Infinity };
    const { rows, term } = this.coordinator;
    const letters = (box === 'timers' && rows.timers.upTo?.(key, now)) || rows[box].range(key);
    const due: DueLetter[] = [];
    const held = new Set<string | null>();
    let next = Infinity;
    let bytes = 0;
    for (const [slot, letter] of letters) {
      if (term.copy?.holds(letter.id)) continue;
      if (letter.source !== null && held.has(letter.source)) continue;
      if (letter.at <= now) {
        due.push({ box, slot, letter });
        bytes += readBytes.send + sizeOf(letter.call);
        if (bytes > bytesMax) break;
      } else {
        next = Math.min(next, letter.at);
        held.add(letter.source);
      }
    }
    return { due, next };
  }

  /** The letters of a box that may run now, in their order. A letter that is queued for a slot holds back its box. */
  #due(key: string, box: BoxName, { due, next }: Scan): DueLetter[] {
    const { env } = this.coordinator;
    if (due.length === 0) this.#ripe[box].delete(key);
    this.#alarms[box].expect(next);
    if (box === 'timers') due.sort(({ letter: one }, { letter: other }) => one.at - other.at || one.id - other.id);
    const queued = this.#queued.get(key);
    const [first] = due;
    return first && queued?.has(methodOf(env.codec, first.letter.call)) ? [] : due;
  }

  #beginDrain(key: string, drain: Drain): void {
    const { coordinator } = this;
    assert(!this.#drains.has(key), 'a key has one drain at a time');
    const since = coordinator.env.elapsed();
    this.#drains.set(key, drain);
    coordinator.enqueue(key, (activation) => this.#drain(activation, drain, coordinator.env.elapsed() - since));
  }

  /** Once the key's commits are confirmed, the replica shows its true letters. */
  async #drain(activation: Activation, drain: Drain, waited: number): Promise<void> {
    const { coordinator } = this;
    const { lastLetter } = coordinator.rows.counters;
    this.#admission.noteState(sizeOf(activation.stored ?? ''));
    if (!(await coordinator.confirmed()) || coordinator.isOver) return;
    const most = slice.shareOfTimeout * coordinator.type.limits.timeout;
    const millis = Math.min(Math.max(slice.factor * waited, slice.least), most);
    const { key } = activation;
    // its overdue timers come before its sends, although the alarm has not come to them
    if (this.#alarms.timers.isCatchingUp) this.#ripe.timers.add(key);
    let timers: DueLetter[] = [];
    let sends: DueLetter[] = [];
    await this.#withLetters(key, coordinator.rows.states ? readBytes.most : Infinity, (due) => {
      timers = due('timers');
      sends = due('inboxes').filter(({ letter }) => letter.id <= lastLetter);
    });
    // each box has a slice of its own, so that a timer that is always due cannot starve the sends
    await this.#runAll(activation, drain, timers, millis);
    await this.#runAll(activation, drain, sends, millis);
    this.#giveBack(drain);
    coordinator.whenConfirmed(() => {
      this.#drains.delete(key);
      drain.leave?.();
      if (drain.slots.size === 0) this.#touch(key);
      else this.#beginDrain(key, { slots: drain.slots });
    });
  }

  /** Runs letters of one box for about so long. Leaves out those that an earlier one has cancelled or holds back. */
  async #runAll(activation: Activation, drain: Drain, letters: readonly DueLetter[], millis: number): Promise<void> {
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
      const isCancelled = (): boolean => found.box === 'timers' && (isRemoved || cancelled.has(found.slot));
      if (isCancelled() || (found.box === 'inboxes' && source !== null && failing.has(source))) continue;
      const method = methodOf(env.codec, call);
      if (!this.#takeSlot(drain, method)) {
        // otherwise the key is put off after this drain
        if (method === drain.method || this.#admission.hasRoom(method)) this.#queue(activation.key, method);
        return;
      }
      activation.watchEffects((effects) => {
        for (const effect of effects) {
          if (effect.kind === 'after') cancelled.add(effect.name);
          else if (effect.kind === 'take') cancelled.add(effect.slot);
          else if (effect.kind === 'fail') failing.add(source);
          else if (effect.kind === 'remove') isRemoved = true;
        }
      });
      await this.delivery.run(activation, found, { onWait: () => this.#giveBack(drain), isCancelled });
      activation.watchEffects(undefined);
      if (env.elapsed() < pauseAt) continue;
      await nextTurn(env);
      pauseAt = env.elapsed() + turnMillis;
    }
  }

  #queue(key: string, method: string): void {
    const methods = this.#queued.get(key) ?? new Set<string>();
    if (methods.has(method)) return;
    this.#queued.set(key, methods.add(method));
    const leave = this.#admission.admit(method);
    this.slots.wait(method, () => {
      leave();
      methods.delete(method);
      if (methods.size === 0) this.#queued.delete(key);
      const drain = this.#drains.get(key);
      if (this.coordinator.isOver || drain?.slots.has(method)) return false;
      if (drain) drain.slots.add(method);
      else this.#beginDrain(key, { slots: new Set([method]) });
      return true;
    });
  }

  #takeSlot(drain: Drain, method: string): boolean {
    const { slots, last = method } = drain;
    if (last !== method && slots.delete(last)) this.slots.give(last);
    drain.last = method;
    if (!slots.has(method) && this.slots.take(method)) slots.add(method);
    return slots.has(method);
  }

  #giveBack({ slots }: Drain): void {
    const methods = [...slots];
    slots.clear();
    for (const method of methods) this.slots.give(method);
  }
}
