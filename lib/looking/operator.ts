/**
 * The operator's side of a `force` from outside: from the standings of all nodes that answer, it chooses the one node
 * that gets the order, and follows what becomes of it.
 *
 * An operator may hear nodes that do not hear each other. So it can refuse where a node alone could not: if a quorum
 * goes on elsewhere, or if a node that would be given up still runs.
 */
import { type Millis, incarnationOf, nameOf } from '../ids.js';
import { shownKeptFor } from '../limits.js';
import type { HeardNode, Onlooker } from './onlooker.js';
import type { Standing } from './orders.js';
import type { Shown } from './showing.js';

/** The standing of the node that is to get the order, or why none is. */
export type Plan = { readonly ok: true; readonly target: Standing } | { readonly ok: false; readonly why: string };

/** What has become of an order. `taken`: the node has taken it, and does not go on with all named nodes yet. */
export type Progress =
  | { readonly kind: 'unanswered' }
  | { readonly kind: 'refused'; readonly why: string }
  | { readonly kind: 'taken' | 'going'; readonly standing: Standing };

const ignoresOrders = 'an older version of nact-groups, which ignores this command: call forceOn in its program';

/** What the nodes have lately told this operator, by id. */
export function standingsOf({ nodes }: Onlooker, now: Millis): readonly Standing[] {
  return [...nodes.values()]
    .flatMap(({ standing }) => (standing && now - standing.at < shownKeptFor ? [standing.said] : []))
    .sort((a, b) => (a.id < b.id ? -1 : 1));
}

/** True if a node was heard, even if it has not answered. */
export function hearsNode({ nodes }: Onlooker): boolean {
  return [...nodes.values()].some(({ isNode, standing, shown, refusal }) => isNode ?? standing ?? shown ?? refusal);
}

/** Chooses the node that is to get the order. `named`: the nodes that are to go on; none if any may. */
export function planOf(onlooker: Onlooker, named: readonly string[], now: Millis): Plan {
  const heard = [...onlooker.nodes.values()].filter(({ heardAt }) => now - heardAt < shownKeptFor);
  const refusal = heard.find((node) => node.refusal !== undefined)?.refusal;
  if (refusal !== undefined) return no(`the nodes' authorize refuses this command: ${refusal}`);
  const standings = standingsOf(onlooker, now);
  const older = heard.flatMap(({ standing, shown }) => (!standing && shown ? [shown] : []));
  const waiting = mostUrgent(standings);
  const why = whyNone(waiting[0], standings, older, heard);
  if (why !== null) return no(why);
  const parts = [...new Set(waiting.map(partOf))];
  const fitting = named.length === 0 ? waiting : waiting.filter((one) => partOf(one) === partOf({ nodes: named }));
  // the oldest founds the domain anew, so an order to it needs no second hop
  const target = fitting.find(({ id, nodes }) => nameOf(id) === nodes[0]) ?? fitting[0];
  if (target === undefined) return no(`the nodes that can go on are ${parts.join('; or ')}: name these, and no others`);
  if (named.length === 0 && parts.length > 1)
    return no(`several parts wait: ${parts.join('; and ')}. Name the nodes of the one that is to go on`);
  return vetted(target, [...standings, ...older]);
}

function no(why: string): Plan {
  return { ok: false, why };
}

function partOf({ nodes }: Pick<Standing, 'nodes'>): string {
  return [...new Set(nodes)].sort().join(' ');
}

/** The nodes at which a `force` helps. A node outside often waits only for a member that waits itself. */
function mostUrgent(standings: readonly Standing[]): readonly Standing[] {
  const outside = standings.filter(({ place }) => place === 'outside');
  const kinds = [
    standings.filter(({ place }) => place === 'logs'),
    standings.filter(({ place }) => place === 'wedged'),
    outside.filter(({ missing }) => missing.length > 0),
    outside,
  ];
  return kinds.find((kind) => kind.length > 0) ?? [];
}

/** Why no node is to get an order; null if one may. `older`: what the nodes have shown that ignore orders. */
function whyNone(
  first: Standing | undefined,
  standings: readonly Standing[],
  older: readonly Shown[],
  heard: readonly HeardNode[],
): string | null {
  if (first?.place === 'logs') return null;
  const ids = (some: readonly Pick<Shown, 'id'>[]): string => some.map(({ id }) => id).join(', ');
  const going = [...standings.filter(({ place }) => place === 'going'), ...older.filter(({ lack }) => lack === '')];
  if (standings.length === 0 && older.length > 0) return `${ids(older)} ${runs(older)} ${ignoresOrders}`;
  if (going.length > 0) return `the domain has a quorum at ${ids(going)}, and goes on by itself: nothing to force`;
  if (first?.place === 'wedged') return null;
  if (older.length > 0) return `${ids(older)} ${runs(older)} ${ignoresOrders}`;
  const incomplete = standings.filter(({ place }) => place === 'incomplete');
  if (incomplete.length > 0 && !first?.missing.length)
    return `the domain has a quorum at ${ids(incomplete)}, and waits only for more nodes: start them`;
  if (first !== undefined) return null;
  const silent = heard.filter(({ isNode }) => isNode).map(({ address }) => address);
  if (silent.length > 0) return `what is heard at ${silent.join(', ')} does not answer; it may run ${ignoresOrders}`;
  return 'no node answers: does one run, with the same domain, transport and key?';
}

function runs(nodes: readonly unknown[]): string {
  return nodes.length === 1 ? 'runs' : 'run';
}

/** Refuses to give up nodes that run. */
function vetted(target: Standing, answering: readonly Pick<Shown, 'id'>[]): Plan {
  if (target.place !== 'wedged') return { ok: true, target };
  if (target.missing.length === 0) return no(`${target.id} hears all nodes, and is about to go on: look again`);
  const running = target.missing.filter((missing) => answering.some(({ id }) => id === missing));
  if (running.length === 0) return { ok: true, target };
  const who = `${running.join(', ')} still ${runs(running)}`;
  return no(`${who}, though unheard by ${target.id}: mend the network, or first stop what is to be given up`);
}

/** Sends the order for a plan with the next questions. False if its node has not answered lately. */
export function giveOrder(onlooker: Onlooker, { id, digest }: Standing, now: Millis): boolean {
  const latest = standingsOf(onlooker, now).find((standing) => standing.id === id);
  if (latest === undefined) return false;
  // the digest is that of the plan, since the operator has agreed to nothing else
  onlooker.order = { to: incarnationOf(id), at: latest.at, digest };
  onlooker.askAt = now;
  return true;
}

/** What has become of the order for a plan. */
export function progressOf(onlooker: Onlooker, target: Standing, now: Millis): Progress {
  const ordered = onlooker.nodes.get(incarnationOf(target.id))?.standing;
  const outcome = ordered?.said.outcome ?? null;
  if (outcome !== null && outcome.refusal !== '') return { kind: 'refused', why: outcome.refusal };
  // a node that is forced on begins a new life, unless only its groups have waited. The answer of the old may be lost
  const reborn = standingsOf(onlooker, now).find(({ id }) => id !== target.id && nameOf(id) === nameOf(target.id));
  const standing = reborn ?? (outcome === null ? undefined : ordered?.said);
  if (standing === undefined) return { kind: 'unanswered' };
  const isGoing = standing.place === 'going' && target.nodes.every((name) => standing.nodes.includes(name));
  return { kind: isGoing ? 'going' : 'taken', standing };
}
