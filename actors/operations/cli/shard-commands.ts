/** `nact-groups shards` and `actor`: shows shards and their keyed actors, splits groups, gives up lost ones, and sends messages. */
import { setTimeout as sleep } from 'node:timers/promises';
import { nameOf } from '../../../lib/ids.js';
import { nodeOf } from '../../../lib/membership/configuration.js';
import { placedShard } from '../../../lib/membership/shards.js';
import { type AdminActions, RequestFailed, type ShardRow } from '../../groups/admin/requests.js';
import { ifPossible } from '../../storage/disk/failures.js';
import { unplacedIn, unspawnedText } from '../../groups/host/shards/unspawned.js';
import { valueIn } from '../json-reading.js';
import { jsonOf } from '../../groups/admin/json.js';
import { decodeShown } from '../../groups/admin/values.js';
import { checkedKey, shardOf } from '../../sharding/keys.js';
import { spellRange } from '../../sharding/placement/ranges.js';
import type { GroupOfShards } from '../../groups/types/domain.js';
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

/** The stored types without a placement, if this operator may know them. */
async function unplacedOf({ ask, config }: CommandContext): Promise<string[]> {
  try {
    return unplacedIn(new Set(await ask(null, 'groups.stored', { withMarks: true })), config.groups);
  } catch (error) {
    if (error instanceof RequestFailed) return [];
    throw error;
  }
}

/** Why a stored type has no placement. A refused program leaves no group, so only its own node knows of it. */
async function whyUnplaced({ config, operator, flags }: CommandContext, name: string): Promise<string> {
  const request = { group: name, action: 'shards.refusal', args: null };
  const causes = await Promise.all(
    config.nodes.map(async (node) => {
      try {
        const why = await operator.sendTo(node, request, flags.wait * 1000);
        return typeof why === 'string' ? `the program at ${nameOf(node.id)} is refused: ${why}` : undefined;
      } catch (error) {
        // a node that is silent or refuses names no cause
        if (error instanceof RequestFailed) return undefined;
        throw error;
      }
    }),
  );
  const cause = causes.find((each) => each !== undefined);
  return cause === undefined ? unspawnedText(name) : `'${name}' is stored, but ${cause}`;
}

/** Where the shards are. The error for an unknown name lists the known ones. */
async function placementOf(context: CommandContext, name: string) {
  try {
    const listed = await context.ask(name, 'shards.list', null);
    if (listed.misfit !== undefined)
      process.stderr.write(`${printable(`warning: shards of '${name}' are closed, since ${listed.misfit}`)}\n`);
    return listed;
  } catch (error) {
    if (!(error instanceof RequestFailed) || error.code !== 'missing') throw error;
    if ((await unplacedOf(context)).includes(name))
      throw new RequestFailed('missing', await whyUnplaced(context, name));
    const names = (await namesIn(context)).map((each) => `'${each}'`);
    const others =
      names.length === 0
        ? 'it has none at all'
        : `it has ${names.slice(0, 20).join(', ')}; objects with storedAs go by that name`;
    throw new RequestFailed('missing', `domain '${context.flags.domain}' has no sharded actors '${name}'; ${others}`);
  }
}

/** Throws if the actors have no such shard. */
function groupWith(groups: readonly GroupOfShards[], name: string, shard: number): GroupOfShards {
  const found = groups.find(({ last }) => shard <= last);
  if (found) return found;
  throw new Error(`there is no shard ${shard} of '${name}': nact-groups shards list ${name} shows its shards`);
}

function shardsText({ first, last }: GroupOfShards): string {
  return `${first === last ? 'shard' : 'shards'} ${spellRange(first, last)}`;
}

/** Prints a row for the sharded actors of each name. Those that `authorize` hides must not hide the others. */
async function listSharded(context: CommandContext): Promise<void> {
  const rows = [];
  for (const name of await namesIn(context)) {
    try {
      const { shards, groups, replicas, nodes, counts } = await placementOf(context, name);
      rows.push({ name, shards: shards.length, replicas, hosts: nodes.length, ...counts, groups: groups.length });
    } catch (error) {
      if (!(error instanceof RequestFailed)) throw error;
      process.stderr.write(`${printable(`error: '${name}' is left out: ${error.message}`)}\n`);
      process.exitCode = 1;
    }
  }
  for (const name of await unplacedOf(context))
    process.stderr.write(`${printable(`warning: ${await whyUnplaced(context, name)}`)}\n`);
  if (rows.length === 0 && process.exitCode === 1) return;
  const packed = rows.some(({ shards, groups }) => groups < shards) ? (['groups'] as const) : [];
  const heads = [
    'name',
    'shards',
    'replicas',
    'hosts',
    'ok',
    'moving',
    'short',
    'starting',
    'lost',
    ...packed,
  ] as const;
  const ifEmpty = `Domain '${context.flags.domain}' has no sharded actors.`;
  await printTable(context.flags, rows, ifEmpty, (row) => Object.fromEntries(heads.map((head) => [head, row[head]])));
}

function holdersText({ holders, last }: ShardRow): string {
  return holders.length === 0 && last.length > 0 ? `last on ${last.join(', ')}` : holders.join(', ');
}

/** Prints a row for each group of these actors, or as JSON for each shard. Without a name it counts those of all. */
export async function listShards(context: CommandContext, name?: string): Promise<void> {
  const { flags } = context;
  if (name === undefined && flags.groups)
    throw new Error('--groups needs a name: nact-groups shards list shows the names');
  if (name === undefined) return listSharded(context);
  const { shards, groups } = await placementOf(context, name);
  const ifEmpty = `No process holds shards of '${name}' yet.`;
  if (flags.json) return printTable<object>(flags, flags.groups ? groups : shards, ifEmpty, () => ({}));
  await printTable(flags, groups, ifEmpty, ({ group, first, last, status, coordinator, split = '' }) => {
    const row = shards[first] as ShardRow;
    const cells = { shard: spellRange(first, last), status, holders: holdersText(row) };
    if (flags.groups) return { group, ...cells, coordinator: coordinator ?? '', split };
    return { ...cells, to: row.incoming.join(', '), from: row.outgoing.join(', ') };
  });
}

/** Splits the group that holds a shard, or else the first of those with the most shards. */
export async function split(context: CommandContext, name: string, shard?: number): Promise<void> {
  const { groups } = await placementOf(context, name);
  const [widest] = groups.toSorted((one, other) => other.last - other.first - (one.last - one.first));
  if (!widest) throw new Error(`no process holds shards of '${name}' yet`);
  const { first, last } = shard === undefined ? widest : groupWith(groups, name, shard);
  if (first === last)
    throw new Error(
      `${shard === undefined ? 'each shard' : `shard ${shard}`} of '${name}' has a group to itself, which cannot split`,
    );
  await context.ask(name, 'shards.split', { shard: shard ?? first });
  const halves = (await placementOf(context, name)).groups.filter((each) => each.first >= first && each.last <= last);
  const event = { event: 'split', domain: context.flags.domain, name, groups: halves };
  await context.say(`Split a group of '${name}' into ${halves.map(shardsText).join(' and ')}.`, event);
}

/** Gives up the group of a lost shard, or all that are lost, after one confirmation. */
export async function giveUp(context: CommandContext, name: string, which: number | 'all'): Promise<void> {
  const { shards, groups } = await placementOf(context, name);
  const found = shards.find(({ shard }) => shard === which);
  const what = `shard ${which} of '${name}'`;
  if (found && found.status !== 'lost')
    throw new Error(`${what} is not lost: it is ${found.holders.length > 0 ? `on ${holdersText(found)}` : 'starting'}`);
  const lost = which === 'all' ? groups.filter(({ status }) => status === 'lost') : [groupWith(groups, name, which)];
  if (!lost[0]) throw new Error(`no shard of '${name}' is lost`);
  if (!context.flags.yes) {
    const count = shards.filter(({ status }) => status === 'lost').length;
    const warning = found
      ? warningFor(what, found, lost[0])
      : `This gives up all lost shards of '${name}', ${count} now, for good: their keys begin anew.`;
    const undone = found ? `${what} is not given up` : `no shard of '${name}' is given up`;
    const advice = 'A last holder that fails to start, or has a wrong directory, may still have the data.';
    await confirm(`${advice}\n${printable(warning)}\nTo go on, type the name of the actors`, name, undone);
  }
  for (const group of lost) {
    const { first, last } = group;
    await context.ask(name, 'shards.give-up', { shard: first });
    const text = `Gave up ${shardsText(group)} of '${name}'. ${first === last ? 'It works' : 'They work'} again.`;
    // programs get a line for each shard
    for (let shard = first; shard <= (context.flags.json ? last : first); shard++)
      await context.say(text, { event: 'given-up', domain: context.flags.domain, name, shard });
  }
}

function warningFor(what: string, row: ShardRow, { first, last }: GroupOfShards): string {
  const where = row.last.length > 0 ? ` It was ${holdersText(row)}.` : '';
  const loss =
    first === last ? 'for good: its keys' : `and all shards of its group, ${first} to ${last}, for good: their keys`;
  return `This gives up ${what} ${loss} begin anew, also if a node with the shard returns.${where}`;
}

/** Keys are strings, so only the JSON of a string needs reading: `1.0` is another key than `1`. */
export function keyIn(text: string): string {
  return text.startsWith('"') ? (ifPossible(() => valueIn(text) as string) ?? text) : text;
}

/** The pause before a read asks again where a shard is, in milliseconds. */
const pauseMillis = 100;

/** The shards of some actors. `at` asks the group that holds one, also through a split, and throws if no process has it. */
export async function shardsOf(context: CommandContext, name: string) {
  if (toolOfGroup(name)?.kind === 'map') throw new Error(`'${name}' is a map: use nact-groups map`);
  let { shards, groups } = await placementOf(context, name);
  if (shards.length === 0) throw new Error(`no process holds shards of '${name}' yet`);
  const maySplit = groups.length < shards.length || groups.some((group) => group.split !== undefined);
  async function at<Answer>(shard: number, ask: (group: string) => Promise<Answer>): Promise<Answer> {
    for (const end = Date.now() + context.flags.wait * 1000; ;) {
      const { group, holders, status } = groupWith(groups, name, shard);
      try {
        if (holders.length > 0) return await ask(group);
        throw new RequestFailed(
          'missing',
          `shard ${shard} of '${name}' is ${status}: see nact-groups shards list ${name}`,
        );
      } catch (error) {
        const isMissing = error instanceof RequestFailed && error.code === 'missing';
        if (!isMissing || !maySplit || status === 'lost' || Date.now() >= end) throw error;
      }
      await sleep(pauseMillis);
      ({ shards, groups } = await placementOf(context, name));
    }
  }
  return { shards, at };
}

/** Prints the keys, shard by shard. Shards without a holder come last, so that they hide no others. */
export async function listActors(context: CommandContext, name: string): Promise<void> {
  const { shards, at } = await shardsOf(context, name);
  const { prefix = '' } = context.flags;
  let { limit = Infinity } = context.flags;
  for (const { shard } of shards.toSorted((one, other) => other.holders.length - one.holders.length)) {
    for (let page = { keys: [] as readonly string[], hasMore: true }; page.hasMore;) {
      const after = page.keys.at(-1) ?? null;
      page = await at(shard, (group) => context.ask(group, 'actor.keys', { after, prefix, shard }));
      for (const key of page.keys) {
        if (limit-- === 0) return void process.stderr.write('more keys follow: raise --limit\n');
        await context.say(key, { key });
      }
    }
  }
}

/** Prints the state as JSON, and a line for each timer and waiting send. Throws if the actor has not begun. */
export async function showActor(context: CommandContext, name: string, text: string): Promise<void> {
  const key = checkedKey(keyIn(text));
  const { shards, at } = await shardsOf(context, name);
  const { actor } = await at(shardOf(key, shards.length), (group) => context.ask(group, 'actor.get', { key }));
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
  if (!context.flags.json && [...timers, ...(inbox ?? [])].some(({ isPaused }) => isPaused))
    await print('the imported ones are paused: see nact-groups import --start\n');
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
  const { user } = context.flags;
  const reply = decodeShown(await context.ask(name, 'actor.send', { key, message, timeout, ...(user && { user }) }));
  if (verb === 'ask') await print(`${jsonOf(context.flags.json ? { key, reply } : reply)}\n`);
  else await context.say(`Sent to '${key}' of '${name}'.`, { event: 'sent', name, key });
}

/** Removes an object after a confirmation. None of its code runs, so it works for one whose upgrade throws. */
export async function removeActor(context: CommandContext, name: string, text: string): Promise<void> {
  const key = checkedKey(keyIn(text));
  const what = `'${key}' of '${name}'`;
  await shardsOf(context, name);
  if (!context.flags.yes) {
    const warning = printable(`This removes ${what} for good, with its rows and timers.`);
    await confirm(`${warning}\nTo go on, type the name of the objects`, name, `${what} is not removed`);
  }
  const wasStored = await context.ask(name, 'actor.remove', { key });
  const event = { event: 'removed', name, key, wasStored };
  await context.say(wasStored ? `Removed ${what}.` : `No state was stored for ${what}.`, event);
}
