/** `nact-groups actor`: shows keyed actors, and sends them messages. */
import { shardGroup } from '../../lib/shard-names.js';
import { ifPossible } from '../disk/failures.js';
import { valueIn } from '../operating/json-reading.js';
import { jsonOf } from '../operating/json.js';
import type { ShardRow } from '../operating/requests.js';
import { decodeShown } from '../operating/values.js';
import { checkedKey, shardOf } from '../sharding/keys.js';
import { type CommandContext, toolOfGroup } from './operating.js';
import { counted, print } from './output.js';
import { placementOf } from './shard-commands.js';

/** Keys are strings, so only the JSON of a string needs reading: `1.0` is another key than `1`. */
function keyIn(text: string): string {
  return text.startsWith('"') ? (ifPossible(() => valueIn(text) as string) ?? text) : text;
}

async function shardsOf(context: CommandContext, name: string): Promise<readonly ShardRow[]> {
  if (toolOfGroup(name)?.kind === 'map') throw new Error(`'${name}' is a map: use nact-groups map`);
  const { shards } = await placementOf(context, name);
  if (shards.length === 0) throw new Error(`no process holds shards of '${name}' yet`);
  return shards;
}

/** Throws for a shard that no process has. */
function groupOf(name: string, shards: readonly ShardRow[], number: number): string {
  const { holders, status } = shards[number] as ShardRow;
  if (holders.length > 0) return shardGroup(name, number, shards.length);
  throw new Error(`shard ${number} of '${name}' is ${status}: see nact-groups shards list ${name}`);
}

/** Prints the keys, shard by shard. Shards without a holder come last, so that they hide no others. */
export async function listActors(context: CommandContext, name: string): Promise<void> {
  const shards = await shardsOf(context, name);
  const { prefix = '' } = context.flags;
  let { limit = Infinity } = context.flags;
  for (const { shard } of shards.toSorted((one, other) => other.holders.length - one.holders.length)) {
    for (let page = { keys: [] as readonly string[], hasMore: true }; page.hasMore;) {
      const after = page.keys.at(-1) ?? null;
      page = await context.ask(groupOf(name, shards, shard), 'actor.keys', { after, prefix });
      for (const key of page.keys) {
        if (limit-- === 0) return void process.stderr.write('more keys follow: raise --limit\n');
        await context.say(key, { key });
      }
    }
  }
}

/** Prints the state as JSON, and a line for each timer and waiting send. Throws if the actor has not begun. */
export async function showActor(context: CommandContext, name: string, text: string): Promise<void> {
  const [key, shards] = [checkedKey(keyIn(text)), await shardsOf(context, name)];
  const { actor } = await context.ask(groupOf(name, shards, shardOf(key, shards.length)), 'actor.get', { key });
  if (actor === null) throw new Error(`'${name}' has no actor with the key '${key}'`);
  const { version, failed } = actor;
  const stored = actor.state && { version, state: decodeShown(actor.state) };
  const timers = actor.timers.map((timer) => ({ ...timer, message: (decodeShown(timer.message) as unknown[])[1] }));
  const inbox = actor.inbox?.map((sent) => ({ ...sent, message: decodeShown(sent.message) }));
  const all = { key, ...stored, timers, ...(inbox && { inbox, failed }) };
  await print(`${context.flags.json ? jsonOf(all) : stored ? jsonOf(stored.state) : 'no state is stored'}\n`);
  for (const timer of context.flags.json ? [] : timers) {
    const title = timer.name === null ? 'timer' : `timer '${timer.name}'`;
    await context.say(`${title} in ${Math.ceil(timer.dueIn / 1000)} s: ${jsonOf(timer.message)}`, timer);
  }
  for (const { failures, message } of context.flags.json ? [] : (inbox ?? []))
    await print(`inbox${failures > 0 ? `, after ${counted(failures, 'failure')}` : ''}: ${jsonOf(message)}\n`);
  if (failed && !context.flags.json) await print(`${failed} failed: see nact-groups failed list ${name}\n`);
}

/** Sends an encoded message. `ask` prints the reply. */
export async function sendToActor(
  context: CommandContext,
  verb: 'send' | 'ask',
  name: string,
  text: string,
  message: Uint8Array,
): Promise<void> {
  const key = keyIn(text);
  await shardsOf(context, name);
  // half of the command's own wait, so that it still hears why no reply has come
  const timeout = verb === 'ask' ? context.flags.wait * 500 : null;
  const reply = decodeShown(await context.ask(name, 'actor.send', { key, message, timeout }));
  if (verb === 'ask') await print(`${jsonOf(context.flags.json ? { key, reply } : reply)}\n`);
  else await context.say(`Sent to '${key}' of '${name}'.`, { event: 'sent', name, key });
}
