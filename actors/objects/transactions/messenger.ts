/** Takes the messages of transactions from one coordinator to others. Each may arrive more than once. */
import { pack, type Packed, unpack } from '../../storage/codec/packed.js';
import { sleep } from '../../groups/host/runtime/sleep.js';
import type { Cells } from '../../sharding/layer.js';
import { isDeparture, type ShardClient } from '../client/shard-client.js';
import type { Coordinator } from '../coordinator/coordinator.js';
import { dataIn } from '../model/answer.js';
import { CallFailed } from '../model/errors.js';
import type { Message, ObjectId } from '../replica/records/transactions.js';
import type { TransactionReport } from './report.js';

/** The pause before a message that has failed is sent again, in milliseconds. */
const retryMillis = 250;

/** Resolves with the reply of a shard's coordinator, or with the reason why none has come. */
export async function exchange<Reply>(client: ShardClient, key: string, message: Message): Promise<Reply | CallFailed> {
  const { codec } = client.env;
  const reply = await client.request({ key, call: pack(codec, message), origin: undefined, isOfTransaction: true });
  return reply instanceof CallFailed ? reply : (unpack(codec, dataIn(reply.answer)) as Reply);
}

/** Why a message has got no reply, without the words for a caller. */
export function obstacleIn(failure: CallFailed): string {
  return (failure.cause instanceof Error ? failure.cause : failure).message;
}

/** Passes a message on for a process that has not spawned the type. See `ShardLayer.runErrand`. */
export async function forward(client: ShardClient, key: string, call: Packed): Promise<Cells | string | undefined> {
  const reply = await client.request({ key, call, origin: undefined, isOfTransaction: true });
  if (!(reply instanceof CallFailed)) return [dataIn(reply.answer)];
  return isDeparture(reply) ? undefined : obstacleIn(reply);
}

/** Sends the messages of one term, and tells `report` why they fail. */
export class Messenger {
  constructor(
    readonly coordinator: Coordinator,
    readonly report: TransactionReport,
  ) {}

  /** Resolves with the reply, or with the reason why none has come. */
  async request<Reply>(to: ObjectId, message: Message): Promise<Reply | CallFailed> {
    const { runtime, env, type } = this.coordinator;
    const client = runtime.clientAt(to);
    if (client) return exchange(client, to.key, message);
    const reply = await runtime.port.sendErrand(to.kind, [to.key, pack(env.codec, message)], type.limits.timeout);
    return typeof reply === 'string'
      ? new CallFailed('unavailable', reply)
      : (unpack(env.codec, reply[0] as Packed) as Reply);
  }

  /** Sends a message until it has a reply. Gives undefined if the term or the need ends first. */
  async insist<Reply>(
    to: ObjectId,
    message: Extract<Message, { id: string }>,
    isNeeded = (): boolean => true,
  ): Promise<Reply | undefined> {
    const { coordinator } = this;
    const { obstacles } = this.report;
    try {
      while (!coordinator.isOver && isNeeded()) {
        const reply = await this.request<Reply>(to, message);
        if (!(reply instanceof CallFailed)) return coordinator.isOver ? undefined : reply;
        obstacles.set(message, obstacleIn(reply));
        await sleep(coordinator.env, retryMillis);
      }
      return undefined;
    } finally {
      obstacles.delete(message);
    }
  }

  /** Calls `tell` when others may learn of all so far: no crash and no backup can then have the effect without its cause. */
  safely(tell: () => void): void {
    const { coordinator } = this;
    coordinator.whenConfirmed(() => coordinator.runtime.port.whenNotHeld(() => coordinator.isOver || tell()));
  }
}
