/** Waits for the placement: until the shards are ready, a leaving node has handed them over, or a lost one starts anew. */
import { incarnationOf, nameOf, type NodeId } from '../../../lib/ids.js';
import { hasState } from '../../../lib/member-phase.js';
import { nodeOf } from '../../../lib/membership/configuration.js';
import { mayHaveSuccessor } from '../../../lib/membership/last-copy.js';
import { outside } from '../../groups/host/nact/nact-internals.js';
import { multicast, read } from '../../groups/api/members.js';
import { deleteGroup, storedGroups } from '../../groups/admin/deleting.js';
import { InvalidOption } from '../../groups/errors/errors.js';
import { placementOf } from '../placement/describing.js';
import { activeHosts, incomingOf, isLost, type PlacementMessage, type PlacementState } from '../placement/state.js';
import type { LocalShard } from './local-shard.js';
import { checkedShard, currentPlacement, knownPlacement, type Sharding, until } from './sharding.js';
import { whyClosed } from '../placement/closing.js';
import { groupsIn } from '../placement/table.js';
import { isVacant } from '../placement/vacancies.js';

/** A node that leaves polls this often for what no event tells: its open calls, and its quorum. In milliseconds. */
const pollMillis = 10;
/** The longest wait of the last host for a new one, and how long a node counts as new. In milliseconds. */
const successorMillisMax = 3000;
const newMillis = 1000;

/** Resolves when every shard has begun or is lost. Rejects if another group has the name of one. */
export async function untilReady(sharding: Sharding): Promise<void> {
  const obstacle = (): Error | undefined => sharding.shards.find(({ failures }) => failures.clash)?.failures.clash;
  await until(sharding, () => hasBegun(currentPlacement(sharding)) || obstacle() !== undefined);
  const error = obstacle();
  if (error) throw error;
}

function hasBegun(state: PlacementState | undefined): boolean {
  const slots = state?.slots ?? [];
  return slots.length > 0 && groupsIn(slots).every(([, slot]) => slot.holders.length > 0 || isLost(slot));
}

/**
 * Hands this node's shards over. Resolves when the others hold them, as far as there are others, and this node's calls
 * so far have ended. Undefined if there is nothing to wait for.
 */
export function handOver(sharding: Sharding): Promise<void> | undefined {
  const { host, shards } = sharding;
  const routes = shards.flatMap(({ group }) => host.shards.routes.get(group) ?? []);
  const calls = routes.map((route) => [route, route.begun] as const);
  const since = (sharding.leavingSince ??= host.runtime.now());
  const isDone = (): boolean => {
    if (sharding.end || host.life.phase === 'leaving' || host.incarnation.core?.quorate === false) return true;
    sharding.wake(pollMillis);
    const state = currentPlacement(sharding);
    const hasCalls = calls.some(([route, begun]) => route.ended < begun);
    // it announces its leave late, since its pending calls may need shards that only this node can start
    sharding.isLeaving ||= !hasCalls || !sharding.settings.isHost || hasBegun(state);
    if (!sharding.isLeaving) return false;
    if (!state) return !hasCalls && shards.every(({ member }) => !member);
    return (
      isHandedOver(sharding, state) && !awaitsSuccessor(sharding, state, since) && (!hasCalls || state.hosts.size === 0)
    );
  };
  return isDone() ? undefined : until(sharding, isDone).catch(() => undefined);
}

/**
 * The groups whose last replica is here, and could still be handed over. Other holders count only once the placement
 * knows that this node leaves: until then they may be leaving too, and relying on this node.
 */
export function lastCopiesOf(sharding: Sharding): string[] {
  const { id, core } = sharding.host.incarnation;
  const state = knownPlacement(sharding);
  if (!state || sharding.end) return [];
  if (!sharding.isLeaving) sharding.wake();
  sharding.isLeaving = true;
  const isAnnounced = state.hosts.get(id)?.isLeaving !== false || !core?.quorate;
  // the placement may still have this node's last incarnation
  const others = activeHosts(state).filter((node) => nameOf(node as NodeId) !== nameOf(id));
  const mayComeSoon = awaitsSuccessor(sharding, state, sharding.leavingSince ?? 0);
  return sharding.shards.flatMap(({ number, group, member }) => {
    const slot = state.slots[number];
    if (!slot || !member || !(hasState(member) || member.life.former?.hadState) || slot.stuck.includes(id)) return [];
    const isHeld = isAnnounced && others.some((node) => slot.holders.includes(node));
    return !isHeld && (mayComeSoon || others.some((node) => !slot.stuck.includes(node))) ? [group] : [];
  });
}

/** True while the last host of shards in memory waits for a process that is just starting, to hand its states to it. */
function awaitsSuccessor({ host, settings, placement }: Sharding, state: PlacementState, since: number): boolean {
  const { core, id } = host.incarnation;
  const now = host.runtime.now();
  if (!core || settings.isDurable || now > since + successorMillisMax || activeHosts(state).length > 0) return false;
  if (!state.slots.some(({ holders }) => holders.includes(id))) return false;
  // a newcomer joins the placement before it says whether it holds shards
  const isNew = (node: string): boolean =>
    !state.hosts.has(node) &&
    (core.membership.peers.get(incarnationOf(node as NodeId))?.watchedAt ?? 0) > now - newMillis;
  return (
    mayHaveSuccessor(core.membership, placement.group, now) ||
    core.domain?.groups.get(placement.group)?.members.some(({ node }) => isNew(node)) === true ||
    host.network.transport?.look?.() === 'somebody'
  );
}

function isHandedOver({ host }: Sharding, state: PlacementState): boolean {
  const node = host.incarnation.id;
  if (state.hosts.get(node)?.isLeaving === false) return false;
  const wanted = Math.min(state.terms?.replicas ?? 0, activeHosts(state).length);
  return state.slots.every(
    (slot) =>
      !slot.holders.includes(node) ||
      isVacant(slot, wanted) ||
      (slot.staying.length >= wanted && incomingOf(slot).length === 0),
  );
}

/** Abandons the state of a lost shard. A durable group is deleted first, so that its logs are void if their disk turns up. */
export async function giveUp(sharding: Sharding, number: number): Promise<void> {
  const { settings } = sharding;
  const named = checkedShard(sharding, number);
  const placement = outside<PlacementMessage>(sharding.placement.ref);
  const { shards, nodes, groups } = await read(placement, (state) => placementOf(state as PlacementState), {
    linearizable: true,
  });
  const { status = 'starting', holders = [] } = shards[number] ?? {};
  const what = `shard ${number} of '${settings.name}'`;
  const where = holders.length > 0 ? `it is on ${holders.join(', ')}` : 'it is starting';
  const why = whyClosed(knownPlacement(sharding), named.head.number);
  const remedy = 'If that disk is gone or outdated, run the right program without that node for ten minutes';
  if (why !== undefined) throw new InvalidOption(`${what} is not lost, but ${why}. ${remedy}`);
  // a program may give up each of the shards that it has found lost
  const isCovered = named.givingUp.takeCovered();
  if (status !== 'lost' && isCovered) return;
  if (status !== 'lost') throw new InvalidOption(`${what} is not lost: ${where}`);
  if (nodes.length === 0) throw new InvalidOption(`no process could hold ${what}: start one first`);
  const { first = number, last = number } = groups.find((each) => each.last >= number) ?? {};
  const head = sharding.shards[first] as LocalShard;
  const all = first === last ? what : `the group of the shards ${first} to ${last} of '${settings.name}'`;
  await head.givingUp.runOnce(() => giveUpGroup(sharding, head, all));
  for (const each of sharding.shards.slice(first, last + 1)) each.givingUp.noteDone(each !== named);
}

async function giveUpGroup(sharding: Sharding, shard: LocalShard, what: string): Promise<void> {
  const { host } = sharding;
  const { number } = shard;
  const placement = outside<PlacementMessage>(sharding.placement.ref);
  sharding.placement.log.error(`an operator gives up ${what}, with all its keys`);
  if (storedGroups(host).includes(shard.group)) await deleteGroup(host, shard.group);
  await multicast(placement, { kind: 'give-up', shard: number }, { uniform: true }).delivered;
  shard.availability.becomeAvailable();
  const isHeld = (): boolean => Boolean(currentPlacement(sharding)?.slots[number]?.holders.length);
  await until(sharding, () => isHeld() || isLostAgain(sharding, shard));
  if (!isHeld())
    throw new InvalidOption(`${what} is lost again, since a member that began it anew has gone: give it up once more`);
}

/**
 * True if a shard that was given up is lost again. The placement alone cannot tell: it shows the shard as lost for a
 * moment, until a live host that has also started it reports its log.
 */
function isLostAgain(sharding: Sharding, { number, group, availability }: LocalShard): boolean {
  const { core } = sharding.host.incarnation;
  if (currentPlacement(sharding)?.slots[number]?.phase !== 'begun') return false;
  const former = core?.membership.ledger.groupRecords.get(group)?.former ?? [];
  return availability.isRefusing || former.some(({ node }) => core?.domain && !nodeOf(core.domain, node));
}
