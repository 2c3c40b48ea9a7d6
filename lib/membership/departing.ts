/**
 * The end of a membership. A node that a decree removes, gracefully or not, serves that decree until a quorum of the
 * state without the node *knows* it.
 *
 * Until then, the nodes that know the decree may all be gone the next moment. The nodes that stay could then never
 * learn it, since some of the votes that decided it are not theirs. To have voted is not to know, and a quorum of the
 * state before is not enough.
 */
import type { Millis, NodeId } from '../ids.js';
import { end, lastResort, wake, type Membership, type Outputs } from './control.js';
import { domainTag } from './domain-ids.js';
import { confirmsDeaths, isQuorum, votersOf } from './quorum.js';
import { nodeOf, type DomainState, type NodeInfo } from './state.js';

/**
 * Ends this incarnation once enough nodes know of its departure, or once it has waited for as long as a node waits for
 * others.
 */
export function departWhenKnown(m: Membership, now: Millis, out: Outputs): void {
  if (m.phase.kind !== 'departing' || m.state === null) return;
  const deadline = m.phase.since + lastResort(m);
  // an excluded voter's next life knows the decree too, and the others may need its vote
  const staysAVoter = m.phase.cause === 'excluded' && m.leavingSince === null && votersOf(m.state) > 0;
  if (!staysAVoter && !isKnown(m, m.state, now) && now < deadline) {
    wake(m, Math.min(deadline, now + m.options.heartbeat));
    return;
  }
  const { cause, why } = m.phase;
  end(m, cause === 'left' || m.leavingSince !== null ? { kind: 'left' } : { kind: 'restart', why }, out);
}

/**
 * True if a quorum knows of this node's departure. A higher number at any node is proof as well: a quorum of nodes that
 * knew the departure has decided the next decree.
 */
function isKnown(m: Membership, state: DomainState, now: Millis): boolean {
  const tag = domainTag(state.id);
  const numbers = [...m.peers.values()].filter((peer) => peer.tag === tag).map((peer) => peer.number);
  if (numbers.some((number) => number > state.number)) return true;
  const knows = (id: NodeId): boolean => {
    const node = nodeOf(state, id);
    const peer = node && m.peers.get(node.incarnation);
    return peer !== undefined && peer.tag === tag && peer.number >= state.number;
  };
  if (!isQuorum(state, knows)) return false;
  // with verified deaths, any node may be the only one left: so all nodes that can be heard have to know
  const silent = now - m.options.timeout;
  const isSilent = (node: NodeInfo) => (m.peers.get(node.incarnation)?.heardAt ?? -Infinity) <= silent;
  return !confirmsDeaths(state) || state.nodes.every((node) => knows(node.id) || isSilent(node));
}
