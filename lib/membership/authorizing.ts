/**
 * Authorization: which nodes may join the domain, and which members of the domain may join a group.
 *
 * Each node asks its user's function about both. The function has to be the same at all nodes; otherwise the answer
 * depends on which node proposes. A node that gets an offer or a request that the function denies answers with a
 * refusal, and the proposer never hears of it.
 *
 * What a node says of itself, its name included, is only a claim: a node that has the domain's key may claim anything.
 */
import type { NodeId } from '../ids.js';
import { reasonBytesMax } from '../limits.js';
import { encodeUtf8 } from '../wire/utf8.js';

/** What a node wants, and what it claims to be. `force`: it is an operator, who wants to force the domain on. */
export type AccessRequest = {
  readonly id: NodeId;
  readonly name: string;
  readonly address: string;
  readonly metadata: string;
} & ({ readonly kind: 'join'; readonly force?: true } | { readonly kind: 'group'; readonly group: string });

/** The reason to refuse a node, or null to let it in. Must not throw, and must answer the same question alike. */
export type Authorize = (claim: AccessRequest) => string | null;

/** Lets every node in. */
export const letIn: Authorize = () => null;

/** A reason, cut to the length that messages allow. */
export function reasonOf(why: string): string {
  if (encodeUtf8(why).length <= reasonBytesMax) return why;
  // a character may have four bytes
  return why.slice(0, Math.floor(reasonBytesMax / 4));
}
