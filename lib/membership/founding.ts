/**
 * Founding a domain. A node does so only where it has a reason to believe that no domain is there.
 *
 * Silence alone is no such reason. The process that has the state may be busy or stopped, and answer a second later.
 * Then there would be two domains, and one would lose data that it has acknowledged.
 *
 * So a node that looks for a domain also looks at its machine. If another process has the domain open and has not read
 * the latest packets to all, the node waits for that process. Where the system cannot tell, the node waits for longer
 * than a living process is silent.
 */
import type { DomainId, Millis } from '../ids.js';
import { log, wake, type Membership, type Outputs, type Phase } from './control.js';
import type { Found } from './found.js';
import { enter } from './learning.js';
import { statedBy } from './quorum.js';
import { keepsRoster, rosterOf } from './roster.js';
import { noteStandstill } from './standstill.js';
import type { DomainState, Rules } from './state.js';

/** Founds a domain of its own. */
export function foundDomain(m: Membership, now: Millis, out: Outputs): void {
  const { version } = m.profile;
  const founder = { id: m.id, ...m.profile, joined: 1 };
  const id = m.options.founding ?? (m.id as string as DomainId);
  const state: DomainState = { id, number: 1, rules: rulesOf(m), version, nodes: [founder], groups: new Map() };
  const roster = keepsRoster(state)
    ? rosterOf({ voters: statedBy(state.nodes, 0), vacant: [], holders: m.sequel.holders })
    : undefined;
  enter(m, roster ? { ...state, roster } : state, [], now, out);
}

/** The rules that this node wants for its domain. */
export function rulesOf({ options: { quorum, minimumWeight, heartbeat, timeout } }: Membership): Rules {
  return quorum === 'majority'
    ? { quorum, minimumWeight, heartbeat: 0, timeout: 0 }
    : { quorum, minimumWeight, heartbeat: Math.round(heartbeat), timeout: Math.round(timeout) };
}

/**
 * How long a node that hears nothing looks for a domain. It looks for longer unless its machine shows that no process
 * merely stands still.
 */
export function discoveryOf({ options }: Membership, { sight }: Phase & { kind: 'seeking' }): Millis {
  return sight.found === 'nobody' ? options.discovery : Math.max(options.discovery, options.discoveryMax);
}

/** True if a process may be there that has not had the time to answer. */
export function isSomebodyThere({ options }: Membership, { sight }: Phase & { kind: 'seeking' }, now: Millis): boolean {
  if (sight.found === 'somebody') return true;
  // a process that read one hello and then stood still has not read the next
  return sight.found === 'nobody' && now < sight.since + options.heartbeat;
}

/**
 * Takes in what the machine shows of other processes that have the domain open. `somebody`: one of them has not read
 * the earlier packets.
 */
export function noteSight(m: Membership, found: Found, now: Millis, out: Outputs): void {
  noteStandstill(m, found, now);
  if (m.phase.kind === 'member' && found === 'somebody') m.soughtAt = now;
  if (m.phase.kind !== 'seeking') return;
  const { sight } = m.phase;
  if (sight.found !== found) m.phase.sight = { found, since: now, isTold: false };
  else if (found === 'somebody' && !sight.isTold && now - sight.since >= m.options.timeoutMax) {
    sight.isTold = true;
    log(
      out,
      'warn',
      'a process of this machine has the domain open and reads nothing: this node waits for it; if it hangs, end it',
    );
  }
  wake(m, now);
}
