/**
 * A coordinator's part in calls. A caller sends its open calls again to each new coordinator, so a commit holds its
 * answer until the caller has it. A call that a method has made has a memo instead.
 */
import type { Connection } from '../sharding/index.js';
import { type Packed, unpack } from '../common/packing.js';
import type { Activation, Coordinator } from './coordinator.js';
import { isFull } from './crowding.js';
import type { Memos } from './memos.js';
import type { Origin } from './nesting.js';
import type { Receipts } from './receipts.js';
import type { Answer, Effect } from './replica.js';
import type { Outcome, Run } from './run.js';

/**
 * A call on its way. Its caller waits for no number below `lowest`, and has `had` so many answers over this connection. It `overhears`
 * the answers in the commits that its own replica applies. Only a call of a method or of `callAs` has an origin.
 */
export type CallMessage = readonly [
  number: number,
  lowest: number,
  had: number,
  key: string,
  call: Packed,
  timeout: number,
  timesSent: number,
  overhears: number,
  origin?: Packed | undefined,
  trace?: Uint8Array | undefined,
];

/** The answer to a call. That to a method's call says whether it has had effects. */
export type ReplyMessage = readonly [kind: Answer[0], number: number, data: Packed, hasEffects?: number];

type Unwritten = readonly [number: number, answer: Answer, reply: number];

/** Replies that only make sure leave together, at multiples of so many milliseconds. */
const spareMillis = 20;

/** The calls of one connection. */
export class Session {
  #lowest = 0;
  /** True if a commit has held an answer since the caller last paused. */
  #hasWritten = false;
  /** The answers that are sent or wait for their round, and those of them that the caller has. */
  #replies = 0;
  #had = 0;
  /** By key: the answers of calls without a commit. A later commit holds them too, or they could run again behind it. */
  readonly #unwritten = new Map<string, Unwritten[]>();
  /** Confirmed replies that the caller should have overheard. */
  readonly #spare: ReplyMessage[] = [];
  /** By the number of an answer: what to do when the caller has it. */
  readonly #whenHad = new Map<number, () => void>();

  constructor(
    private readonly coordinator: Coordinator,
    private readonly memos: Memos,
    private readonly receipts: Receipts,
    private readonly connection: Connection,
  ) {}

  take([number, lowest, had, key, call, timeout, timesSent, overhears, origin, trace]: CallMessage): void {
    const { coordinator, connection } = this;
    const { term, env } = coordinator;
    this.#lowest = lowest;
    if (had > this.#had) this.#forget(had);
    const known = term.shared.sessions.get(connection.client)?.answers.get(number);
    if (known) return this.#reply([known[0], number, known[1]]);
    const [until, isFirst] = [env.elapsed() + timeout, timesSent === 1];
    const given = origin === undefined ? undefined : (unpack(env.codec, origin) as Origin);
    if (given?.chain)
      return this.#takeNested(number, key, call, { ...given, isFirst: given.isFirst && isFirst, trace }, until);
    // a method's call is never refused, since that of an earlier run may commit
    const excess = this.#excessAt(key);
    if (excess !== undefined) return this.#endUnwritten(key, number, coordinator.busy(key, excess).answer);
    coordinator.enqueue(key, (activation) => {
      // its caller has timed out
      if (env.elapsed() > until) return;
      const end = ({ answer, effects }: Outcome, run?: Run): void => {
        if (run?.calls) this.#whenHad.set(this.#replies, run.calls.release);
        if (effects.length === 0) return this.#endUnwritten(key, number, answer);
        this.#stage(activation, [...effects, ...this.#keeping(number, answer)]);
        this.#reply([answer[0], number, answer[1]], overhears === 1);
      };
      if (given?.id !== undefined) return this.receipts.run(activation, call, { ...given, trace }, end);
      const own = { id: `${connection.client}:${number}`, keep: 2 * timeout, isFirst, trace, user: given?.user };
      return coordinator.run(activation, call, own, end);
    });
  }

  /** The caller has `had` so many answers, waits for no number below `lowest`, and has paused. */
  rest(lowest: number, had: number): void {
    const {
      coordinator,
      connection: { client },
    } = this;
    this.#forget(had);
    this.#unwritten.clear();
    if (this.#hasWritten || coordinator.term.shared.sessions.has(client))
      coordinator.stageForShard(['forget', client, lowest]);
    [this.#lowest, this.#hasWritten] = [lowest, false];
  }

  #takeNested(number: number, key: string, call: Packed, origin: Origin, until: number): void {
    const { coordinator, memos } = this;
    coordinator.enqueue(key, (activation) => {
      if (coordinator.env.elapsed() > until) return void (activation.awaited -= 1);
      return memos.run(activation, call, origin, ({ answer, effects }, hasEffects) => {
        activation.awaited -= 1;
        if (effects.length > 0) this.#stage(activation, effects);
        this.#reply([answer[0], number, answer[1], Number(hasEffects)]);
      });
    }).awaited += 1;
  }

  #excessAt(key: string): string | undefined {
    const { activations, kind, term } = this.coordinator;
    const { callsMax, inboxMax } = kind.limits;
    if ((activations.get(key)?.tasks.length ?? 0) >= callsMax)
      return `${callsMax} calls wait; try again later, or raise callsMax`;
    return isFull(kind, term.shared, key) ? `${inboxMax} sends wait; try again later, or raise inboxMax` : undefined;
  }

  #endUnwritten(key: string, number: number, answer: Answer): void {
    const unwritten = this.#takeUnwritten(key);
    unwritten.push([number, answer, this.#replies]);
    this.#unwritten.set(key, unwritten);
    this.#reply([answer[0], number, answer[1]]);
  }

  /** The effect that keeps an answer, unless its caller has timed out. */
  #keeping(number: number, answer: Answer): Effect[] {
    if (number < this.#lowest) return [];
    this.#hasWritten = true;
    return [['answer', this.connection.client, number, this.#lowest, ...answer]];
  }

  #stage(activation: Activation, effects: readonly Effect[]): void {
    const { coordinator } = this;
    for (const [number, answer] of this.#takeUnwritten(activation.key))
      coordinator.stage(activation, this.#keeping(number, answer));
    coordinator.stage(activation, effects);
  }

  #takeUnwritten(key: string): Unwritten[] {
    const unwritten = this.#unwritten.get(key) ?? [];
    while ((unwritten[0]?.[2] ?? Infinity) < this.#had) unwritten.shift();
    this.#unwritten.delete(key);
    return unwritten;
  }

  #reply(reply: ReplyMessage, isSpare = false): void {
    const { coordinator } = this;
    this.#replies += 1;
    coordinator.whenConfirmed(() => {
      const waiting = this.#spare.push(reply);
      if (!isSpare) this.#flush();
      else if (waiting === 1)
        coordinator.env.after(spareMillis - (coordinator.env.elapsed() % spareMillis), this.#flush);
    });
  }

  readonly #flush = (): void => {
    for (const reply of this.#spare.splice(0)) this.connection.send(reply);
  };

  #forget(had: number): void {
    this.#had = had;
    for (const [key, answers] of this.#unwritten) {
      if ((answers.at(-1)?.[2] ?? 0) >= had) break;
      this.#unwritten.delete(key);
    }
    for (const [reply, then] of this.#whenHad) {
      if (reply >= had) break;
      this.#whenHad.delete(reply);
      then();
    }
  }
}
