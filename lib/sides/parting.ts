/**
 * How a node gets into a side: it parts from a state together with others, or it looks for a side that is there.
 *
 * Parting needs no agreement. A side's first state follows from the state before and the list of its nodes, and a node
 * parts from each state at most once (X1). A node of the list that goes another way is silent in this side, as if it had
 * crashed. So the states form a tree, and along each path the groups see nothing but ordinary view changes.
 */
import { must } from '../assert.js';
import type { DomainId } from '../ids.js';
import { domainTag, sideId, sidesName } from '../membership/domain-ids.js';
import { rulesOf } from '../membership/options.js';
import { enter } from '../membership/learning.js';
import { isDivisible } from '../wire/capabilities.js';
import type { DomainState, GroupState } from '../membership/state.js';
import { createNode } from '../node/node.js';
import { carryOut } from '../node/outputs.js';
import type { Side } from '../state/cut.js';
import { log, trace } from '../state/node.js';
import type { Node } from '../state/node.js';
import type { Parting } from '../wire/side-messages.js';
import { beginClosing } from './closing.js';
import { moveGroups, noteParted } from './moving.js';
import { tellSide } from './telling.js';

/** True unless this node has parted from the present state of the core before. */
export function mayPart({ cut }: Node, { domain, out }: Node): boolean {
  return domain !== null && domain.number > (cut.parted.get(out.founding) ?? 0);
}

/** Goes on with the nodes of these ranks in the state of `from`. `isLast`: the side ends at once, without a new view. */
export function part(node: Node, from: Node, ranks: readonly number[], isLast: boolean): void {
  const before = must(from.domain, 'a state to part from');
  const id = sideId(`${before.id} ${before.number} ${ranks.join(' ')} ${isLast}`);
  const parting: Parting = { kind: 'part', from: domainTag(before.id), number: before.number, ranks, isLast };
  const side = openSide(node, id, parting, false);
  const { core } = side;
  const state = { ...firstState(before, parting), id, rules: rulesOf(core.membership) };
  trace(core, { e: 'part', from: before.id, k: before.number });
  noteParted(node, from);
  moveGroups(from, core);
  enter(core.membership, state, [], node.now, core.outputs);
  // these nodes make the state themselves, so nobody sends it to them
  for (const peer of core.membership.peers.values()) Object.assign(peer, { tag: domainTag(id), number: state.number });
  carryOut(core);
  const nodes = state.nodes.map(({ name }) => name).join(' ');
  if (isLast) beginClosing(side, 'it has met a stronger side');
  else log(core, 'warn', "groups with whenCut: 'both' go on without a quorum", { nodes });
}

/** What is left of a state at one side: its nodes, and their members of divisible groups. */
function firstState(before: DomainState, { ranks, isLast }: Parting): DomainState {
  const number = before.number + 1;
  const nodes = before.nodes.filter((_, rank) => ranks.includes(rank));
  const ids = new Set(nodes.map(({ id }) => id));
  const groups = new Map<string, GroupState>();
  for (const group of before.groups.values()) {
    const members = isDivisible(group.settings) ? group.members.filter(({ node }) => ids.has(node)) : [];
    const isSame = isLast && members.length === group.members.length;
    if (members.length > 0) groups.set(group.name, isSame ? group : { ...group, members, view: number });
  }
  return { ...before, number, nodes, groups, roster: undefined };
}

/** Looks for a side, for members that are in no view. `founds`: founds one at once. */
export function seekSide(node: Node, from: Node, founds: boolean): void {
  const { core } = openSide(node, sideId(`${node.self} ${node.cut.cores}`), null, founds);
  moveGroups(from, core);
  // the decrees of another founding say nothing about this one
  const { wanted } = core.membership.wishes;
  for (const [name, want] of wanted) wanted.set(name, { ...want, after: 0 });
}

function openSide(node: Node, founding: DomainId, parting: Parting | null, founds: boolean): Side<Node> {
  const { options, cut, now, wall } = node;
  cut.cores += 1;
  const rules = { quorum: 'majority', minimumNodes: 1, minimumWeight: 0, weight: 1 } as const;
  const search = {
    founding,
    founds,
    former: undefined,
    stays: new Map(cut.parted),
    discoveryMax: options.discovery,
    seed: options.seed + cut.cores,
  };
  const fresh = createNode({ ...options, ...rules, ...search, domain: sidesName(options.domain), wall }, now);
  // the groups bring frames along that lie in the node's arena
  const core: Node = { ...fresh, arena: node.arena, effects: [] };
  core.membership.complete = true;
  if (node.leavingDomain !== 'no') core.leavingDomain = 'groups';
  cut.lackingSince = null;
  cut.side = { core, since: now, parting, tellAt: now, closing: null };
  return cut.side;
}

/** Tells of the side's beginning, as long as one of its nodes has not been heard in it. */
export function repeatParting({ core, parting }: Side<Node>): void {
  const { peers } = core.membership;
  const isAwaited = core.domain?.nodes.some(({ incarnation }) => peers.get(incarnation)?.heardAt === -Infinity);
  if (parting && isAwaited) tellSide(core, parting);
}
