/**
 * The types that name things everywhere else: who (nodes, incarnations, ranks), which configuration or view, which
 * multicast (seqnos), when (milliseconds).
 *
 * Numbers carry a flavor. A plain number fits, but a number of another flavor does not, so nobody can pass a rank for a
 * seqno.
 */
type Flavor<T, F extends string> = T & { readonly __flavor?: F };

/** One incarnation of a node, `name#incarnation`. No id is used twice: a process that restarts is another node. */
export type NodeId = string & { readonly __brand: 'NodeId' };
/** The number in a node id: a positive safe integer that the host hands in, unique in the domain for ever. */
export type Incarnation = Flavor<number, 'Incarnation'>;
/** The number of a configuration; configuration change *k* turns configuration *k - 1* into *k*. */
export type ConfigNumber = Flavor<number, 'DecreeNumber'>;
/** A view's id: the number of the configuration change that made it. Ids of one group grow and may skip. */
export type ViewId = Flavor<number, 'ViewId'>;
/** Names a lineage, the chain of configurations that one bootstrap begins: the id of the node that began it. */
export type DomainId = string & { readonly __brand: 'DomainId' };
/** A group's id, never reused: the number of the configuration change that created it, and a count within that. */
export type GroupId = Flavor<number, 'GroupId'>;
/** Index of a member in its view, oldest first. */
export type Rank = Flavor<number, 'Rank'>;
/** A record's number in its sender's stream of one view, from 1. */
export type Seqno = Flavor<number, 'Seqno'>;
/** A multicast's number among its sender's in the group, from 1. With the sender's id it names it for ever. */
export type MessageNumber = Flavor<number, 'MessageNumber'>;
/** A multicast's place in the total order of its group, from 1, carried on across views. */
export type Position = Flavor<number, 'Position'>;
/** Whole milliseconds since the epoch, as the members of a group agree on them, or as one node's clock shows them. */
export type WallTime = Flavor<number, 'WallTime'>;
/** Monotonic time or a span of it, in milliseconds; fractions allowed. */
export type Millis = Flavor<number, 'Millis'>;

/** Spells a node id. */
export function nodeId(name: string, incarnation: Incarnation): NodeId {
  return `${name}#${incarnation}` as NodeId;
}

/** The name in a node id. */
export function nameOf(id: string): string {
  return id.slice(0, id.lastIndexOf('#'));
}

/** The incarnation in a node id. */
export function incarnationOf(id: NodeId): Incarnation {
  return Number(id.slice(id.lastIndexOf('#') + 1));
}

/**
 * Shortens a name to at most this many characters by cutting its middle, because names that an orchestrator gives
 * differ only at their ends.
 */
export function shortened(name: string, charsMax: number): string {
  const chars = [...name];
  if (chars.length <= charsMax) return name;
  const tail = charsMax >> 1;
  return [...chars.slice(0, charsMax - 1 - tail), '…', ...chars.slice(chars.length - tail)].join('');
}
