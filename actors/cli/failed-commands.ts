/** `nact-groups failed`: the messages that `BacklogFull` has stopped, and the failed sends and timers of objects. */
import { setTimeout as sleep } from 'node:timers/promises';
import { ownerOfGroup } from '../../lib/shard-names.js';
import { jsonOf } from '../operating/json.js';
import type { FailedRow } from '../operating/requests.js';
import { decodeShown } from '../operating/values.js';
import type { CommandContext } from './operating.js';
import { counted, print } from './output.js';
import { cutTo, printable } from './terminal.js';

/** A list for people shows so many characters of a message. */
const charsMax = 200;

/** The failed messages of a group, or of all shards of sharded actors. */
async function* failedIn({ ask, config }: CommandContext, name: string): AsyncIterable<FailedRow & { group: string }> {
  for (const group of new Set([name, ...[...config.groups.keys()].filter((each) => ownerOfGroup(each) === name)])) {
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
    const head = `${row.id}  ${row.group}, ${new Date(row.time).toJSON()}${row.wasAsked ? ', asked' : ''}: ${row.why}`;
    await context.say([head, `  ${cutTo(jsonOf(message).slice(0, 2 * charsMax + 1), charsMax)}`], { ...row, message });
    count += 1;
  }
  if (!context.flags.json) await print(`'${printable(name)}' has ${counted(count, 'failed message')}.\n`);
}

/** Retries or removes the messages with these ids, or without ids all. Throws at the end if one is left over. */
export async function changeFailed(
  context: CommandContext,
  name: string,
  step: 'retry' | 'remove',
  ids: readonly string[],
): Promise<void> {
  const chosen: (readonly [group: string, id: string])[] = [];
  for await (const { group, id } of failedIn(context, name))
    if (ids.length === 0 || ids.includes(id)) chosen.push([group, id]);
  const changed: string[] = [];
  const event = step === 'retry' ? 'retried' : 'removed';
  try {
    for (const [group, id] of chosen) if (await change(context, group, step, id)) changed.push(id);
  } finally {
    await context.say(`'${name}' has ${event} ${counted(changed.length, 'message')}.`, { event, name, ids: changed });
  }
  const unknown = ids.find((id) => !changed.includes(id));
  if (unknown !== undefined) throw new Error(`'${name}' has no failed message '${unknown}': see failed list`);
}

/** A retry waits for slow targets like any caller. False if the message is gone. */
async function change({ ask, flags }: CommandContext, group: string, step: 'retry' | 'remove', id: string) {
  for (const end = Date.now() + flags.wait * 1000; Date.now() < end; await sleep(250)) {
    const outcome = await ask(group, `failed.${step}`, { id });
    if (outcome !== 'busy') return outcome === 'done';
  }
  throw new Error(`the sends of '${group}' still pile up: repeat this when its targets work, or give a longer --wait`);
}
