/** `nact-groups lock`: shows who holds locks and leaderships, and takes one from its holders. */
import { type CommandContext, printTable } from './operating.js';

/** The group that all locks and leader elections share. */
const group = 'tools.locks';

/** Prints the locks and leaderships that are held. */
export async function listLocks({ config, ask, flags }: CommandContext): Promise<void> {
  const locks = config.groups.has(group) ? (await ask(group, 'locks.list', null)).locks : [];
  const ifEmpty = `Nobody in domain '${flags.domain}' holds a lock or leads.`;
  await printTable(flags, locks, ifEmpty, ({ title, holders, isKept, waiting }) => ({
    name: title,
    'held by': holders.map(({ node }) => node).join(', ') + (isKept ? ' (kept)' : ''),
    fence: holders[0]?.fence ?? '',
    since: new Date(holders[0]?.since ?? 0).toJSON(),
    waiting: waiting.join(', '),
  }));
}

/** Takes a lock or a leadership from its holders. Throws if it has none. */
export async function releaseLock(context: CommandContext, name: string): Promise<void> {
  const title = `${context.flags.leader ? 'leader' : 'lock'} '${name}'`;
  const holders = context.config.groups.has(group) ? await context.ask(group, 'locks.release', { title }) : [];
  if (holders.length === 0) throw new Error(`nobody holds ${title}: nact-groups lock list shows what is held`);
  await context.say(`Took ${title} from ${holders.join(', ')}.`, { event: 'released', title, holders });
}
