/**
 * A node whose *partitionable* groups (`whenCut: 'both'`) go on when it is cut off. It wraps the core (`node/node.ts`),
 * and has the same `step`, `ready` and `nextTick`.
 *
 * A node without a quorum keeps its core, which waits as ever, so nothing changes for the other groups. It moves its
 * partitionable groups into a second core. The second cores of nodes that hear each other form a *component*: a domain
 * of its own, with configuration changes, flushes and joiners. When the component ends, its members join their groups
 * anew, and their actors bring their states along (`actors/groups/member/merging/`).
 */
import type { Effect, NodeEvent } from '../events.js';
import type { Millis } from '../ids.js';
import { isPartitionable } from '../membership/group-modes.js';
import { nextTick as coreDue, ready as readyCore, step as stepCore, turnAway as isNotForCore } from '../node/node.js';
import type { Component } from '../state/partition.js';
import type { Node } from '../state/node.js';
import { whose } from '../wire/packet.js';
import { steer } from './lifecycle.js';
import { gatherRequests } from './moving.js';
import { receiveOfComponent } from './packets.js';

/** True if bytes are no packet of this domain or of its components. The node need not be stepped for them. */
export function turnAway(node: Node, bytes: Uint8Array): boolean {
  return whose(bytes, node.partition.tag) !== 'ours' && isNotForCore(node, bytes);
}

/** Takes in one event, at the core that it is for. */
export function step(node: Node, event: NodeEvent, now: Millis): void {
  const { component, tag } = node.partition;
  if ((event.kind === 'datagram' || event.kind === 'stream') && whose(event.bytes, tag) === 'ours')
    receiveOfComponent(node, event, now);
  else if (component === null) stepCore(node, event, now);
  else if (event.kind === 'request') stepCore(gatherRequests(node, component, event.group), event, now);
  else if ('group' in event) stepCore(isForComponent(component, event) ? component.core : node, event, now);
  else {
    stepCore(node, event, now);
    // the nodes of a component that ends go one by one, and nobody is suspected for that
    if (event.kind === 'tick' && component.closing) stepCore(component.core, { kind: 'tick', behind: true }, now);
    else if (forBoth.has(event.kind)) stepCore(component.core, event, now);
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

function isForComponent({ core }: Component<Node>, event: Extract<NodeEvent, { group: string }>): boolean {
  if (event.kind === 'join-group') return isPartitionable(event.settings);
  return core.groups.has(event.group);
}

/** Ends a batch of steps. Returns what the host has to do, in order. */
export function ready(node: Node, now: Millis): readonly Effect[] {
  const { partition } = node;
  partition.due = Infinity;
  const own = readyCore(node, now);
  const { phase, complete } = node.membership;
  if (
    partition.component === null &&
    partition.invitation === null &&
    node.quorate &&
    complete &&
    phase.kind === 'member'
  ) {
    partition.lackingSince = null;
    return own;
  }
  const effects: Effect[] = [];
  takeEffects(node, node, own, effects);
  // groups move only between batches, when they have no work left
  const before = partition.component?.core;
  if (before) takeEffects(node, before, readyCore(before, now), effects);
  if (steer(node)) {
    for (const core of new Set([node, before, partition.component?.core]))
      if (core) takeEffects(node, core, readyCore(core, now), effects);
  }
  if (partition.end === null || partition.component !== null) return effects;
  if (now < partition.endAt) partition.due = partition.endAt;
  else {
    effects.push(partition.end);
    partition.end = null;
  }
  return effects;
}

/** What a component says of itself as a domain. The host knows only the real one. */
const inward = new Set<Effect['kind']>(['domain', 'joined', 'tether', 'look', 'restart', 'left']);

/** Adds the effects of one core to the node's. Holds back the end of the node's incarnation, which comes last (X6). */
function takeEffects(node: Node, core: Node, effects: readonly Effect[], all: Effect[]): void {
  for (const effect of effects) {
    if (core !== node) {
      if (!inward.has(effect.kind)) all.push(marked(core, effect));
    } else if (effect.kind === 'restart' || effect.kind === 'left') node.partition.end = effect;
    // the host writes votes before it does anything else
    else if (effect.kind === 'votes') all.splice(0, all[0]?.kind === 'votes' ? 1 : 0, effect);
    else all.push(effect);
  }
}

/** Says in log lines and in the trace which component they are about. */
function marked({ domain }: Node, effect: Effect): Effect {
  const component = domain?.id ?? '';
  if (effect.kind === 'trace') return { ...effect, record: { ...effect.record, side: component } };
  if (effect.kind !== 'log') return effect;
  return {
    ...effect,
    message: `at this side of the cut: ${effect.message}`,
    fields: { ...effect.fields, ...(component && { side: component }) },
  };
}

/** When the next `tick` is due. */
export function nextTick(node: Node): Millis {
  const { component, due, end } = node.partition;
  // a core whose incarnation is over sets no new times, so its last one would be due for ever
  return Math.min(end ? Infinity : coreDue(node), due, component ? coreDue(component.core) : Infinity);
}
