/** Takes the messages of transactions from one coordinator to others. Each may arrive more than once. */
import { pack, unpack } from '../../common/packing.js';
import { dataIn } from '../answer.js';
import type { ShardClient } from '../calls/shard-client.js';
import type { Coordinator } from '../coordinator.js';
import { CallFailed } from '../errors.js';
import type { Message, Place } from './records.js';

/** The pause before a message that has failed is sent again, in milliseconds. */
const retryMillis = 250;

/** Resolves with the reply of a shard's coordinator, or with the reason why none has come. */
export async function exchange<Reply>(client: ShardClient, key: string, message: Message): Promise<Reply | CallFailed> {
  const { codec } = client.env;
  const reply = await client.request({ key, call: pack(codec, message), origin: undefined, isOfTransaction: true });
  return reply instanceof CallFailed ? reply : (unpack(codec, dataIn(reply.answer)) as Reply);
}

/** That of one term. */
export class Messenger {
  constructor(readonly coordinator: Coordinator) {}

  /** Resolves with the reply, or with the reason why none has come. */
  async request<Reply>(to: Place, message: Message): Promise<Reply | CallFailed> {
    const client = this.coordinator.site.clientAt(to);
    if (!client) return new CallFailed('unavailable', `this process has not spawned '${to.kind}'`);
    return exchange(client, to.key, message);
  }

  /** Sends a message until it has a reply. Gives undefined if the term or the need ends first. */
  async insist<Reply>(to: Place, message: Message, isNeeded = (): boolean => true): Promise<Reply | undefined> {
    const { coordinator } = this;
    while (!coordinator.isOver && isNeeded()) {
      const reply = await this.request<Reply>(to, message);
      if (!(reply instanceof CallFailed)) return coordinator.isOver ? undefined : reply;
      await new Promise<void>((resolve) => coordinator.env.after(retryMillis, resolve));
    }
    return undefined;
  }

  /** Calls `tell` when others may learn of all so far: no crash and no backup can then have the effect without its cause. */
  safely(tell: () => void): void {
    const { coordinator } = this;
    coordinator.whenConfirmed(() => coordinator.site.port.whenNotHeld(() => coordinator.isOver || tell()));
  }
}
