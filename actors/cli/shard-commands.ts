/** `nact-groups shards`: where the shards of sharded actors are, and how an operator gives up a lost one. */
import { nodeOf } from '../../lib/membership/configuration.js';
import { placedShard } from '../../lib/membership/shards.js';
import { type AdminActions, RequestFailed, type ShardRow } from '../operating/requests.js';
import { confirm } from './confirming.js';
import { type CommandContext, printTable } from './operating.js';
import { printable } from './terminal.js';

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
        const own = await operator.sendTo(node, request, { wait: flags.wait * 1000 });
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
export async function placementOf(
  context: CommandContext,
  name: string,
): Promise<AdminActions['shards.list']['answer']> {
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
