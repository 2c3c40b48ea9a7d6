/**
 * Nodes with different heartbeats and timeouts in one domain, as during a rolling restart.
 *
 * Each node states its times, and the domain's state keeps them. Two rules make any mix work:
 *
 * - All nodes use the shortest heartbeat of their state. So each is heard as often as any other expects.
 * - Where deaths are confirmed, a node waits for another at least for *that one's* timeout. So no node is suspected for
 *   a stall that is too short for itself to notice (`deaths.ts`).
 *
 * A node of an earlier release does neither, and has the founder's times. Where deaths are confirmed, it can only be in
 * a domain whose nodes all have those.
 */
import type { Times } from '../wire/capabilities.js';
import type { Membership } from './control.js';
import { confirmsDeaths } from './quorum.js';
import type { DomainState, Profile } from './state.js';

type Claimant = Pick<Profile, 'capabilities'>;

const timesOf = ({ capabilities }: Claimant): Times | undefined => capabilities.times;

/** Follows a state whose nodes have changed. */
export function followTimes(m: Membership, state: DomainState): void {
  let { heartbeat } = m.detector.patience;
  for (const node of state.nodes) {
    const peer = node.id === m.id ? undefined : m.peers.get(node.incarnation);
    if (peer === undefined) continue;
    const times = (peer.times ??= timesOf(node));
    if (times !== undefined) heartbeat = Math.min(heartbeat, times.heartbeat);
  }
  if (heartbeat !== m.options.heartbeat) m.options = { ...m.options, heartbeat };
}

/** True if these joiners can be in the domain together. Those that state no times must have the founder's. */
export function mayMix({ rules, nodes }: DomainState, joiners: readonly Claimant[]): boolean {
  if (rules.quorum !== 'verified-deaths') return true;
  const stated = [...nodes, ...joiners].map(timesOf);
  return !stated.includes(undefined) || stated.every((times) => times === undefined || areSame(times, rules));
}

/** Why a joiner with these times cannot be in the domain, or null if it can. */
export function timesFault(state: DomainState, joiner: Claimant, own: Times): string | null {
  const { rules, nodes } = state;
  if (mayMix(state, [joiner]) && (timesOf(joiner) !== undefined || areSame(own, rules))) return null;
  const other = nodes.map(timesOf).find((times) => times !== undefined && !areSame(times, own)) ?? rules;
  return (
    `the domain's detector has a heartbeat of ${other.heartbeat} ms and a timeout of ${other.timeout} ms, ` +
    `this node ${own.heartbeat} ms and ${own.timeout} ms: with the quorum 'verified-deaths' all nodes have to have the same ` +
    `as the founder (${rules.heartbeat} ms and ${rules.timeout} ms) while one runs an earlier release; upgrade all first`
  );
}

/**
 * The domain's times, for a node that restarts from disk with its `own`. They are the same if the node may bring the
 * founding back: a rolling restart may have replaced the founder's.
 */
export function timesToCompare(state: DomainState, caller: Claimant, own: Times): Times {
  if (!confirmsDeaths(state)) return state.rules;
  const known = state.nodes.map((node) => timesOf(node) ?? state.rules);
  const isKnown = [state.rules, ...known].some((times) => areSame(times, own));
  if (isKnown && timesFault(state, caller, own) === null) return own;
  return known.find((times) => !areSame(times, own)) ?? state.rules;
}

function areSame(a: Times, b: Times): boolean {
  return a.heartbeat === b.heartbeat && a.timeout === b.timeout;
}
