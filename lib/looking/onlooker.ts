/**
 * An observer watches a domain without being in it. It reads the multicast packets, and polls the nodes for the rest.
 *
 * It has no vote, no members and no state to lose. From the answers it keeps the latest configuration that any node has
 * reported, what each node waits for, and when each was last heard. See `showing.ts` for the nodes' end.
 */
import { type Incarnation, type Millis, type NodeId, incarnationOf } from '../ids.js';
import { lookEvery, nodesMax, shownKeptFor } from '../limits.js';
import { entryOf, setRecent } from '../lists.js';
import { applyDecree, departuresIn } from '../membership/decree.js';
import { controlMessage, domainTag } from '../membership/membership.js';
import type { ControlMessage } from '../membership/messages.js';
import { type Versions, speaks } from '../membership/protocol.js';
import type { DomainState, LeaveCause } from '../membership/state.js';
import { type Errand, errand, errandPacket } from './errands.js';
import { type Order, type Situation, instruction } from './orders.js';
import { type Shown, answer, question } from './showing.js';
import { Malformed, Reader, Writer } from '../wire/bytes.js';
import {
  Section,
  beginSection,
  endSection,
  readHeader,
  readSection,
  tagOf,
  whose,
  writeHeader,
} from '../wire/packet.js';
import { type Pieces, createPieces, forgetPieces, takePiece } from '../wire/pieces.js';

/** Who looks, and at what. */
export interface OnlookerOptions {
  /** The domain's name. */
  readonly domain: string;
  /** The name that the onlooker gives itself. `authorize` judges it like that of a joiner. */
  readonly name: string;
  readonly incarnation: Incarnation;
  readonly metadata: string;
  readonly versions: Versions;
  /** True for an operator, who asks for the nodes' situations: see `orders.ts`. */
  readonly isOperator?: boolean;
}

/** What the onlooker has heard of a node. */
export interface HeardNode {
  /** The address from which the node was last heard. */
  address: string;
  heardAt: Millis;
  lag: Millis;
  /** The number that the node wants to be told before it shows anything; 0 if it wants none. */
  proof: number;
  /** What the node has shown last, and when. */
  shown: Shown | null;
  shownAt: Millis;
  /** What the node's members have last said of their states, and when. */
  summaries?: { readonly text: string; readonly at: Millis };
  /** What the node has last told an operator, and when. */
  situation?: { readonly said: Situation; readonly at: Millis };
  /** Why it has last refused to answer. */
  refusal?: string;
  /** True if it speaks as a node does. Other onlookers are heard too. */
  isNode?: true;
}

/** What an onlooker knows. */
export interface Onlooker {
  readonly options: OnlookerOptions;
  readonly tag: number;
  readonly pieces: Pieces;
  /** The latest state that any node has shown; null before the first. */
  state: DomainState | null;
  readonly nodes: Map<Incarnation, HeardNode>;
  /** Why nodes have gone. */
  readonly departed: Map<NodeId, LeaveCause>;
  /** Why the nodes refuse to show anything; null if one shows something, or if none has answered. */
  refusal: string | null;
  /** The version of the protocol in which the domain last spoke. */
  version: number;
  askAt: Millis;
  /** An operator's order, and the node to which it goes with each question. */
  order: (Order & { readonly to: Incarnation }) | null;
  /** What nodes have said about errands. The runner takes it out. */
  readonly errands: { readonly source: Incarnation; readonly errand: Errand }[];
}

/** An onlooker that has heard nothing yet. */
export function createOnlooker(options: OnlookerOptions, now: Millis): Onlooker {
  return {
    options,
    tag: tagOf(options.domain),
    pieces: createPieces(),
    state: null,
    nodes: new Map(),
    departed: new Map(),
    refusal: null,
    version: options.versions.least,
    askAt: now,
    order: null,
    errands: [],
  };
}

/** A question, and the address to which it goes; null: to all. */
export interface Asked {
  readonly to: string | null;
  readonly bytes: Uint8Array;
}

/**
 * The questions that are due: one to all nodes, and one to each node that wants to know whether the onlooker is where
 * it says, or for which there is an order.
 */
export function ask(onlooker: Onlooker, now: Millis): readonly Asked[] {
  forgetPieces(onlooker.pieces, now);
  if (now < onlooker.askAt) return [];
  onlooker.askAt = now + lookEvery;
  const alone = [...onlooker.nodes].filter(([to, { proof }]) => proof !== 0 || to === onlooker.order?.to);
  return [
    { to: null, bytes: questionOf(onlooker, 0, 0) },
    ...alone.map(([to, { address, proof }]) => ({ to: address, bytes: questionOf(onlooker, to, proof) })),
  ];
}

/** An operator's instruction comes before the question. So only a node that ignores it answers the question. */
function questionOf(onlooker: Onlooker, destination: Incarnation, proof: number): Uint8Array {
  const { options, state, tag, version, order } = onlooker;
  const { name, metadata, incarnation } = options;
  const w = new Writer();
  writeHeader(w, { version, domain: tag, source: incarnation, destination, founding: 0, number: 0 });
  if (options.isOperator) {
    const start = beginSection(w, Section.instruction);
    instruction.write(w, { name, metadata, proof, order: order?.to === destination ? order : null });
    endSection(w, start);
  }
  const at = beginSection(w, Section.question);
  const founding = state === null ? 0 : domainTag(state.id);
  question.write(w, { name, metadata, founding, number: state?.number ?? 0, proof });
  endSection(w, at);
  return w.take();
}

/** The packet for a message of an errand to one node. */
export function errandTo(onlooker: Onlooker, destination: Incarnation, message: Omit<Errand, 'proof'>): Uint8Array {
  const { options, tag, version, nodes } = onlooker;
  const header = { version, domain: tag, source: options.incarnation, destination, founding: 0, number: 0 };
  return errandPacket(header, { ...message, proof: nodes.get(destination)?.proof ?? 0 });
}

/** Takes in a packet, from wherever it came. True if the onlooker knows another state of the domain by it. */
export function overhearPacket(onlooker: Onlooker, bytes: Uint8Array, from: string, now: Millis): boolean {
  const { options, tag, state } = onlooker;
  if (whose(bytes, tag) !== 'ours') return false;
  try {
    const r = new Reader(bytes);
    const { source, destination, version } = readHeader(r);
    const isForMe = destination === 0 || destination === options.incarnation;
    if (source === options.incarnation || !isForMe || !speaks(options.versions, version)) return false;
    onlooker.version = version;
    const node = heard(onlooker, source, from, now);
    while (r.left > 0) {
      const { kind, end } = readSection(r);
      hearSection(onlooker, source, node, kind, new Reader(bytes, r.at, end), now);
      r.at = end;
    }
  } catch (error) {
    if (!(error instanceof Malformed)) throw error;
  }
  return onlooker.state !== state;
}

function heard({ nodes }: Onlooker, source: Incarnation, address: string, now: Millis): HeardNode {
  const node = entryOf(nodes, source, () => ({ address, heardAt: now, lag: 0, proof: 0, shown: null, shownAt: now }));
  node.heardAt = now;
  node.address = address;
  if (nodes.size > nodesMax) {
    const [quietest] = [...nodes].reduce((one, other) => (other[1].heardAt < one[1].heardAt ? other : one));
    nodes.delete(quietest);
  }
  return node;
}

function hearSection(onlooker: Onlooker, source: Incarnation, node: HeardNode, kind: number, r: Reader, now: Millis) {
  if (kind === Section.control) hearControl(onlooker, node, controlMessage.read(r));
  else if (kind === Section.shown) take(onlooker, node, answer.read(r), now);
  else if (kind === Section.errand) onlooker.errands.push({ source, errand: errand.read(r) });
  else if (kind === Section.piece) {
    const whole = takePiece(onlooker.pieces, source, r, now);
    if (whole?.kind === Section.shown) take(onlooker, node, answer.read(new Reader(whole.body)), now);
  }
}

/** Follows decrees as they are announced. An onlooker that has missed one gets the state when it asks next. */
function hearControl(onlooker: Onlooker, node: HeardNode, message: ControlMessage): void {
  const { state } = onlooker;
  node.isNode = true;
  if (message.kind === 'heartbeat') node.lag = message.lag;
  if (message.kind !== 'decided' || message.domain !== state?.id) return;
  const { decree } = message;
  const gone = new Map(departuresIn(decree));
  // a decree that leaves nobody makes no state
  if (decree.number !== state.number + 1 || state.nodes.every(({ id }) => gone.has(id))) return;
  onlooker.state = applyDecree(state, decree);
  for (const [id, cause] of gone) setRecent(onlooker.departed, id, cause, nodesMax);
}

function take(onlooker: Onlooker, node: HeardNode, said: ReturnType<typeof answer.read>, now: Millis): void {
  if (said.kind === 'prove') {
    if (node.proof !== said.number) onlooker.askAt = now;
    node.proof = said.number;
    return;
  }
  if (said.kind === 'refused') {
    onlooker.refusal = node.refusal = said.why;
    return;
  }
  if (said.kind === 'situation') {
    // a later answer without the outcome of the order must not hide it
    const outcome = said.outcome ?? node.situation?.said.outcome ?? null;
    if (said.at >= (node.situation?.said.at ?? 0)) node.situation = { said: { ...said, outcome }, at: now };
    return;
  }
  if (said.kind === 'summaries') {
    node.summaries = { text: said.text, at: now };
    return;
  }
  onlooker.refusal = null;
  node.shown = said;
  node.shownAt = now;
  node.lag = said.lag;
  for (const { node: id, cause } of said.departed) setRecent(onlooker.departed, id, cause, nodesMax);
  if (said.state !== null && isBetter(onlooker, said.state, said.lack === '', now)) onlooker.state = said.state;
}

/**
 * True if a state is better than the one that the onlooker knows. Of one domain, the later state is better. Of two
 * domains with the same name, the one that goes on is better, unless the onlooker does not hear the other any more.
 */
function isBetter(onlooker: Onlooker, state: DomainState, goesOn: boolean, now: Millis): boolean {
  const { state: known } = onlooker;
  if (known === null) return true;
  if (known.id === state.id) return state.number > known.number;
  const shown = shownBy(onlooker, now);
  return shown.length === 0 || (goesOn && shown.every(({ lack }) => lack !== ''));
}

/** What each node of the domain has shown lately. */
export function shownBy({ state, nodes }: Onlooker, now: Millis): readonly Shown[] {
  return (state?.nodes ?? []).flatMap(({ id }) => {
    const node = nodes.get(incarnationOf(id));
    return node?.shown && now - node.shownAt < shownKeptFor ? [node.shown] : [];
  });
}

/** The summaries that the nodes of the domain have sent lately. Nodes with a quorum come first, then older nodes. */
export function summariesBy(onlooker: Onlooker, now: Millis): readonly string[] {
  return shownBy(onlooker, now)
    .toSorted((one, other) => Number(one.lack !== '') - Number(other.lack !== ''))
    .flatMap(({ id }) => {
      const summaries = onlooker.nodes.get(incarnationOf(id))?.summaries;
      return summaries && now - summaries.at < shownKeptFor ? [summaries.text] : [];
    });
}

/** The addresses of the nodes of the domain. */
export function addressesOf({ state, nodes }: Onlooker): readonly string[] {
  const told = [...nodes.values()].flatMap(({ situation }) => situation?.said.addresses ?? []);
  return [...new Set([...(state?.nodes ?? []).map(({ address }) => address), ...told])];
}
