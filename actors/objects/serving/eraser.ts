/**
 * A coordinator's part in ending what removed objects have left: see docs/internals/store/collections.md. Rows say what
 * is still to do, so the next term goes on with it.
 *
 * Invariant: no answer goes while a process or a journal may be waiting for it.
 */
import { doubled } from '../../../lib/backoff.js';
import type { Packed } from '../../storage/codec/packed.js';
import { stackOf, thrownOf } from '../../storage/codec/thrown.js';
import type { Connection } from '../../sharding/layer.js';
import { type Awaiting, encode } from '../client/wire.js';
import type { Coordinator } from '../coordinator/coordinator.js';
import { hasContents } from '../model/answer.js';
import { withheldCounts } from '../replica/events.js';
import { type Effect, tickMillis } from '../replica/records/shard.js';
import { areas, under } from '../replica/rows/areas.js';
import { targetOf } from '../replica/rows/back-references.js';
import type { Span } from '../replica/rows/rows.js';
import { chore } from './chore.js';
import type { KeyedCalls } from './keyed-calls.js';
import type { Sweeper } from './sweeper.js';

/** The removals of so many milliseconds share their questions. By then most callers have their answers. */
const pauseMillis = 100;
/** A listener has so many milliseconds of one term to come back for a removed object's last events. */
const eventMillis = 30_000;
/** So many questions about dependents are under way at a time. */
const questionsMax = 64;

/** That of one term. Its chores never go on after the term. */
export class Eraser {
  readonly connections = new Set<Connection>();
  readonly #reap = this.#choreOf(() => this.#reapAll());
  readonly #answers = this.#choreOf(() => this.#eraseAnswers());
  readonly #memos = this.#choreOf(() => this.#eraseMemos());
  readonly #events = this.#choreOf(() => this.#eraseEvents());
  #cancelEvents: (() => void) | undefined;
  /** The wait until memos with dependents are asked about again. */
  #retryMillis = pauseMillis;
  #cancelRetry: (() => void) | undefined;
  #isRemovalNew = false;

  constructor(
    private readonly coordinator: Coordinator,
    private readonly sweeper: Sweeper,
    keyedCalls: KeyedCalls,
  ) {
    const { env, type, rows } = coordinator;
    const onRemoved = (): void => {
      this.#isRemovalNew = true;
      this.#wake();
    };
    coordinator.onRemoval((key) => {
      if (type.isDurable) keyedCalls.noteRemoval(key);
      coordinator.whenConfirmed(onRemoved);
    });
    // nothing may begin inside the replica's function
    rows.derived.onErased = () => env.soon(() => coordinator.isOver || coordinator.whenConfirmed(onRemoved));
    coordinator.onEnd(() => {
      rows.derived.onErased = undefined;
      this.#cancelRetry?.();
      this.#cancelEvents?.();
    });
    this.#wake();
  }

  /** Takes a process's word on the answers that it still waits for. */
  forgetOthers(client: string, { below, open }: Awaiting): void {
    this.coordinator.stageForShard({ kind: 'forget-others', client, below, open });
  }

  /** A chore that fails runs again after a tick. */
  #choreOf(work: () => Promise<void>): () => void {
    const start = chore(work, (error) => {
      this.#report(error);
      this.coordinator.env.after(tickMillis, () => this.coordinator.isOver || start());
    });
    return start;
  }

  #report(error: unknown): void {
    const { env, type, isOver } = this.coordinator;
    const what = `'${type.name}' has failed to erase what removed objects have left, and tries again`;
    if (!isOver) env.error(`erasing ${type.name}`, `${what}: ${stackOf(thrownOf(error))}`);
  }

  #wake(): void {
    this.#reap();
    if (!this.coordinator.type.isDurable) return;
    this.#retryMillis = pauseMillis;
    this.#answers();
    this.#memos();
    this.#events();
  }

  async #reapAll(): Promise<void> {
    while ((await this.#keysIn(under(areas.dead), 1)).length > 0) {
      await this.#commit({ kind: 'reap' });
      if (this.coordinator.type.isDurable) this.#memos();
    }
  }

  async #eraseEvents(): Promise<void> {
    const { env, rows, isOver } = this.coordinator;
    const counts = isOver ? [] : withheldCounts(rows);
    if (counts.length === 0) return;
    await new Promise<void>((resolve) => {
      this.#cancelEvents = env.after(eventMillis, resolve);
    });
    await this.#commit({ kind: 'erase-events', counts });
  }

  /** Answers do not name their objects. So all go that nobody waits for, which costs a call nothing. */
  async #eraseAnswers(): Promise<void> {
    if (!this.#isRemovalNew && (await this.#keysIn(under(areas.answers), 1)).length === 0) return;
    await this.#pause();
    this.#isRemovalNew = false;
    for (const connection of this.connections) {
      const kept = [...this.coordinator.rows.answers.range(connection.client)];
      if (kept.some(([, answer]) => hasContents(answer))) connection.send(encode({ kind: 'roll-call' }));
    }
    const connected = Array.from(this.connections, ({ client }) => client);
    await this.#commit({
      kind: 'erase-answers',
      absent: this.sweeper.absent.filter((each) => !connected.includes(each)),
    });
  }

  async #eraseMemos(): Promise<void> {
    const all = under(areas.question);
    this.#cancelRetry?.();
    if ((await this.#keysIn(all, 1)).length === 0) return;
    await this.#pause();
    let asked = await this.#keysIn(all, questionsMax);
    while (asked.length > 0) {
      const areNeeded = await Promise.all(asked.map((lead) => this.#isNeeded(lead)));
      const leads = asked.filter((_, place) => !areNeeded[place]);
      if (leads.length > 0) await this.#commit({ kind: 'erase-memos', leads });
      asked = await this.#keysIn({ ...all, from: `${asked.at(-1) as string}\0` }, questionsMax);
    }
    if (this.coordinator.isOver) return;
    this.#cancelRetry = this.coordinator.env.after(this.#retryMillis, this.#memos);
    this.#retryMillis = doubled(this.#retryMillis, tickMillis);
  }

  async #isNeeded(lead: string): Promise<boolean> {
    const read = (): Packed | undefined => this.coordinator.rows.memos.get(targetOf(lead).id)?.root;
    const root = await this.coordinator.load(read, read);
    if (root === undefined) return false;
    return this.sweeper.hasDependent(root).catch((error: unknown) => {
      this.#report(error);
      return true;
    });
  }

  async #keysIn(span: Span, most: number): Promise<string[]> {
    const { coordinator } = this;
    const read = (): string[] => {
      const keys: string[] = [];
      for (const [key] of coordinator.rows.items.range(span)) if (keys.push(key) === most) break;
      return keys;
    };
    return coordinator.isOver ? [] : ((await coordinator.load(read, read)) ?? []);
  }

  #pause(): Promise<void> {
    return new Promise((resolve) =>
      this.coordinator.env.after(pauseMillis, () => this.coordinator.isOver || resolve()),
    );
  }

  #commit(effect: Effect): Promise<void> {
    return new Promise((resolve) => this.coordinator.isOver || this.coordinator.stageForShard(effect, resolve));
  }
}
