/** What a seed deploys. It is drawn before the run, so a change in the product's timing leaves it as it is. */
import { chance, integer, type SimulationRandom } from '../../../../transport/simulation/random.js';
import { firstRelease, nextRelease, type Release } from './releases.js';

/** One deploy, and what follows it. */
export interface Link {
  readonly old: Release;
  readonly next: Release;
  /** Whether a first attempt is rolled back. */
  readonly isRolledBack: boolean;
  /** Whether processes die between the switches of two types that are told to switch. */
  readonly strikesBetween: boolean;
  /** Whether a release without `upgrade` is tried without a migration. */
  readonly dropsTooEarly: boolean;
  /** Whether a migration follows, and then a release without `upgrade`. */
  readonly migrates: boolean;
}

/** Two or three deploys, each of which begins where the one before has ended. */
export function chainOf(random: SimulationRandom): Link[] {
  let old = firstRelease();
  return Array.from({ length: integer(random, 2, 3) }, () => {
    const next = nextRelease(random, old);
    const hasUpgrade = next.upgrading.length > 0;
    const link = {
      old,
      next,
      isRolledBack: chance(random, next.raisedSince(old).length > 0 ? 0.25 : 0.6),
      strikesBetween: chance(random, 0.4),
      dropsTooEarly: hasUpgrade && chance(random, 0.25),
      migrates: hasUpgrade && chance(random, 0.35),
    };
    old = link.migrates ? next.withoutUpgrade() : next;
    return link;
  });
}
