/** `nact-groups repair`: makes replicas equal again. */
import { placedShard } from '../../lib/membership/shards.js';
import type { CommandContext } from './operating.js';
import { nameOf } from '../../lib/ids.js';

/** Repairs a group, or all shards of sharded actors, one after the other. */
export async function repair({ ask, say, config, flags: { keep } }: CommandContext, name: string): Promise<void> {
  const nodes = config.groups.get(name)?.members.map(({ node }) => nameOf(node)) ?? [];
  if (keep !== undefined && nodes.length > 0 && !nodes.includes(keep))
    throw new Error(`--keep takes one of ${nodes.join(', ')}, not '${keep}'`);
  const shards = [...config.groups.keys()].filter((group) => placedShard(config.groups, group)?.name === name);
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
