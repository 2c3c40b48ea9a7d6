/**
 * Applying a configuration change. The functions are pure, so nodes that apply the same changes hold the same
 * configurations, and derive the same views.
 *
 * A single change that is impossible has no effect, such as the join of a node that is in, or the leave of a node that
 * is out. The proposer may have got the same request twice.
 */
import { assert, assertNever } from '../assert.js';
import { nodeId, type ConfigNumber, type NodeId, type ViewId } from '../ids.js';
import { creationsPerProposalMax, groupIdsPerConfig, groupsMax, joinsPerProposalMax, nodesMax } from '../limits.js';
import { asHolder, holdersOf, keepsRoster, rosterAfter } from './roster.js';
import { directoriesIn, hasFolder, membershipIn, profileOf, sameSettings } from './configuration.js';
import type { Change, ConfigChange, Config, GroupState, Holder, LeaveCause, NodeInfo } from './configuration.js';
import { turnsAfter } from './sequencers.js';

/** The next configuration, while single changes are applied to it. */
export class Draft {
  readonly number: ConfigNumber;
  /** Views are numbered by the configuration changes that make them. */
  readonly view: ViewId;
  nodes: NodeInfo[];
  readonly groups: Map<string, GroupState>;
  /** Null if the domain keeps no roster. */
  holders: readonly Holder[] | null;
  /** The seats that the joiners take first. */
  readonly inherited = new Set<NodeId>();
  isFounded: boolean;
  joins = 0;
  creations = 0;

  /** A draft of the configuration that follows this one. */
  constructor(readonly config: Config) {
    this.number = config.number + 1;
    this.view = config.number + 1;
    this.nodes = [...config.nodes];
    this.groups = new Map(config.groups);
    this.isFounded = config.isFounded === true;
    this.holders = keepsRoster(config) ? holdersOf(config) : null;
  }
}

/** The configuration after a configuration change. */
export function applyConfigChange(config: Config, configChange: ConfigChange): Config {
  assert(configChange.number === config.number + 1, 'decrees are applied in order, none skipped');
  const draft = new Draft(config);
  for (const change of configChange.changes) applyChange(draft, change);
  assert(draft.nodes.length > 0, 'a domain is never empty');
  const { nodes, groups, isFounded } = draft;
  const { id, rules } = config;
  const next = { id, number: configChange.number, rules, nodes, groups };
  const roster = rosterAfter(config, nodes, draft.holders ?? [], draft.inherited);
  const turns = turnsAfter(config, groups);
  const lastDirectory = nodes.some(hasFolder) ? undefined : directoriesIn(config)[0];
  return {
    ...next,
    ...(roster && { roster }),
    ...(isFounded && { isFounded }),
    ...(lastDirectory && { lastDirectory }),
    ...(turns && { turns }),
  };
}

/** Applies one change; false if it changes nothing. */
export function applyChange(draft: Draft, change: Change): boolean {
  switch (change.kind) {
    case 'join':
      return admit(draft, change);
    case 'leave':
      return remove(draft, change.node);
    case 'exclude':
      return exclude(draft, change.node);
    case 'group-join':
      return enter(draft, change);
    case 'group-leave':
      return withdraw(draft, change.group, change.node);
    case 'group-barrier':
      return renew(draft, change);
    case 'found':
      return found(draft);
    case 'seat':
      return nameSeat(draft, change.node);
    default:
      return assertNever(change);
  }
}

/**
 * Lets a node in. A name, an address and an incarnation belong to one node at a time; otherwise nobody could tell the
 * nodes' replies apart.
 */
function admit(draft: Draft, change: Change & { kind: 'join' }): boolean {
  const { name, incarnation, address } = change;
  if (draft.nodes.length >= nodesMax || draft.joins >= joinsPerProposalMax) return false;
  const taken = (node: NodeInfo) => node.name === name || node.address === address || node.incarnation === incarnation;
  if (draft.nodes.some(taken)) return false;
  draft.nodes.push({ id: nodeId(name, incarnation), ...profileOf(change), joined: draft.number });
  draft.joins += 1;
  return true;
}

/** Q13: lets the lineage have groups. */
function found(draft: Draft): boolean {
  if (draft.isFounded) return false;
  draft.isFounded = true;
  return true;
}

/** Q9: names a seat that a joiner inherits. */
function nameSeat({ nodes, inherited }: Draft, id: NodeId): boolean {
  if (inherited.has(id) || nodes.some((node) => node.id === id)) return false;
  inherited.add(id);
  return true;
}

/** Excludes a node, which may become a holder (`roster.ts`). Excluding a holder releases it. */
function exclude(draft: Draft, id: NodeId): boolean {
  const { holders } = draft;
  if (holders === null) return remove(draft, id);
  const node = draft.nodes.find((one) => one.id === id);
  if (node === undefined) {
    draft.holders = holders.filter((holder) => holder.id !== id);
    return draft.holders.length < holders.length;
  }
  draft.holders = [...holders, ...asHolder(node, draft.config, draft.groups)];
  return remove(draft, id);
}

function remove(draft: Draft, id: NodeId): boolean {
  const staying = draft.nodes.filter((node) => node.id !== id);
  if (staying.length === draft.nodes.length) return false;
  draft.nodes = staying;
  for (const name of [...draft.groups.keys()]) withdraw(draft, name, id);
  return true;
}

function enter(draft: Draft, { group: name, node: id, settings }: Change & { kind: 'group-join' }): boolean {
  const info = draft.nodes.find((node) => node.id === id);
  if (info === undefined) return false;
  const member = { node: info.id, joined: draft.number };
  const group = draft.groups.get(name);
  if (group === undefined) {
    if (draft.creations >= creationsPerProposalMax || draft.groups.size >= groupsMax) return false;
    const groupId = draft.number * groupIdsPerConfig + draft.creations;
    draft.creations += 1;
    draft.groups.set(name, { id: groupId, name, settings, view: draft.view, members: [member] });
    return true;
  }
  if (!sameSettings(group.settings, settings) || membershipIn(group, id)) return false;
  const agreed = settings.hasCoordinator ? settings : group.settings;
  draft.groups.set(name, { ...group, settings: agreed, view: draft.view, members: group.members.concat(member) });
  return true;
}

/**
 * Takes a member out of a group. A group without members is gone. A later group of the same name is another one, with
 * an id of its own.
 */
function withdraw(draft: Draft, name: string, id: NodeId): boolean {
  const group = draft.groups.get(name);
  if (group === undefined || !membershipIn(group, id)) return false;
  const members = group.members.filter(({ node }) => node !== id);
  if (members.length === 0) draft.groups.delete(name);
  else draft.groups.set(name, { ...group, view: draft.view, members });
  return true;
}

/**
 * Starts a new view after a barrier. One new view serves all barriers of the view before it, and so does any other
 * change of that view.
 */
function renew(draft: Draft, { group: name, node: id, view }: Change & { kind: 'group-barrier' }): boolean {
  const group = draft.groups.get(name);
  if (group?.view !== view || !group.members.some(({ node }) => node === id)) return false;
  draft.groups.set(name, { ...group, view: draft.view });
  return true;
}

/** The nodes that a configuration change removes, each with the cause. */
export function departuresIn({ changes }: Pick<ConfigChange, 'changes'>): ReadonlyMap<NodeId, LeaveCause> {
  const causes = new Map<NodeId, LeaveCause>();
  for (const change of changes) {
    if ((change.kind === 'leave' || change.kind === 'exclude') && !causes.has(change.node))
      causes.set(change.node, change.kind === 'leave' ? 'left' : change.cause);
  }
  return causes;
}

/** The groups that a configuration change may change. Null if nodes come or go by it, which may concern any group. */
export function groupsTouchedBy({ changes }: ConfigChange): ReadonlySet<string> | null {
  const names = new Set<string>();
  for (const change of changes) {
    if (!('group' in change)) return null;
    names.add(change.group);
  }
  return names;
}
