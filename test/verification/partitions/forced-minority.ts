/**
 * The wait of a forced minority of the voters after a crash. No number of voters is in force there (Q3), so the crashed
 * nodes may have handed the domain to a node without weight. The return of all voters does not rule that out.
 */
import { explain } from '../../../actors/index.js';
import { nameOf } from '../../../lib/ids.js';
import { forceFromOutside } from '../../harness/operator.js';
import { hasEnded } from '../excusing/orphans.js';
import { excuses } from './excuses.js';
import type { World } from './world.js';

/** For each lineage that a force has begun, and that never had a majority of the voters: the nodes of its last view. */
function forcedMinoritiesOf({ domain, setup }: World): (readonly string[])[] {
  const forcing = new Set<string>();
  const lineages = new Map<string, { k: number; m: readonly string[] }>();
  for (const record of domain.trace) {
    if (record.e === 'excluded' && record.why.startsWith('an operator has forced')) forcing.add(nameOf(record.p));
    if (record.e !== 'view' || record.g !== '$domain' || !record.primary) continue;
    const isFirst = forcing.delete(nameOf(record.p)) && record.k === 1;
    if (2 * record.m.length > setup.nodes) lineages.delete(record.dom);
    else if (isFirst || record.k > (lineages.get(record.dom)?.k ?? Infinity)) lineages.set(record.dom, record);
  }
  return [...lineages.values()].map(({ m }) => m);
}

/** The nodes that have ended without a directory, and have so cost a forced minority its quorum (D2). */
export function lostOfForcedMinority(world: World): string[] {
  if (!world.hasVoters || world.setup.isDurable) return [];
  return forcedMinoritiesOf(world).flatMap((nodes) => {
    const ended = nodes.filter((id) => hasEnded(world.domain, id));
    const isQuorumLost = 2 * ended.length + Number(ended[0] === nodes[0]) > nodes.length;
    return isQuorumLost ? ended : [];
  });
}

/** Those of them for which `explain` waits. */
export function awaitedOfForcedMinority(world: World): string[] {
  const named = world.domain.nodes.flatMap(
    ({ actors }) =>
      explain(actors)
        .waiting.join()
        .match(/\w+#\d+/g) ?? [],
  );
  return lostOfForcedMinority(world).filter((id) => named.includes(id));
}

/** Forces the domain on once more, with the command that the manual advises, and counts the wait. */
export async function forceAgain(world: World): Promise<void> {
  const awaited = awaitedOfForcedMinority(world).join(' ');
  world.note('a forced minority has crashed', awaited);
  world.excused.push({ name: excuses.forcedMinority, covers: [`the wait for ${awaited}`] });
  await forceFromOutside(world.domain);
}
