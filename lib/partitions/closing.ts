/**
 * How a component ends. Its nodes stop sending and deliver what is under way, so that all end with the same states
 * (X5).
 *
 * A node that cannot wait for that delivers what it has received, as the last survivor of a view would (X4). Its state
 * may then differ from those of the others, and is merged by itself.
 */
import type { Effect } from '../events.js';
import { deliverRest } from '../group/delivery.js';
import { endGroup } from '../group/leaving.js';
import { type Incarnation, incarnationOf } from '../ids.js';
import { leaveGroup } from '../membership/membership.js';
import { keepPastInView } from '../p2p/past.js';
import { endAllAsks } from '../requests/answers.js';
import type { Closing, Component } from '../state/partition.js';
import type { Group } from '../state/group.js';
import { log, type Node } from '../state/node.js';
import { Stage } from '../wire/component-messages.js';
import { partitionableGroups, moveAsks, noteSplitOff } from './moving.js';
import { tellComponent } from './announcements.js';

/** A node waits so many timeouts for the others to end the component with it. */
const timeoutsToClose = 3;

/** Begins to end the component, unless that is under way. */
export function beginClosing(component: Component<Node>, why: string): Closing {
  const { core } = component;
  core.isHalted = true;
  component.closing ??= { why, until: core.now + timeoutsToClose * core.options.timeout, stages: new Map() };
  return component.closing;
}

/** Another node of the component ends it, and has reached this stage. */
export function hearClosing(component: Component<Node>, from: Incarnation, stage: number): void {
  const { stages } = beginClosing(component, 'another node of its side ends it');
  stages.set(from, Math.max(stage, stages.get(from) ?? 0));
}

/** Goes on to the next stage if the others allow it, and tells them. `isRepeating`: tells them in any case. */
export function continueClosing(node: Node, component: Component<Node>, closing: Closing, isRepeating: boolean): void {
  const { core } = component;
  const { incarnation, timeout } = core.options;
  const stage = core.now >= closing.until ? Stage.over : stageOf(core, closing);
  if (core.domain && (isRepeating || stage !== closing.stages.get(incarnation)))
    tellComponent(core, { kind: 'closing', stage });
  closing.stages.set(incarnation, stage);
  // the last word of a node that has gone may be lost
  if (stage === Stage.complete) closing.until = Math.min(closing.until, core.now + timeout);
  if (stage === Stage.over) endComponent(node, component, closing.why);
}

function stageOf(core: Node, { stages }: Closing): number {
  const groups = partitionableGroups(core).filter(({ id }) => id !== 0);
  const others = groups
    .flatMap(({ name }) => core.domain?.groups.get(name)?.members ?? [])
    .filter(({ node }) => node !== core.self);
  const stagesOfOthers = new Set(others.map(({ node }) => stages.get(incarnationOf(node)) ?? 0));
  const least = Math.min(Stage.over, ...stagesOfOthers);
  if (!groups.every(isDrained)) return Stage.halted;
  if (least < Stage.drained || !groups.every(hasDeliveredAll)) return Stage.drained;
  return least < Stage.complete ? Stage.complete : Stage.over;
}

function isDrained({ wedged, stableMessage, acceptedMessage, undelivered }: Group): boolean {
  return !wedged && stableMessage === acceptedMessage && undelivered === 0;
}

function hasDeliveredAll({ current }: Group): boolean {
  return current?.streams.every(({ pending }) => pending.length === 0) ?? true;
}

/** Takes this node out of its component. Requests that no member has seen go back to the node's own core. */
export function endComponent(node: Node, { core }: Component<Node>, why: string): void {
  log(core, 'info', `the side ends: ${why}`, {});
  noteSplitOff(node, core);
  endMemberships(node, core, partitionableGroups(core), why);
  moveAsks(core, node, (ask) => ask.payload !== null && !ask.mayBeIn && ask.contact === null && ask.expected === null);
  endAllAsks(core, why);
  node.partition.component = node.partition.quorateSince = null;
}

/** Ends memberships, so that their actors join anew and bring their states along. */
export function endMemberships(
  { partition, now, options }: Node,
  core: Node,
  groups: readonly Group[],
  why: string,
): void {
  for (const group of groups) {
    deliverAlone(core, group);
    keepPastInView(core, group);
    endGroup(core, group, 'excluded', why);
    // in place of the status that ends other members
    group.items = group.items.toSpliced(-1, 1, { kind: 'heal', why });
    leaveGroup(core.membership, group.name, now);
  }
  partition.lackingSince = null;
  // the actors settle their receipts before the incarnation ends
  partition.endAt = now + options.heartbeat / 10;
}

/** Delivers the rest of the view, this member's own multicasts included. */
function deliverAlone(core: Node, group: Group): void {
  const { current, acceptedMessage } = group;
  if (!current || group.replica.kind !== 'present') return;
  const from = core.effects.length;
  deliverRest(core, group, current, current.view);
  for (const effect of core.effects.splice(from)) core.effects.push(asTransitional(effect));
  group.stableMessage = acceptedMessage;
  group.items.push({ kind: 'progress', accepted: acceptedMessage, stable: acceptedMessage });
}

/** No other member has agreed to such a delivery, so the trace tells it from the others. */
function asTransitional(effect: Effect): Effect {
  if (effect.kind !== 'trace' || effect.record.e !== 'deliver') return effect;
  const { g, id, v, h, pos = 0, r } = effect.record;
  return { kind: 'trace', record: { e: 'transitional', g, id, v, h, pos, ...(r === undefined ? {} : { r }) } };
}
