/**
 * Quorums. This file alone counts votes and weights: the rest of the protocol asks it, and is the same under every
 * rule.
 *
 * | question | function |
 * |---|---|
 * | Do these nodes intersect every other quorum? | {@link isQuorum} |
 * | Is a phase of Paxos complete with these answers? | {@link canDecide} |
 * | The same, in a recovery round? | {@link canRecover} |
 * | Can the domain decide while these nodes are missing? | {@link canDoWithout} |
 * | May the configuration change like this? | `keepsQuorum`, `canGoOn`, `roomForJoiners` |
 *
 * The basic rule is dynamic linear voting (D2): more than half of a configuration's nodes, or exactly half with the
 * oldest. So a domain of two survives the loss of the younger. The oldest is that of the configuration, suspected or
 * not. If it were the oldest *living* node, two halves could both decide. Three options refine the answers:
 *
 * - **Stated voters** (Q1): only voters count, and a quorum is also a majority of the stated number.
 * - **Weights** (D17): nodes without a weight do not go on by themselves, however many they are.
 * - **Verified deaths** (D14): nodes whose deaths count need not answer, but all unsuspected nodes must. `deaths.ts`
 *   proves that any two such quorums intersect.
 */
import { incarnationOf, type Incarnation, type NodeId } from '../ids.js';
import { type ConfigChange, type Config, type NodeInfo, type Profile, type Seat } from './configuration.js';

/** Nodes by age, and the number of voters that is in force among them. */
export type Electorate = Pick<Config, 'nodes' | 'roster'>;

/** What a node knows of failures. */
interface Evidence {
  readonly suspects: ReadonlySet<NodeId>;
  /** The nodes whose deaths are confirmed and count. */
  readonly deaths: { readonly confirmed: ReadonlySet<NodeId> };
}

/** An answer in a recovery round: a process, and the incarnations for which it votes. */
export interface Voice {
  readonly who: Profile;
  readonly incarnations: readonly Incarnation[];
}

// Who votes -------------------------------------------------------------------------------------------------------

/** True if deaths that the operating system confirms count in this configuration. */
export function confirmsDeaths(config: Config | null): boolean {
  return config?.rules.quorum === 'verified-deaths';
}

/** The smallest majority of so many voters. */
export function majorityOf(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

/** True if a node counts towards the stated number of voters. */
export function isVoter({ weight }: Pick<NodeInfo, 'weight'>): boolean {
  return weight > 0;
}

/** The number of voters that is in force in a configuration; 0 if none is. */
export function votersOf({ roster }: Pick<Config, 'roster'>): number {
  return roster?.voters ?? 0;
}

/**
 * The number of voters that these nodes put in force. It changes once all voters that state a number agree on it, and
 * are a majority of it. So a rolling restart changes it, and one node with a wrong number does not (Q3).
 */
export function statedBy(nodes: readonly NodeInfo[], before: number): number {
  const numbers = nodes.filter(isVoter).flatMap((node) => node.voters || []);
  const [stated = 0, other] = new Set(numbers);
  return other === undefined && numbers.length >= majorityOf(stated) ? stated : before;
}

/** The nodes whose votes count. */
export function votingIn(electorate: Electorate): readonly NodeInfo[] {
  return votersOf(electorate) > 0 ? electorate.nodes.filter(isVoter) : electorate.nodes;
}

/** The seats that have a vote. */
function votingSeatsOf(config: Config): readonly Seat[] {
  return [...votingIn(config), ...(config.roster?.vacant ?? [])];
}

/** How many more voters the domain needs before its first group forms, by the number that this node states. */
export function votersLacking({ profile }: { readonly profile: Profile }, nodes: readonly NodeInfo[]): number {
  const { voters } = profile;
  return voters === 0 ? 0 : Math.max(0, majorityOf(voters) - nodes.filter(isVoter).length);
}

/** True if these nodes fill all of so many seats. */
export function fillAllSeats(nodes: readonly Profile[], voters: number): boolean {
  return nodes.filter(isVoter).length >= voters;
}

/** True if any of these nodes has a weight. Only then they may have groups. */
export function haveWeight(nodes: readonly Pick<NodeInfo, 'weight'>[]): boolean {
  return nodes.some(isVoter);
}

/** True if none of these nodes has a weight, while another node of the configuration has. */
export function areTooLight(config: Config, nodes: readonly NodeInfo[]): boolean {
  return haveWeight(config.nodes) && !haveWeight(nodes);
}

// Deciding --------------------------------------------------------------------------------------------------------

/** True if the nodes for which `among` holds are a quorum. */
export function isQuorum(electorate: Electorate, among: (id: NodeId) => boolean): boolean {
  return isHalfOrMore(votingIn(electorate), among, majorityOf(votersOf(electorate)));
}

function isHalfOrMore(nodes: readonly Seat[], among: (id: NodeId) => boolean, least: number): boolean {
  const count = nodes.filter(({ id }) => among(id)).length;
  if (count < least) return false;
  const oldest = nodes[0];
  return 2 * count > nodes.length || (2 * count === nodes.length && oldest !== undefined && among(oldest.id));
}

/** True if a phase of Paxos is complete with the nodes that have answered. */
export function canDecide(m: Evidence, config: Config, hasAnswered: (id: NodeId) => boolean): boolean {
  const isMajority = isQuorum(config, hasAnswered);
  if (!confirmsDeaths(config)) return isMajority;
  const missing = config.nodes.filter(({ id }) => !hasAnswered(id)).map(({ id }) => id);
  return areDead(m, config, missing) || (isMajority && missing.every((id) => m.suspects.has(id)));
}

/** True if the other nodes can decide without these: they are a quorum, or these are all dead. */
export function canDoWithout(m: Evidence, config: Config, missing: ReadonlySet<NodeId>): boolean {
  return isQuorum(config, (id) => !missing.has(id)) || areDead(m, config, [...missing]);
}

function areDead({ deaths }: Evidence, config: Config, ids: readonly NodeId[]): boolean {
  return confirmsDeaths(config) && ids.every((id) => deaths.confirmed.has(id));
}

// Changing the configuration --------------------------------------------------------------------------------------

/**
 * True if the nodes that stay are a quorum of the configuration. Graceful leavers and the confirmed dead do not count.
 *
 * A proposer that is free to choose checks this first, on top of the votes. Otherwise the younger node of a domain of
 * two could exclude the older *with the older's own vote*. If the older had only been slow, it could not contradict the
 * configuration in which the younger goes on.
 */
export function keepsQuorum(config: Config, configChange: Pick<ConfigChange, 'changes'>): boolean {
  const left = new Set<NodeId>();
  const excluded = new Set<NodeId>();
  for (const change of configChange.changes) {
    // a second change for a node only releases it as a holder
    if (!('node' in change) || excluded.has(change.node)) continue;
    // neither a leaver nor a dead node can go on by itself
    if (change.kind === 'leave' || (change.kind === 'exclude' && change.dead)) left.add(change.node);
    else if (change.kind === 'exclude') excluded.add(change.node);
  }
  const base = votingIn(config).filter((node) => !left.has(node.id));
  return base.length > 0 && isHalfOrMore(base, (id) => !excluded.has(id), 1);
}

/** True if the nodes for which `among` holds would be a quorum, should only `nodes` stay. */
export function canGoOn(config: Config, nodes: readonly NodeInfo[], among = (_: NodeId) => true): boolean {
  const { roster } = config;
  return isQuorum(
    { nodes, roster: roster?.voters ? { ...roster, voters: statedBy(nodes, roster.voters) } : undefined },
    among,
  );
}

/**
 * How many nodes one change may add to those that stay (J1). The nodes that are heard have to remain a quorum: joiners
 * may be dead before they are in, and then nobody could exclude them. So each node that is heard makes room for one.
 */
export function roomForJoiners(
  config: Config,
  stays: (id: NodeId) => boolean,
  isHeard: (node: NodeInfo) => boolean,
): number {
  const stay = votingIn(config).filter(({ id }) => stays(id));
  const heard = stay.filter(isHeard);
  const isOldestHeard = heard.length > 0 && heard[0] === stay[0];
  return Math.max(0, 2 * heard.length - stay.length - (isOldestHeard ? 0 : 1));
}

// Recovering ------------------------------------------------------------------------------------------------------

/** The seats for which none of these answers speaks. */
export function absentFrom(config: Config, answers: readonly Voice[]): readonly Seat[] {
  const incarnations = new Set(answers.flatMap((answer) => answer.incarnations));
  return votingSeatsOf(config).filter(({ id }) => !incarnations.has(incarnationOf(id)));
}

/** True if these answers come from a majority of the stated voters, with or without their votes. */
export function areMostVoters(config: Config, answers: readonly Voice[]): boolean {
  const voters = votersOf(config);
  return voters > 0 && answers.filter(({ who }) => isVoter(who)).length >= majorityOf(voters);
}

/**
 * True if a phase of a recovery round is complete with these answers. Where deaths are confirmed, any one node may have
 * gone on alone, so every node has to be accounted for (P7). Vacant seats vote too (Q2).
 *
 * A seat that nobody has had yet has no vote, since any number of newcomers could claim it. Until all seats are taken,
 * D2 decides among those that are, and newcomers only make up the majority of the next configuration.
 */
export function canRecover(config: Config, answers: readonly Voice[]): boolean {
  const absent = new Set(absentFrom(config, answers).map(({ id }) => id));
  if (confirmsDeaths(config)) return absent.size === 0;
  const seats = votingSeatsOf(config);
  const isMadeUp = seats.length < votersOf(config) && areMostVoters(config, answers);
  return isHalfOrMore(seats, (id) => !absent.has(id), isMadeUp ? 1 : majorityOf(votersOf(config)));
}
