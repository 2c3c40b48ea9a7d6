/** A group's time between its messages, by which `ctx.time` will go on. */
import { leadOf } from '../../../lib/group/clock.js';
import { coreOf } from '../../../lib/state/node.js';
import { followClock } from '../../host/clock.js';
import type { LocalMember } from '../../host/host.js';

/** How far the group's time is ahead of this node's clock. */
export function leadOfMember({ host, group }: LocalMember): number {
  followClock(host);
  const core = host.incarnation.core && coreOf(host.incarnation.core, group);
  const found = core?.groups.get(group);
  return core && found ? leadOf(core, found) : 0;
}

/** The time that a multicast of this member would get now. */
export function groupTimeOf(member: LocalMember): number {
  const lead = leadOfMember(member);
  return Math.max(member.membership.time, member.host.runtime.wall() + lead);
}
