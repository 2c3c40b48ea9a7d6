/** Builds this node's next report to the placement: which replicas and logs it has, as far as the placement lacks that. */
import { assertNever } from '../../../lib/assert.js';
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
import type { LocalShard } from './local-shard.js';
import { historyOf, type Sharding } from './sharding.js';
import type { ShardState } from '../shard/state.js';
import { hasBulk } from './growth.js';

/** A member without a state is polled this often, since no event says that it is blocked. In milliseconds. */
const pollMillis = 250;
/** While a host leaves, the others report this often that their state transfers make progress. In milliseconds. */
const pulseMillis = 3000;

/** The next report; undefined if there is nothing to tell. `found` are the shards in this node's directory. */
export function reportOf(sharding: Sharding, state: PlacementState, found: readonly number[]): Report | undefined {
  // the log of an excluded member is in no scan, yet the placement reassigns its place only to a host with a log
  const returning = sharding.heads.filter(
    (shard) => state.terms && isReturning(shard, state.slots[shard.number] as Slot),
  );
  const logs = [...new Set([...found, ...returning.map(({ number }) => number)])];
  const { host, isLeaving } = sharding;
  const node = host.incarnation.id;
  const known = state.hosts.get(node);
  // a leaving node that was excluded registers again only if it still has replicas to hand over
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

/**
 * True if the replica has writes, and no operator has ever forced its log, so it has missed no split. An empty state
 * proves nothing: it may be left from a domain that was abandoned when two merged.
 */
function isIntact({ host, shards }: Sharding, first: number): boolean {
  const { group, member } = shards[first] as LocalShard;
  const isWritten = (member?.replica.state as ShardState | undefined)?.isWritten === true;
  return isWritten && host.disk?.wals.get(group)?.current?.cursor.view?.history.forced === 0;
}

/**
 * True if a heartbeat is due. A leaving node's shards may be queued behind transfers that it cannot see, and an empty
 * report tells it that those make progress.
 */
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

/** What this node has of a group's state. Only a `valid` replica makes the node a holder. */
type Standing =
  /** The replica's history continues what the placement has recorded, so it lacks no confirmed write. */
  | { readonly kind: 'valid'; readonly history: History }
  /** The lost group was deleted, and the placement is about to start it anew. */
  | { readonly kind: 'deleted' }
  /** The replica has begun empty or from an older copy, or belongs to another group of this name. */
  | { readonly kind: 'stale' }
  /** The member has no state, and waits for a log or a node that is absent. */
  | { readonly kind: 'blocked' }
  /** The node has lately failed to get the state, and other hosts should be preferred. */
  | { readonly kind: 'backing-off' }
  /** The node has no state, and nothing keeps it from getting one. */
  | { readonly kind: 'absent' };

/** The first case of {@link Standing} that applies. */
function standingOf(sharding: Sharding, shard: LocalShard, slot: Slot): Standing {
  const history = historyOf(shard);
  // a group that results from a split always records its width, so a state without one is from an unrelated group
  const isStray = slot.isGathering && history?.width === undefined;
  if (history && !isStray && continues(history, slot.recorded, sharding.settings.isDurable))
    return { kind: 'valid', history };
  if (awaitsGiveUp(sharding, shard, slot)) return { kind: 'deleted' };
  if (history) return { kind: 'stale' };
  if (isBlocked(sharding, shard)) return { kind: 'blocked' };
  if (isBackingOff(sharding, shard, slot)) return { kind: 'backing-off' };
  return { kind: 'absent' };
}

/** The status that this node has to report for a group; undefined if the placement is up to date, or a flush comes first. */
function newsOf(sharding: Sharding, shard: LocalShard, slot: Slot): ReplicaStatus | undefined {
  const node = sharding.host.incarnation.id;
  const isListedAsHolder = slot.holders.includes(node);
  const isListedAsStuck = slot.stuck.includes(node);
  const standing = standingOf(sharding, shard, slot);
  switch (standing.kind) {
    case 'valid': {
      // all holders have the same history, so only the oldest reports its progress
      const reportsProgress = shard.member?.replica.view?.rank === 0 && isAhead(standing.history, slot.recorded);
      return !isListedAsHolder || reportsProgress ? flushedHistory(sharding, shard, standing.history) : undefined;
    }
    case 'deleted':
      return undefined;
    case 'stale':
    case 'blocked':
    case 'backing-off':
      return isListedAsHolder || !isListedAsStuck ? 'stuck' : undefined;
    case 'absent':
      return isListedAsHolder || isListedAsStuck ? null : undefined;
    default:
      return assertNever(standing);
  }
}

/** True if the member waits for a log or a node that is not there. */
function isBlocked(sharding: Sharding, { member, group: name }: LocalShard): boolean {
  const { core } = sharding.host.incarnation;
  const group = member && isJoined(member) ? core?.groups.get(name) : undefined;
  if (!core || !group) return false;
  sharding.wake(pollMillis);
  return Boolean(group.durability?.obstacle ?? holderWait(core, group));
}

/** True if this node has lately failed to get the shard from its holders. */
function isBackingOff(sharding: Sharding, { failures }: LocalShard, { holders }: Slot): boolean {
  const left = failures.backsOffUntil - sharding.host.runtime.now();
  if (left <= 0 || holders.every((node) => node === sharding.host.incarnation.id)) return false;
  sharding.wake(left);
  return true;
}

/** The history, once all members have it, on disk if the group is durable. Until then undefined, and a flush is started. */
function flushedHistory(sharding: Sharding, { member, hosting }: LocalShard, history: History): History | undefined {
  const phase = hosting.flush.phaseOf(history);
  if (phase === 'flushed') return history;
  if (phase === 'flushing' || !member) return undefined;
  hosting.flush.begin();
  flush(outside(member.ref)).then(
    () => {
      hosting.flush.succeed(history);
      sharding.wake();
    },
    () => {
      hosting.flush.fail();
      sharding.wake(pollMillis);
    },
  );
  return undefined;
}
