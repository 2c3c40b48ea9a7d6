/**
 * How the text of a wait tells an operator which call of `forceOn` would end it, and at what cost. Each function returns
 * a clause that begins with a semicolon, or nothing where the call would be refused.
 */
import type { Config } from './configuration.js';

/** The clause for these nodes. `member` is the node that has to get the call, if not every node accepts it. */
export function adviceToForce(names: readonly string[], loss: string, member?: string): string {
  const call = `forceOn([${names.map((name) => `'${name}'`).join(', ')}])`;
  return `; ${member === undefined ? call : `${call} at ${member}`} would give up ${loss}`;
}

/** The clause for a group's wait. Without a quorum, `forceOn` takes other names and gives up the whole domain. */
export function adviceForGroup(
  node: { readonly quorate: boolean; readonly domain: Config | null },
  loss: string,
): string {
  if (!node.quorate || node.domain === null) return '';
  const names = node.domain.nodes.map(({ name }) => name);
  return adviceToForce(names, loss);
}
