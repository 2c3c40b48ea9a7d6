/**
 * The configuration, on which the nodes of a domain agree: its nodes by age, and the members of each group by age.
 *
 * All values are immutable. Change *k* turns configuration *k - 1* into configuration *k*, the same at every node. A
 * group's views follow from the changes, so the data plane never has to agree on membership, only on the flush's cut.
 */
import { nameOf, nodeId } from '../ids.js';
import type { ConfigNumber, DomainId, GroupId, Incarnation, Millis, NodeId, ViewId } from '../ids.js';
import { smallDomainMax } from '../limits.js';

/** The times of a failure detector. */
export interface Times {
  /** A living node sends a packet at least this often. */
  readonly heartbeat: Millis;
  /** A node that is silent for this long becomes a suspect. */
  readonly timeout: Millis;
}

/** A directory of the machine. */
export interface DataDirectory {
  /** The same for every path that leads to the directory, and another for a copy. */
  readonly id: string;
  /** For messages only. A long one is cut. */
  readonly path: string;
}

/** What a node says of itself when it joins. `address` is where its transport takes unicast datagrams and streams. */
export interface Profile extends Times {
  /** Unique among the living of the domain. */
  readonly name: string;
  readonly incarnation: Incarnation;
  readonly address: string;
  /** A whole number. A node of weight 0 is no voter, and such nodes do not go on by themselves (D17). */
  readonly weight: number;
  /** Identifies the node's process on its machine, so that the system can say whether it lives; '' if nothing does. */
  readonly process: string;
  /** Where others leave a notice before they exclude the node (`notices.ts`); '' without verified deaths. A secret. */
  readonly letterbox: string;
  /** The node's data directory, if all nodes are on one machine (`directories.ts`). */
  readonly dataDirectory: DataDirectory | null;
  /** What the node says of itself, for `authorize`. */
  readonly metadata: string;
  /**
   * The key by which the node agrees on secrets with the others, base64url; '' if it does not: see
   * `transport/encryption/key-agreement.ts`.
   */
  readonly publicKey: string;
  /** The number of voters that its deployment has; 0 if the node states none. */
  readonly voters: number;
  /** True if the node keeps its votes on disk. */
  readonly hasFolder: boolean;
  /** True for a script: it holds no data, and bootstraps no domain. */
  readonly isScript: boolean;
  /** True if this incarnation follows one in the same process, and so may have states in memory. */
  readonly isReturning: boolean;
}

/** A node of the domain. */
export interface NodeInfo extends Profile {
  readonly id: NodeId;
  /** The configuration change that let it in. */
  readonly joined: ConfigNumber;
}

/**
 * Delivery order of a group's multicasts, weakest first.
 *
 * @example
 * ```ts
 * const order: GroupOrder = 'causal'; // of a chat: answers after their questions, and nobody waits for the others
 * spawnMember(system, (lines: number, _line: Line) => lines + 1, 'room', { initialState: 0, order });
 * ```
 */
export type GroupOrder = 'fifo' | 'causal' | 'total';
/**
 * Delivery order of one multicast, weakest first. `barrier`: ordered against everything, views included.
 *
 * @example
 * ```ts
 * const closing: Order = 'barrier'; // the last of its view, after everything that was sent in it
 * multicast(stock, { sku: 'all', n: 0 }, { order: closing });
 * ```
 */
export type Order = GroupOrder | 'barrier';

/** What all members of a group must have in common. The configuration change that creates the group sets it. */
export interface GroupSettings {
  /** `replicated`: the members replicate one state, and a joiner gets it. `plain`: there is no such state. */
  readonly kind: 'replicated' | 'plain';
  /** The default order of the group's multicasts. */
  readonly order: GroupOrder;
  /** Name and version of the value codec. */
  readonly codec: string;
  /** An ordinary group has none: see `group-modes.ts`. */
  readonly mode?: 'durable' | 'partitionable' | 'sharded';
  /** True for the shards of a layer (rule Z9). Members may differ in this. */
  readonly hasCoordinator?: boolean;
}

/** A member of a group: a node, and the configuration change by which it joined. A rejoin makes a new member. */
export interface GroupMember {
  readonly node: NodeId;
  readonly joined: ConfigNumber;
}

/** A group as the domain knows it. */
export interface GroupState {
  readonly id: GroupId;
  readonly name: string;
  readonly settings: GroupSettings;
  /** The configuration change that last changed the group's members, or that a barrier asked for. */
  readonly view: ViewId;
  /** Oldest first; never empty. */
  readonly members: readonly GroupMember[];
}

/** How a domain decides. The bootstrapper's rules hold for as long as the domain lasts. */
export interface Rules {
  /**
   * `majority`: more than half of the nodes, or half with the oldest. `verified-deaths`: also all nodes that are not
   * known to be dead, see `deaths.ts`.
   */
  readonly quorum: 'majority' | 'verified-deaths';
  /** The bootstrapper's detector times, on which verified deaths rest (`timing.ts`); 0 under `majority`. */
  readonly heartbeat: Millis;
  readonly timeout: Millis;
}

/** A node and its address. */
export interface Seat {
  readonly id: NodeId;
  readonly address: string;
}

/** A node that is out of the domain, and may still have states in its memory. */
export interface Holder extends Seat {
  /** The last configuration that had the node: the bootstrapper of its domain, and its number. */
  readonly bootstrapper: Incarnation;
  readonly last: ConfigNumber;
  readonly groups: readonly string[];
}

/** What a configuration remembers of nodes that are not in it: see `roster.ts`. */
export interface Roster {
  /** The stated number of voters; 0 until the domain has had a majority of them. */
  readonly voters: number;
  /** In the order in which newcomers take them. With the voters of the configuration they are at most `voters`. */
  readonly vacant: readonly Seat[];
  /** In the order of their exclusion. */
  readonly holders: readonly Holder[];
}

/** One configuration of the domain. */
export interface Config {
  readonly id: DomainId;
  readonly number: ConfigNumber;
  readonly rules: Rules;
  /** Oldest first; never empty. */
  readonly nodes: readonly NodeInfo[];
  /** By name, in the order of creation. */
  readonly groups: ReadonlyMap<string, GroupState>;
  /** What the configuration remembers of nodes that are not in it, if anything. */
  readonly roster?: Roster | undefined;
  /** Set once the lineage has been founded: see `founding.ts`. */
  readonly isFounded?: true;
  /** Set while no node has a folder: the directory of the last that had one. See `directories.ts`. */
  readonly lastDirectory?: DataDirectory;
  /** The first turn of sharded actors, by their name. See `sequencers.ts`. Never empty. */
  readonly turns?: ReadonlyMap<string, number> | undefined;
}

/**
 * Why a node or a member has gone.
 *
 * @example
 * ```ts
 * const wasMeant = (cause: LeaveCause) => cause === 'left';
 * views(stock).subscribe(({ left }) => console.log(left.filter(({ cause }) => !wasMeant(cause)).length, 'lost'));
 * ```
 */
export type LeaveCause = 'left' | 'failed' | 'excluded';

/** One change that a configuration change makes. */
export type Change =
  | (Profile & { readonly kind: 'join' })
  | { readonly kind: 'leave'; readonly node: NodeId }
  /**
   * `failed`: nobody hears the node. `excluded`: the node lives but cannot stay, because it and another one do not hear
   * each other.
   */
  | {
      readonly kind: 'exclude';
      readonly node: NodeId;
      readonly cause: 'failed' | 'excluded';
      /** True if the node's death is confirmed. Then it does not count for the quorum that has to stay. */
      readonly dead: boolean;
    }
  | { readonly kind: 'group-join'; readonly group: string; readonly node: NodeId; readonly settings: GroupSettings }
  | { readonly kind: 'group-leave'; readonly group: string; readonly node: NodeId }
  /** A new view of the same members has to follow this one, because the member has sent a barrier in it. */
  | { readonly kind: 'group-barrier'; readonly group: string; readonly node: NodeId; readonly view: ViewId }
  /** The lineage may have groups from now on: see `founding.ts`. */
  | { readonly kind: 'found' }
  /** A joiner inherits the seat of this node, which is out: see `seating.ts`. */
  | { readonly kind: 'seat'; readonly node: NodeId };

/** A change that excludes a node. */
export type Exclusion = Change & { readonly kind: 'exclude' };

/** Spells an exclusion. */
export function exclusionOf(node: NodeId, cause: Exclusion['cause'], dead = false): Exclusion {
  return { kind: 'exclude', node, cause, dead };
}

/** One agreed change of the domain. */
export interface ConfigChange {
  readonly number: ConfigNumber;
  readonly changes: readonly Change[];
}

/** The node of this identity, if the configuration has it. */
export function nodeOf(config: Config, id: NodeId): NodeInfo | undefined {
  return config.nodes.find((node) => node.id === id);
}

/** The node of this incarnation, if the configuration has it. */
export function nodeByIncarnation(config: Config, incarnation: Incarnation): NodeInfo | undefined {
  const { nodes } = config;
  if (!isLarge(config)) return nodes.find((node) => node.incarnation === incarnation);
  if (!indexes.has(nodes)) indexes.set(nodes, new Map(nodes.map((node) => [node.incarnation, node])));
  return indexes.get(nodes)?.get(incarnation);
}

/** The nodes of large configurations by incarnation: each heartbeat looks one up. */
const indexes = new WeakMap<Config['nodes'], ReadonlyMap<Incarnation, NodeInfo>>();

/** True if the domain has so many nodes that a packet from each to all is a burden. */
export function isLarge({ nodes }: Config): boolean {
  return nodes.length > smallDomainMax;
}

/** The node's place by age, 0 for the oldest; -1 if the configuration does not have it. */
export function ageRank(config: Config, id: NodeId): number {
  return config.nodes.findIndex((node) => node.id === id);
}

/** True if two groups' settings are the same, so that their members understand each other. */
export function sameSettings(a: GroupSettings, b: GroupSettings): boolean {
  return a.kind === b.kind && a.order === b.order && a.codec === b.codec && a.mode === b.mode;
}

/** The node as a member of the group, if it is one. */
export function membershipIn(group: GroupState | undefined, id: NodeId): GroupMember | undefined {
  return group?.members.find((member) => member.node === id);
}

/** True if the nodes of this configuration agree on secrets: all of them do, or none. */
export function hasPublicKeys({ nodes }: Config): boolean {
  return nodes[0]?.publicKey !== '';
}

/** True if the node is a member of any group. */
export function isInGroup({ groups }: Config, id: NodeId): boolean {
  return [...groups.values()].some((group) => membershipIn(group, id) !== undefined);
}

/** The profile in a larger record, without the other fields. */
export function profileOf(node: Profile): Profile {
  const { name, incarnation, address, weight, process, letterbox, dataDirectory, metadata, publicKey } = node;
  const { voters, hasFolder, isScript, isReturning, heartbeat, timeout } = node;
  return {
    ...{ name, incarnation, address, weight, process, letterbox, dataDirectory, metadata, publicKey },
    ...{ voters, hasFolder, isScript, isReturning, heartbeat, timeout },
  };
}

/** True if the node keeps its votes on disk. */
export function hasFolder(node: Profile): boolean {
  return node.hasFolder;
}

/** The directories in which the nodes have their folders, or else the last such directory. */
export function directoriesIn({ nodes, lastDirectory }: Config): DataDirectory[] {
  return lastDirectory ? [lastDirectory] : nodes.filter(hasFolder).flatMap(({ dataDirectory }) => dataDirectory ?? []);
}

/** True if a node has the name or the address of an earlier one, and so takes its place. That proves no end (J14). */
export function succeeds(node: Pick<NodeInfo, 'name' | 'address'>, { id, address }: Seat): boolean {
  return node.name === nameOf(id) || node.address === address;
}

/** The id and the address of a node that may be in no configuration. */
export function wayTo({ name, incarnation, address }: Profile): Seat {
  return { id: nodeId(name, incarnation), address };
}
