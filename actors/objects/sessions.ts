/**
 * A coordinator's part in calls. A caller sends its open calls again to each new coordinator, so a commit holds its
 * answer until the caller has it. A call that a method has made may also come from another run: a *memo* answers that.
 */
import { createHash } from 'node:crypto';
import type { Connection } from '../sharding/index.js';
import { pack, type Packed, unpack } from '../common/packing.js';
import type { Activation, Coordinator } from './coordinator.js';
import { CallFailed } from './errors.js';
import type { Answer, Memo } from './replica.js';
import { failure, type Origin, type Outcome } from './run.js';
import { tickMillis } from './sweeping.js';

/** A call on its way. Its caller waits for no number below `lowest`, and has `had` so many answers over this connection. Only a method's call has an origin. */
export type CallMessage = readonly [
  number: number,
  lowest: number,
  had: number,
  key: string,
  call: Packed,
  timeout: number,
  origin?: Packed | undefined,
  trace?: Uint8Array | undefined,
];

/** The memos of each key whose commits are not confirmed yet. */
const drafted = new WeakMap<Activation, Map<string, Memo>>();

/** True if a later call of the same series has had effects. It may have been this call's retry. */
function isOvertaken(id: string, memoOf: (id: string) => Memo | undefined): boolean {
  const [series = '', number] = id.split('.');
  for (let next = Number(number) + 1; ; next++) {
    const memo = memoOf(`${series}.${next}`);
    if (memo?.attempt === undefined) return memo !== undefined;
  }
}

/** The calls of one connection. */
export class Session {
  #lowest = 0;
  /** The answers that are sent or wait for their round, and those of them that the caller has. */
  #replies = 0;
  #had = 0;
  /** By key: the answers of calls without a commit. A later commit holds them too, or they could run again behind it. */
  readonly #unwritten = new Map<string, (readonly [number: number, answer: Answer, reply: number])[]>();

  constructor(
    private readonly coordinator: Coordinator,
    private readonly connection: Connection,
  ) {}

  take([number, lowest, had, key, call, timeout, origin, trace]: CallMessage): void {
    const { coordinator, connection } = this;
    const { term, kind, env } = coordinator;
    const { callsMax, inboxMax } = kind.limits;
    this.#lowest = lowest;
    if (had > this.#had) this.#forget(had);
    const known = term.shared.sessions.get(connection.client)?.answers.get(number);
    if (known) return this.#reply(number, known);
    // a method's call is never refused, since that of an earlier run may commit
    if (origin === undefined && (coordinator.activations.get(key)?.tasks.length ?? 0) >= callsMax)
      return this.#end(
        key,
        number,
        coordinator.busy(key, `${callsMax} calls wait; try again later, or raise callsMax`),
      );
    if (origin === undefined && (term.shared.inboxes.get(key)?.size ?? 0) >= inboxMax)
      return this.#end(
        key,
        number,
        coordinator.busy(key, `${inboxMax} sends wait; try again later, or raise inboxMax`),
      );
    const until = env.elapsed() + timeout;
    coordinator.enqueue(key, (activation) => {
      const end = (outcome: Outcome): void => this.#end(key, number, outcome);
      // its caller has timed out
      if (env.elapsed() > until) return;
      if (origin !== undefined)
        return this.#runOnce(activation, call, { ...(unpack(env.codec, origin) as Origin), trace }, end);
      return coordinator.run(activation, call, { id: `${connection.client}:${number}`, keep: 2 * timeout, trace }, end);
    });
  }

  /** The caller has had all answers below this number, and has paused. */
  rest(lowest: number): void {
    const {
      coordinator,
      connection: { client },
    } = this;
    this.#unwritten.clear();
    if (coordinator.term.shared.sessions.has(client)) coordinator.stageForShard(['forget', client, lowest]);
  }

  #runOnce(
    activation: Activation,
    call: Packed,
    origin: Origin,
    end: (outcome: Outcome) => void,
  ): Promise<void> | void {
    const { coordinator } = this;
    const { kind, term, env } = coordinator;
    const { id, attempt = 0, keep, root } = origin;
    const digest = createHash('sha256')
      .update(call as string | Uint8Array)
      .digest()
      .toString('base64', 0, 15);
    const memoOf = (id: string): Memo | undefined => drafted.get(activation)?.get(id) ?? term.shared.memos.get(id);
    const known = memoOf(id);
    if (known?.digest === digest && ((known.attempt ?? attempt) === attempt || isOvertaken(id, memoOf)))
      return end({ answer: known.answer, effects: [] });
    if ((known && known.attempt === undefined) || isOvertaken(id, memoOf)) {
      const why =
        'with other arguments than in an earlier run, whose call has committed: derive them from its own arguments and ctx.id, or use ctx.send';
      return end(failure(kind, new CallFailed('conflict', `a method has called ${kind.title(activation.key)} ${why}`)));
    }
    return coordinator.run(activation, call, origin, ({ answer, effects }) => {
      const kept = { ticks: Math.ceil(keep / tickMillis) + 1, root: root && pack(env.codec, root) };
      const memo: Memo = { digest, answer, attempt: effects.length > 0 ? undefined : attempt, ...kept };
      const memos = drafted.get(activation) ?? new Map<string, Memo>();
      drafted.set(activation, memos.set(id, memo));
      end({ answer, effects: [...effects, ['memo', id, memo]] });
      coordinator.whenConfirmed(() => memos.get(id) === memo && memos.delete(id));
    });
  }

  #end(key: string, number: number, { answer, effects }: Outcome): void {
    const { coordinator, connection } = this;
    const activation = coordinator.activations.get(key);
    const earlier = this.#unwritten.get(key) ?? [];
    while ((earlier[0]?.[2] ?? Infinity) < this.#had) earlier.shift();
    this.#unwritten.delete(key);
    if (activation && effects.length > 0) {
      for (const [each, given] of earlier)
        coordinator.stage(activation, [['answer', connection.client, each, this.#lowest, ...given]]);
      coordinator.stage(activation, [...effects, ['answer', connection.client, number, this.#lowest, ...answer]]);
    } else {
      earlier.push([number, answer, this.#replies]);
      this.#unwritten.set(key, earlier);
    }
    this.#reply(number, answer);
  }

  #reply(number: number, [kind, data]: Answer): void {
    this.#replies += 1;
    this.coordinator.whenConfirmed(() => this.connection.send([kind, number, data]));
  }

  #forget(had: number): void {
    this.#had = had;
    for (const [key, answers] of this.#unwritten) {
      if ((answers.at(-1)?.[2] ?? 0) >= had) break;
      this.#unwritten.delete(key);
    }
  }
}
