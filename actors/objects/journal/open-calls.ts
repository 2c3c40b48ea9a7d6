/**
 * The inner calls of an ordinary run that are on their way. An overloaded target may refuse one that its method would
 * get too late (rule B12).
 *
 * Invariant: a call that a method has left behind is not refused, unless that method has called its object again.
 */
import type { Request, ShardClient } from '../client/shard-client.js';
import type { Reply } from '../client/wire.js';
import { errorIn } from '../model/answer.js';
import { CallFailed } from '../model/errors.js';
import type { InnerCall } from '../run/inner-calls.js';
import type { Run } from '../run/run.js';

/** One question covers so many objects. */
const askedMax = 8;

/** The calls of one object. */
interface Target {
  readonly client: ShardClient;
  readonly key: string;
  open: number;
  made: number;
}

/** The open calls of one run. */
export class OpenCalls {
  /** By address. */
  readonly #targets = new Map<string, Target>();

  /** Sends a call once its entry is `committed`. `isSole`: no other copy of it can have run, so a refusal is final. */
  async send(
    call: InnerCall,
    committed: Promise<void>,
    request: Request,
    run: Run,
    isSole: boolean,
  ): Promise<Reply | CallFailed> {
    const { client, key, address } = call;
    const target = this.#targets.get(address) ?? { client, key, open: 0, made: 0 };
    this.#targets.set(address, target);
    target.open += 1;
    const number = ++target.made;
    try {
      await committed;
      // one of several calls could not be sent again without losing its place among them
      if (!isSole || !run.isOpen || target.open > 1) return await client.request(request);
      const reply = await client.request({ ...request, timeLeft: Math.max(0, Math.round(run.timeLimit.left)) });
      const isLeftBehind = (run.phase === 'returned' || run.phase === 'thrown') && target.made === number;
      return isLeftBehind && isShed(client, reply) ? await client.request(request) : reply;
    } finally {
      target.open -= 1;
    }
  }

  /** Asks the targets what keeps the calls, and gives the first cause. */
  async inquire(): Promise<string | undefined> {
    const targets = [...this.#targets.values()].filter(({ open }) => open > 0).slice(0, askedMax);
    const delays = await Promise.all(targets.map(({ client, key }) => client.delayAt(key)));
    return delays.find((delay) => delay?.why !== undefined)?.why;
  }
}

/** If the target's own method has failed as `busy`, its memo answers the second try. */
function isShed({ env }: ShardClient, reply: Reply | CallFailed): boolean {
  const error = reply instanceof CallFailed ? undefined : errorIn(env.codec, reply.answer);
  return error instanceof CallFailed && error.code === 'busy';
}
