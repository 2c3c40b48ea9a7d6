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
 * True if the run has `quorum: 'majority'` without voters or a directory, and the trace shows that all members of the last
 * primary view have ended. A running node must have been excluded, and each other one too, unless no domain has admitted it.
 */
export function areOrphans(world: World): boolean {
  return orphansOf(world).length > 0;
}

/** The excluded nodes of that situation; none in any other. */
function orphansOf(world: World): string[] {
  const { domain, setup, hasVoters } = world;
  if (setup.quorum !== 'majority' || hasVoters || setup.isDurable) return [];
  const views = domain.trace.flatMap((one) => (one.e === 'view' && one.g === '$domain' && one.primary ? one : []));
  // a node that lags installs an earlier view later
  const lineage = views.filter(({ dom }) => dom === views.at(-1)?.dom).toSorted((a, b) => a.k - b.k);
  const excluded = lineage.flatMap(({ left }) => left.flatMap(([id, cause]) => (cause === 'left' ? [] : id)));
  const wasExcluded = (name: string): boolean => idsOf(world, name).some((id) => excluded.includes(id));
  const wasAdmitted = (name: string): boolean => idsOf(world, name).some((id) => views.some(({ m }) => m.includes(id)));
  const admitted = world.names.filter(wasAdmitted);
  const last = lineage.at(-1)?.m;
  return last?.every((id) => hasEnded(world, id)) && admitted.every(wasExcluded) ? admitted : [];
}

/**
 * Makes the call of `forceOn` that `explain` advises, and counts the wait. Throws if `explain` or the call fails, unless the
 * refusal asks for a later try. The run has only a few of those.
 */
export async function forceOrphansOn(world: World): Promise<void> {
  const { name, actors } = world.domain.node(orphansOf(world)[0]!);
  const explanation = explain(actors).waiting.join('\n');
  const advice = /(?:forceOn\(\['(?<nodes>.+?)'\]\)|(?<member>\w+) is still in the domain).*missing: (?<missing>.*)/;
  const { nodes, member = name, missing = '' } = advice.exec(explanation)?.groups ?? {};
  const ended = (missing.match(/\w+#\d+/g) ?? []).filter((id) => hasEnded(world, id));
  assert(ended.length > 0, `${name} names no missing node, or no way to force: ${explanation}`);
  world.note('only excluded nodes are left', name);
  world.excused.push({ name: excuses.orphans, covers: [`the wait for ${ended.join(' ')}`] });
  const forced = domainOf(world.domain.node(member).system).forceOn(nodes?.split("', '") ?? world.names);
  await world.domain.until(forced).catch((error: unknown) => assert.match(String(error), /starts anew .* try again/));
}
