/**
 * A node whose *divisible* groups (`whenCut: 'both'`) go on when it is cut off. It is stepped like the node below it.
 *
 * A node without a quorum keeps its core, which waits as ever, so nothing changes for the other groups. It moves its
 * divisible groups into a second core. The second cores of nodes that hear each other form a *side*: a domain of its
 * own, with decrees, flushes and joiners. When the side ends, its members join their groups anew, and their actors
 * bring their states along (`actors/member/merging/`).
 */
import type { Effect, NodeEvent } from '../events.js';
import type { Millis } from '../ids.js';
import { isDivisible } from '../wire/capabilities.js';
import { nextTick as coreDue, ready as readyCore, step as stepCore, turnAway as isNotForCore } from '../node/node.js';
import type { Side } from '../state/cut.js';
import type { Node } from '../state/node.js';
import { whose } from '../wire/packet.js';
import { steer } from './course.js';
import { takeEffects } from './effects.js';
import { gatherRequests } from './moving.js';
import { receiveOfSide } from './packets.js';

/** True if bytes are a packet neither of this domain nor of one of its sides. The node need not be stepped for them. */
export function turnAway(node: Node, bytes: Uint8Array): boolean {
  return whose(bytes, node.cut.tag) !== 'ours' && isNotForCore(node, bytes);
}

/** Takes in one event, at the core that it is for. */
export function step(node: Node, event: NodeEvent, now: Millis): void {
  const { side, tag } = node.cut;
  if ((event.kind === 'datagram' || event.kind === 'stream') && whose(event.bytes, tag) === 'ours')
    receiveOfSide(node, event, now);
  else if (side === null) stepCore(node, event, now);
  else if (event.kind === 'request') stepCore(gatherRequests(node, side, event.group), event, now);
  else if ('group' in event) stepCore(isForSide(side, event) ? side.core : node, event, now);
  else {
    stepCore(node, event, now);
    // the nodes of a side that ends go one by one, and nobody is suspected for that
    if (event.kind === 'tick' && side.closing) stepCore(side.core, { kind: 'tick', behind: true }, now);
    else if (forBoth.has(event.kind)) stepCore(side.core, event, now);
  }
}

const forBoth = new Set<NodeEvent['kind']>([
  'tick',
  'clock',
  'stream-down',
  'arriving',
  'probed',
  'datagram-too-large',
  'leave-domain',
]);

function isForSide({ core }: Side<Node>, event: Extract<NodeEvent, { group: string }>): boolean {
  if (event.kind === 'join-group') return isDivisible(event.settings);
  return core.groups.has(event.group);
}

/** Ends a batch of steps. Returns what the runner has to do, in order. */
export function ready(node: Node, now: Millis): readonly Effect[] {
  const { cut } = node;
  cut.due = Infinity;
  const own = readyCore(node, now);
  const { phase, complete } = node.membership;
  if (cut.side === null && cut.invitation === null && node.quorate && complete && phase.kind === 'member') {
    cut.lackingSince = null;
    return own;
  }
  const effects: Effect[] = [];
  takeEffects(node, node, own, effects);
  // groups move only between batches, when they have no work left
  const before = cut.side?.core;
  if (before) takeEffects(node, before, readyCore(before, now), effects);
  if (steer(node)) {
    for (const core of new Set([node, before, cut.side?.core]))
      if (core) takeEffects(node, core, readyCore(core, now), effects);
  }
  if (cut.end === null || cut.side !== null) return effects;
  if (now < cut.endAt) cut.due = cut.endAt;
  else {
    effects.push(cut.end);
    cut.end = null;
  }
  return effects;
}

/** When the next `tick` is due. */
export function nextTick(node: Node): Millis {
  const { side, due, end } = node.cut;
  // a core whose life is over sets no new times, so its last one would be due for ever
  return Math.min(end ? Infinity : coreDue(node), due, side ? coreDue(side.core) : Infinity);
}
