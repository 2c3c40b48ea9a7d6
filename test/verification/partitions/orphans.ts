/**
 * The wait of excluded nodes whose domain has ended without them (J13). They cannot know whether its last members have
 * handed it on, so only an operator may let them go on.
 */
import assert from 'node:assert/strict';
import { domain as domainOf, explain } from '../../../actors/index.js';
import { nameOf } from '../../../lib/ids.js';
import { excuses } from './excuses.js';
import type { World } from './world.js';

/** The ids that a running node's process has had, one for each of its incarnations. */
function idsOf({ domain, starts }: World, name: string): string[] {
  return domain.trace.slice(starts.get(name)).flatMap(({ e, p }) => (e === 'start' && nameOf(p) === name ? p : []));
}

/** True if the process of a node id no longer runs. */
export function hasEnded(world: World, id: string): boolean {
  return !world.domain.nodes.some(({ name }) => idsOf(world, name).includes(id));
}

/**
 * True if the run has `quorum: 'majority'` without voters or a directory, and the trace shows that every running node was
 * excluded and that all members of the last primary view have ended.
 */
export function areOrphans(world: World): boolean {
  const { domain, setup, hasVoters } = world;
  if (setup.quorum !== 'majority' || hasVoters || setup.isDurable) return false;
  const views = domain.trace.flatMap((one) => (one.e === 'view' && one.g === '$domain' && one.primary ? one : []));
  // a node that lags installs an earlier view later
  const lineage = views.filter(({ dom }) => dom === views.at(-1)?.dom).toSorted((a, b) => a.k - b.k);
  const excluded = lineage.flatMap(({ left }) => left.flatMap(([id, cause]) => (cause === 'left' ? [] : id)));
  const wasExcluded = (name: string): boolean => idsOf(world, name).some((id) => excluded.includes(id));
  const last = lineage.at(-1)?.m;
  return last !== undefined && last.every((id) => hasEnded(world, id)) && world.names.every(wasExcluded);
}

/** Makes the call of `forceOn` that `explain` advises, and counts the wait. Throws if `explain` or the call fails. */
export async function forceOrphansOn(world: World): Promise<void> {
  const { name, actors } = world.domain.node(world.names[0]!);
  const explanation = explain(actors).waiting.join('\n');
  const advice = /(?:forceOn\(\['(?<nodes>.+?)'\]\)|(?<member>\w+) is still in the domain).*missing: (?<missing>.*)/;
  const { nodes, member = name, missing = '' } = advice.exec(explanation)?.groups ?? {};
  const ended = (missing.match(/\w+#\d+/g) ?? []).filter((id) => hasEnded(world, id));
  assert(ended.length > 0, `${name} names no missing node, or no way to force: ${explanation}`);
  world.note('only excluded nodes are left', name);
  world.excused.push({ name: excuses.orphans, covers: [`the wait for ${ended.join(' ')}`] });
  await world.domain.until(domainOf(world.domain.node(member).system).forceOn(nodes?.split("', '") ?? world.names));
}
