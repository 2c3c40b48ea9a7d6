/**
 * Publishes what the monitored nodes show to all open pages and terminals: snapshots, rates and records. Without a
 * spectator it costs nothing: it reads no packet, makes no record and runs no timer.
 */
import { deferred } from '../../groups/queues/deferred.js';
import { InvalidOption } from '../../groups/errors/errors.js';
import type { RecordsMessage, Seen, DomainSnapshot } from './format.js';
import { clock, Monitor } from './monitor.js';
import type { Activity } from './rates.js';
import { snapshotOf } from './snapshot.js';
import type { Vantage } from './vantage.js';
import { Sampling } from './sampling.js';

/**
 * Time between two messages with records, in milliseconds. Snapshots and rates are sent at every few of these ticks.
 */
const tickMillis = 100;
const ticksPerSnapshot = 3;
const ticksPerRates = 10;
/** Records that are kept until the next tick. More are dropped and counted. */
const recordsMax = 4000;

/** An open page or terminal. */
export interface Spectator {
  /** The id of the node to look from; null means the first. */
  readonly node: string | null;
  /** The group whose matrix to show; null means the first. */
  readonly group: string | null;
  /** The functions return false if the spectator cannot take more at the moment. */
  snapshot(snapshot: DomainSnapshot): boolean;
  rates(activity: Activity): boolean;
  records(records: RecordsMessage): boolean;
}

interface SpectatorSlot {
  readonly spectator: Spectator;
  /** The last snapshot it received, so that it does not get the same one twice. */
  told: string;
  /** Records that it has missed since it last took some. */
  lost: number;
}

/** The observed nodes of this process, and their spectators. */
export class Watching {
  /** Resolves when it is closed. That happens by itself after the last node has left its domain. */
  readonly closed = deferred();
  #isClosed = false;
  readonly #monitors: Monitor[] = [];
  readonly #seats = new Set<SpectatorSlot>();
  #records: Seen[] = [];
  #sampling: Sampling | null = null;
  #timer: NodeJS.Timeout | undefined;
  #ticks = 0;

  /** Adds a vantage point. Throws {@link InvalidOption} if another monitor is active there, or after the end. */
  add(from: Vantage): void {
    if (this.#isClosed)
      throw new InvalidOption('this inspector is closed, or its systems have left their domains: create a new one');
    const monitor = new Monitor(from, this.#take.bind(this), () => this.#remove(from));
    this.#monitors.push(monitor);
    monitor.listen(this.#sampling);
  }

  /** Adds a spectator; the result removes it. */
  open(spectator: Spectator): () => void {
    const seat: SpectatorSlot = { spectator, told: '', lost: 0 };
    this.#seats.add(seat);
    if (this.#seats.size === 1) this.#listen(new Sampling());
    // begin with the present views; changes follow
    const now = clock();
    const records = this.#monitors.flatMap((each) => each.currentViews(now));
    spectator.records({ records, every: 1, lost: 0, clock: now });
    this.#show(seat);
    return () => {
      if (this.#seats.delete(seat) && this.#seats.size === 0) this.#listen(null);
    };
  }

  /** The monitor whose vantage point has this id, else the first. */
  monitorOf({ node }: Pick<Spectator, 'node'>): Monitor | undefined {
    return this.#monitors.find(({ from }) => from.id() === node) ?? this.#monitors[0];
  }

  /** Stops observing. */
  close(): void {
    this.#listen(null);
    this.#seats.clear();
    this.#isClosed = true;
    this.closed.resolve();
    for (const { stop } of this.#monitors.splice(0)) stop();
  }

  #remove(from: Vantage): void {
    const at = this.#monitors.findIndex((each) => each.from === from);
    if (at < 0) return;
    this.#monitors.splice(at, 1)[0]?.stop();
    if (this.#monitors.length === 0) this.close();
  }

  /** Begins the work for spectators, or with null ends it. */
  #listen(sampling: Sampling | null): void {
    this.#sampling = sampling;
    this.#records = [];
    for (const monitor of this.#monitors) monitor.listen(sampling);
    if (sampling) this.#timer = setInterval(() => this.#tick(), tickMillis).unref();
    else clearInterval(this.#timer);
  }

  #take(record: Seen): void {
    if (this.#records.length >= recordsMax) for (const seat of this.#seats) seat.lost += 1;
    else if (this.#seats.size > 0) this.#records.push(record);
  }

  #tick(): void {
    this.#ticks += 1;
    for (const monitor of this.#monitors) monitor.seeSuspects();
    this.#tellRecords();
    if (this.#ticks % ticksPerSnapshot === 0) for (const seat of this.#seats) this.#show(seat);
    if (this.#ticks % ticksPerRates === 0) this.#tellRates(performance.now());
  }

  #tellRecords(): void {
    const records = this.#records.splice(0);
    if (records.length === 0) return;
    for (const seat of this.#seats) {
      const told = { records, every: this.#sampling?.every ?? 1, lost: seat.lost, clock: clock() };
      seat.lost = seat.spectator.records(told) ? 0 : seat.lost + records.length;
    }
  }

  #tellRates(now: number): void {
    this.#sampling?.review();
    for (const monitor of this.#monitors) {
      const activity = monitor.activity(now);
      if (activity === null) continue;
      for (const { spectator } of this.#seats) if (this.monitorOf(spectator) === monitor) spectator.rates(activity);
    }
  }

  #show(seat: SpectatorSlot): void {
    const monitor = this.monitorOf(seat.spectator);
    if (!monitor) return;
    const snapshot = snapshotOf(monitor, this.#monitors, seat.spectator.group);
    const text = JSON.stringify(snapshot);
    if (text !== seat.told && seat.spectator.snapshot(snapshot)) seat.told = text;
  }
}
