/** Sends a transcript to one caller, as fast as its connection takes it. */
import type { Environment } from '../../groups/api/index.js';
import type { Packed } from '../../storage/codec/packed.js';
import type { Connection } from '../../sharding/layer.js';
import { cursorIn, textOf } from '../client/progress-cursor.js';
import { type CallMessage, encode } from '../client/wire.js';
import type { Transcript } from '../run/transcript.js';

/** The pause while a connection is full, in milliseconds. */
const retryMillis = 10;

/** The progress for one try of a call. */
export class ProgressSender {
  #next: number;
  #cancelAlarm: (() => void) | undefined;

  constructor(
    private readonly env: Pick<Environment, 'after'>,
    private readonly connection: Connection,
    private readonly call: Pick<CallMessage, 'number' | 'progressAfter'>,
    private readonly transcript: Transcript,
    private readonly isWaiting: () => boolean,
  ) {
    const { run, count } = cursorIn(call.progressAfter);
    this.#next = run === transcript.run && count <= transcript.values.end ? count : 0;
    // a reader learns of a restart now, although the first value may take long
    this.#send(undefined);
    transcript.listeners.add(this.#flow);
    this.#flow();
  }

  /** Sends the rest, also over a full connection, since the reply follows. Returns the cursor of the end. */
  finish(): string {
    this.stop();
    if (this.isWaiting()) this.#catchUp();
    return textOf({ run: this.transcript.run, count: this.transcript.values.end });
  }

  readonly #flow = (): void => {
    if (!this.isWaiting()) return this.stop();
    if (!this.connection.isFull) return this.#catchUp();
    this.#cancelAlarm ??= this.env.after(retryMillis, () => {
      this.#cancelAlarm = undefined;
      this.#flow();
    });
  };

  #catchUp(): void {
    const { values } = this.transcript;
    while (this.#next < values.end) {
      const value = values.at(this.#next);
      this.#next = values.after(this.#next);
      this.#send(value);
    }
  }

  #send(value: Packed | undefined): void {
    const cursor = { run: this.transcript.run, count: this.#next };
    this.connection.send(encode({ kind: 'progress', number: this.call.number, cursor, value }));
  }

  /** Sends nothing more. */
  stop(): void {
    this.#cancelAlarm?.();
    this.transcript.listeners.delete(this.#flow);
  }
}
