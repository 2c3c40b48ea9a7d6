/** Finds what the placement does not know yet of this node. */
import { holderWait } from '../../../lib/group/copies.js';
import { isJoined } from '../../../lib/member-phase.js';
import { outside } from '../../groups/host/nact/nact-internals.js';
import { flush } from '../../groups/api/members.js';
import { storedGroups } from '../../groups/admin/deleting.js';
import { continues, type History, isAhead } from '../history.js';
import type { PlacementState, Report, Slot, ReplicaStatus } from '../placement/state.js';
import { traceGivenUp } from '../tracing.js';
import { awaitsGiveUp, isReturning } from './members.js';
import { unreportedOffer } from './offering.js';
import { smallAmong } from './hurrying.js';
import { historyOf, type LocalShard, type Sharding } from './sharding.js';
import type { ShardState } from '../shard/state.js';
import { hasBulk } from './growth.js';

/** A member without a state is looked at this often, since nothing tells when it is stuck. In milliseconds. */
const pollMillis = 250;
/** While a host leaves, the others report this often that their transfers move. */
const pulseMillis = 3000;

/** The next report; undefined if there is nothing to tell. `found` are the shards in this node's directory. */
export function reportOf(sharding: Sharding, state: PlacementState, found: readonly number[]): Report | undefined {
  // no scan has seen the log of a member that was excluded, and only a host with a log fills a vacancy
  const returning = sharding.heads.filter(
    (shard) => state.terms && isReturning(shard, state.slots[shard.number] as Slot),
  );
  const logs = [...new Set([...found, ...returning.map(({ number }) => number)])];
  const { host, isLeaving } = sharding;
  const node = host.incarnation.id;
  const known = state.hosts.get(node);
  // a leaver that was excluded meanwhile comes back for the sake of its copies
  if (!known && isLeaving && sharding.heads.every(({ member }) => !member)) return undefined;
  const offer = unreportedOffer(sharding, state);
  const base = { kind: 'report', node, isLeaving, shards: [], ...(offer && { offer }) } as const;
  if (!known) return { ...base, hello: helloOf(sharding), logs };
  if (offer) return base;
  const shards = sharding.heads.flatMap((shard) => {
    const slot = state.slots[shard.number] as Slot;
    if (slot.phase === 'inside' || slot.clearer !== undefined) return [];
    const news = newsOf(sharding, shard, slot);
    if (slot.phase === 'given-up' && news && news !== 'stuck') traceGivenUp(host, shard.group, news);
    return news === undefined ? [] : [[shard.number, news] as const];
  });
  const hasOtherLogs = known.logs.join() !== logs.join();
  const isBulky = !state.isBulky && hasBulk(sharding);
  if (shards.length === 0 && !isBulky && !hasOtherLogs && known.isLeaving === isLeaving && !isPulseDue(sharding, state))
    return undefined;
  const small = smallAmong(sharding, state, shards);
  const intact = state.name === undefined ? [] : shards.flatMap(([first]) => (isIntact(sharding, first) ? first : []));
  return {
    ...base,
    shards,
    ...(isBulky && { isBulky }),
    ...(hasOtherLogs && { logs }),
    ...(small.length > 0 && { small }),
    ...(intact.length > 0 && { intact }),
  };
}

/** See `Report.intact`. An empty state may itself be from a lineage that has given way. */
function isIntact({ host, shards }: Sharding, first: number): boolean {
  const { group, member } = shards[first] as LocalShard;
  const isWritten = (member?.replica.state as ShardState | undefined)?.isWritten === true;
  return isWritten && host.disk?.wals.get(group)?.current?.cursor.view?.history.forced === 0;
}

/** A leaver's shards may wait their turn behind transfers that it cannot see. An empty report tells it that those move. */
function isPulseDue(sharding: Sharding, { hosts }: PlacementState): boolean {
  if (sharding.isLeaving || ![...hosts.values()].some(({ isLeaving }) => isLeaving)) return false;
  const { pulse, host } = sharding;
  const at = host.runtime.now();
  sharding.wake(pulseMillis);
  if (pulse && at < pulse.at + pulseMillis) return false;
  sharding.pulse = { at, steps: host.life.departure.progress };
  return pulse !== undefined && pulse.steps !== host.life.departure.progress;
}

function helloOf({ host, settings, shards: all }: Sharding): NonNullable<Report['hello']> {
  const { shards, isDurable, replicas, waitsForHolders, moves, rebalanceAfter, zone, machine } = settings;
  const stored = new Set(storedGroups(host));
  const begun = all.flatMap(({ group, number }) => (stored.has(group) ? [number] : []));
  const exists = ({ group, member }: LocalShard): boolean =>
    member !== undefined || stored.has(group) || host.incarnation.domain?.groups.has(group) === true;
  // a program that does not say `packed` may still meet such groups on disk
  const hasTable = settings.isPacked || (begun.length > 0 && begun.length < shards);
  const table = { name: settings.name, firsts: all.filter(exists).map(({ number }) => number) };
  const terms = {
    shards,
    isDurable,
    replicas,
    waitsForHolders,
    moves,
    rebalanceAfter,
    hasLayer: settings.layer !== undefined,
  };
  return { terms, zone, machine, begun, ...(hasTable && { table }) };
}

/** The replica status of this node in a shard, if the placement has another. */
function newsOf(sharding: Sharding, shard: LocalShard, slot: Slot): ReplicaStatus | undefined {
  const node = sharding.host.incarnation.id;
  const history = historyOf(shard);
  const isHolder = slot.holders.includes(node);
  // a group without a width holds one shard, and is nobody's child
  const isStray = slot.isGathering && history?.width === undefined;
  if (history && !isStray && continues(history, slot.recorded, sharding.settings.isDurable)) {
    const isOldest = shard.member?.replica.view?.rank === 0;
    return !isHolder || (isAhead(history, slot.recorded) && isOldest)
      ? flushedHistory(sharding, shard, history)
      : undefined;
  }
  if (awaitsGiveUp(sharding, shard, slot)) return undefined;
  const isStuck = history !== undefined || isWaiting(sharding, shard) || isAvoiding(sharding, shard, slot);
  if (!isHolder && isStuck === slot.stuck.includes(node)) return undefined;
  return isStuck ? 'stuck' : null;
}

/** True if the member waits for a log or a node that is not there. */
function isWaiting(sharding: Sharding, { member, group: name }: LocalShard): boolean {
  const { core } = sharding.host.incarnation;
  const group = member && isJoined(member) ? core?.groups.get(name) : undefined;
  if (!core || !group) return false;
  sharding.wake(pollMillis);
  return Boolean(group.durability?.obstacle ?? holderWait(core, group));
}

/** True if this node has lately failed to get the shard from its holders. */
function isAvoiding(sharding: Sharding, { avoidedUntil }: LocalShard, { holders }: Slot): boolean {
  const left = avoidedUntil - sharding.host.runtime.now();
  if (left <= 0 || holders.every((node) => node === sharding.host.incarnation.id)) return false;
  sharding.wake(left);
  return true;
}

/** The history, once it cannot get lost: a durable shard must have it on all disks. Until then undefined. */
function flushedHistory(sharding: Sharding, shard: LocalShard, history: History): History | undefined {
  const { member } = shard;
  if (shard.flushed === history) return history;
  if (shard.isFlushing || !member) return undefined;
  shard.isFlushing = true;
  const ended = (flushed: History | undefined): void => {
    Object.assign(shard, { isFlushing: false, flushed });
    sharding.wake(flushed ? 0 : pollMillis);
  };
  flush(outside(member.ref)).then(
    () => ended(history),
    () => ended(undefined),
  );
  return undefined;
}
