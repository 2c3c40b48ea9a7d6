/**
 * Carries out the outputs of the control plane: sends its messages, has the data plane follow its configurations, and
 * ends every group when this node's membership ends.
 */
import { followNodes } from '../links/distances.js';
import { incarnationOf } from '../ids.js';
import { endAllAsks, endAsksOf } from '../requests/answers.js';
import { followAsks } from '../requests/asking.js';
import { assertNever } from '../assert.js';
import { followConfigChange } from '../group/reconfiguration.js';
import { endGroup } from '../group/leaving.js';
import { updateStatus } from '../group/output.js';
import { safeDatagramBytes, messageBytesMax, configBytesMax } from '../limits.js';
import { followPasts } from '../p2p/past.js';
import {
  type Destination,
  type ControlOutput,
  controlMessage,
  domainTag,
  isQuorate,
  noteWritten,
} from '../membership/membership.js';
import { type ConfigChange, type Config, hasFolder, nodeOf } from '../membership/configuration.js';
import { isVoter, votersOf } from '../membership/quorum.js';
import { stopsWithOthers } from '../membership/suspicion.js';
import type { Group } from '../state/group.js';
import { type Node, log, trace } from '../state/node.js';
import { addBesides, addSection, byMulticast, overStream, sectionBytesMax, toNode } from '../links/outbox.js';
import { Section } from '../wire/packet.js';
import { isPartitionable } from '../membership/group-modes.js';
import { isComponent } from '../membership/domain-ids.js';
import { departuresIn, groupsTouchedBy } from '../membership/config-change.js';
import { isVolatile } from '../membership/roster.js';
import { encode } from '../wire/schema.js';
import { holdSends } from './resuming-sends.js';
import { keepCopy, judgeCopies } from './former.js';

/** What the log says of a suspect. No setting helps a node whose death is known. */
function suspicionLine(hasCrashed: boolean): string {
  return hasCrashed
    ? 'suspected: that node has crashed. Start it again, unless it has restarted'
    : 'suspected: check that node and its network. If it only stalls, raise detector.timeout';
}

/** Carries out the outputs of the control plane. To be called whenever a part of that plane has run. */
export function carryOut(node: Node): void {
  const { config, outputs } = node.membership;
  node.out.lineage = config ? domainTag(config.id) : 0;
  node.out.number = config?.number ?? 0;
  if (outputs.length === 0) return;
  for (const output of outputs.splice(0)) carryOutOne(node, output);
}

function carryOutOne(node: Node, output: ControlOutput): void {
  switch (output.kind) {
    case 'send':
      return sendControl(node, output.to, encode(controlMessage, output.message));
    case 'installed':
      return followConfig(node, output.config, output.configChange);
    case 'excluded':
      return endAll(node, 'excluded', output.why);
    case 'joined':
    case 'refused':
      node.lastEffects.push(output);
      return;
    case 'group-refused':
      node.lastEffects.push(output);
      refuseGroup(node, output.group);
      return;
    case 'left':
      endAll(node, 'left', 'left the domain');
      trace(node, { e: 'left' });
      node.lastEffects.push(output);
      return;
    case 'force-refused':
      if (node.order) node.order.refusal ||= output.why;
      node.lastEffects.push(output);
      return;
    case 'restart':
      endAll(node, 'excluded', output.why);
      node.lastEffects.push(output);
      return;
    case 'suspect':
      node.suspicions++;
      trace(node, { e: 'suspect', who: output.who, why: output.why });
      log(node, stopsWithOthers(node.membership) ? 'info' : 'warn', suspicionLine(output.hasCrashed), {
        peer: output.who,
        address: output.address,
        why: output.why,
      });
      return updateQuorate(node);
    case 'unsuspect':
      log(node, 'info', 'heard again', { peer: output.who });
      return updateQuorate(node, true);
    case 'quorate':
      return updateQuorate(node, true);
    case 'log':
    case 'tether':
    case 'probe':
    case 'look':
    case 'confirm':
    case 'post':
      node.effects.push(output);
      return;
    default:
      return assertNever(output);
  }
}

/**
 * Sends a control message by datagram or, if it is too large for one, over streams. A message to all then goes to each
 * node that is known. A message that seems to get lost goes by every route.
 */
function sendControl(node: Node, to: Destination, body: Uint8Array): void {
  const { out } = node;
  // the configuration may have outgrown its limit since a joiner was let in
  if (body.length > configBytesMax + 2 * messageBytesMax) {
    return log(node, 'error', 'the list of groups is too long to be sent: use fewer groups or shorter names', {
      bytes: body.length,
    });
  }
  const addressees = to.kind === 'node' ? [to] : (node.domain?.nodes ?? []).filter(({ id }) => id !== node.self);
  if (to.again) {
    for (const { id, address } of addressees) addBesides(out, id, address, Section.control, body);
    const byMulticasts = to.kind === 'all' ? out.all : byMulticast(out, incarnationOf(to.id));
    addSection(out, byMulticasts, Section.control, body, safeDatagramBytes);
    return;
  }
  if (body.length <= sectionBytesMax(out)) {
    const packer = to.kind === 'all' ? out.all : toNode(out, incarnationOf(to.id), to.address);
    addSection(out, packer, Section.control, body);
    return;
  }
  for (const { id, address } of addressees) {
    addSection(out, overStream(out, incarnationOf(id), address), Section.control, body);
  }
}

function refuseGroup(node: Node, name: string): void {
  const group = node.groups.get(name);
  if (group) {
    group.ended = true;
    endAsksOf(node, group, 'the group does not let this node in');
  }
  node.groups.delete(name);
}

function endAll(node: Node, status: 'left' | 'excluded', why: string): void {
  // partitionable groups outlast an exclusion, and the requests of a component outlast the component: see
  // `partitions/closing.ts`
  for (const group of node.groups.values()) {
    if (status === 'excluded') keepCopy(node, group);
    if (status === 'left' || !isPartitionable(group.settings)) endGroup(node, group, status, why);
  }
  // the causal past of the held point-to-point messages may be lost, and nobody would know
  for (const link of node.links.values()) link.p2pMessages.held.clear();
  if (node.options.lineage === undefined) endAllAsks(node, why);
}

/** `isContact`: the cause is a change in who can be heard, not a new configuration. */
function updateQuorate(node: Node, isContact = false): void {
  const quorate = isQuorate(node.membership);
  if (quorate && node.quorate) return;
  // while the nodes are no quorum, other nodes than before may be missing, which is news
  node.quorate = quorate;
  if (quorate && isContact) holdSends(node);
  for (const group of node.groups.values()) {
    updateStatus(node, group);
    node.dirty.add(group);
    // the others may have confirmed what this member holds back
    if (!quorate && holdsBack(group)) noteWritten(node.membership, node.now);
  }
}

function holdsBack({ current, settings }: Group): boolean {
  return isVolatile(settings) && current?.streams.some(({ pending }) => pending.length > 0) === true;
}

/** Has the data plane follow a new configuration of the domain. */
function followConfig(node: Node, config: Config, configChange: ConfigChange | null): void {
  const before = node.domain;
  node.domain = config;
  if (before === null) judgeCopies(node, config);
  node.sources = new Map(config.nodes.map(({ incarnation, id }) => [incarnation, id]));
  node.addresses.clear();
  node.routing.audiences.clear();
  for (const { id, address } of config.nodes) node.addresses.set(id, address);
  followNodes(node.distances, node.self, node.addresses);
  node.membership.detector.farthest = node.distances.longest;
  for (const link of node.links.values()) {
    if (node.addresses.has(link.peer)) continue;
    node.links.delete(link.peer);
    // point-to-point messages that came from it are still handed out
    link.p2pMessages.held.clear();
  }
  followPasts(node, config);
  followAsks(node, configChange);
  traceDomain(node, before, config, configChange);
  node.effects.push({ kind: 'domain', config });
  updateQuorate(node);
  const nodes = new Set(node.addresses.keys());
  const touched = configChange && groupsTouchedBy(configChange);
  const groups = touched ? [...touched].flatMap((name) => node.groups.get(name) ?? []) : [...node.groups.values()];
  // first the groups that change, so that each flush knows how many begin with it
  for (const group of groups) if (config.groups.get(group.name)?.view !== group.current?.view.id) node.dirty.add(group);
  for (const group of groups) {
    followConfigChange(node, group, configChange, nodes);
    if (group.id !== 0) node.groupsById.set(group.id, group);
  }
  for (const group of groups) node.dirty.add(group);
}

function traceDomain(node: Node, before: Config | null, config: Config, configChange: ConfigChange | null): void {
  if (!node.options.trace) return;
  // the first configuration comes as a whole, and the log may already hold later configuration changes than the one
  // that made it
  const changes = (configChange ?? node.membership.log.find(({ number }) => number === config.number))?.changes ?? [];
  const left = [...departuresIn({ changes })].filter(([id]) => before === null || nodeOf(before, id));
  // a later exclusion of the same node only releases it as a holder
  const exclusions = changes.filter((change) => change.kind === 'exclude');
  const dead = left.map(([id]) => id).filter((id) => exclusions.find((change) => change.node === id)?.dead);
  const voters = votersOf(config);
  const folders = config.nodes.filter(hasFolder).map(({ id }) => id);
  trace(node, {
    e: 'view',
    g: '$domain',
    v: String(config.number),
    k: config.number,
    m: config.nodes.map(({ id }) => id),
    primary: !isComponent(config.id),
    prev: before ? String(before.number) : null,
    joined: config.nodes.filter(({ joined }) => joined > (before?.number ?? config.number - 1)).map(({ id }) => id),
    left,
    ...(dead.length > 0 ? { dead } : {}),
    ...(folders.length > 0 ? { folders } : {}),
    ...(voters > 0 ? { voters, seated: config.nodes.filter(isVoter).length } : {}),
    dom: config.id,
  });
}
