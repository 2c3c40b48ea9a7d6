/** Asks a coordinator why a key keeps a call waiting, so that a time limit can say where the time went. */
import type { Codec } from '../../groups/api/index.js';
import { pack, type Packed, unpack } from '../../storage/codec/packed.js';
import type { Connection } from '../../sharding/layer.js';
import type { DelayQuestion } from '../replica/records/transactions.js';
import { encode } from './wire.js';

/** A coordinator's answer. */
export interface Delay {
  /** A sentence, if it knows of a cause. */
  readonly why: string | undefined;
  /** For an attempt: it has waited in the queue of a lock that kept moving, until so many milliseconds ago. */
  readonly queuedAgo?: number | undefined;
}

/** The open questions of one `ShardClient`. They have negative numbers, and are not sent again. */
export class DelayQuestions {
  readonly #open = new Map<number, (delay: Delay | undefined) => void>();
  #last = 0;

  constructor(private readonly codec: Codec) {}

  /** Gives undefined if the connection closes. */
  ask(connection: Connection, key: string, attempt: string): Promise<Delay | undefined> {
    const number = --this.#last;
    const data = pack(this.codec, { kind: 'delay', id: attempt } satisfies DelayQuestion);
    connection.send(encode({ kind: 'transact', number, key, data }));
    return new Promise((resolve) => this.#open.set(number, resolve));
  }

  take(number: number, data: Packed): void {
    this.#open.get(number)?.(unpack(this.codec, data) as Delay);
    this.#open.delete(number);
  }

  /** Call it when the connection has closed. */
  end(): void {
    for (const resolve of this.#open.values()) resolve(undefined);
    this.#open.clear();
  }
}
