/**
 * The reports that a node gives to an observer: a process that watches the domain without being in it (`observer.ts`).
 * The observer polls all nodes, and each answers by itself. No configuration change admits it. So it can watch a domain
 * that has lost its quorum, and watching changes no decision.
 *
 * An observer that polls also gets a copy of the packets that go only to a group's members (A4).
 *
 * `authorize` judges an observer as it judges a joiner. Where addresses can be forged, the observer first has to echo a
 * nonce, so that reports cannot be reflected at a victim.
 */
import { busyGroups, explain } from './explain.js';
import { type Incarnation, nodeId } from '../ids.js';
import {
  departuresShownMax,
  lagMax,
  membersShownMax,
  nodesMax,
  observersMax,
  showEvery,
  summariesBytesMax,
  waitsShownMax,
} from '../limits.js';
import { setRecent } from '../lists.js';
import { reasonOf } from '../membership/authorizing.js';
import { lagOf } from '../membership/detector.js';
import { domainTag, lackOf } from '../membership/membership.js';
import { forms } from '../membership/forms.js';
import type { Config } from '../membership/configuration.js';
import { identityFields, waitFields, situation } from './force-orders.js';
import { departures } from './inspect.js';
import type { Node, KnownObserver } from '../state/node.js';
import { addSection, addTap, toNode } from '../links/outbox.js';
import type { Reader } from '../wire/bytes.js';
import { type PacketHeader, Section } from '../wire/packet.js';
import { list, nullable, oneOf, struct, text, uint, union, type Of, encode } from '../wire/schema.js';

/**
 * An observer's question to all nodes: what do you see? `lineage` and `number` name the latest configuration that the
 * observer has. `proof` echoes the node's nonce, or is 0.
 */
export const question = struct({ ...identityFields, lineage: uint(0xffff_ffff), number: uint(), proof: uint() });

const departure = struct({ node: forms.id, cause: oneOf('left', 'failed', 'excluded') });
const member = struct({
  group: forms.groupName,
  status: oneOf('joining', 'transferring', 'active', 'changing', 'wedged', 'excluded', 'left', 'disconnected'),
  waiting: list(struct(waitFields), waitsShownMax),
});

/** The answer of one node. */
export const answer = union({
  /** Ask again, with this nonce. This answer is as small as the question, so it amplifies nothing. */
  prove: struct({ number: uint() }),
  refused: struct({ why: forms.reason }),
  /**
   * What the node sees. `config`: null if the observer has this configuration or a later one. `lack`: what a quorum is
   * missing, empty if nothing. `members`: the node's own members that wait for something. `departed`: the nodes that
   * went lately, and why.
   */
  shown: struct({
    id: forms.id,
    config: nullable(forms.config),
    lack: forms.reason,
    suspected: list(forms.id, nodesMax),
    lag: uint(lagMax),
    departed: list(departure, departuresShownMax),
    members: list(member, membersShownMax),
  }),
  /** What the members say of their states. */
  summaries: struct({ text: text(summariesBytesMax) }),
  /** The answer to an operator: see `force-orders.ts`. */
  situation,
});

/** What a node shows of itself. */
export type NodeReport = Extract<Of<typeof answer>, { kind: 'shown' }>;

/** Answers an observer, but not more often than `showEvery` allows. */
export function show(node: Node, { source }: PacketHeader, from: string, r: Reader): void {
  const asked = question.read(r);
  r.mustEnd();
  const { config } = node.membership;
  if (config === null) return;
  const { now } = node;
  const observer = provenObserver(node, source, from, asked.proof);
  if (observer === null || now < observer.answerFrom) return;
  observer.answerFrom = now + showEvery;
  const { name, metadata } = asked;
  const observerIdentity = { id: nodeId(name, source), name, address: from, metadata };
  const denial = node.options.authorize({ kind: 'join', ...observerIdentity });
  const isKnown = asked.lineage === domainTag(config.id) && asked.number >= config.number;
  if (denial !== null) reply(node, source, from, { kind: 'refused', why: reasonOf(denial) });
  else reply(node, source, from, shownOf(node, isKnown ? null : { ...config, roster: undefined }));
  if (denial === null) addTap(node.out, { incarnation: source, address: from }, now);
  const summaries = denial === null ? (node.options.summaries?.(observerIdentity) ?? '') : '';
  if (summaries !== '') reply(node, source, from, { kind: 'summaries', text: summaries });
}

/** What the node remembers of an observer. Null if the observer has yet to prove its address; it is then asked to. */
export function provenObserver(node: Node, source: Incarnation, from: string, proof: number): KnownObserver | null {
  let observer = node.observers.get(source);
  if (observer?.address !== from)
    observer = { address: from, number: node.options.challenge?.() ?? 0, answerFrom: node.now };
  setRecent(node.observers, source, observer, observersMax);
  if (proof === observer.number) return observer;
  reply(node, source, from, { kind: 'prove', number: observer.number });
  return null;
}

/** Sends an answer to an observer. */
export function reply({ out }: Node, to: Incarnation, address: string, said: Of<typeof answer>): void {
  addSection(out, toNode(out, to, address), Section.shown, encode(answer, said));
}

function shownOf(node: Node, config: Config | null): NodeReport {
  const { membership, self } = node;
  const gone = [...departures(node)].slice(-departuresShownMax);
  return {
    kind: 'shown',
    id: self,
    config,
    lack: reasonOf(lackOf(membership)),
    suspected: (membership.config?.nodes ?? []).flatMap(({ id }) => (membership.suspects.has(id) ? [id] : [])),
    lag: Math.min(lagMax, lagOf(membership.detector, node.now)),
    departed: gone.map(([id, cause]) => ({ node: id, cause })),
    members: membersOf(node),
  };
}

function membersOf(node: Node): NodeReport['members'] {
  const shown: NodeReport['members'][number][] = [];
  for (const { name, status } of busyGroups(node)) {
    if (shown.length >= membersShownMax) break;
    const waits = explain(node, name).slice(0, waitsShownMax);
    const waiting = waits.map(({ what, who, millis }) => ({ what: reasonOf(what), who, millis: Math.round(millis) }));
    if (waiting.length > 0 || status !== 'active') shown.push({ group: name, status: status ?? 'joining', waiting });
  }
  return shown;
}
