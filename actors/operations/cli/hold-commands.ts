/** `nact-groups hold`: shows and ends the hold of a copy that was restored under another domain name. */
import { isShardMark, storedShard } from '../../../lib/membership/shards.js';
import { RequestFailed } from '../../groups/admin/requests.js';
import { confirm } from './confirming.js';
import { type CommandContext, printTable } from './operating.js';
import { printable } from './terminal.js';

/** A durable group. `name` is that of its sharded actors, or else its own. Only a running member knows of a hold. */
interface Found {
  readonly name: string;
  readonly group: string;
  readonly status: 'held' | 'free' | 'unknown';
}

async function survey({ ask }: CommandContext, only?: string): Promise<Found[]> {
  const entries = new Set(await ask(null, 'groups.stored', { withMarks: true }));
  const found: Found[] = [];
  for (const group of [...entries].sort()) {
    const name = storedShard(entries, group)?.name ?? group;
    if (isShardMark(group) || name !== (only ?? name)) continue;
    try {
      found.push({ name, group, status: (await ask(group, 'hold.show', null)) ? 'held' : 'free' });
    } catch (error) {
      if (!(error instanceof RequestFailed) || error.code !== 'missing') throw error;
      found.push({ name, group, status: 'unknown' });
    }
  }
  return found;
}

function namesIn(found: readonly Found[], status: Found['status']): string[] {
  return [...new Set(found.filter((each) => each.status === status).map(({ name }) => name))];
}

/** Lists what is held. */
export async function showHolds(context: CommandContext): Promise<void> {
  const found = await survey(context);
  const rows = (['held', 'unknown'] as const).flatMap((status) =>
    namesIn(found, status).map((name) => ({ name, status })),
  );
  await printTable(context.flags, rows, 'Nothing is held.', ({ name, status }) => ({
    name,
    'work from the backup': status === 'held' ? 'held until nact-groups hold release' : 'unknown: no member is ready',
  }));
}

/** Ends the hold of one name, or of all. Throws at the end if a group may still be held. */
export async function releaseHolds(context: CommandContext, name: string | undefined): Promise<void> {
  let found = await survey(context, name);
  if (name !== undefined && found.length === 0)
    throw new Error(`the domain has nothing durable of the name '${name}': see nact-groups hold show`);
  const names = namesIn(found, 'held');
  const prompt = `This begins the timers, sends, calls and jobs from the backup in ${names.join(', ')}. Type the domain's name`;
  if (names.length > 0 && !context.flags.yes)
    await confirm(printable(prompt), context.flags.domain, 'nothing is released');
  // a split may hand the hold on to a new group meanwhile
  for (; namesIn(found, 'held').length > 0; found = await survey(context, name))
    for (const { group, status } of found) if (status === 'held') await context.ask(group, 'hold.release', null);
  await context.say(`Released: ${names.join(', ') || 'nothing'}.`, { event: 'released', names });
  const unknown = namesIn(found, 'unknown');
  if (unknown.length > 0)
    throw new Error(`${unknown.join(', ')} may still be held: start their processes, and repeat this`);
}
