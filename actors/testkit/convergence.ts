/** Checks whether all nodes of a test are at rest and agree, and says what is missing otherwise. */
import { onAllDisks } from '../../lib/durable/confirming.js';
import { gauge } from '../../lib/inspection/inspect.js';
import { hasState, isJoined } from '../../lib/member/phase.js';
import type { Node } from '../../lib/node/node.js';
import { digestWith } from '../codec/digest.js';
import type { Host, LocalMember } from '../host/host.js';

/** What is missing, in words; undefined if nothing is. This does not compare the states. */
export function missing(hosts: readonly Host[]): string | undefined {
  const ids = hosts.map(({ incarnation }) => incarnation.id);
  for (const host of hosts) {
    const { incarnation, phase, inbox } = host;
    if (phase !== 'running' || !incarnation.core || !incarnation.domain)
      return `${incarnation.id} is not in the domain`;
    if (incarnation.core.partition.component) return `${incarnation.id} is still at its side of a cut`;
    const { number, nodes } = incarnation.domain;
    const inDomain = nodes.map(({ id }) => id);
    if (!isSame(inDomain, ids)) return `${incarnation.id} has a domain of ${inDomain.join(', ')}`;
    const latest = Math.max(...hosts.map((each) => each.incarnation.domain?.number ?? 0));
    if (number !== latest) return `${incarnation.id} is in state ${number} of the domain, others in ${latest}`;
    for (const member of host.members.values()) {
      const what =
        missingMember(member, hosts) ??
        undelivered(incarnation.core, member.group) ??
        unwritten(incarnation.core, member);
      if (what !== undefined) return `${incarnation.id} in '${member.group}': ${what}`;
    }
    const held = Object.entries(gauge(incarnation.core)).find(([, count]) => count > 0);
    if (held) return `${incarnation.id} holds ${held[1]} (${held[0]})`;
    if (inbox.length > 0) return `${incarnation.id} has unprocessed events`;
    const asked = incarnation.requests.open.size;
    if (asked > 0) return `${incarnation.id} waits for answers to ${asked} asks or requests`;
  }
  return p2pMessageUnderWay(hosts);
}

/** A message from one node to another that was not delivered yet. */
function p2pMessageUnderWay(hosts: readonly Host[]): string | undefined {
  const links = (host: Host) => [...(host.incarnation.core?.links.values() ?? [])];
  for (const host of hosts) {
    for (const { peer, p2pMessages } of links(host)) {
      const other = hosts.find(({ incarnation }) => incarnation.id === peer);
      if (!other) continue;
      const read = links(other).find((back) => back.peer === host.incarnation.id)?.p2pMessages.read ?? 0;
      if (read < p2pMessages.sent)
        return `${p2pMessages.sent - read} messages from ${host.incarnation.id} to ${peer} are under way`;
    }
  }
  return undefined;
}

function missingMember(member: LocalMember, hosts: readonly Host[]) {
  const { phase, stream, group, mailbox, batch, outbox } = member;
  if (!isJoined(member)) return `the member is ${phase.kind}`;
  if (stream.status !== 'active') return `${stream.status}: ${stream.why}`;
  if (!hasState(member)) return 'it has no state yet';
  const members = stream.view?.members.map(({ id }) => id) ?? [];
  const wanted = hosts.filter((host) => host.members.has(group)).map(({ incarnation }) => incarnation.id);
  if (!isSame(members, wanted)) return `its view is ${members.join(', ')}`;
  if (!mailbox.isEmpty || batch === 'running') return `its function has ${mailbox.length} items before it`;
  if (outbox.stable < outbox.last) return `${outbox.last - outbox.stable} of its multicasts are not stable`;
  return undefined;
}

/**
 * Multicasts that were received but not delivered yet. A stable multicast may be undelivered: all members receive a
 * barrier long before the view ends, but it is delivered only then.
 */
function undelivered({ groups }: Node, group: string): string | undefined {
  let waiting = 0;
  for (const { pending, heldFifo } of groups.get(group)?.current?.streams ?? [])
    waiting += pending.length + heldFifo.length;
  return waiting > 0 ? `${waiting} multicasts wait for their place in the order` : undefined;
}

/** What a durable member's disk, or that of another member, still has to do. */
function unwritten({ groups }: Node, { group, host }: LocalMember): string | undefined {
  const { durability, position = 0 } = groups.get(group) ?? {};
  if (!durability) return undefined;
  if (onAllDisks(durability) < position) return `position ${position} is not on all disks`;
  return host.disk?.journals.get(group)?.isBusy ? 'it still writes or removes a log' : undefined;
}

function isSame(some: readonly string[], others: readonly string[]): boolean {
  return some.length === others.length && some.every((one) => others.includes(one));
}

/**
 * Members that have stopped by themselves, and members that left out a message at which their function threw; with the
 * reason, by group and node.
 */
export function stopped(hosts: readonly Host[]): { group: string; node: string; why: string }[] {
  return hosts.flatMap(({ options, faults, skipped }) =>
    [...new Map([...skipped, ...faults])].map(([group, why]) => ({ group, node: options.name, why })),
  );
}

/** The first replicated group whose replicas differ, with their states by node. */
export function differing(hosts: readonly Host[]): { group: string; states: Record<string, unknown> } | undefined {
  const digests = new Map<string, string>();
  for (const host of hosts) {
    for (const { group, settings, membership } of host.members.values()) {
      if (settings.kind !== 'replicated') continue;
      const digest = digestWith(host.refs, membership.state);
      const known = digests.get(group);
      if (known === undefined) digests.set(group, digest);
      else if (known !== digest) return { group, states: statesOf(hosts, group) };
    }
  }
  return undefined;
}

function statesOf(hosts: readonly Host[], group: string): Record<string, unknown> {
  return Object.fromEntries(
    hosts.flatMap(({ options, members }) => {
      const member = members.get(group);
      return member ? [[options.name, member.membership.state]] : [];
    }),
  );
}
