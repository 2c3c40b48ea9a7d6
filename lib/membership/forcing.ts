/**
 * Forced reconfiguration: an operator makes a minority go on (D12).
 *
 * A domain that loses its majority at once blocks, as no survivor can tell what the missing nodes have decided. An
 * operator who knows that they are gone names the nodes that are to go on. The oldest of these bootstraps a new lineage
 * with the states that it has. The others restart and join it.
 *
 * The new lineage has an id of its own, so no message of the old one counts in it. If the missing nodes live after all,
 * there are two domains of one name, and one gives way when they meet (`meeting.ts`).
 *
 * The operator has to name exactly the nodes that can be heard. So no living node is left behind unnoticed, and the
 * operator counts on no node that is gone.
 */
import { must } from '../assert.js';
import { nameOf, type Millis } from '../ids.js';
import { log, unicast, isMember, wake, type Control } from './control.js';
import { refusalOfDeparting, refusalOfJoiner } from './force-advice.js';
import { isQuorate } from './suspicion.js';
import type { ControlMessageOf } from './messages.js';
import { postFinalNotices } from './notices.js';
import type { Forced, Sender } from './outputs.js';
import { type DiscoveredDomain, scoreOf } from './peers.js';
import { isOutside } from './phase.js';
import { absentFrom } from './quorum.js';
import { giveUp, holdersAtEnd } from './restart/ending.js';
import type { RecoveredState } from './restart/recovered-state.js';
import { allPresent } from './restart/presence.js';
import type { Config, NodeInfo, Profile, Seat } from './configuration.js';

/** An operator says that these nodes, by name, go on by themselves. */
export function force(m: Control, named: readonly string[], now: Millis): void {
  if (m.recovered?.config && isOutside(m)) return forceRestart(m, m.recovered, m.recovered.config, named);
  // nodes that wait outside join the new lineage, whether the operator names them or not
  const outsiders = outsidersOf(m).map(({ name }) => name);
  const nodes = named.filter((name) => membersHeard(m).includes(name) || !outsiders.includes(name));
  const why = whyNot(m, nodes);
  if (why !== null || !isMember(m)) return refuse(m, why ?? '');
  const bootstrapper = oldestOf(m.config, nodes);
  log(m, 'error', 'an operator forces the domain on', { number: m.config.number, nodes: nodes.join(' ') });
  m.phase.forcing = { nodes, bootstrapper, at: now, until: now + 5 * m.options.timeout };
  if (bootstrapper.id === m.id) begin(m, m.config, nodes);
  else wake(m, now);
}

function refuse(m: Control, why: string): void {
  m.outputs.push({ kind: 'force-refused', why });
}

/** The names of the configuration's nodes that this one does not suspect. */
function membersHeard({ config, suspects }: Control): readonly string[] {
  return (config?.nodes ?? []).filter(({ id }) => !suspects.has(id)).map(({ name }) => name);
}

/** The nodes that have lately answered a recovery round, or asked to join. */
function outsidersOf({ recovered, admission, detector, options }: Control): readonly Profile[] {
  const offers = [...admission.offers.values()].filter(({ lastAt }) => detector.awakeAt - lastAt <= options.timeout);
  return [...offers, ...[...(recovered?.present.values() ?? [])].map(({ who }) => who)];
}

/** Ends a restart's wait for missing folders. This node bootstraps the domain anew, and the other callers follow it. */
function forceRestart(m: Control, recovered: RecoveredState, config: Config, nodes: readonly string[]): void {
  const heard = allPresent(m, recovered, config).map(({ who }) => who.name);
  const why = refusalOfJoiner(m) ?? misnamed(nodes, heard) ?? whyInVain(m, config);
  if (why !== null) return refuse(m, why);
  carryOutOrder(m, config, nodes, 'found');
}

/** Gives the lineage up. The next one waits only for the states of the processes that are in reach. */
function carryOutOrder(m: Control, config: Config, nodes: readonly string[], forced: Forced): void {
  const missing =
    m.recovered && isOutside(m)
      ? absentFrom(config, allPresent(m, m.recovered, config))
      : config.nodes.filter(({ name }) => !nodes.includes(name));
  const why = `an operator has forced ${nodes.join(', ')} on, without ${missing.map(({ id }) => id).join(', ')}`;
  log(m, 'error', why, { founding: config.id, number: config.number });
  postFinalNotices(
    m,
    config,
    config.nodes.filter(({ id }) => missing.some((one) => one.id === id)),
  );
  const here = [m.profile, ...(m.config?.nodes ?? []).filter(({ name }) => nodes.includes(name)), ...outsidersOf(m)];
  const goesOn = ({ address }: Seat): boolean => here.some((one) => one.address === address);
  const sequel = { holders: holdersAtEnd(m, config).filter(goesOn), bootstraps: false };
  giveUp(m, config, { why, isFinal: true, forced, sequel });
}

/** Why the domain cannot be forced on with these nodes, or null if it can. */
function whyNot(m: Control, nodes: readonly string[]): string | null {
  if (!isMember(m)) return refusalOfDeparting(m) ?? 'this node is in no domain';
  if (isQuorate(m))
    return 'the domain goes on by itself: there is nothing to force; for a group that waits, ask one of its members';
  return misnamed(nodes, membersHeard(m)) ?? whyInVain(m, m.config);
}

/**
 * Names a lineage in reach to which the forced one would give way (J9); null if there is none. The forced lineage is the
 * younger, so it loses a tie. It begins with one node: all others, named or not, may turn to the other lineage first.
 */
function whyInVain(m: Control, config: Config): string | null {
  const score = scoreOf({ isWritten: m.isWritten, isComplete: true, isMajority: false, nodes: 1 });
  const rival = rivalsOf(m, config).find(({ precedence }) => precedence && scoreOf(precedence) >= score);
  if (rival === undefined) return null;
  return (
    `another history of this domain, ${rival.id}, would replace this one; ` +
    'first stop the nodes of the history that you give up'
  );
}

/** The other lineages with writes that this node hears. */
export function rivalsOf(m: Control, config: Config): DiscoveredDomain[] {
  return [...m.discoveredDomains.values()]
    .filter(({ id, precedence }) => precedence?.isWritten && id !== config.id && !m.ledger.ended.includes(id))
    .filter(({ heardAt }) => m.detector.awakeAt - heardAt <= m.options.timeout);
}

/** What is wrong with the names that an operator gives; null if they are exactly those of the nodes that are heard. */
export function misnamed(nodes: readonly string[], heard: readonly string[]): string | null {
  const strangers = nodes.filter((name) => !heard.includes(name));
  const spoken = `those who can be heard are ${heard.join(', ')}: name these, and no others`;
  if (strangers.length > 0) return `${strangers.join(', ')} cannot be heard here; ${spoken}`;
  const unnamed = heard.filter((name) => !nodes.includes(name));
  if (unnamed.length > 0) return `${unnamed.join(', ')} can be heard as well; ${spoken}`;
  return null;
}

function oldestOf(config: Config, nodes: readonly string[]): NodeInfo {
  return must(
    config.nodes.find(({ name }) => nodes.includes(name)),
    'a node that is named',
  );
}

/**
 * Tells the other named nodes once, and bootstraps the domain anew. A node that misses the message gives way to the new
 * domain, which has precedence.
 */
function begin(m: Control, config: Config, nodes: readonly string[]): void {
  for (const node of config.nodes) if (node.id !== m.id && nodes.includes(node.name)) tell(m, config, nodes, node);
  carryOutOrder(m, config, nodes, 'found');
}

function tell(m: Control, config: Config, nodes: readonly string[], to: NodeInfo): void {
  const bootstrapper = oldestOf(config, nodes).id;
  unicast(m, to, { kind: 'force', domain: config.id, number: config.number, nodes, bootstrapper });
}

/**
 * Tells the bootstrapper of the new domain again and again. The bootstrapper refuses while it still hears some of the
 * nodes that this one misses.
 */
export function keepForcing(m: Control, now: Millis): void {
  if (!isMember(m) || m.phase.forcing === null) return;
  const { forcing } = m.phase;
  if (now >= forcing.until || isQuorate(m)) {
    m.phase.forcing = null;
    const why = isQuorate(m)
      ? 'a quorum can be heard again'
      : `${nameOf(forcing.bootstrapper.id)}, the oldest of them, does not do it: force it on there, its log says why`;
    return refuse(m, why);
  }
  if (now >= forcing.at) {
    tell(m, m.config, forcing.nodes, forcing.bootstrapper);
    forcing.at = now + m.options.heartbeat;
  }
  wake(m, Math.min(forcing.at, forcing.until));
}

/** An operator has forced the domain on at another node. */
export function onForce(m: Control, from: Sender, message: ControlMessageOf<'force'>): void {
  const { nodes, bootstrapper } = message;
  if (!isMember(m) || isQuorate(m)) return;
  if (bootstrapper === m.id) {
    const why = whyNot(m, nodes);
    if (why === null) begin(m, m.config, nodes);
    else
      log(m, 'warn', 'not forced on, as another node is told to by an operator; mend the cause and force again', {
        why,
      });
    return;
  }
  const isBootstrapper = m.config.nodes.some(
    ({ id, incarnation }) => id === bootstrapper && incarnation === from.incarnation,
  );
  if (!isBootstrapper || !nodes.includes(m.options.name)) return;
  carryOutOrder(m, m.config, nodes, 'join');
}
