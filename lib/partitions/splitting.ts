/**
 * How a node gets into a component: it splits off from a configuration together with others, or it looks for a
 * component that is there.
 *
 * Splitting off needs no agreement. A component's first configuration follows from the configuration before and the
 * list of its nodes, and a node splits off from each configuration at most once (X1). A node of the list that goes
 * another way is silent in this component, as if it had crashed. So the configurations form a tree, and along each path
 * the groups see nothing but ordinary view changes.
 */
import { must } from '../assert.js';
import type { DomainId } from '../ids.js';
import { domainTag, componentId, componentsName } from '../membership/domain-ids.js';
import { rulesOf } from '../membership/options.js';
import { enter } from '../membership/learning.js';
import { isPartitionable } from '../membership/group-modes.js';
import type { Config, GroupState } from '../membership/configuration.js';
import { createNode } from '../node/node.js';
import { carryOut } from '../node/outputs.js';
import { failSentRequests } from '../requests/answers.js';
import type { Component } from '../state/partition.js';
import { log, type Node, trace } from '../state/node.js';
import type { Split } from '../wire/component-messages.js';
import { beginClosing } from './closing.js';
import { followsGroups, moveGroups, noteSplitOff } from './moving.js';
import { tellComponent } from './announcements.js';

/** True unless this node has split off from the present configuration of the core before. */
export function maySplitOff({ partition }: Node, { domain, out }: Node): boolean {
  return domain !== null && domain.number > (partition.splitOff.get(out.lineage) ?? 0);
}

/** Splits off from `from` with the nodes of these ranks. `isLast`: the component ends at once, without a new view. */
export function splitOff(node: Node, from: Node, ranks: readonly number[], isLast: boolean): void {
  const before = must(from.domain, 'a state to part from');
  const id = componentId(`${before.id} ${before.number} ${ranks.join(' ')} ${isLast}`);
  const split: Split = { kind: 'part', from: domainTag(before.id), number: before.number, ranks, isLast };
  const component = openComponent(node, id, split, false);
  const { core } = component;
  const state = { ...firstConfig(before, split), id, rules: rulesOf(core.membership) };
  trace(core, { e: 'part', from: before.id, k: before.number });
  noteSplitOff(node, from);
  moveGroups(from, core);
  enter(core.membership, state, [], node.now);
  // these nodes make the configuration themselves, so nobody sends it to them
  for (const peer of core.membership.peers.values()) Object.assign(peer, { tag: domainTag(id), number: state.number });
  carryOut(core);
  const nodes = state.nodes.map(({ name }) => name).join(' ');
  if (isLast) beginClosing(component, 'it has met a stronger side');
  else log(core, 'warn', "groups with whenCut: 'both' go on without a quorum: repair the network", { nodes });
}

/** What is left of a configuration in one component: its nodes, and their members of partitionable groups. */
function firstConfig(before: Config, { ranks, isLast }: Split): Config {
  const number = before.number + 1;
  const nodes = before.nodes.filter((_, rank) => ranks.includes(rank));
  const ids = new Set(nodes.map(({ id }) => id));
  const groups = new Map<string, GroupState>();
  for (const group of before.groups.values()) {
    const members = isPartitionable(group.settings) ? group.members.filter(({ node }) => ids.has(node)) : [];
    const isSame = isLast && members.length === group.members.length;
    if (members.length > 0) groups.set(group.name, isSame ? group : { ...group, members, view: number });
  }
  return { ...before, number, nodes, groups, roster: undefined };
}

/** Looks for a component, for members that are in no view. With `bootstraps`, it bootstraps one at once. */
export function findComponent(node: Node, from: Node, bootstraps: boolean): void {
  const { core } = openComponent(node, componentId(`${node.self} ${node.partition.cores}`), null, bootstraps);
  failSentRequests(from, (ask) => followsGroups(from, ask));
  moveGroups(from, core);
  // the configuration changes of another lineage say nothing about this one
  const { wanted } = core.membership.pendingChanges;
  for (const [name, want] of wanted) wanted.set(name, { ...want, after: 0 });
}

function openComponent(node: Node, lineage: DomainId, split: Split | null, bootstraps: boolean): Component<Node> {
  const { options, partition, now, wall } = node;
  partition.cores += 1;
  const rules = { quorum: 'majority', weight: 1 } as const;
  const search = {
    lineage,
    bootstraps,
    former: undefined,
    memberships: new Map(partition.splitOff),
    discoveryMax: options.discovery,
    seed: options.seed + partition.cores,
  };
  const fresh = createNode({ ...options, ...rules, ...search, domain: componentsName(options.domain), wall }, now);
  // the groups bring frames along that lie in the node's arena
  const core: Node = { ...fresh, arena: node.arena, effects: [] };
  core.membership.complete = true;
  if (node.leavingDomain !== 'no') core.leavingDomain = 'groups';
  partition.lackingSince = null;
  partition.component = { core, since: now, split, tellAt: now, closing: null };
  return partition.component;
}

/** Repeats the announcement of the split, as long as one of its nodes has not been heard in it. */
export function repeatSplit({ core, split }: Component<Node>): void {
  const { peers } = core.membership;
  const isAwaited = core.domain?.nodes.some(({ incarnation }) => peers.get(incarnation)?.heardAt === -Infinity);
  if (split && isAwaited) tellComponent(core, split);
}
