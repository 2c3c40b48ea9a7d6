/**
 * Processes of one domain name whose packets have another version (V1 to V4). A node reads only the header of such a
 * packet, and never shares a domain with its sender.
 *
 * The newcomer is refused. A node *was there first* if it is a member of a domain. Of two nodes that are outside, it is
 * the one that has waited for a timeout, as for its missing voters. If both have, or neither, it is the one with the
 * smaller incarnation. A node never ceases to have waited, so two nodes never both give way.
 *
 * A member's header shows that it is one. But a header cannot tell a node that is outside from the command line. So a
 * node answers each outsider with a *notice*: a packet whose first section has the kind `Section.notice`.
 */
import type { Millis } from '../ids.js';
import { heartbeatsHeardFor, restartToldEvery } from '../limits.js';
import { packetVersion, type OtherVersion } from '../wire/packet.js';
import { holdUntil } from './backoff.js';
import { log, wake, type Control } from './control.js';
import { endOrLeave, isOutside, type Discovering } from './phase.js';

/** Names both versions. `self` is the process that reports it. */
export function versionMismatch(theirs: number, self: string): string {
  const age = theirs < packetVersion ? 'an earlier' : 'a later';
  return `its nodes run ${age} release of nact-groups: they have packet version ${theirs}, and ${self} has ${packetVersion}`;
}

const remedy =
  'Start this process with the release that they have. To change the release, stop all processes of the domain first';

/** Takes in a packet of another version that has come from this address. True if its sender has to get a notice. */
export function hearOtherVersion(m: Control, packet: OtherVersion, address: string, now: Millis): boolean {
  const { phase } = m;
  if (phase.kind === 'discovering' && wasFirst(m, packet, now)) {
    phase.otherVersion ??= { version: packet.version, heardAt: now };
    // no recovery round brings this node's own lineage back beside the other
    holdUntil(m, now + m.options.timeout);
    wake(m, now);
  }
  // a node that is about to be refused turns nobody away, and nor does a script, which founds no domain
  const standsBack = (phase.kind === 'discovering' && phase.otherVersion) || (isOutside(m) && m.profile.isScript);
  if (standsBack || packet.isNotice || phase.kind === 'over') return false;
  tell(m, packet, address, now);
  return !packet.isOfMember;
}

function wasFirst(m: Control, other: OtherVersion, now: Millis): boolean {
  if (other.isOfMember || !other.isNotice) return other.isOfMember;
  return other.hasWaited === hasWaited(m, now) ? other.source < m.options.incarnation : other.hasWaited;
}

/** True if this node is no newcomer any more. Its notices say so. */
export function hasWaited({ phase, options }: Control, now: Millis): boolean {
  return phase.kind !== 'discovering' || now >= phase.begunAt + options.timeout;
}

/** Logs it, but not for each packet. */
function tell(m: Control, { version, isOfMember }: OtherVersion, address: string, now: Millis): void {
  if (now < m.admission.otherVersionToldAt + restartToldEvery) return;
  m.admission.otherVersionToldAt = now;
  const mismatch = `has packet version ${version}, and this node ${packetVersion}`;
  const advice = 'install the same release of nact-groups everywhere';
  if (isOfMember)
    log(m, 'error', `another domain of this name runs at ${address}. It ${mismatch}: stop one of them, and ${advice}`);
  else log(m, 'warn', `the process at ${address} is turned away. It ${mismatch}: ${advice}`);
}

/**
 * The tick of a discovering node. Refuses it if a node of another version was there first, unless a domain of its own
 * version answers too. That gets a few heartbeats to do so.
 */
export function yieldToOtherVersion(m: Control, { otherVersion, domainHeardAt }: Discovering, now: Millis): void {
  if (otherVersion === undefined) return;
  const refusedAt = Math.max(otherVersion.heardAt, domainHeardAt) + heartbeatsHeardFor * m.options.heartbeat;
  if (now < refusedAt) wake(m, refusedAt);
  else endOrLeave(m, { kind: 'refused', why: `${versionMismatch(otherVersion.version, 'this node')}. ${remedy}` });
}
