/**
 * Nodes with different heartbeats and timeouts in one domain, as during a rolling restart.
 *
 * Each node states its times, and the domain's configuration keeps them. Two rules make any mix work:
 *
 * - All nodes use the shortest heartbeat of their configuration. So each is heard as often as any other expects.
 * - Where deaths are confirmed, a node waits for another at least for *that one's* timeout. So no node is suspected for
 *   a stall that is too short for itself to notice (`deaths.ts`).
 *
 * Long metadata may leave no room for the times. Where deaths are confirmed, such a node must have the bootstrapper's
 * times, and can only be in a domain whose nodes all have those.
 */
import type { Times } from '../wire/capabilities.js';
import type { Control } from './control.js';
import { confirmsDeaths } from './quorum.js';
import type { Config, Profile } from './configuration.js';

type Claimant = Pick<Profile, 'capabilities'>;

const timesOf = ({ capabilities }: Claimant): Times | undefined => capabilities.times;

/** Follows a configuration whose nodes have changed. */
export function followTimes(m: Control, config: Config): void {
  let { heartbeat } = m.detector.patience;
  for (const node of config.nodes) {
    const peer = node.id === m.id ? undefined : m.peers.get(node.incarnation);
    if (peer === undefined) continue;
    const times = (peer.times ??= timesOf(node));
    if (times !== undefined) heartbeat = Math.min(heartbeat, times.heartbeat);
  }
  if (heartbeat !== m.options.heartbeat) m.options = { ...m.options, heartbeat };
}

/** True if these joiners can be in the domain together. Those that state no times must have the bootstrapper's. */
export function mayMix({ rules, nodes }: Config, joiners: readonly Claimant[]): boolean {
  if (rules.quorum !== 'verified-deaths') return true;
  const stated = [...nodes, ...joiners].map(timesOf);
  return !stated.includes(undefined) || stated.every((times) => times === undefined || areSame(times, rules));
}

/** Why a joiner with these times cannot be in the domain, or null if it can. */
export function timesFault(config: Config, joiner: Claimant, own: Times): string | null {
  const { rules, nodes } = config;
  if (mayMix(config, [joiner]) && (timesOf(joiner) !== undefined || areSame(own, rules))) return null;
  const other = nodes.map(timesOf).find((times) => times !== undefined && !areSame(times, own)) ?? rules;
  return (
    `the domain's detector has a heartbeat of ${other.heartbeat} ms and a timeout of ${other.timeout} ms, ` +
    `this node ${own.heartbeat} ms and ${own.timeout} ms: with the quorum 'verified-deaths' all nodes have to have the same ` +
    `as the founder (${rules.heartbeat} ms and ${rules.timeout} ms) while one has no room to state them; shorten its metadata`
  );
}

/**
 * The domain's times, for a node that restarts from disk with its `own`. They are the same if the node may bring the
 * lineage back: a rolling restart may have replaced the bootstrapper's.
 */
export function timesToCompare(config: Config, caller: Claimant, own: Times): Times {
  if (!confirmsDeaths(config)) return config.rules;
  const known = config.nodes.map((node) => timesOf(node) ?? config.rules);
  const isKnown = [config.rules, ...known].some((times) => areSame(times, own));
  if (isKnown && timesFault(config, caller, own) === null) return own;
  return known.find((times) => !areSame(times, own)) ?? config.rules;
}

function areSame(a: Times, b: Times): boolean {
  return a.heartbeat === b.heartbeat && a.timeout === b.timeout;
}
