/** A node's *situation*, for an operator: whether it waits, who would go on, and what would be given up. */
import { holderWait } from '../group/copies.js';
import type { NodeId } from '../ids.js';
import { membersShownMax, nodesMax, waitsShownMax } from '../limits.js';
import { reasonOf } from '../membership/authorizing.js';
import { foundersLacking } from '../membership/founding.js';
import { isQuorate } from '../membership/suspicion.js';
import { allPresent, restartWait } from '../membership/restart/presence.js';
import { absentFrom } from '../membership/quorum.js';
import { isOutside } from '../membership/phase.js';
import type { Node } from '../state/node.js';
import { tagOf } from '../wire/packet.js';
import { busyGroups, explain } from './explain.js';
import type { Situation } from './force-orders.js';

/** What a `force` would do now. `basis`: whatever else decides what it gives up. */
interface ForceImpact extends Pick<Situation, 'place' | 'nodes' | 'missing' | 'lost'> {
  readonly basis: unknown;
}

/** The node's situation, without the outcome of an order. */
export function situationOf(node: Node): Situation {
  const impact = impactOf(node);
  const { place, nodes, missing, lost } = impact;
  return {
    id: node.self,
    place,
    nodes: nodes.slice(0, nodesMax),
    missing: missing.slice(0, nodesMax),
    lost: lost.slice(0, membersShownMax),
    waits: waitsOf(node),
    addresses: (node.membership.config?.nodes ?? []).map(({ address }) => address),
    at: Math.floor(node.now),
    digest: tagOf(JSON.stringify(impact)),
    outcome: null,
  };
}

function impactOf(node: Node): ForceImpact {
  const m = node.membership;
  const { config } = m;
  if (m.phase.kind !== 'member' || config === null) return impactOutside(node);
  if (!isQuorate(m)) {
    const nodes = config.nodes.filter(({ id }) => !m.suspects.has(id)).map(({ name }) => name);
    const missing = config.nodes.filter(({ id }) => m.suspects.has(id)).map(({ id }) => id);
    const lost = [...config.groups.values()].filter(({ members }) => members.every(({ node }) => m.suspects.has(node)));
    return { place: 'wedged', nodes, missing, lost: lost.map(({ name }) => name), basis: [config.id, config.number] };
  }
  const obstacles = [...node.groups.values()].flatMap(({ name, durability }) =>
    durability?.obstacle
      ? [{ name, missing: durability.obstacle.missing, position: durability.obstacle.position }]
      : [],
  );
  const lost = [...node.groups.values()]
    .map((group) => ({ name: group.name, missing: holderWait(node, group)?.who ?? [] }))
    .filter(({ missing }) => missing.length > 0);
  const isWhole = m.complete && foundersLacking(config) === 0;
  return {
    place: lost.length > 0 ? 'holders' : obstacles.length > 0 ? 'logs' : isWhole ? 'going' : 'incomplete',
    nodes: config.nodes.map(({ name }) => name),
    missing: [...new Set([...lost, ...obstacles].flatMap(({ missing }) => missing))],
    lost: lost.map(({ name }) => name),
    basis: [config.id, obstacles],
  };
}

function impactOutside({ membership: m }: Node): ForceImpact {
  const { recovered } = m;
  if (!recovered?.config || !isOutside(m))
    return { place: 'outside', nodes: [m.options.name], missing: [], lost: [], basis: null };
  const answers = allPresent(m, recovered, recovered.config);
  return {
    place: 'outside',
    nodes: [...new Set(answers.map(({ who }) => who.name))].sort(),
    missing: absentFrom(recovered.config, answers).map(({ id }) => id),
    lost: [],
    basis: [recovered.config.id, recovered.config.number],
  };
}

/** What the node's groups wait for. Groups that wait for the same share an entry. */
function waitsOf(node: Node): Situation['waits'] {
  const waits = new Map<string, { what: string; who: readonly NodeId[]; millis: number; groups: string[] }>();
  const add = (what: string, who: readonly NodeId[], millis: number, groups: string[]): void => {
    const key = JSON.stringify([what, who]);
    const wait = waits.get(key) ?? { what: reasonOf(what), who: who.slice(0, nodesMax), millis: 0, groups: [] };
    wait.millis = Math.max(wait.millis, Math.round(millis));
    wait.groups.push(...groups);
    waits.set(key, wait);
  };
  // a program may spawn no group before its node is in a domain
  const restart = restartWait(node.membership);
  if (restart) add(restart.what, restart.who, 0, []);
  // a group that waits for a log comes first, since its entry says what is given up
  const busy = busyGroups(node).toSorted((a, b) => Number(!a.durability?.obstacle) - Number(!b.durability?.obstacle));
  for (const { name } of busy.slice(0, membersShownMax))
    for (const { what, who, millis } of explain(node, name)) add(what, who, millis, [name]);
  return [...waits.values()].slice(0, waitsShownMax);
}
