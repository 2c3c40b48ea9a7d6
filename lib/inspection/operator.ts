/**
 * The operator's side of a `force` from outside: from the situations of all nodes that answer, it chooses the one node
 * that gets the order, and follows what becomes of it.
 *
 * An operator may hear nodes that do not hear each other. So it can refuse where a node alone could not: if a quorum
 * goes on elsewhere, or if a node that would be given up still runs.
 */
import { type Millis, type NodeId, incarnationOf, nameOf } from '../ids.js';
import { pollEvery, shownKeptFor } from '../limits.js';
import { versionMismatch } from '../membership/other-versions.js';
import type { HeardNode, Observer } from './observer.js';
import type { Situation } from './force-orders.js';
import type { NodeReport } from './node-reports.js';

/** The situation of the node that is to get the order, or why none is. */
export type ForcePlan =
  | { readonly ok: true; readonly target: Situation }
  | { readonly ok: false; readonly why: string };

/** What has become of an order. `taken`: the node has taken it, and does not go on with all named nodes yet. */
export type ForceProgress =
  | { readonly kind: 'unanswered' }
  | { readonly kind: 'refused'; readonly why: string }
  | { readonly kind: 'taken' | 'going'; readonly situation: Situation };

/** What the nodes have lately told this operator, by id. */
export function situationsOf({ nodes }: Observer, now: Millis): readonly Situation[] {
  return [...nodes.values()]
    .flatMap(({ situation }) => (situation && now - situation.at < shownKeptFor ? [situation.said] : []))
    .sort((a, b) => (a.id < b.id ? -1 : 1));
}

/** True if a node was heard, even if it has not answered. */
export function hearsNode({ nodes }: Observer): boolean {
  return [...nodes.values()].some(({ isNode, situation, shown, refusal }) => isNode ?? situation ?? shown ?? refusal);
}

/** Why this observer cannot talk to the nodes, if it has heard only ones of another packet version for a whole poll. */
export function versionFault(observer: Observer, now: Millis): string | null {
  const other = observer.otherVersion;
  if (other === null || now < other.heardAt + pollEvery || hearsNode(observer)) return null;
  return `the domain cannot be reached, since ${versionMismatch(other.version, 'this command')}. Run the command of the release that the nodes have`;
}

/** Chooses the node that is to get the order. `named`: the nodes that are to go on; none if any may. */
export function planOf(observer: Observer, named: readonly string[], now: Millis): ForcePlan {
  const heard = [...observer.nodes.values()].filter(({ heardAt }) => now - heardAt < shownKeptFor);
  const refusal = heard.find((node) => node.refusal !== undefined)?.refusal;
  if (refusal !== undefined) return no(`the nodes' authorize refuses this command: ${refusal}`);
  const fault = versionFault(observer, now);
  if (fault !== null) return no(fault);
  const situations = situationsOf(observer, now);
  const waiting = mostUrgent(situations);
  const why = whyNone(waiting[0], situations, heard);
  if (why !== null) return no(why);
  const parts = [...new Set(waiting.map(partOf))];
  const fitting = named.length === 0 ? waiting : waiting.filter((one) => partOf(one) === partOf({ nodes: named }));
  // the oldest bootstraps the domain anew, so an order to it needs no second hop
  const target = fitting.find(({ id, nodes }) => nameOf(id) === nodes[0]) ?? fitting[0];
  if (target === undefined) return no(`the nodes that can go on are ${parts.join('; or ')}: name these, and no others`);
  if (named.length === 0 && parts.length > 1)
    return no(`several parts wait: ${parts.join('; and ')}. Name the nodes of the one that is to go on`);
  return vetted(target, situations);
}

function no(why: string): ForcePlan {
  return { ok: false, why };
}

function partOf({ nodes }: Pick<Situation, 'nodes'>): string {
  return [...new Set(nodes)].sort().join(' ');
}

/** The nodes at which a `force` helps. A node outside often waits only for a member that waits itself. */
function mostUrgent(situations: readonly Situation[]): readonly Situation[] {
  const at = (place: Situation['place']) => situations.filter((situation) => situation.place === place);
  const kinds = [
    at('holders'),
    at('logs'),
    at('wedged'),
    at('outside').filter(({ missing }) => missing.length > 0),
    at('incomplete'),
    at('outside'),
  ];
  return kinds.find((kind) => kind.length > 0) ?? [];
}

/** Why no node is to get an order; null if one may. */
function whyNone(
  first: Situation | undefined,
  situations: readonly Situation[],
  heard: readonly HeardNode[],
): string | null {
  if (first?.place === 'holders' || first?.place === 'logs') return null;
  const ids = (some: readonly Pick<NodeReport, 'id'>[]): string => some.map(({ id }) => id).join(', ');
  const going = situations.filter(({ place }) => place === 'going');
  if (going.length > 0) return `the domain has a quorum at ${ids(going)}, and goes on by itself: nothing to force`;
  if (first !== undefined) return null;
  const silent = heard.filter(({ isNode }) => isNode).map(({ address }) => address);
  if (silent.length > 0) return `what is heard at ${silent.join(', ')} does not answer: try again`;
  return 'no node answers: does one run, with the same domain, transport and key?';
}

function runs(nodes: readonly unknown[]): string {
  return nodes.length === 1 ? 'runs' : 'run';
}

/** Refuses to give up nodes that run. A holder is matched by name, since its next incarnation keeps its states. */
function vetted(target: Situation, answering: readonly Pick<NodeReport, 'id'>[]): ForcePlan {
  const { place, missing, nodes } = target;
  if (place === 'wedged' && missing.length === 0)
    return no(`${target.id} hears all nodes, and is about to go on: look again`);
  const isGivenUp = (id: NodeId): boolean =>
    place === 'holders'
      ? !nodes.includes(nameOf(id)) && missing.map(nameOf).includes(nameOf(id))
      : place === 'wedged' && missing.includes(id);
  const running = answering.map(({ id }) => id).filter(isGivenUp);
  if (running.length === 0) return { ok: true, target };
  const who = `${running.join(', ')} still ${runs(running)}`;
  return no(`${who}, though unheard by ${target.id}: mend the network, or first stop what is to be given up`);
}

/** Sends the order for a plan with the next questions. False if its node has not answered lately. */
export function giveOrder(observer: Observer, { id, digest }: Situation, now: Millis): boolean {
  const latest = situationsOf(observer, now).find((situation) => situation.id === id);
  if (latest === undefined) return false;
  // the digest is that of the plan, since the operator has agreed to nothing else
  observer.order = { to: incarnationOf(id), at: latest.at, digest };
  observer.askAt = now;
  return true;
}

/** What has become of the order for a plan. */
export function progressOf(observer: Observer, target: Situation, now: Millis): ForceProgress {
  const ordered = observer.nodes.get(incarnationOf(target.id))?.situation;
  const outcome = ordered?.said.outcome ?? null;
  if (outcome !== null && outcome.refusal !== '') return { kind: 'refused', why: outcome.refusal };
  // a node that is forced on begins a new incarnation, unless only its groups have waited. The old incarnation's answer
  // may be lost
  const restarted = situationsOf(observer, now).find(({ id }) => id !== target.id && nameOf(id) === nameOf(target.id));
  const situation = restarted ?? (outcome === null ? undefined : ordered?.said);
  if (situation === undefined) return { kind: 'unanswered' };
  const isGoing = situation.place === 'going' && target.nodes.every((name) => situation.nodes.includes(name));
  return { kind: isGoing ? 'going' : 'taken', situation };
}
