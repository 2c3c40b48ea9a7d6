/**
 * `nact-groups failed`, `versions` and `repair`: the messages that `BacklogFull` has stopped and the failed sends and
 * timers of objects, which version of its function a group runs, and replicas that differ.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { nameOf } from '../../../lib/ids.js';
import { placedShard } from '../../../lib/membership/shards.js';
import { jsonOf } from '../../groups/admin/json.js';
import type { FailedRow } from '../../groups/admin/requests.js';
import { decodeShown } from '../../groups/admin/values.js';
import { storedVersionsOf } from './migration-commands.js';
import type { CommandContext } from './operating.js';
import { counted, print } from './output.js';
import { cutTo, printable } from './terminal.js';

/** A list for people shows so many characters of a message. */
const charsMax = 200;

function groupsOfShards({ groups }: CommandContext['config'], name: string): string[] {
  return [...groups.keys()].filter((group) => placedShard(groups, group)?.name === name);
}

/** The failed messages of a group, or of all shards of sharded actors. */
async function* failedIn({ ask, config }: CommandContext, name: string): AsyncIterable<FailedRow & { group: string }> {
  for (const group of [name, ...groupsOfShards(config, name)]) {
    for (let offset = 0, count = 1; offset < count;) {
      const page = await ask(group, 'failed.list', { offset });
      if (offset === 0 && page.dropped > 0)
        process.stderr.write(`'${printable(group)}' has dropped ${page.dropped} more, for which it had no room\n`);
      yield* page.rows.map((row) => ({ group, ...row }));
      [offset, count] = [offset + page.rows.length, page.count];
    }
  }
}

/** Prints the failed messages. */
export async function listFailed(context: CommandContext, name: string): Promise<void> {
  let count = 0;
  for await (const row of failedIn(context, name)) {
    const message = decodeShown(row.message);
    const [why = '', ...more] = row.why.split('\n');
    // indented, no line of an error passes for a message or its head
    const where = more.map((line) => `    ${line.trimStart()}`);
    const head = `${row.id}  ${row.group}, ${new Date(row.time).toJSON()}${row.wasAsked ? ', asked' : ''}: ${why}`;
    const shown = `  ${cutTo(jsonOf(message).slice(0, 2 * charsMax + 1), charsMax)}`;
    await context.say([head, shown, ...where], { ...row, message });
    count += 1;
  }
  if (!context.flags.json) await print(`'${printable(name)}' has ${counted(count, 'failed message')}.\n`);
}

/** Retries or removes the messages with these ids, or without ids all. Throws at the end if one is left over. */
export async function changeFailed(
  context: CommandContext,
  name: string,
  step: 'retry' | 'afresh' | 'remove',
  ids: readonly string[],
): Promise<void> {
  const chosen: (readonly [group: string, id: string])[] = [];
  for await (const { group, id } of failedIn(context, name))
    if (ids.length === 0 || ids.includes(id)) chosen.push([group, id]);
  const changed: string[] = [];
  const event = step === 'remove' ? 'removed' : 'retried';
  try {
    for (const [group, id] of chosen) if (await change(context, group, step, id)) changed.push(id);
  } finally {
    await context.say(`'${name}' has ${event} ${counted(changed.length, 'message')}.`, { event, name, ids: changed });
  }
  const unknown = ids.find((id) => !changed.includes(id));
  if (unknown !== undefined) throw new Error(`'${name}' has no failed message '${unknown}': see failed list`);
}

/** A retry waits for slow targets like any caller. False if the message is gone. */
async function change({ ask, flags }: CommandContext, group: string, step: 'retry' | 'afresh' | 'remove', id: string) {
  for (const end = Date.now() + flags.wait * 1000; Date.now() < end; await sleep(250)) {
    const outcome = await ask(group, `failed.${step}`, { id });
    if (outcome !== 'busy') return outcome === 'done';
  }
  throw new Error(`the sends of '${group}' still pile up: repeat this when its targets work, or give a longer --wait`);
}

/** Prints where the deploy of a group, or of sharded actors, stands. */
export async function showVersions(context: CommandContext, name: string): Promise<void> {
  const versions = await context.ask(name, 'versions.show', null);
  const { current, nodes, unneeded, waiting } = versions;
  const objects = current ? await storedVersionsOf(context, name) : undefined;
  const unneededLine = (version: number): string =>
    objects
      ? `No running process needs the function of version ${version}. Keep 'previous' as long as you keep 'upgrade'.`
      : `The function of version ${version} may go: no running process needs it.`;
  const lines = [
    `'${name}' runs ${current === null ? 'no version yet' : `version ${current}`}${waiting ? `; ${waiting}` : ''}.`,
    ...Object.entries(nodes).map(([node, runs]) => `  ${node} has ${runs.join(', ')}`),
    ...unneeded.map(unneededLine),
    ...(objects?.lines ?? []),
  ];
  await context.say(lines, { name, ...versions, ...(objects?.stored && { stored: objects.stored }) });
}

/** Switches to the newest version. */
export async function switchVersions(context: CommandContext, name: string): Promise<void> {
  const version = await context.ask(name, 'versions.switch', null);
  await context.say(`'${name}' runs version ${version}.`, { event: 'switched', name, version });
}

/** Repairs a group, or all shards of sharded actors, one after the other. */
export async function repair({ ask, say, config, flags: { keep } }: CommandContext, name: string): Promise<void> {
  const nodes = config.groups.get(name)?.members.map(({ node }) => nameOf(node)) ?? [];
  if (keep !== undefined && nodes.length > 0 && !nodes.includes(keep))
    throw new Error(`--keep takes one of ${nodes.join(', ')}, not '${keep}'`);
  const shards = groupsOfShards(config, name);
  let count = 0;
  for (const group of shards.length > 0 ? shards : [name]) {
    if (keep !== undefined && config.groups.get(group)?.members.every(({ node }) => nameOf(node) !== keep)) {
      await say(`'${group}' is left as it is: ${keep} has no replica of it.`, { event: 'skipped', group });
      count += 1;
      continue;
    }
    const losers = await ask(group, 'group.repair', { keep });
    count += losers.length;
    const text = `'${group}': ${losers.join(', ')} set the state aside, and fetch that of the others.`;
    if (losers.length > 0) await say(text, { event: 'repaired', group, losers });
  }
  if (count === 0) await say(`The replicas of '${name}' are equal.`, { event: 'equal', name });
}
