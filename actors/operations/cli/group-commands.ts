/** `nact-groups domains`, `tools` and `group`: what there is, and what an operator can do to a whole group. */
import { nameOf } from '../../../lib/ids.js';
import { hasFolder, type GroupState } from '../../../lib/membership/configuration.js';
import { isDurable } from '../../../lib/membership/group-modes.js';
import { isShardMark, placedShard, storedShard } from '../../../lib/membership/shards.js';
import { foldedName, ownerOfGroup } from '../../../lib/shard-names.js';
import { valueIn } from '../json-reading.js';
import { jsonOf } from '../../groups/admin/json.js';
import { RequestFailed } from '../../groups/admin/requests.js';
import { readPidFiles } from '../../groups/node/pid-files.js';
import { confirm } from './confirming.js';
import { type CommandContext, printTable, toolOfGroup } from './operating.js';
import { counted, errorText, print } from './output.js';
import { printable } from './terminal.js';

/** A table names so many nodes of a group. */
const namesMax = 5;

function rowOf({ name, settings, members }: GroupState) {
  return { group: name, durable: isDurable(settings), nodes: members.map(({ node }) => nameOf(node)) };
}

function namesText(nodes: readonly string[]): string {
  const more = nodes.length > namesMax ? ` and ${nodes.length - namesMax} more` : '';
  return nodes.length === 0 ? 'none: only on disk' : nodes.slice(0, namesMax).join(', ') + more;
}

const byGroup = (one: { group: string }, other: { group: string }): number => (one.group < other.group ? -1 : 1);

/** Prints the tools that processes hold. */
export async function listTools(context: CommandContext): Promise<void> {
  const rows = [];
  const onDisk = [...context.config.groups.values()].filter(({ settings }) => isDurable(settings));
  const durableOwners = new Set(onDisk.map(({ name }) => placedShard(context.config.groups, name)?.name ?? name));
  for (const group of context.config.groups.values()) {
    const tool = toolOfGroup(group.name);
    if (!tool) continue;
    const durable = durableOwners.has(group.name);
    rows.push({ ...tool, ...rowOf(group), durable, ...(await contentsOf(context, tool.kind, group.name)) });
  }
  const ifEmpty = `No process of domain '${context.flags.domain}' holds a tool.`;
  await printTable(context.flags, rows.sort(byGroup), ifEmpty, ({ kind, name, holds, durable, group, nodes }) => {
    return { kind, name, holds, durable: durable ? 'yes' : 'no', group, nodes: namesText(nodes) };
  });
}

type Contents = { readonly holds: string; readonly [figure: string]: unknown };

/** What a tool holds, as figures and in words. One tool that does not answer must not hide the others. */
async function contentsOf({ ask }: CommandContext, kind: string, group: string): Promise<Contents> {
  try {
    if (kind === 'map') {
      const { name, entries, bytes } = await ask(group, 'map.describe', null);
      const size = bytes === null ? 'in shards' : counted(bytes, 'byte');
      return { name, entries, bytes, holds: `${counted(entries, 'entry', 'entries')}, ${size}` };
    }
    if (kind !== 'jobs') return { holds: '' };
    const { name, counts, isPaused } = await ask(group, 'jobs.describe', null);
    const some = Object.entries(counts).flatMap(([state, count]) => (count > 0 ? `${count} ${state}` : []));
    return { name, counts, paused: isPaused, holds: `${some.join(', ') || 'no jobs'}${isPaused ? '; paused' : ''}` };
  } catch (error) {
    if (!(error instanceof RequestFailed)) throw error;
    return { holds: `unknown: ${error.message}` };
  }
}

/**
 * The groups that have members, and the durable ones that have none. `ownerOf` gives for a shard the name of its actors,
 * and for any other group its own. Without a placement no shard has members.
 */
async function groupsOf({ config, ask }: CommandContext) {
  const entries = await ask(null, 'groups.stored', { withMarks: true });
  const stored = new Set(entries.filter((entry) => !config.groups.has(entry)));
  const closed = [...stored].flatMap((group) => (isShardMark(group) ? [] : { group, durable: true, nodes: [] }));
  return {
    groups: [...[...config.groups.values()].map(rowOf), ...closed].sort(byGroup),
    ownerOf: (group: string) => (placedShard(config.groups, group) ?? storedShard(stored, group))?.name ?? group,
  };
}

/** Prints all groups. The table has one row for all shards of the same actors. */
export async function listGroups(context: CommandContext): Promise<void> {
  const { groups, ownerOf } = await groupsOf(context);
  // the group with the name of sharded actors is only their placement
  const durableOwners = new Set(groups.filter(({ durable }) => durable).map(({ group }) => ownerOf(group)));
  const rows = groups.map((row) => ({ ...row, durable: row.durable || durableOwners.has(row.group) }));
  const folded = [...Map.groupBy(rows, ({ group }) => foldedName(group, ownerOf(group)))].map(([group, all]) => ({
    group,
    durable: all.some(({ durable }) => durable),
    nodes: [...new Set(all.flatMap(({ nodes }) => nodes))],
  }));
  const { flags } = context;
  await printTable(flags, flags.json ? rows : folded, `Domain '${flags.domain}' has no groups.`, (row) => {
    return { group: row.group, durable: row.durable ? 'yes' : 'no', members: namesText(row.nodes) };
  });
}

/**
 * Deletes a group with its files, after a confirmation. Sharded actors take their shards along. `NAME+*` stands for all
 * groups with the names of such shards, as those that an interrupted deletion has left.
 */
export async function deleteGroup(context: CommandContext, group: string): Promise<void> {
  const { domain, yes } = context.flags;
  const { groups: all, ownerOf } = await groupsOf(context);
  const named = all.find((each) => each.group === group);
  const isMeant = (name: string) =>
    ownerOf(name) === group || (!named && foldedName(name, ownerOfGroup(name)) === group);
  const shards = all.filter((each) => each !== named && isMeant(each.group));
  const found =
    shards.length > 0 ? { nodes: named?.nodes ?? [], durable: shards.some(({ durable }) => durable) } : named;
  if (!found) throw new Error(`domain '${domain}' has no group '${group}': nact-groups group list shows its groups`);
  if (!yes) {
    const members = found.nodes.length === 0 ? '' : ` Its members at ${namesText(found.nodes)} end.`;
    const what = `This deletes the state of '${group}'${found.durable ? ' and its files' : ''} for good.${members}`;
    await confirm(`${printable(what)}\nTo go on, type the name of the group`, group, `'${group}' is not deleted`);
  }
  const ended = named ? await context.ask(group, 'group.delete', null) : [];
  if (named?.durable) await awaitDisks(context, group);
  for (const shard of shards) {
    await context.ask(shard.group, 'group.delete', null).catch((error: unknown) => {
      // a shard in memory may have ended with its placement
      if (shard.durable || !(error instanceof RequestFailed) || error.code !== 'missing') throw error;
    });
    if (shard.durable) await awaitDisks(context, shard.group);
  }
  const members = ended.length === 0 ? '' : ` Its members at ${ended.join(', ')} have ended.`;
  await context.say(`Deleted '${group}'.${members}`, { event: 'deleted', domain, group, ended });
}

/** Waits until each node with a directory has removed the files. Throws if one has not said so. */
async function awaitDisks({ operator, flags }: CommandContext, group: string): Promise<void> {
  const request = { group, action: 'group.confirm', args: null };
  const { nodes } = await operator.domain();
  const asked = nodes.filter(hasFolder).map((node) => operator.sendTo(node, request, flags.wait * 1000));
  const whys = (await Promise.allSettled(asked)).flatMap((end) =>
    end.status === 'rejected' ? errorText(end.reason) : [],
  );
  if (whys.length > 0)
    throw new Error(`'${group}' is deleted, but some files may stay until their node starts again: ${whys.join('; ')}`);
}

/** Asks for an action that a program offers, and prints its result as JSON. */
export async function runAction(context: CommandContext, group: string, action: string, args?: string): Promise<void> {
  if (action === 'group.delete') throw new Error('use nact-groups group delete, which asks first');
  if (action === 'shards.give-up') throw new Error('use nact-groups shards give-up, which asks first');
  const request = { group, action, args: args === undefined ? undefined : argumentIn(args) };
  const result = await context.operator.send(request, context.flags.wait * 1000);
  if (result !== undefined) await print(`${jsonOf(result)}\n`);
}

/** A word such as a key needs no quotes. What begins like JSON has to be JSON. */
function argumentIn(text: string): unknown {
  try {
    return valueIn(text);
  } catch (error) {
    if ((error as Error).cause instanceof SyntaxError && !/^\s*["[{]/.test(text)) return text;
    throw error;
  }
}

/** Prints a row for each domain. */
export async function listDomains(flags: { readonly json?: boolean }): Promise<void> {
  const pidFiles = (await readPidFiles()).sort((one, other) => (one.name < other.name ? -1 : 1));
  const rows = [...new Set(pidFiles.map(({ domain }) => domain))].sort().map((domain) => ({
    domain,
    nodes: pidFiles.flatMap(({ domain: own, name, pid, address, transport, hasKey, directory }) =>
      own === domain ? { name, pid, address, transport, hasKey, directory } : [],
    ),
  }));
  const ifEmpty = 'No node runs on this machine, unless it has another temporary directory.';
  await printTable(flags, rows, ifEmpty, ({ domain, nodes }) => ({
    domain,
    'nodes here': nodes.map(({ name, pid }) => `${name} (pid ${pid})`).join(', '),
    key: nodes.some(({ hasKey }) => hasKey) ? 'yes' : 'no',
    directory: [...new Set(nodes.flatMap(({ directory }) => directory ?? []))].join(', '),
    transport: nodes[0]?.transport.split(', ').slice(0, 2).join(', ') ?? '',
  }));
}
