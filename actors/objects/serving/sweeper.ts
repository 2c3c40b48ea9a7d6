/**
 * Removes the answers that nobody can ask for any more (rule B5). A shard without such answers runs no timer.
 *
 * A shard's time is its count of ticks, which no wrong clock can move. While nothing ends soon, the sweeper *rests*: it commits
 * no ticks, and the next commit counts them all. A term that ends during a rest loses them, so answers only stay longer.
 *
 * Invariant: the count has caught up before any effect reads it, and never runs ahead of the timer.
 */
import { ask, type GroupRef } from '../../groups/api/index.js';
import type { Packed } from '../../storage/codec/packed.js';
import { stackOf, thrownOf } from '../../storage/codec/thrown.js';
import type { Coordinator } from '../coordinator/coordinator.js';
import { dependentsIn } from '../replica/codec.js';
import { firstLastingEnd } from '../replica/lasting-receipts.js';
import { type Control, type Effect, type KeptMemo, tickMillis } from '../replica/records/shard.js';
import { type Mark, markAfter } from '../replica/rows/rows.js';

/** So many questions about dependents are under way at a time. */
const questionsMax = 64;
/** It begins a rest only if more ticks than these are left until something ends. */
const restTicksMin = 20;
/** A rest is counted after so many ticks, an hour, or after as many as its term has had before, if those are more. */
const patienceTicksMin = 120;

/** The sweeps of one term. */
export class Sweeper {
  #cancel: (() => void) | undefined;
  #nodes: readonly string[] = [];
  /** The ticks of this term, and those of the present rest, which no commit has counted yet. */
  #age = 0;
  #rested = 0;

  constructor(private readonly coordinator: Coordinator) {
    coordinator.overdue = () => this.#endRest();
    const following = coordinator.runtime.nodes.subscribe((nodes) => {
      this.#nodes = nodes;
      this.wake();
    });
    coordinator.onEnd(() => {
      following.unsubscribe();
      this.#cancel?.();
    });
  }

  /** Asks for a sweep, if there is anything to sweep. */
  wake(): void {
    const { env, rows, isOver } = this.coordinator;
    if (this.#cancel || isOver) return;
    if (rows.memos.size + rows.journals.size === 0 && !rows.counters.lasting && !this.#needsEachTick) return;
    this.#cancel = env.after(tickMillis, () => this.#ring());
  }

  /** The nodes that have a session and have left. */
  get absent(): string[] {
    const absent: string[] = [];
    for (const [client] of this.coordinator.rows.sessions.range())
      if (!this.#nodes.includes(client)) absent.push(client);
    return absent;
  }

  /** True if the shard has rows that end within minutes, or whose end no index tells. */
  get #needsEachTick(): boolean {
    const { accounts, expiry } = this.coordinator.rows;
    return accounts.size + this.absent.length > 0 || expiry?.isEmpty === false;
  }

  /** The tick whose sweep is the first to end something. It is the present one if that is not known. */
  #firstEnd(): number {
    const { rows } = this.coordinator;
    const { memos, neededMemos, journals } = rows.derived.indexes;
    if (this.#needsEachTick) return rows.counters.tick;
    const first = Math.min(firstLastingEnd(rows), ...[memos, neededMemos, journals].map(({ firstAt }) => firstAt ?? 0));
    return first === Infinity ? rows.counters.tick : first;
  }

  /** Sweeps, or rests for another tick. */
  #ring(): void {
    const { env, rows } = this.coordinator;
    const tick = rows.counters.tick + this.#rested;
    const isEarly = this.#firstEnd() - tick > (this.#rested > 0 ? 0 : restTicksMin);
    const patience = Math.max(patienceTicksMin, this.#age++ - this.#rested);
    if (!isEarly || this.#rested >= patience) return void this.#sweep(tick);
    this.#rested += 1;
    this.#cancel = env.after(tickMillis, () => this.#ring());
  }

  /** Gives the effect that counts the ticks of a rest, if there is one. */
  #endRest(): Effect | undefined {
    const ticks = this.#rested;
    this.#rested = 0;
    return ticks > 0 ? { kind: 'rested', ticks } : undefined;
  }

  async #sweep(tick: number): Promise<void> {
    const { coordinator } = this;
    coordinator.stageForShard({ kind: 'tick', absent: this.absent });
    await Promise.all([this.#releaseUpTo(tick), this.#expireRest(tick)]);
    this.#cancel = undefined;
    this.wake();
  }

  /** Where rows are stored, a tick ends only some of them, so that no replica has to fetch all at once. */
  async #expireRest(tick: number): Promise<void> {
    const { coordinator } = this;
    const { expiry, derived } = coordinator.rows;
    if (!expiry) return;
    const { memos, clients, journals } = derived.indexes;
    const isBehind = (): boolean =>
      firstLastingEnd(coordinator.rows) <= tick ||
      expiry.isBehind(tick) ||
      [memos, clients, journals].some((index) => index.upTo(tick, undefined, 1).length > 0);
    while ((await coordinator.confirmed()) && (await coordinator.load(isBehind, isBehind)))
      coordinator.stageForShard({ kind: 'expire' });
  }

  async #releaseUpTo(tick: number): Promise<void> {
    const { coordinator } = this;
    const { derived, sweepMax } = coordinator.rows;
    let from: Mark | undefined;
    const read = (): readonly Mark[] => derived.indexes.neededMemos.upTo(tick, from, sweepMax);
    do {
      const page = (await coordinator.load(read, read)) ?? [];
      const due = page.values();
      const release = async (): Promise<void> => {
        for (const mark of due) await this.#releaseIfUnneeded(mark);
      };
      await Promise.all(Array.from({ length: questionsMax }, () => release().catch((error) => this.#report(error))));
      from = page.length === sweepMax ? markAfter(page) : undefined;
    } while (from);
  }

  #report(error: unknown): void {
    const { env, type, isOver } = this.coordinator;
    const what = `'${type.name}' has failed to forget the result of an old call, and tries again`;
    if (!isOver) env.error(`sweeping ${type.name}`, `${what}: ${stackOf(thrownOf(error))}`);
  }

  #releaseIfUnneeded({ name: id, at }: Mark): Promise<void> | void {
    const { coordinator } = this;
    const read = (): KeptMemo | undefined => coordinator.rows.memos.get(id);
    return coordinator.load(read, async () => {
      const root = read()?.root;
      if (root === undefined || (await this.hasDependent(root)) || coordinator.isOver) return;
      // one that was written again meanwhile has a later tick
      if (read()?.until === at) coordinator.stageForShard({ kind: 'release', id });
    });
  }

  /** A dependent that does not answer may come back. */
  async hasDependent(root: Packed): Promise<boolean> {
    for (const { ref, id } of dependentsIn(this.coordinator.env.codec, root)) {
      const [reply] = await ask(ref as GroupRef<Control>, { $object: 'has', id }, { replies: 'one' }).catch(() => []);
      if (reply?.value !== false) return true;
    }
    return false;
  }
}
