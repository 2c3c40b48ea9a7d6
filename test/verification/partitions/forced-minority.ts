/**
 * The wait of a forced minority of the voters that has lost votes. No number of voters is in force there (Q3), so crashed
 * nodes may have handed the domain to a node without weight. The return of all voters does not rule that out. A node that
 * has given way to another domain tells the rest so only from within a domain (P10).
 */
import { explain } from '../../../actors/index.js';
import { nameOf } from '../../../lib/ids.js';
import { forceFromOutside } from '../../harness/operator.js';
import { hasEnded } from '../excusing/orphans.js';
import { excuses } from './excuses.js';
import type { World } from './world.js';

/** A view of the domain, as the trace has it. */
interface View {
  readonly dom: string;
  readonly k: number;
  readonly m: readonly string[];
}

/** For each lineage that a force has begun, and that never had a majority of the voters: its last view. */
function forcedMinoritiesOf({ domain, setup }: World): View[] {
  const forcing = new Set<string>();
  const lineages = new Map<string, View>();
  for (const record of domain.trace) {
    if (record.e === 'excluded' && record.why.startsWith('an operator has forced')) forcing.add(nameOf(record.p));
    if (record.e !== 'view' || record.g !== '$domain' || !record.primary) continue;
    const isFirst = forcing.delete(nameOf(record.p)) && record.k === 1;
    if (2 * record.m.length > setup.nodes) lineages.delete(record.dom);
    else if (isFirst || record.k > (lineages.get(record.dom)?.k ?? Infinity)) lineages.set(record.dom, record);
  }
  return [...lineages.values()];
}

/** True if a node has given its vote in this lineage up for another domain, and has been in no domain since. */
function hasGivenWay({ domain: { trace } }: World, id: string, lineage: string): boolean {
  const at = trace.findIndex(
    (one) => one.e === 'excluded' && one.p === id && one.why.endsWith(`instead of ${lineage}`),
  );
  const views = trace.slice(at).filter((one) => one.e === 'view' && one.g === '$domain' && one.primary);
  return at >= 0 && !views.some(({ p }) => nameOf(p) === nameOf(id));
}

/** The nodes that have given way, or ended without a directory, and have so cost a forced minority its quorum (D2). */
export function lostOfForcedMinority(world: World): string[] {
  if (!world.hasVoters) return [];
  return forcedMinoritiesOf(world).flatMap(({ dom, m: nodes }) => {
    const lost = nodes.filter(
      (id) => hasGivenWay(world, id, dom) || (!world.setup.isDurable && hasEnded(world.domain, id)),
    );
    const isQuorumLost = 2 * lost.length + Number(lost[0] === nodes[0]) > nodes.length;
    return isQuorumLost ? lost : [];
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
  world.note('a forced minority has lost its votes', awaited);
  world.excused.push({ name: excuses.forcedMinority, covers: [`the wait for ${awaited}`] });
  await forceFromOutside(world.domain);
}
