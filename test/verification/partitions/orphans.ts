/** When `cuts` accepts the wait of excluded nodes whose domain has ended without them (J13). */
import { explain } from '../../../actors/index.js';
import { forceOrphans, orphansIn } from '../excusing/orphans.js';
import { excuses } from './excuses.js';
import { timeout, type World } from './world.js';

/** True if the run has `quorum: 'majority'` without voters or a directory, and the trace shows that wait. */
export function areOrphans({ domain, setup, hasVoters }: World): boolean {
  return setup.quorum === 'majority' && !hasVoters && !setup.isDurable && orphansIn(domain).length > 0;
}

/** Forces the domain on as `explain` advises, and counts the wait. */
export async function forceOrphansOn(world: World): Promise<void> {
  const { name, actors } = world.domain.node(orphansIn(world.domain)[0]!);
  world.note('only excluded nodes are left', name);
  // a node first passes its exclusion on, for up to ten timeouts (D7). Only its next incarnation has advice
  await world.domain.until(() => explain(actors).waiting.join().includes('missing:'), 13 * timeout);
  world.excused.push({ name: excuses.orphans, covers: [await forceOrphans(world.domain, name, actors)] });
}
