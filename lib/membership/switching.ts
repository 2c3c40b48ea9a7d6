/**
 * The switch: the one configuration change after which a domain uses forms that release 0.4.0 cannot follow (V9 to
 * V14). A node asks for it like for any other change, and `config-change.ts` decides whether it takes effect.
 *
 * Invariants:
 * - No switched configuration has a node of 0.4.0, and all configurations after a switched one are switched.
 * - A process that knows of a switch says so in its votes, and so takes it into each later lineage. It is in no group
 *   of a lineage that has not switched.
 * - Only a process without writes forgets a switch, as it gives its lineage up for another.
 */
import type { ConfigNumber, Millis } from '../ids.js';
import { isFormerNode, predatesSwitch } from '../wire/capabilities.js';
import { nodeOf, succeeds, type Change, type Config, type NodeInfo, type Seat } from './configuration.js';
import { log, type Control } from './control.js';
import type { SwitchWish } from './options.js';
import type { Votes } from './restart/votes-form.js';
import { namedIn } from './roster.js';

/** How long the switch waits for a node of 0.4.0 that has gone. It may only be restarting. */
const restartMillis = 3000;
/** The same if the domain keeps a seat for that node, or counts on its copy of a state. */
const namedRestartMillis = 60_000;

/** Takes in the next configuration, before the node moves to it. */
export function followInSwitching(m: Control, config: Config, now: Millis): void {
  const { switching } = m;
  if (config.isSwitched) {
    if (!switching.isKnown) log(m, 'info', 'the domain has switched to release 0.5.0', { number: config.number });
    switching.isKnown = true;
    switching.awaited = [];
    return;
  }
  const gone = formerNodesGone(m.config ?? m.recovered?.config ?? null, config);
  switching.awaited = [...switching.awaited, ...gone.map(({ id, address }) => ({ id, address, since: now }))].filter(
    (seat) => !config.nodes.some((node) => succeeds(node, seat)),
  );
}

/** The absent nodes that may run 0.4.0. A roster tells no release, so a seat that is new to this node counts too. */
function formerNodesGone(before: Config | null, config: Config): readonly Seat[] {
  const known = new Set(before ? namedIn(before).map(({ id }) => id) : []);
  const unknown = namedIn(config).filter(({ id }) => !known.has(id));
  return [...(before?.nodes.filter(predatesSwitch) ?? []), ...unknown].filter(({ id }) => !nodeOf(config, id));
}

/** The tick: gives up waiting for the nodes that have not come back in time. */
export function reviewAwaited({ switching, config }: Control, now: Millis): void {
  if (config === null || switching.awaited.length === 0) return;
  const named = new Set(namedIn(config).map(({ id }) => id));
  switching.awaited = switching.awaited.filter(
    ({ id, since }) => now - since < (named.has(id) ? namedRestartMillis : restartMillis),
  );
}

/** True if writes from after a switch may go with these votes: in their lineage's logs, or from an earlier lineage. */
export function mayHaveSwitchedWrites({ isSwitched, isUnwritten, config, ledger }: Votes): boolean {
  if (!isSwitched) return false;
  const isFromEarlier = !config?.isSwitched || ledger.ended.length > 0;
  return isFromEarlier || (ledger.groupRecords.size > 0 && !isUnwritten);
}

/** Takes over what these votes know of a switch. */
export function inheritSwitch({ switching }: Control, all: readonly Votes[]): void {
  switching.isKnown ||= all.some(({ isSwitched }) => isSwitched);
  switching.hasEarlierWrites ||= all.some(mayHaveSwitchedWrites);
}

/**
 * V14: forgets the switch of a lineage that this node gives up, so that it does not force it on one that holds it
 * back. Any write rules that out: a group that the other lineage lacks would go on from it, with the new forms.
 */
export function forgetUnusedSwitch(m: Control): void {
  const { switching, options } = m;
  if (!switching.isKnown || m.isWritten || switching.hasEarlierWrites || options.mayHoldNewForms?.()) return;
  switching.isKnown = false;
  log(m, 'info', 'this node has no writes, so it gives up the switch to release 0.5.0 with its lineage');
}

/** True if this process has data from after a switch, and its lineage has not switched. It joins no group then. */
export function isAheadOfLineage({ switching, config }: Control): boolean {
  return switching.isKnown && !config?.isSwitched;
}

/** What this node's program wants. A component never switches. */
function wishOf({ options }: Control): SwitchWish | undefined {
  return options.lineage === undefined ? options.switchWish?.() : undefined;
}

/** The change by which this node asks for the switch now; null if it does not. */
export function switchRequestOf(m: Control): Change | null {
  const { config } = m;
  if (config === null || config.isSwitched) return null;
  const wish = isAheadOfLineage(m) ? 'told' : wishOf(m);
  // a proposer of 0.4.0 could not read the request
  if (wish === undefined || config.nodes.some(predatesSwitch)) return null;
  if (wish === 'needed' && obstaclesIn(m, config).length > 0) return null;
  if (wish === 'required' && (!m.complete || formerNodesHoldingSwitch(config).length > 0)) return null;
  // only an order overrules `switchWhen: 'told'`
  const isTold = wish === 'told' || config.nodes.some(({ capabilities }) => capabilities.holdsSwitch);
  return { kind: 'switch', node: m.id, isTold };
}

/**
 * V15: the nodes of release 0.5.0 that keep the way back to 0.4.0 open. A node of this release cannot go back that far, so
 * its own `switchWhen: 'told'` yields to a program that requires the switch.
 */
export function formerNodesHoldingSwitch({ nodes }: Config): readonly NodeInfo[] {
  return nodes.filter((node) => isFormerNode(node) && node.capabilities.holdsSwitch);
}

/** What keeps a domain from switching by itself, in sentences for operators. */
export function obstaclesIn({ switching, complete }: Control, { nodes }: Config): readonly string[] {
  const holding = nodes.filter(({ capabilities }) => capabilities.holdsSwitch);
  return [
    ...nodes.filter(predatesSwitch).map(({ id }) => `${id} runs release 0.4.0`),
    ...holding.map(({ id }) => `${id} has the option switchWhen: 'told'`),
    ...switching.awaited.map(({ id }) => `${id} has just gone, and may come back with release 0.4.0`),
    ...(complete ? [] : ['the domain has not had its minimum of nodes']),
  ];
}

/**
 * True if multicasts from this configuration may have forms from after a switch that this node has not learned. It must
 * not log them while 0.4.0 would still open its directory.
 */
export function mayLackSwitch(m: Control, number: ConfigNumber): boolean {
  return m.config !== null && number > m.config.number && !m.config.isSwitched && wishOf(m) !== undefined;
}
