/** When `cuts` accepts the wait of excluded nodes whose domain has ended without them (J13). */
import { forceOrphans, orphansIn } from '../excusing/orphans.js';
import { excuses } from './excuses.js';
import type { World } from './world.js';

/** True if the run has `quorum: 'majority'` without voters or a directory, and the trace shows that wait. */
export function areOrphans({ domain, setup, hasVoters }: World): boolean {
  return setup.quorum === 'majority' && !hasVoters && !setup.isDurable && orphansIn(domain).length > 0;
}

/** Forces the domain on as `explain` advises, and counts the wait. */
export async function forceOrphansOn(world: World): Promise<void> {
  const { name, actors } = world.domain.node(orphansIn(world.domain)[0]!);
  world.note('only excluded nodes are left', name);
  world.excused.push({ name: excuses.orphans, covers: [await forceOrphans(world.domain, name, actors)] });
}
