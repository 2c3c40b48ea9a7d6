/** `nact-groups shards` and `actor`: shows shards and their keyed actors, gives up lost shards, and sends messages. */
import { nodeOf } from '../../lib/membership/configuration.js';
import { placedShard } from '../../lib/membership/shards.js';
import { shardGroup } from '../../lib/shard-names.js';
import { type AdminActions, RequestFailed, type ShardRow } from '../operating/requests.js';
import { ifPossible } from '../disk/failures.js';
import { valueIn } from '../operating/json-reading.js';
import { jsonOf } from '../operating/json.js';
import { decodeShown } from '../operating/values.js';
import { checkedKey, shardOf } from '../sharding/keys.js';
import { confirm } from './confirming.js';
import { type CommandContext, printTable, toolOfGroup } from './operating.js';
import { printable } from './terminal.js';
import { counted, print } from './output.js';

/** The names of all sharded actors. It asks one member of each group, since lost shards leave no group that would tell. */
async function namesIn({ config, operator, flags }: CommandContext): Promise<string[]> {
  const names = new Set<string>();
  const answered = new Set<string>();
  const request = { group: null, action: 'shards.names', args: null };
  for (const { name, members } of config.groups.values()) {
    if (placedShard(config.groups, name) || members.some(({ node }) => answered.has(node))) continue;
    const nodes = members.flatMap(({ node }) => nodeOf(config, node) ?? []);
    for (const node of nodes) {
      try {
        const own = await operator.sendTo(node, request, flags.wait * 1000);
        for (const each of own as AdminActions['shards.names']['answer']) names.add(each);
        answered.add(node.id);
        break;
      } catch (error) {
        if (!(error instanceof RequestFailed) || error.code !== 'silent' || node === nodes.at(-1)) throw error;
      }
    }
  }
  return [...names].sort();
}

/** Where the shards are. The error for an unknown name lists the known ones. */
async function placementOf(context: CommandContext, name: string) {
  try {
    return await context.ask(name, 'shards.list', null);
  } catch (error) {
    if (!(error instanceof RequestFailed) || error.code !== 'missing') throw error;
    const names = (await namesIn(context)).map((each) => `'${each}'`);
    const others = names.length === 0 ? 'it has none at all' : `it has ${names.slice(0, 20).join(', ')}`;
    throw new RequestFailed('missing', `domain '${context.flags.domain}' has no sharded actors '${name}'; ${others}`);
  }
}

/** Prints a row for the sharded actors of each name. Those that `authorize` hides must not hide the others. */
async function listSharded(context: CommandContext): Promise<void> {
  const rows = [];
  for (const name of await namesIn(context)) {
    try {
      const { shards, replicas, nodes, counts } = await placementOf(context, name);
      rows.push({ name, shards: shards.length, replicas, hosts: nodes.length, ...counts });
    } catch (error) {
      if (!(error instanceof RequestFailed)) throw error;
      process.stderr.write(`${printable(`error: '${name}' is left out: ${error.message}`)}\n`);
      process.exitCode = 1;
    }
  }
  if (rows.length === 0 && process.exitCode === 1) return;
  const heads = ['name', 'shards', 'replicas', 'hosts', 'ok', 'moving', 'short', 'starting', 'lost'] as const;
  const ifEmpty = `Domain '${context.flags.domain}' has no sharded actors.`;
  await printTable(context.flags, rows, ifEmpty, (row) => Object.fromEntries(heads.map((head) => [head, row[head]])));
}

function holdersText({ holders, last }: ShardRow): string {
  return holders.length === 0 && last.length > 0 ? `last on ${last.join(', ')}` : holders.join(', ');
}

/** Prints a row for each shard of these actors. Without a name it counts those of all. */
export async function listShards(context: CommandContext, name?: string): Promise<void> {
  if (name === undefined) return listSharded(context);
  const { shards } = await placementOf(context, name);
  await printTable(context.flags, shards, `No process holds shards of '${name}' yet.`, (row) => {
    const { shard, status, incoming, outgoing } = row;
    return { shard, status, holders: holdersText(row), to: incoming.join(', '), from: outgoing.join(', ') };
  });
}

/** Gives up a lost shard, or all that are lost, after one confirmation. */
export async function giveUp(context: CommandContext, name: string, which: number | 'all'): Promise<void> {
  const { shards } = await placementOf(context, name);
  const found = shards.find(({ shard }) => shard === which);
  const what = `shard ${which} of '${name}'`;
  if (found && found.status !== 'lost')
    throw new Error(`${what} is not lost: it is ${found.holders.length > 0 ? `on ${holdersText(found)}` : 'starting'}`);
  if (!found && which !== 'all')
    throw new Error(`there is no ${what}: nact-groups shards list ${name} shows its shards`);
  const lost = found ? [found] : shards.filter(({ status }) => status === 'lost');
  if (lost.length === 0) throw new Error(`no shard of '${name}' is lost`);
  if (!context.flags.yes) {
    const last = found?.last.length ? ` It was ${holdersText(found)}.` : '';
    const warning = found
      ? `This gives up ${what} for good: its keys begin anew, also if a node with the shard returns.${last}`
      : `This gives up all lost shards of '${name}', ${lost.length} now, for good: their keys begin anew.`;
    const undone = found ? `${what} is not given up` : `no shard of '${name}' is given up`;
    await confirm(`${printable(warning)}\nTo go on, type the name of the actors`, name, undone);
  }
  for (const { shard } of lost) {
    await context.ask(name, 'shards.give-up', { shard });
    const event = { event: 'given-up', domain: context.flags.domain, name, shard };
    await context.say(`Gave up shard ${shard} of '${name}'. It works again.`, event);
  }
}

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
