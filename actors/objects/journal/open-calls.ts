/**
 * The inner calls of an ordinary run that are on their way. An overloaded target may refuse one that its method would
 * get too late (rule B12). When the method ends without waiting for a call, that deadline is lifted.
 */
import type { Request } from '../client/shard-client.js';
import type { Reply } from '../client/wire.js';
import type { CallFailed } from '../model/errors.js';
import type { InnerCall } from '../run/inner-calls.js';
import type { Run } from '../run/run.js';

/** One question covers so many objects. */
const askedMax = 8;

/** A call that has no reply yet. It has a number once it is sent with a deadline. */
interface OpenCall {
  readonly call: InnerCall;
  number?: number;
}

/** The open calls of one run. */
export class OpenCalls {
  readonly #calls = new Set<OpenCall>();

  /** Sends a call once its entry is `committed`. `isSole`: no other copy of it can have run, so a refusal is final. */
  async send(
    call: InnerCall,
    committed: Promise<void>,
    request: Request,
    run: Run,
    isSole: boolean,
  ): Promise<Reply | CallFailed> {
    const open: OpenCall = { call };
    this.#calls.add(open);
    try {
      await committed;
      if (!isSole || !run.isOpen) return await call.client.request(request);
      const timeLeft = Math.max(0, Math.round(run.timeLimit.left));
      return await new Promise((resolve) => {
        open.number = call.client.begin({ ...request, timeLeft }, resolve, resolve);
      });
    } finally {
      this.#calls.delete(open);
    }
  }

  /** Call it when the method has ended by itself, or another run takes its place. */
  liftDeadlines(): void {
    for (const { call, number } of this.#calls) if (number !== undefined) call.client.lift(number);
  }

  /** Asks the targets what keeps the calls, and gives the first cause. */
  async inquire(): Promise<string | undefined> {
    const targets = [...new Map([...this.#calls].map(({ call }) => [call.address, call])).values()];
    const delays = await Promise.all(targets.slice(0, askedMax).map(({ client, key }) => client.delayAt(key)));
    return delays.find((delay) => delay?.why !== undefined)?.why;
  }
}
