/** Reads the group's clock, the source of `ctx.time`, between two messages. */
import { clockOffsetIn } from '../../host/clock.js';
import type { LocalMember } from '../../host/local-member.js';

/** The time that a multicast of this member would get now. */
export function groupTimeOf(member: LocalMember): number {
  const clockOffset = clockOffsetIn(member.host, member.group);
  return Math.max(member.replica.time, member.host.runtime.wall() + clockOffset);
}
