/**
 * Nodes with different heartbeats and timeouts in one domain, as during a rolling restart.
 *
 * Each node states its times, and the domain's configuration keeps them. Two rules make any mix work:
 *
 * - All nodes use the shortest heartbeat of their configuration. So each is heard as often as any other expects.
 * - Where deaths are confirmed, a node waits for another at least for *that one's* timeout. So no node is suspected for
 *   a stall that is too short for itself to notice (`deaths.ts`).
 */
import type { Control } from './control.js';
import { confirmsDeaths } from './quorum.js';
import type { Config, Times } from './configuration.js';

/** Follows a configuration whose nodes have changed. */
export function followTimes(m: Control, config: Config): void {
  let { heartbeat } = m.detector.patience;
  for (const node of config.nodes) {
    const peer = node.id === m.id ? undefined : m.peers.get(node.incarnation);
    if (peer === undefined) continue;
    peer.times ??= node;
    heartbeat = Math.min(heartbeat, node.heartbeat);
  }
  if (heartbeat !== m.options.heartbeat) m.options = { ...m.options, heartbeat };
}

/**
 * The domain's times, for a node that restarts from disk with its `own`. They are the same if the node may bring the
 * lineage back: a rolling restart may have replaced the bootstrapper's.
 */
export function timesToCompare(config: Config, own: Times): Times {
  if (!confirmsDeaths(config)) return config.rules;
  const isKnown = [config.rules, ...config.nodes].some((times) => areSame(times, own));
  return isKnown ? own : (config.nodes[0] ?? config.rules);
}

function areSame(a: Times, b: Times): boolean {
  return a.heartbeat === b.heartbeat && a.timeout === b.timeout;
}
