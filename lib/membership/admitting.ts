/**
 * Admission: how the domain's nodes let a new node in. `bootstrap.ts` has the steps of the joiner.
 *
 * A member answers a hello with an invitation, and forwards an *offer*, a request to join, to the proposer. The
 * proposer refuses the offer and says why, or adds the node by the next configuration change. No incarnation is ever
 * admitted twice (D10).
 */
import { nodeId, type Incarnation, type Millis } from '../ids.js';
import {
  challengesMax,
  heartbeatsHeardFor,
  joinsCountedFor,
  joinsPerSecondMax,
  nodesMax,
  configBytesMax,
} from '../limits.js';
import { reasonOf } from './authorizing.js';
import { log, unicast, memberOf, isMember, signalsOf, wake, type Control } from './control.js';
import { covers, hasJoined } from './config-change-log.js';
import { directoriesOf, directoryFault } from './directories.js';
import { believedProposer } from './suspicion.js';
import { messageBytes, type ControlMessageOf } from './messages.js';
import type { JoinOffer } from './peers.js';
import type { Sender } from './outputs.js';
import { confirmsDeaths } from './quorum.js';
import { holdersOf } from './roster.js';
import { draw } from './random.js';
import { runningSizeOf } from './precedence.js';
import { wayTo, hasPublicKeys, nodeByIncarnation, nodeOf, profileOf } from './configuration.js';
import type { Change, ConfigChange, Config, NodeInfo, Profile } from './configuration.js';
import { setRecent } from '../lists.js';

type Offer = ControlMessageOf<'offer'>;

/** Another node looks for a domain. */
export function onHello(m: Control, from: Sender, message: ControlMessageOf<'hello'>, now: Millis): void {
  if (!isMember(m)) return;
  // this node is the last one and is leaving: the discovering node could join, but would find nobody
  if (m.leavingSince !== null && m.config.nodes.length === 1) return;
  noteClaim(m, m.config, from.incarnation, message.address, now);
  noteSought(m, now);
  const proposer = believedProposer(m, m.config);
  // one of the other nodes answers as well now and then, in case the proposer has gone
  if (proposer.id !== m.id && draw(m.random) * m.config.nodes.length >= 1) return;
  const invitation = invitationOf(m, m.config);
  // the sender may have named the address of another node: so no answer is larger than the hello
  if (m.options.challenge !== null && messageBytes(invitation) > messageBytes(message)) return;
  unicast(m, { id: nodeId(message.name, from.incarnation), address: message.address }, invitation);
}

/** The answer to a hello. */
export function invitationOf(m: Control, config: Config): ControlMessageOf<'invitation'> {
  const { id: proposer, address } = believedProposer(m, config);
  const directories = directoriesOf(m, config);
  return {
    kind: 'invitation',
    domain: config.id,
    number: config.number,
    size: runningSizeOf(m),
    proposer,
    address,
    directories,
  };
}

/** A node may be about to join. */
export function noteSought(m: Control, now: Millis): void {
  m.admission.soughtAt = now;
}

/** A newer incarnation claims a node's address, so the older incarnation is most likely over. Tells the detector. */
function noteClaim(m: Control, config: Config, claimant: Incarnation, address: string, now: Millis): void {
  const holder = config.nodes.find((node) => node.address === address);
  // a hello may be older than the node that has the address: then it claims nothing
  if (holder === undefined || holder.incarnation >= claimant || holder.id === m.id) return;
  const peer = m.peers.get(holder.incarnation);
  if (peer === undefined || peer.claimedAt !== null) return;
  peer.claimedAt = now;
  if (peer.brokeAt !== null) peer.goneAt ??= now;
  wake(m, now);
}

/** A node outside the domain wants to join. */
export function onOffer(m: Control, from: Sender, message: Offer, now: Millis): void {
  if (!isMember(m) || nodeByIncarnation(m.config, message.incarnation)) return;
  const { config, admission, options } = m;
  noteClaim(m, config, message.incarnation, message.address, now);
  if (isOver(m, config, message)) return;
  const proposer = believedProposer(m, config);
  const joiner = wayTo(message);
  const refuse = (why: string): void => {
    admission.offers.delete(message.incarnation);
    unicast(m, joiner, { kind: 'refusal', domain: config.id, why });
  };
  // an introduction: a transport without multicast connects when it sends
  if (proposer.id !== m.id && from.incarnation === proposer.incarnation)
    return unicast(m, joiner, invitationOf(m, config));
  if (options.challenge !== null) {
    // the proposer finds out whether the joiner is at the address that it names: until then the domain tells it nothing
    // else, and remembers nothing of it
    if (proposer.id !== m.id) return unicast(m, proposer, message);
    const number = numberFor(m, options.challenge, message);
    if (message.proof !== number) return unicast(m, joiner, { kind: 'challenge', domain: config.id, number });
  }
  if (message.isWithdrawal) {
    m.admission.offers.delete(message.incarnation);
    if (m.admission.withdrawn.size < nodesMax) m.admission.withdrawn.set(message.incarnation, now);
    if (proposer.id !== m.id) unicast(m, proposer, message);
    // a node that is being let in withdraws its offer once more, and is in the domain by then
    else if (!isBeingLetIn(m, message)) refuse('it has taken its offer back');
    return;
  }
  const denial = denialOf(m, message);
  if (denial !== null) return refuse(reasonOf(denial));
  const known = admission.offers.get(message.incarnation);
  const renewal = { hears: new Set(message.hears), inherits: message.inherits, lastAt: now };
  if (known !== undefined) Object.assign(known, renewal);
  else if (admission.offers.size < nodesMax) {
    admission.offers.set(message.incarnation, { ...profileOf(message), seen: message.seen, firstAt: now, ...renewal });
    const warn = (text: string): void => log(m, 'warn', text, { from: joiner.id });
    if (!m.suspicion.quorate) warn('a node waits to be let in, which takes a quorum: start the missing nodes');
    if (isHolder(config, message) && namesakeOf(config, message))
      warn('a node is back, and waits: a living node of this name exists. Stop or rename one of them');
  }
  if (proposer.id !== m.id) return unicast(m, proposer, message);
  const refusal =
    whyNot(config, message) ??
    directoryFault(message, directoriesOf(m, config)) ??
    whyTaken(m, config, message, known?.firstAt ?? now) ??
    whyFull(m, config);
  if (!isNew(m, config, message)) {
    admission.offers.delete(message.incarnation);
    unicast(m, joiner, { kind: 'expired', domain: config.id });
  } else if (refusal !== null) refuse(refusal);
  else if (from.incarnation === message.incarnation && known) introduce(m, config, message);
}

/** Why the user's `authorize` keeps a node out of the domain; null if it does not. */
export function denialOf({ options }: Control, who: Profile): string | null {
  return options.authorize({ ...wayTo(who), kind: 'join', name: who.name, metadata: who.metadata });
}

/**
 * Passes an offer on to the members that the joiner has to hear (E8, J15) and does not. Over TCP it knows only its seeds and
 * the proposer, and the others do not know its address.
 */
function introduce(m: Control, config: Config, offer: Offer): void {
  if (!m.admission.excludedFrom.has(offer.address) && namesakeOf(config, offer) === undefined) return;
  for (const node of config.nodes) {
    const isUnheard = node.id !== m.id && !m.suspects.has(node.id) && !offer.hears.includes(node.incarnation);
    if (isUnheard) unicast(m, node, offer);
  }
}

/**
 * True if an offer came late, from an incarnation that has ended: if the domain let that incarnation in, it would be
 * missing at once. The incarnation has ended if it has withdrawn its offer, or if a newer incarnation is at its
 * address. Also forgets the offers of older incarnations at the address.
 */
function isOver({ admission: { offers, withdrawn } }: Control, { nodes }: Config, message: Offer): boolean {
  const { address, incarnation } = message;
  if (withdrawn.has(incarnation) && !message.isWithdrawal) return true;
  for (const other of offers.values()) {
    if (other.address === address && other.incarnation < incarnation) offers.delete(other.incarnation);
  }
  const isNewer = (other: Sender) => other.address === address && other.incarnation > incarnation;
  return nodes.some(isNewer) || [...offers.values()].some(isNewer);
}

/** True if the domain may already have decided a configuration change that lets this node in. */
function isBeingLetIn({ instance }: Control, { incarnation }: Offer): boolean {
  const changes = instance.acceptor.accepted?.configChange.changes ?? [];
  return changes.some((change) => change.kind === 'join' && change.incarnation === incarnation);
}

/** The challenge: a nonce that a joiner has to echo, to prove that it is at this address. */
export function numberFor({ admission }: Control, draw: () => number, { incarnation, address }: Sender): number {
  const known = admission.challenges.get(incarnation);
  if (known?.address === address) return known.number;
  const number = draw();
  setRecent(admission.challenges, incarnation, { address, number }, challengesMax);
  return number;
}

/** Why the domain cannot let a node in, or null if it can. */
function whyNot(config: Config, { rules, publicKey }: Offer): string | null {
  if (config.nodes.length >= nodesMax) return `the domain has its maximum of ${nodesMax} nodes`;
  const { quorum } = config.rules;
  if (rules.quorum !== quorum) return `the domain's quorum is '${quorum}': all nodes have to say the same`;
  if (hasPublicKeys(config) !== (publicKey !== '')) {
    return hasPublicKeys(config)
      ? 'the domain draws a new group key whenever a node goes, and this node takes no part in that: give it the option rekey: true'
      : 'the domain draws no group keys, as this node would: leave out its option rekey, or give it to all nodes';
  }
  return null;
}

/** The node that has a joiner's name. One that also has its address is an earlier incarnation of the joiner. */
function namesakeOf(config: Config, { name, address }: Profile): NodeInfo | undefined {
  return config.nodes.find((node) => node.name === name && node.address !== address);
}

/**
 * J15: the reason to refuse a joiner for its name; null if there is none. Most likely the joiner is the same program,
 * restarted. Packets of the dead may come at any time, so the namesake has to say that it hears the joiner. A holder
 * that finds a replacement under its name waits, since it may have the last copy of a state.
 */
function whyTaken(m: Control, config: Config, joiner: Profile, firstAt: Millis): string | null {
  const namesake = namesakeOf(config, joiner);
  if (namesake === undefined || isHolder(config, joiner)) return null;
  const why = `a living node of this name exists: ${namesake.id} at ${namesake.address}`;
  if (namesake.id === m.id) return why;
  const { heardAt, strangers } = signalsOf(m, namesake);
  const { heartbeat, timeout } = m.options;
  // verified deaths assume that no packet is late
  const hasOutlived = confirmsDeaths(config) || strangers.includes(joiner.incarnation);
  return hasOutlived && heardAt > firstAt + Math.max(2 * heartbeat, timeout / 2) ? why : null;
}

function isHolder(config: Config, { address, isReturning }: Profile): boolean {
  return isReturning && holdersOf(config).some((holder) => holder.address === address);
}

/** The size of each configuration on the wire: every offer needs it. */
const configSizes = new WeakMap<Config, number>();

/** The reason to refuse all joiners if the configuration is too large to be sent to them; null if it is not. */
function whyFull({ ledger }: Control, config: Config): string | null {
  const bytes = configSizes.get(config) ?? messageBytes({ kind: 'config-snapshot', config, configChanges: [], ledger });
  configSizes.set(config, bytes);
  if (bytes <= configBytesMax) return null;
  return `the list of the domain's ${config.groups.size} groups has ${bytes} bytes, and a joiner can get ${configBytesMax}: use fewer groups or shorter names`;
}

/**
 * The joins for the next configuration change. The proposer waits a moment after the first offer, so that nodes that
 * are started together join together. It also waits a moment after the last nodes that were let in: once it hears
 * these, more can follow by one change.
 */
export function ripeJoins(m: Control, config: Config, now: Millis): readonly Change[] {
  const moment = m.options.heartbeat / 10;
  let ripeAt = Infinity;
  for (const [incarnation, offer] of m.admission.offers) {
    if (now - offer.lastAt > m.options.timeout) m.admission.offers.delete(incarnation);
    else if (mayJoin(m, config, offer, now)) ripeAt = Math.min(ripeAt, offer.firstAt + moment);
  }
  const youngest = m.peers.get(config.nodes.at(-1)?.incarnation ?? 0);
  if (ripeAt < Infinity && youngest !== undefined) ripeAt = Math.max(ripeAt, youngest.watchedAt + moment);
  if (ripeAt > now) {
    wake(m, ripeAt);
    return [];
  }
  const room = roomForJoins(m, now);
  return [...m.admission.offers.values()]
    .filter((offer) => mayJoin(m, config, offer, now))
    .slice(0, room)
    // a domain without a directory takes on that of the first
    .filter(
      (offer, _, all) => directoryFault(offer, all.flatMap((one) => one.dataDirectory ?? []).slice(0, 1)) === null,
    )
    .map((offer) => ({ kind: 'join', ...profileOf(offer) }));
}

/** How many nodes the rate limit lets join now. If none, this node wakes when some may. */
function roomForJoins(m: Control, now: Millis): number {
  const { since, count } = m.admission.joins;
  if (now - since >= joinsCountedFor) return joinsPerSecondMax;
  if (count >= joinsPerSecondMax && m.admission.offers.size > 0) wake(m, since + joinsCountedFor);
  return Math.max(0, joinsPerSecondMax - count);
}

function mayJoin(m: Control, config: Config, offer: JoinOffer, now: Millis): boolean {
  // another proposer may have refused this node for its keys, while this proposer still holds the offer
  if (hasPublicKeys(config) !== (offer.publicKey !== '') || !isRenewed(m, offer, now)) return false;
  if (directoryFault(offer, directoriesOf(m, config)) !== null) return false;
  const namesake = namesakeOf(config, offer);
  // it would only take the room of other joiners
  if (namesake !== undefined && !m.suspects.has(namesake.id)) return false;
  return isNew(m, config, offer) && isHeardByAll(m, config, offer, now);
}

/**
 * True if a node still wants to join, which it says again and again. A process that stalled may read offers that
 * are long out of date. So after a stall only the next offer counts.
 */
function isRenewed({ options, detector }: Control, { lastAt }: JoinOffer, now: Millis): boolean {
  const { heartbeat } = options;
  return now - lastAt <= heartbeatsHeardFor * heartbeat && lastAt >= detector.awakeSince + heartbeat / 4;
}

/**
 * True if this incarnation has certainly not been in the domain before. No identity is ever used twice: the second
 * incarnation would not know what the first one has promised.
 */
function isNew(m: Control, config: Config, { seen, incarnation }: Pick<JoinOffer, 'seen' | 'incarnation'>): boolean {
  return covers(m.log, seen, config.number) && !hasJoined(m.log, seen, incarnation);
}

/** The nodes outside its configuration that this node hears: those of the domain with this tag, or of none for 0. */
export function strangersHeard(m: Control, tag: number, now: Millis): readonly Incarnation[] {
  const heard = [...m.peers].filter(([, peer]) => peer.tag === tag && now - peer.heardToAllAt <= m.options.timeout);
  return heard.flatMap(([incarnation]) => (memberOf(m, incarnation) ? [] : [incarnation])).slice(0, nodesMax);
}

/**
 * The readmission check (E8). An excluded node comes back as a new incarnation, and a link that is broken for good
 * would exclude it again and again. So a node at the address of an excluded one is admitted only once it and all
 * members hear each other's multicasts. Its offer names the members that it hears, and their heartbeats name the
 * strangers.
 */
function isHeardByAll(m: Control, config: Config, offer: JoinOffer, now: Millis): boolean {
  if (!m.admission.excludedFrom.has(offer.address)) return true;
  return config.nodes.every(({ id, incarnation }) => {
    if (m.suspects.has(id)) return true;
    if (!offer.hears.has(incarnation)) return false;
    if (id !== m.id) return m.peers.get(incarnation)?.strangers.includes(offer.incarnation);
    return now - (m.peers.get(offer.incarnation)?.heardToAllAt ?? -Infinity) <= m.options.timeout;
  });
}

/** Counts the joins of a configuration change, and remembers the latest {@link nodesMax} excluded addresses. */
export function followInAdmission(m: Control, before: Config, configChange: ConfigChange, now: Millis): void {
  const { admission, config } = m;
  const count = config?.nodes.filter(({ joined }) => joined === configChange.number).length ?? 0;
  const { joins, excludedFrom } = admission;
  admission.joins =
    now - joins.since < joinsCountedFor ? { ...joins, count: joins.count + count } : { since: now, count };
  for (const change of configChange.changes) {
    const node = change.kind === 'exclude' ? nodeOf(before, change.node) : undefined;
    if (node === undefined) continue;
    excludedFrom.delete(node.address);
    const [oldest] = excludedFrom.add(node.address);
    if (oldest !== undefined && excludedFrom.size > nodesMax) excludedFrom.delete(oldest);
  }
}

/** Forgets the offer of a node that is in. */
export function noteAdmitted({ admission }: Control, { incarnation }: NodeInfo): void {
  admission.offers.delete(incarnation);
  admission.challenges.delete(incarnation);
}
