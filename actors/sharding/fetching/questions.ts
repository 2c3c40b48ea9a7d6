/**
 * The request-reply protocol by which a node pulls rows from a donor. Each end has an address in the node's
 * `LayerExchange`.
 *
 * Invariant: a node sends rows only in reply to a request, so the receiver controls the flow.
 */
import type { NodeId } from '../../../lib/ids.js';
import type { Host } from '../../groups/host/host.js';
import { postUnordered } from '../../groups/messages/remote.js';
import { deferred } from '../../groups/queues/deferred.js';
import type { Descent } from '../../storage/store/row-transfers.js';
import type { Change, Summary } from '../../storage/store/volume.js';

/** The pause while a node takes no more messages, in milliseconds. */
const retryMillis = 10;
/** The timeout of a request. It restarts with each reply that may have been queued ahead, since the link may just be slow. */
const answerMillisMax = 30_000;

/** The version of one shard's rows in a donor's snapshot, and an estimate of their size. */
export interface Head {
  readonly shard: number;
  readonly version: number;
  readonly bytes: number;
}

/** Describes a donor's snapshot, which is called a *loan*. `heads` are in the order of `tabletsIn`. */
export interface Offer extends Descent {
  /** The address of the loan. */
  readonly ticket: number;
  readonly heads: readonly Head[];
}

/**
 * The requests to a loan. `begin` starts the changes after a version, or all rows; with `isPast`, the asker's copy is a
 * known ancestor of the snapshot. `doubt` says that a full copy has failed the checksum. `spare` asks whether the group
 * has two replicas without the asker.
 */
export type LoanQuestion =
  | { readonly kind: 'begin'; readonly shard: number; readonly since: number | null; readonly isPast?: boolean }
  | { readonly kind: 'more' | 'doubt'; readonly shard: number }
  | { readonly kind: 'spare' }
  | { readonly kind: 'close'; readonly failure: string | undefined };

/** Asks a holder to throttle a group for a moment: each round of commits is to take at least `millis`. */
export interface Brake {
  readonly group: string;
  readonly millis: number;
}

/** Some changes of a tablet. The answer is null instead if the changes are forgotten. */
export interface Batch {
  readonly changes: readonly (readonly [key: string, change: Change])[];
  /**
   * The checksum, only in the last batch. It costs a read for each change of the tablet, so it is left out if nothing can
   * differ.
   */
  readonly summary?: Summary | 'needless';
}

/** The name of sharded actors, or a number from `LayerExchange.nextNumber`. */
type Address = string | number;

/** The address on the wire. Its prefix keeps it apart from all names of actors. */
function spelled(address: Address): string {
  return `\0${JSON.stringify(address)}`;
}

/** True if a node is in this one's domain. */
export function isPresent({ incarnation }: Host, node: NodeId): boolean {
  return incarnation.domain?.nodes.some(({ id }) => id === node) === true;
}

function post(host: Host, to: NodeId, address: Address, frame: readonly unknown[]): void {
  const { incarnation } = host;
  const attempt = (): void => {
    if (host.incarnation !== incarnation || host.life.phase === 'left' || !isPresent(host, to)) return;
    if (!postUnordered(host, to, spelled(address), frame)) host.runtime.after(retryMillis, attempt, 'background');
  };
  attempt();
}

/** Sends a request for a throttle to the sharded actors of this name, and waits for no answer. */
export function postBrake(host: Host, holder: NodeId, name: string, brake: Brake): void {
  post(host, holder, name, [0, brake]);
}

/** Answers the questions to an address, until the result is called. */
export function answerAt<Question>(
  host: Host,
  address: Address,
  answer: (question: Question, from: NodeId) => unknown,
): () => void {
  const reply = async (from: NodeId, [asker, question]: readonly [number, Question]): Promise<void> => {
    try {
      post(host, from, Number(asker), [await answer(question, from)]);
    } catch (error) {
      post(host, from, Number(asker), [null, String(error)]);
    }
  };
  return host.shards.layers.listen(spelled(address), (from, frame) => void reply(from, frame));
}

/** Calls `onSilence` if an answer is overdue, until the result is called. */
function watchSilence({ runtime, shards: { tablets } }: Host, donor: NodeId, onSilence: () => void): () => void {
  const { waits } = tablets.fetchRoom;
  const askedAt = runtime.now();
  let timer = runtime.after(answerMillisMax, onSilence, 'background');
  const hear = (from: string, otherAskedAt: number): void => {
    if (from !== donor || otherAskedAt > askedAt + answerMillisMax) return;
    runtime.cancel(timer);
    timer = runtime.after(answerMillisMax, onSilence, 'background');
  };
  waits.add(hear);
  return () => {
    waits.delete(hear);
    runtime.cancel(timer);
  };
}

/** The questions of one fetch to one donor. */
export class Asker {
  readonly #end = new AbortController();
  /** Aborts with its failure. */
  readonly signal: AbortSignal = this.#end.signal;
  readonly #rejecters = new Set<(error: Error) => void>();

  constructor(
    private readonly host: Host,
    readonly donor: NodeId,
  ) {}

  /** Why it takes no more questions. */
  get failure(): Error | undefined {
    return this.signal.reason as Error | undefined;
  }

  /** Rejects if the donor has failed or is silent. */
  async ask<Answer>(address: Address, question: LoanQuestion | string): Promise<Answer> {
    if (this.failure) throw this.failure;
    const { host, donor } = this;
    const { promise, resolve, reject } = deferred<Answer>();
    const number = host.shards.layers.nextNumber();
    const askedAt = host.runtime.now();
    const stop = host.shards.layers.listen(spelled(number), (from, [answer, error]: readonly [Answer, string?]) => {
      if (from !== donor) return;
      if (error !== undefined) return reject(new Error(`${donor} says: ${error}`));
      for (const hear of host.shards.tablets.fetchRoom.waits) hear(donor, askedAt);
      resolve(answer);
    });
    const unwatch = watchSilence(host, donor, () => reject(new Error(`${donor} is silent`)));
    this.#rejecters.add(reject);
    post(host, donor, address, [number, question]);
    return promise.finally(() => {
      this.#rejecters.delete(reject);
      unwatch();
      stop();
    });
  }

  /** Ends a loan, and waits for no answer. */
  close({ ticket }: Offer): void {
    post(this.host, this.donor, ticket, [0, { kind: 'close', failure: this.failure?.message } satisfies LoanQuestion]);
  }

  /** Rejects all questions, later ones too. */
  fail(error: Error): void {
    this.#end.abort(error);
    for (const reject of this.#rejecters) reject(error);
  }
}
