/**
 * Tells why a group's `ctx.send` messages cannot be transmitted to a target: the target has no member, or they must
 * follow the sends of an *ancestor*, a group from which this one has split off.
 */
import type { Config } from '../../../../lib/membership/configuration.js';
import { groupHolding, type Whereabouts } from '../../host/node-parts/shard-route.js';
import type { Replica } from '../../host/replica/replica.js';

/** What a host knows of its domain's groups. */
interface KnownGroups extends Whereabouts {
  readonly domain: { readonly value: Config | undefined };
  readonly options: { readonly domain: string };
}

/** A member, as the source of sends. */
interface Source {
  readonly host: KnownGroups;
  readonly replica: Pick<Replica, 'systemState' | 'composing'>;
}

/** The group to which this node transmits the sends for an address now (rule M13). */
export function holderOf(host: Whereabouts, address: string): string {
  return groupHolding(host, address) ?? address;
}

/** True if no group with a member holds an address, and no split is about to make one. */
export function isAbsent(host: KnownGroups, address: string): boolean {
  const members = host.domain.value?.groups.get(holderOf(host, address))?.members.length ?? 0;
  return members === 0 && host.shards.routes.get(address)?.isSplittingOff() !== true;
}

/** The ancestors whose earlier sends to a target may be unconfirmed (rule M14). */
function ancestorsBefore({ replica }: Source, target: string): string[] {
  const precedents = replica.systemState?.precedents.get(target) ?? [];
  return precedents.filter((each) => !replica.composing.relay?.cleared.has(each)).map(([, source]) => source);
}

/** Why sends cannot go to a target until somebody starts a process or gives a group up; undefined if they can. */
export function absenceOf(member: Source, target: string): string | undefined {
  const { host } = member;
  if (isAbsent(host, target)) return `no node of domain '${host.options.domain}' has a member of it`;
  const lost = ancestorsBefore(member, target).find(
    (each) => isAbsent(host, each) || host.shards.routes.get(each)?.refusal(),
  );
  return lost && `${behind(lost)}, and that group is lost: start one of its holders, or give it up`;
}

/** Why sends cannot go to a target now; undefined if they can. */
export function obstacleBefore(member: Source, target: string): string | undefined {
  const [ancestor] = ancestorsBefore(member, target);
  return absenceOf(member, target) ?? (ancestor && behind(ancestor));
}

function behind(ancestor: string): string {
  return `they follow the sends that '${ancestor}' made before it split`;
}
