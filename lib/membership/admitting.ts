/**
 * Admitting: what a domain does with nodes that offer themselves. A member that gets an offer passes it on to the
 * proposer. The proposer lets the node in by a decree (`batch.ts`) or says why not.
 */
import { nodeId, type Incarnation, type Millis } from '../ids.js';
import { challengesMax, nodesMax, stateBytesMax } from '../limits.js';
import { reasonOf } from './authorizing.js';
import { isNew } from './batch.js';
import { log, unicast, type Membership, type Outputs, type Sender } from './control.js';
import { noteClaim } from './discovery.js';
import { isWithdrawal } from './joining.js';
import { believedProposer } from './judging.js';
import { messageBytes, type ControlMessageOf } from './messages.js';
import { versionFault } from './protocol.js';
import { hasPublicKeys, nodeByIncarnation, profileOf, type DomainState } from './state.js';
import { timesFault } from './timing.js';

/** A node outside the domain wants to join. */
export function onOffer(m: Membership, message: ControlMessageOf<'offer'>, now: Millis, out: Outputs): void {
  if (m.phase.kind !== 'member' || m.state === null || nodeByIncarnation(m.state, message.incarnation)) return;
  noteClaim(m, m.state, message.incarnation, message.address, now);
  const proposer = believedProposer(m, m.state);
  if (isOver(m, m.state, message)) return;
  const joiner = { id: nodeId(message.name, message.incarnation), address: message.address };
  const { challenge } = m.options;
  if (challenge !== null) {
    // the proposer finds out whether the joiner is at the address that it names: until then the domain tells it nothing
    // else, and remembers nothing of it
    if (proposer.id !== m.id) {
      unicast(proposer, message, out);
      return;
    }
    const number = numberFor(m, challenge, message);
    if (message.proof !== number) {
      unicast(joiner, { kind: 'challenge', domain: m.state.id, number }, out);
      return;
    }
  }
  if (isWithdrawal(message)) {
    m.offers.delete(message.incarnation);
    if (m.withdrawn.size < nodesMax) m.withdrawn.set(message.incarnation, now);
    if (proposer.id !== m.id) unicast(proposer, message, out);
    // a node that is being let in withdraws its offer once more, and is in the domain by then
    else if (!isBeingLetIn(m, message))
      unicast(joiner, { kind: 'refusal', domain: m.state.id, why: 'it has taken its offer back' }, out);
    return;
  }
  const denial = m.options.authorize({ ...joiner, kind: 'join', name: message.name, metadata: message.metadata });
  if (denial !== null) {
    m.offers.delete(message.incarnation);
    unicast(joiner, { kind: 'refusal', domain: m.state.id, why: reasonOf(denial) }, out);
    return;
  }
  const known = m.offers.get(message.incarnation);
  const hears = new Set(message.hears);
  if (known !== undefined) {
    known.lastAt = now;
    known.hears = hears;
  } else if (m.offers.size < nodesMax) {
    m.offers.set(message.incarnation, { ...profileOf(message), seen: message.seen, hears, firstAt: now, lastAt: now });
    if (!m.quorate) log(out, 'warn', 'a node waits to be let in, which takes a quorum', { from: joiner.id });
  }
  if (proposer.id !== m.id) {
    unicast(proposer, message, out);
    return;
  }
  const refusal = whyNot(m, m.state, message, known?.firstAt ?? now) ?? whyFull(m, m.state);
  if (!isNew(m, m.state, message)) unicast(joiner, { kind: 'expired', domain: m.state.id }, out);
  else if (refusal !== null) unicast(joiner, { kind: 'refusal', domain: m.state.id, why: refusal }, out);
  else return;
  m.offers.delete(message.incarnation);
}

/**
 * True if an offer came late, from a life that has ended: if the domain let that life in, it would be missing at once.
 * The life has ended if it has withdrawn its offer, or if a newer life is at its address. Also forgets the offers of
 * older lives at the address.
 */
function isOver(
  { offers, withdrawn }: Membership,
  { nodes }: DomainState,
  message: ControlMessageOf<'offer'>,
): boolean {
  const { address, incarnation } = message;
  if (withdrawn.has(incarnation) && !isWithdrawal(message)) return true;
  for (const other of offers.values()) {
    if (other.address === address && other.incarnation < incarnation) offers.delete(other.incarnation);
  }
  const isNewer = (other: { address: string; incarnation: Incarnation }) =>
    other.address === address && other.incarnation > incarnation;
  return nodes.some(isNewer) || [...offers.values()].some(isNewer);
}

/** True if the domain may already have decided a decree that lets this node in. */
function isBeingLetIn({ instance }: Membership, { incarnation }: ControlMessageOf<'offer'>): boolean {
  const changes = instance.acceptor.accepted?.decree.changes ?? [];
  return changes.some((change) => change.kind === 'join' && change.incarnation === incarnation);
}

/** The number that a joiner at this address has to repeat. */
export function numberFor({ challenges }: Membership, draw: () => number, { incarnation, address }: Sender): number {
  const known = challenges.get(incarnation);
  if (known?.address === address) return known.number;
  if (challenges.size >= challengesMax) {
    for (const oldest of challenges.keys()) {
      challenges.delete(oldest);
      break;
    }
  }
  const number = draw();
  challenges.set(incarnation, { address, number });
  return number;
}

/**
 * Why the domain cannot let a node in, or null if it can. If another node of the same name has been silent since the
 * offer came, the domain gets the time to exclude it: most likely the joiner is the same program, restarted.
 */
function whyNot(
  m: Membership,
  state: DomainState,
  { name, address, rules, least, version, publicKey, capabilities }: ControlMessageOf<'offer'>,
  firstAt: Millis,
): string | null {
  const fault = versionFault(state, { least, most: version });
  if (fault !== null) return fault;
  if (state.nodes.length >= nodesMax) return `the domain has its maximum of ${nodesMax} nodes`;
  const { quorum, minimumWeight } = state.rules;
  if (rules.quorum !== quorum || rules.minimumWeight !== minimumWeight) {
    return `the domain's quorum is '${quorum}', its minimum weight ${minimumWeight}: all nodes have to say the same`;
  }
  const mismatch = timesFault(state, { capabilities }, rules);
  if (mismatch !== null) return mismatch;
  if (hasPublicKeys(state) !== (publicKey !== '')) {
    return hasPublicKeys(state)
      ? 'the domain draws a new group key whenever a node goes, and this node takes no part in that: give it the option rekey: true'
      : 'the domain draws no group keys, as this node would: leave out its option rekey, or give it to all nodes';
  }
  // a node of the same name and address is an earlier life of the joiner
  const holder = state.nodes.find((node) => node.name === name && node.address !== address);
  if (holder === undefined) return null;
  const heardAt = m.peers.get(holder.incarnation)?.heardAt ?? -Infinity;
  // late packets of the dead do not count
  const { heartbeat, timeout } = m.options;
  if (holder.id !== m.id && heardAt <= firstAt + Math.max(2 * heartbeat, timeout / 2)) return null;
  return `a living node of this name exists: ${holder.id} at ${holder.address}`;
}

/** The size of each state on the wire: every offer needs it. */
const stateSizes = new WeakMap<DomainState, number>();

/** The reason to refuse all joiners if the state is too large to be sent to them; null if it is not. */
function whyFull({ ledger }: Membership, state: DomainState): string | null {
  const bytes = stateSizes.get(state) ?? messageBytes({ kind: 'legacy', state, decrees: [], ledger });
  stateSizes.set(state, bytes);
  if (bytes <= stateBytesMax) return null;
  return `the list of the domain's ${state.groups.size} groups has ${bytes} bytes, and a joiner can get ${stateBytesMax}: use fewer groups or shorter names`;
}
