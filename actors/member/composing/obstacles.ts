/** What keeps a group's sends from leaving for a target. */
import type { Host, LocalMember } from '../../host/host.js';
import { groupHolding } from '../../host/shard-route.js';

/** The group to which this node transmits the sends for an address now (rule M13). */
export function holderOf(host: Host, address: string): string {
  return groupHolding(host, address) ?? address;
}

/** True if no group with a member holds an address, and no split is about to make one. */
export function isAbsent(host: Host, address: string): boolean {
  const members = host.domain.value?.groups.get(holderOf(host, address))?.members.length ?? 0;
  return members === 0 && host.routes.get(address)?.isSplittingOff() !== true;
}

/** The ancestors whose earlier sends to a target may be unconfirmed (rule M14). */
export function ancestorsBefore({ membership: { systemState, relay } }: LocalMember, target: string): string[] {
  const precedents = systemState?.precedents.get(target) ?? [];
  return precedents.filter((each) => !relay?.cleared.has(each)).map(([, source]) => source);
}

/** Why sends cannot go to a target until somebody starts a process or gives a group up; undefined if they can. */
export function absenceOf(member: LocalMember, target: string): string | undefined {
  const { host } = member;
  if (isAbsent(host, target)) return `no node of domain '${host.options.domain}' has a member of it`;
  const lost = ancestorsBefore(member, target).find((each) => isAbsent(host, each) || host.routes.get(each)?.refusal());
  return lost && `${behind(lost)}, and that group is lost: start one of its holders, or give it up`;
}

/** Why sends cannot go to a target now; undefined if they can. */
export function obstacleBefore(member: LocalMember, target: string): string | undefined {
  const [ancestor] = ancestorsBefore(member, target);
  return absenceOf(member, target) ?? (ancestor && behind(ancestor));
}

function behind(ancestor: string): string {
  return `they follow the sends that '${ancestor}' made before it split`;
}
