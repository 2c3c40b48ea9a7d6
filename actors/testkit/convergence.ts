/** Checks whether all nodes of a test are at rest and agree, and says what is missing otherwise. */
import { onAllDisks } from '../../lib/durable/confirming.js';
import { gauge } from '../../lib/looking/inspect.js';
import { hasState, isJoined } from '../../lib/member/phase.js';
import type { Node } from '../../lib/node/node.js';
import { digestWith } from '../codec/digest.js';
import type { Host, Member } from '../host/host.js';

/** What is missing, in words; undefined if nothing is. This does not compare the states. */
export function missing(hosts: readonly Host[]): string | undefined {
  const ids = hosts.map(({ life }) => life.id);
  for (const host of hosts) {
    const { life, phase, inbox } = host;
    if (phase !== 'running' || !life.core || !life.domain) return `${life.id} is not in the domain`;
    if (life.core.cut.side) return `${life.id} is still at its side of a cut`;
    const { number, nodes } = life.domain;
    const inDomain = nodes.map(({ id }) => id);
    if (!isSame(inDomain, ids)) return `${life.id} has a domain of ${inDomain.join(', ')}`;
    const latest = Math.max(...hosts.map((each) => each.life.domain?.number ?? 0));
    if (number !== latest) return `${life.id} is in state ${number} of the domain, others in ${latest}`;
    for (const member of host.members.values()) {
      const what = missingMember(member, hosts) ?? undelivered(life.core, member.group) ?? unwritten(life.core, member);
      if (what !== undefined) return `${life.id} in '${member.group}': ${what}`;
    }
    const held = Object.entries(gauge(life.core)).find(([, count]) => count > 0);
    if (held) return `${life.id} holds ${held[1]} (${held[0]})`;
    if (inbox.length > 0) return `${life.id} has unprocessed events`;
    const asked = life.requests.open.size;
    if (asked > 0) return `${life.id} waits for answers to ${asked} asks or requests`;
  }
  return letterUnderWay(hosts);
}

/** A message from one node to another that was not delivered yet. */
function letterUnderWay(hosts: readonly Host[]): string | undefined {
  const links = (host: Host) => [...(host.life.core?.links.values() ?? [])];
  for (const host of hosts) {
    for (const { peer, letters } of links(host)) {
      const other = hosts.find(({ life }) => life.id === peer);
      if (!other) continue;
      const read = links(other).find((back) => back.peer === host.life.id)?.letters.read ?? 0;
      if (read < letters.sent) return `${letters.sent - read} messages from ${host.life.id} to ${peer} are under way`;
    }
  }
  return undefined;
}

function missingMember(member: Member, hosts: readonly Host[]) {
  const { phase, stream, group, mailbox, batch, outbox } = member;
  if (!isJoined(member)) return `the member is ${phase.kind}`;
  if (stream.status !== 'active') return `${stream.status}: ${stream.why}`;
  if (!hasState(member)) return 'it has no state yet';
  const members = stream.view?.members.map(({ id }) => id) ?? [];
  const wanted = hosts.filter((host) => host.members.has(group)).map(({ life }) => life.id);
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
function unwritten({ groups }: Node, { group, host }: Member): string | undefined {
  const { keeping, position = 0 } = groups.get(group) ?? {};
  if (!keeping) return undefined;
  if (onAllDisks(keeping) < position) return `position ${position} is not on all disks`;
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
