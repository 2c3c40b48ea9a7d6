/**
 * Versions of the protocol: how nodes of different releases can be in one domain.
 *
 * Each node can speak a range of versions, and names them when it offers itself. The domain speaks one version, which
 * is part of its configuration: the highest version that all its nodes can speak. So no node gets a message that it
 * cannot read. The domain's version only rises. The domain refuses a node that cannot speak it.
 *
 * The version after a configuration change also counts the nodes of the configuration before it. So a node that a
 * change removes can read the message that tells it so. And the others speak a newer version only once a quorum has
 * decided a configuration without the old nodes.
 *
 * Messages between nodes that need not be in one domain keep one form for ever, whatever the version in their packets:
 * see `messages.ts`.
 */
import type { Config, NodeInfo } from './configuration.js';

/** The versions that a node can speak: these two, and all between. */
export interface Versions {
  readonly least: number;
  readonly most: number;
}

/** The versions that this release can speak. */
export const versions: Versions = { least: 1, most: 1 };

/** The largest number of a version: it is one byte of each packet. */
export const versionMax = 255;

/** True if a node of these versions can read a packet, or be in a domain, of the given version. */
export function speaks({ least, most }: Versions, version: number): boolean {
  return least <= version && version <= most;
}

/** The version that the domain speaks after a change from the nodes `before` to the nodes `after`. */
export function versionAfter(before: readonly NodeInfo[], after: readonly NodeInfo[]): number {
  return Math.min(...before.map(({ version }) => version), ...after.map(({ version }) => version));
}

/** Why the domain cannot let in a node of these versions, or null if it can. */
export function versionFault({ version }: Pick<Config, 'version'>, { least, most }: Versions): string | null {
  if (speaks({ least, most }, version)) return null;
  const own = least === most ? `version ${least}` : `versions ${least} to ${most}`;
  const remedy =
    most < version ? 'upgrade this node' : 'first upgrade the nodes of the domain to a release that speaks both';
  return `the domain speaks version ${version} of the protocol, this node ${own}: ${remedy}`;
}
