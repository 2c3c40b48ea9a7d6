/** When `cuts` accepts the wait of excluded nodes whose domain has ended without them (J13). */
import { hostOf } from '../../../actors/groups/host/registry.js';
import { explain } from '../../../actors/index.js';
import { forceOrphans, orphansIn } from '../excusing/orphans.js';
import { excuses } from './excuses.js';
import { timeout, type World } from './world.js';

/**
 * True if the run has `quorum: 'majority'` without voters or a directory, and the trace shows that wait. One of the nodes
 * must know of its exclusion: otherwise they all wait for a quorum, as after crashes.
 */
export function areOrphans({ domain, setup, hasVoters }: World): boolean {
  if (setup.quorum !== 'majority' || hasVoters || setup.isDurable) return false;
  const phaseOf = (name: string) => hostOf(domain.node(name).system).incarnation.core?.membership.phase.kind;
  return orphansIn(domain).some((name) => phaseOf(name) !== 'member');
}

/** Forces the domain on as `explain` advises, and counts the wait. */
export async function forceOrphansOn(world: World): Promise<void> {
  const orphans = orphansIn(world.domain).map((name) => world.domain.node(name));
  world.note('only excluded nodes are left', orphans[0]!.name);
  // a node first passes its exclusion on, for up to ten timeouts (D7). Only its next incarnation has advice
  // a node whom nobody has told of its exclusion has none: it waits for a quorum
  const advising = () => orphans.find(({ actors }) => explain(actors).waiting.join().includes('missing:'));
  await world.domain.until(() => advising() !== undefined, 13 * timeout);
  const { name, actors } = advising()!;
  world.excused.push({ name: excuses.orphans, covers: [await forceOrphans(world.domain, name, actors)] });
}
