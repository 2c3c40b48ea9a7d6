/** Tells nodes of this release from those of the one before, for rules that all members must change together. */
import type { NodeId } from '../../lib/ids.js';
import type { Config } from '../../lib/membership/configuration.js';
import { setRecent } from '../../lib/lists.js';

/** So many departed nodes are remembered: a member may still have to apply what was delivered before they left. */
const departedMax = 4096;

/** The nodes that run a release later than 0.3.0, present and departed. */
export class Releases {
  readonly #current = new Map<NodeId, true>();

  /** Takes on a new configuration of the domain. */
  follow(config: Config | undefined): void {
    const nodes = config?.nodes ?? [];
    // moves present nodes to the end, so that the departed ones are forgotten first
    for (const { id, capabilities } of nodes)
      if (capabilities.release >= 4) setRecent(this.#current, id, true, departedMax + nodes.length);
  }

  /**
   * True if none of these nodes runs 0.3.0. All members of a view get the same answer for it. A member that replays its
   * log does not, so a change of a replicated state asks `allows` in member/composing/effects.ts.
   */
  areCurrent(members: readonly { readonly id: NodeId }[]): boolean {
    return members.every(({ id }) => this.#current.has(id));
  }
}
