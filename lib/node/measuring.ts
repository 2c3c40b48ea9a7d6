/** Schedules the measuring of round trips, and passes the results to the failure detector and the links. */
import { type Millis, type NodeId, incarnationOf } from '../ids.js';
import { smallDomainMax } from '../limits.js';
import { askForEchoes, forgetDistances, receiveEcho, roundTripTo } from '../links/distances.js';
import { setRoundTrip } from '../links/link.js';
import { isLarge } from '../membership/configuration.js';
import type { Node } from '../state/node.js';
import type { Reader } from '../wire/bytes.js';

/** Sends the echo requests that are due. Among many nodes of one machine, a late echo shows only a busy machine. */
export function measureDistances(node: Node, now: Millis): void {
  const { out, distances, membership, options, domain } = node;
  if (domain?.rules.quorum !== 'verified-deaths' || !isLarge(domain))
    askForEchoes(out, distances, membership.peers.size < smallDomainMax ? 0 : options.heartbeat, now);
  else if (distances.longest > 0) for (const peer of forgetDistances(distances)) tellDistance(node, peer);
}

/** Takes in an echo. */
export function takeEcho(node: Node, source: NodeId, r: Reader): void {
  if (receiveEcho(node.out, node.distances, source, r, node.now)) tellDistance(node, source);
}

function tellDistance({ membership, distances, links }: Node, to: NodeId): void {
  membership.detector.farthest = distances.longest;
  const roundTrip = roundTripTo(distances, to);
  const peer = membership.peers.get(incarnationOf(to));
  if (peer) peer.roundTrip = roundTrip;
  const link = links.get(to);
  if (link) setRoundTrip(link, roundTrip);
}
