/**
 * An observer watches a domain without being in it. It reads the multicast packets, and polls the nodes for the rest.
 *
 * It has no vote, no members and no state to lose. From the answers it keeps the latest configuration that any node has
 * reported, what each node waits for, and when each was last heard. See `node-reports.ts` for the nodes' end.
 */
import { type Incarnation, type Millis, type NodeId, incarnationOf } from '../ids.js';
import { pollEvery, nodesMax, shownKeptFor } from '../limits.js';
import { setRecent } from '../lists.js';
import { applyConfigChange, departuresIn } from '../membership/config-change.js';
import { controlMessage, domainTag, type ControlMessage, type ControlOptions } from '../membership/membership.js';
import type { Config, LeaveCause } from '../membership/configuration.js';
import { type AdminRpc, adminRpc, adminRpcPacket } from './admin-rpc.js';
import { type ForceOrder, type Situation, instruction } from './force-orders.js';
import { type NodeReport, answer, question } from './node-reports.js';
import { Malformed, Reader } from '../wire/bytes.js';
import { Section, readHeader, readOtherVersion, tagOf, whose, packetOf, sectionsIn } from '../wire/packet.js';
import { forgetPieces, takePiece, Pieces } from '../wire/pieces.js';
import { encode } from '../wire/schema.js';

/** The observer's identity, which `authorize` judges like that of a joiner, and the domain that it watches. */
export interface ObserverOptions extends Pick<ControlOptions, 'name' | 'incarnation' | 'metadata'> {
  /** The domain's name. */
  readonly domain: string;
  /** True for an operator, who asks for the nodes' situations: see `force-orders.ts`. */
  readonly isOperator?: boolean;
}

/** What the observer has heard of a node. */
export interface HeardNode {
  /** The address from which the node was last heard. */
  address: string;
  heardAt: Millis;
  lag: Millis;
  /** The nonce that the node wants echoed before it reports anything; 0 if it wants none. */
  proof: number;
  /** What the node has shown last, and when. */
  shown: NodeReport | null;
  shownAt: Millis;
  /** What the node's members have last said of their states, and when. */
  summaries?: { readonly text: string; readonly at: Millis };
  /** What the node has last told an operator, and when. */
  situation?: { readonly said: Situation; readonly at: Millis };
  /** Why it has last refused to answer. */
  refusal?: string;
  /** True if it speaks as a node does. Other observers are heard too. */
  isNode?: true;
}

/** What an observer knows. */
export class Observer {
  readonly options: ObserverOptions;
  readonly tag: number;
  readonly pieces = new Pieces();
  /** The latest configuration that any node has shown; null before the first. */
  config: Config | null = null;
  readonly nodes = new Map<Incarnation, HeardNode>();
  /** Why nodes have gone. */
  readonly departed = new Map<NodeId, LeaveCause>();
  /** Why the nodes refuse to show anything; null if one shows something, or if none has answered. */
  refusal: string | null = null;
  /** The packet version of the nodes that this observer hears and cannot read, and since when it does. */
  otherVersion: { readonly version: number; readonly heardAt: Millis } | null = null;
  askAt: Millis;
  /** An operator's order, and the node to which it goes with each question. */
  order: (ForceOrder & { readonly to: Incarnation }) | null = null;
  /** What nodes have said about admin RPCs. The host takes it out. */
  readonly adminRpcs: { readonly source: Incarnation; readonly adminRpc: AdminRpc }[] = [];

  constructor(options: ObserverOptions, now: Millis) {
    this.options = options;
    this.tag = tagOf(options.domain);
    this.askAt = now;
  }
}

/**
 * The questions that are due: one to all nodes, and one to each node that wants to know whether the observer is where
 * it says, or for which there is an order. `to` is an address, or null for all.
 */
export function ask(observer: Observer, now: Millis): { to: string | null; bytes: Uint8Array }[] {
  forgetPieces(observer.pieces, now);
  if (now < observer.askAt) return [];
  observer.askAt = now + pollEvery;
  const alone = [...observer.nodes].filter(([to, { proof }]) => proof !== 0 || to === observer.order?.to);
  return [
    { to: null, bytes: questionOf(observer, 0, 0) },
    ...alone.map(([to, { address, proof }]) => ({ to: address, bytes: questionOf(observer, to, proof) })),
  ];
}

function questionOf(observer: Observer, destination: Incarnation, proof: number): Uint8Array {
  const { options, config, tag, order } = observer;
  const { name, metadata, incarnation } = options;
  const header = { domain: tag, source: incarnation, destination, lineage: 0, number: 0 };
  const lineage = config === null ? 0 : domainTag(config.id);
  const asked = encode(question, { name, metadata, lineage, number: config?.number ?? 0, proof });
  if (!options.isOperator) return packetOf(header, [Section.question, asked]);
  const told = encode(instruction, { name, metadata, proof, order: order?.to === destination ? order : null });
  return packetOf(header, [Section.instruction, told]);
}

/** The packet for a message of an admin RPC to one node. */
export function adminRpcTo(observer: Observer, destination: Incarnation, message: Omit<AdminRpc, 'proof'>): Uint8Array {
  const { options, tag, nodes } = observer;
  const header = { domain: tag, source: options.incarnation, destination, lineage: 0, number: 0 };
  return adminRpcPacket(header, { ...message, proof: nodes.get(destination)?.proof ?? 0 });
}

/** Takes in a packet, from wherever it came. True if it has changed the configuration that the observer knows. */
export function overhearPacket(observer: Observer, bytes: Uint8Array, from: string, now: Millis): boolean {
  const { options, tag, config } = observer;
  const of = whose(bytes, tag);
  if (of === 'none' || of === 'other') return false;
  try {
    if (of === 'another-version') {
      const { version, isOfMember, isNotice } = readOtherVersion(bytes);
      if (isOfMember || isNotice) observer.otherVersion ??= { version, heardAt: now };
      return false;
    }
    const r = new Reader(bytes);
    const { source, destination } = readHeader(r);
    const isForMe = destination === 0 || destination === options.incarnation;
    if (source === options.incarnation || !isForMe) return false;
    const node = heard(observer, source, from, now);
    for (const [kind, body] of sectionsIn(r)) hearSection(observer, source, node, kind, body, now);
  } catch (error) {
    if (!(error instanceof Malformed)) throw error;
  }
  return observer.config !== config;
}

function heard({ nodes }: Observer, source: Incarnation, address: string, now: Millis): HeardNode {
  const node = nodes.getOrInsertComputed(source, () => ({
    address,
    heardAt: now,
    lag: 0,
    proof: 0,
    shown: null,
    shownAt: now,
  }));
  node.heardAt = now;
  node.address = address;
  if (nodes.size > nodesMax) {
    const [quietest] = [...nodes].reduce((one, other) => (other[1].heardAt < one[1].heardAt ? other : one));
    nodes.delete(quietest);
  }
  return node;
}

function hearSection(observer: Observer, source: Incarnation, node: HeardNode, kind: number, r: Reader, now: Millis) {
  if (kind === Section.control) hearControl(observer, node, controlMessage.read(r));
  else if (kind === Section.shown) take(observer, node, answer.read(r), now);
  else if (kind === Section.adminRpc) observer.adminRpcs.push({ source, adminRpc: adminRpc.read(r) });
  else if (kind === Section.piece) {
    const whole = takePiece(observer.pieces, source, r, now);
    if (whole?.kind === Section.shown) take(observer, node, answer.read(new Reader(whole.body)), now);
  }
}

/** Applies announced configuration changes. An observer that misses one gets the configuration at its next poll. */
function hearControl(observer: Observer, node: HeardNode, message: ControlMessage): void {
  const { config } = observer;
  node.isNode = true;
  if (message.kind === 'heartbeat') node.lag = message.lag;
  if (message.kind !== 'decided' || message.domain !== config?.id) return;
  const { configChange } = message;
  const gone = departuresIn(configChange);
  // a configuration change that leaves nobody makes no configuration
  if (configChange.number !== config.number + 1 || config.nodes.every(({ id }) => gone.has(id))) return;
  observer.config = applyConfigChange(config, configChange);
  for (const [id, cause] of gone) setRecent(observer.departed, id, cause, nodesMax);
}

function take(observer: Observer, node: HeardNode, said: ReturnType<typeof answer.read>, now: Millis): void {
  if (said.kind === 'prove') {
    if (node.proof !== said.number) observer.askAt = now;
    node.proof = said.number;
  } else if (said.kind === 'refused') observer.refusal = node.refusal = said.why;
  else if (said.kind === 'summaries') node.summaries = { text: said.text, at: now };
  else if (said.kind === 'situation') {
    // a later answer without the outcome of the order must not hide it
    const outcome = said.outcome ?? node.situation?.said.outcome ?? null;
    if (said.at >= (node.situation?.said.at ?? 0)) node.situation = { said: { ...said, outcome }, at: now };
  } else {
    observer.refusal = null;
    node.shown = said;
    node.shownAt = now;
    node.lag = said.lag;
    for (const { node: id, cause } of said.departed) setRecent(observer.departed, id, cause, nodesMax);
    if (said.config !== null && isBetter(observer, said.config, said.lack === '', now)) observer.config = said.config;
  }
}

/**
 * True if a configuration is better than the one that the observer knows. Within one lineage, the later configuration
 * is better. Of two lineages, the one that goes on is better, unless the observer does not hear the other any more.
 */
function isBetter(observer: Observer, config: Config, goesOn: boolean, now: Millis): boolean {
  const { config: known } = observer;
  if (known === null) return true;
  if (known.id === config.id) return config.number > known.number;
  const shown = shownBy(observer, now);
  return shown.length === 0 || (goesOn && shown.every(({ lack }) => lack !== ''));
}

/** What each node of the domain has shown lately. */
export function shownBy({ config, nodes }: Observer, now: Millis): readonly NodeReport[] {
  return (config?.nodes ?? []).flatMap(({ id }) => {
    const node = nodes.get(incarnationOf(id));
    return node?.shown && now - node.shownAt < shownKeptFor ? [node.shown] : [];
  });
}

/** The summaries that the nodes of the domain have sent lately. Nodes with a quorum come first, then older nodes. */
export function summariesBy(observer: Observer, now: Millis): readonly string[] {
  return shownBy(observer, now)
    .toSorted((one, other) => Number(one.lack !== '') - Number(other.lack !== ''))
    .flatMap(({ id }) => {
      const summaries = observer.nodes.get(incarnationOf(id))?.summaries;
      return summaries && now - summaries.at < shownKeptFor ? [summaries.text] : [];
    });
}

/** The addresses of the nodes of the domain. */
export function addressesOf({ config, nodes }: Observer): readonly string[] {
  const told = [...nodes.values()].flatMap(({ situation }) => situation?.said.addresses ?? []);
  return [...new Set([...(config?.nodes ?? []).map(({ address }) => address), ...told])];
}
