/** What a node passes to its next incarnation: its votes, and the positions of the copies that its actors keep. */
import type { Deliveries } from '../events.js';
import { timeOriginOf } from '../group/clock.js';
import { deliverRest } from '../group/delivery.js';
import { pass } from '../group/output.js';
import { bootstrapperOf } from '../membership/domain-ids.js';
import { keepNotice, noticeIn, readNotice } from '../membership/notices.js';
import { formerIncarnationOf } from '../membership/restart/votes.js';
import { holdersOf, isVolatile, keepsRoster } from '../membership/roster.js';
import { isSuccessor } from '../membership/fates.js';
import type { Config } from '../membership/configuration.js';
import { noteServed, servedNumbers } from '../requests/sessions.js';
import type { Group, HeldItem, ViewState } from '../state/group.js';
import type { Node } from '../state/node.js';
import type { FormerNode } from '../state/options.js';
import { createDigest } from '../wire/digest.js';
import { singlesOf } from '../multicasts/deliveries.js';

/** What an ended incarnation passes on. The copies of a displaced lineage rank below all others. */
export function formerNodeOf({ membership, copies }: Node, isDisplaced: boolean): FormerNode {
  const kept = [...copies].map(
    ([group, copy]) => [group, isDisplaced ? { ...copy, bootstrapper: 0, heir: undefined } : copy] as const,
  );
  return { ...formerIncarnationOf(membership), copies: new Map(kept) };
}

/** Notes the copy that a member keeps as its node's incarnation ends, and gives the actor the rest of it. */
export function keepCopy(node: Node, group: Group): void {
  const { current, replica, leaving, settings } = group;
  if (!node.domain || !current || replica.kind !== 'present' || leaving !== 'no') return;
  if (!isVolatile(settings)) return;
  const deliveries = current.isQuiet ? [] : restOf(node, group, current);
  for (const item of deliveries) if (item.request) noteServed(group, item.request, 1);
  if (deliveries.length > 0) pass(node, group, { kind: 'rest', deliveries });
  const { id, number } = node.domain;
  const copy = {
    bootstrapper: bootstrapperOf(id),
    last: number,
    position: group.position,
    served: servedNumbers(group),
    owner: { incarnation: node.options.incarnation, group: group.id },
    isOutdated: wentOnWithout(node, node.domain, group),
  };
  node.copies.set(group.name, { ...copy, timeOrigin: timeOriginOf(group), isWritten: node.membership.isWritten });
}

/** D24: true if a notice of exclusion shows that the group may have confirmed writes without this member. */
function wentOnWithout({ membership }: Node, config: Config, { id, name, waitsForHolders }: Group): boolean {
  const notice = noticeIn(membership, config);
  if (notice === null) return false;
  // the notice leaves out a group if the proposer could not tell that another member has the state
  const hadOthers = (config.groups.get(name)?.members.length ?? 0) > 1;
  return notice.groups.includes(id) || (membership.notices.isAlone && (hadOthers || !waitsForHolders));
}

/** Takes in a notice of exclusion. The news of the exclusion may have overtaken it, so copies may exist already. */
export function takeLetter({ membership, copies, options }: Node, bytes: Uint8Array): void {
  const notice = readNotice(bytes);
  if (notice === null) return;
  if (notice.incarnation === options.incarnation) keepNotice(membership, notice);
  const groups = new Set<number>(notice.groups);
  for (const [name, copy] of copies) {
    const isMeant = copy.owner.incarnation === notice.incarnation && copy.last <= notice.number;
    if (isMeant && groups.has(copy.owner.group)) copies.set(name, { ...copy, isOutdated: true });
  }
}

/** What the member would deliver as the last one of its view. It is held back as at a joiner, so nobody sees it. */
function restOf(node: Node, group: Group, current: ViewState): readonly Deliveries[] {
  const { replica } = group;
  const effects = node.effects.length;
  const held: HeldItem[] = [];
  const token = { view: current.view.id, joiner: node.self, donor: node.self };
  group.replica = { kind: 'transferring', token, held, heldBytes: 0, taken: 0, told: 0, digest: createDigest() };
  // the group may lack these multicasts, so they must confirm no request of this node (rule R1)
  const requests = [...node.asks.open];
  node.asks.open.clear();
  deliverRest(node, group, current, current.view);
  for (const [number, request] of requests) node.asks.open.set(number, request);
  group.replica = replica;
  node.effects.length = effects;
  return held.filter((item) => item.kind === 'deliveries').flatMap((item) => (item.request ? singlesOf(item) : item));
}

/**
 * In the first configuration of an incarnation: judges the copies by what the domain remembers. One from a lineage that
 * the domain does not continue ranks last. The domain's groups may lack its writes, and those of a node that it has
 * released (H2).
 */
export function judgeCopies(node: Node, config: Config): void {
  if (!keepsRoster(config)) return;
  const holders = holdersOf(config);
  const isAwaited = holders.some((holder) => isSuccessor(node.membership, holder));
  const bootstrappers = [bootstrapperOf(config.id), ...holders.map(({ bootstrapper }) => bootstrapper)];
  for (const [group, copy] of node.copies) {
    const isForeign = !bootstrappers.includes(copy.bootstrapper);
    // the domain forgets an earlier lineage with its last holder, which may be an earlier incarnation of this process
    const isContinued = !isForeign || (copy.heir !== undefined && bootstrappers.includes(copy.heir));
    const demoted = { bootstrapper: 0, last: copy.isWritten ? copy.last : 0, heir: undefined };
    node.copies.set(group, { ...copy, ...(isContinued ? { heir: bootstrapperOf(config.id) } : demoted) });
    node.areCopiesGivenUp ||= copy.isWritten && (isForeign || !isAwaited);
  }
}

/** Forgets a copy once its member has a state again, or has left. */
export function forgetCopy({ copies }: Node, { name, ended, status, replica }: Group): void {
  if (ended ? status !== 'excluded' : replica.kind === 'present') copies.delete(name);
}
