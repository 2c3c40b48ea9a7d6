/** Removes an object without running any of its code. A flag of the origin asks for that, so no message can. */
import { InvalidOption } from '../../groups/api/index.js';
import { pack } from '../../storage/codec/packed.js';
import type { ShardClient } from '../client/shard-client.js';
import { unwrap } from '../model/answer.js';
import { CallFailed } from '../model/errors.js';
import { scopeOfCalls } from './stub.js';

/** Resolves with whether the object was stored. */
export async function removeAt(client: ShardClient, key: string): Promise<boolean> {
  const { env, type } = client;
  if (scopeOfCalls() || env.isApplying())
    throw new InvalidOption(`this code may run twice: remove ${type.title(key)} by a method that calls ctx.remove()`);
  const call = pack(env.codec, ['(removeObject)']);
  const reply = await client.request({ key, call, origin: pack(env.codec, { isRemoval: true }) });
  if (reply instanceof CallFailed) throw reply;
  return unwrap(env.codec, reply.answer) as boolean;
}
