/** Decides who gets a view's packets: all nodes of the domain, or only the view's audience (A1). */
import type { Rank } from '../ids.js';
import { must } from '../assert.js';
import { type Audience, type Recipient, nobody } from '../links/audience.js';
import { type Packer, toAudience } from '../links/outbox.js';
import { doubt } from '../links/routing.js';
import type { Node } from '../state/node.js';
import type { AgreedView } from '../state/view.js';
import { tagOf } from '../wire/packet.js';

/** The packer for the other members of a view. It is valid until the next call. */
export function toMembers(node: Node, view: AgreedView): Packer {
  const audience = audienceOf(node, view);
  return audience === null ? node.out.all : toAudience(node.out, audience);
}

/** The audience of a view; null if its packets go to all nodes. */
export function audienceOf(node: Node, view: AgreedView): Audience | null {
  if (view.members.length === 1) return nobody;
  return node.routing.audiences.getOrInsertComputed(view.ranks, () => findAudience(node, view));
}

function findAudience({ domain, self, routing }: Node, { ranks }: AgreedView): Audience | null {
  const nodes = domain?.nodes ?? [];
  const members = nodes.filter(({ id }) => ranks.has(id));
  const others = members.filter(({ id }) => id !== self);
  if (others.length === 0) return nobody;
  if (members.length === nodes.length) return null;
  if (others.some(({ id }) => routing.detours.has(id))) return null;
  return {
    channel: tagOf(members.map(({ id }) => id).join()),
    recipients: others.map(({ incarnation, address }): Recipient => ({ incarnation, address })),
  };
}

/** Something between this member and another was lost or is late. If it went by unicast, checks that route (A2). */
export function doubtRoute(node: Node, view: AgreedView, rank: Rank): void {
  if (audienceOf(node, view) !== null) doubt(node.routing, must(view.members[rank], 'member').node);
}
