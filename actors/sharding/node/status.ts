/**
 * Tells `explain`, the metrics and the test kit what this node knows of its sharded actors. The interface is in
 * groups/host/member-parts/sharded-status.ts.
 */
import { isAhead } from '../history.js';
import { countsOf, namesOf, shardColumns, shardRows, shardsByStatus } from '../placement/describing.js';
import { activeHosts, incomingOf, isAssigned, isLost, type PlacementState, type Slot } from '../placement/state.js';
import { serverOf } from '../serving/servers.js';
import { backlogOf } from './layer-backlog.js';
import type { LocalShard } from './local-shard.js';
import { currentPlacement, historyOf, knownPlacement, labelOf, lacksCode, partOf, type Sharding } from './sharding.js';
import { slowCallOf, spelled } from './slow-keys.js';
import { lastCopiesOf } from './waiting.js';
import { firstOf, groupsIn, nextOf, parentOf, slotsByShard } from '../placement/table.js';
import { listed, namedMax, shardsFrom, shardsThat } from '../placement/ranges.js';
import { groupsOf, lineOf, splitOf } from './overview.js';
import type { ShardedStatus } from '../../groups/host/member-parts/sharded-status.js';
import { holdText, isHeld } from '../../groups/member/composing/hold.js';
import { unspawnedAt } from '../../groups/host/shards/unspawned.js';
import { whyClosed } from '../placement/closing.js';

/** The status of a node's sharded actors. */
export function shardedStatus(sharding: Sharding): ShardedStatus {
  const known = (): PlacementState | undefined => {
    const state = knownPlacement(sharding);
    return state?.terms && state;
  };
  return {
    isHost: sharding.settings.isHost,
    counts() {
      const state = known();
      return state && countsOf(state);
    },
    line() {
      const state = known();
      return state && lineOf(state);
    },
    groups() {
      const state = known();
      return state ? groupsOf(sharding, state) : [];
    },
    isPacked: () => sharding.settings.isPacked || known()?.name !== undefined,
    waiting() {
      const state = known();
      if (sharding.end) return [];
      if (state)
        return [
          ...troublesOf(sharding, state),
          ...handOversOf(state),
          ...backlogsOf(sharding, state),
          ...unspawnedAt(sharding.host),
        ];
      const why = whyClosed(knownPlacement(sharding), 0) ?? 'start one without replica: false';
      return knownPlacement(sharding) ? [`no process holds shards yet: ${why}`] : [];
    },
    shard(number) {
      const state = known();
      const slot = state?.slots[firstOf(state.slots, number)];
      if (!state || !slot) return undefined;
      return {
        isUnheld: isLost(slot),
        waiting: troublesOf(sharding, state, number),
        table: { title: 'Shard', columns: shardColumns, rows: [...shardRows(state, [number])], total: 1 },
      };
    },
    transactions: () => sharding.settings.layer?.monitor?.transactions?.(),
    indexes: () => sharding.settings.layer?.monitor?.indexes?.(),
    unrest: () => unrestOf(sharding),
    isAccepted: () => sharding.isAccepted === true,
    shortages: () => shortagesOf(sharding),
    lastCopies: () => lastCopiesOf(sharding),
    soleCopies: (staying) => soleCopiesOf(sharding, staying),
    leavers() {
      const state = known();
      return state ? leaversOf(state) : [];
    },
    reports: () => sharding.reports,
  };
}

/**
 * What the readiness probe waits for. It does not wait for a lost shard, whose disk may belong to the next process to
 * start.
 */
function shortagesOf(sharding: Sharding): ReturnType<ShardedStatus['shortages']> {
  const { name, isHost } = sharding.settings;
  const state = currentPlacement(sharding);
  if (!state || (isHost && !state.hosts.has(sharding.host.incarnation.id)))
    return { awaited: [`'${name}': the placement does not know this node yet`], others: [] };
  const active = new Set(activeHosts(state));
  const wanted = Math.min(state.terms?.replicas ?? 0, active.size);
  const linesOf = (fits: (slot: Slot) => boolean, what: string): string[] => {
    const shards = groupsIn(state.slots).flatMap(([first, slot]) => (fits(slot) ? shardsFrom(state.slots, first) : []));
    return shards.length > 0 ? [`'${name}': ${shardsThat(state.slots, shards, 'is', 'are')} ${what}`] : [];
  };
  // while a split's child awaits its members, the parent still has its data
  const isShort = (slot: Slot): boolean =>
    !isLost(slot) && !slot.isGathering && slot.holders.filter((node) => active.has(node)).length < wanted;
  const short = linesOf(isShort, 'short of a copy');
  const unheld = groupsIn(state.slots).flatMap(([first, slot]) => (isLost(slot) ? first : []));
  const lost = absencesOf(state, unheld).map((line) => `'${name}': ${line}`);
  short.push(...sharding.heads.flatMap(({ failures }) => failures.clash?.message ?? []));
  if (sharding.heads.some((shard) => lacksCode(sharding, shard)))
    short.push(`'${name}': ${sharding.standstillAt(sharding.host.incarnation.id) ?? 'its version has yet to switch'}`);
  const { awaited = [], others = [] } = sharding.settings.layer?.shortages?.() ?? {};
  if (isHost) return { awaited: [...short, ...awaited], others: [...lost, ...others] };
  return { awaited, others: [...short, ...lost, ...others] };
}

/**
 * Names the shards of which no staying node has a replica. With `replicas: 1` there never is a second one, so there it is
 * enough that a host could take the shard over.
 */
function soleCopiesOf(sharding: Sharding, staying: ReadonlySet<string>): string[] {
  const state = knownPlacement(sharding);
  if (!state) return [];
  const hosts = activeHosts(state).filter((node) => staying.has(node));
  const isSole = ({ holders, stuck }: Slot): boolean =>
    holders.includes(sharding.host.incarnation.id) &&
    !hosts.some((node) => holders.includes(node) || (state.terms?.replicas === 1 && !stuck.includes(node)));
  const shards = groupsIn(state.slots).flatMap(([first, slot]) => (isSole(slot) ? shardsFrom(state.slots, first) : []));
  if (shards.length === 0) return [];
  const remedy = hosts.length === 0 ? ': start another process that holds shards first' : ' yet';
  return [`'${sharding.settings.name}': ${shardsThat(state.slots, shards, 'has', 'have')} no other copy${remedy}`];
}

/** A line for those of these groups that are lost, and one for each reason why a node does not open the logs of others. */
function absencesOf(state: PlacementState, firsts: readonly number[], suffix = ''): string[] {
  return Array.from(
    Map.groupBy(firsts, (first) => whyClosed(state, first)),
    ([why, some]) => {
      const shards = some.flatMap((first) => shardsFrom(state.slots, first));
      const what = why === undefined ? `lost${suffix}` : `closed${suffix}, since ${why}`;
      return `${shardsThat(state.slots, shards, 'is', 'are')} ${what}`;
    },
  );
}

/** The nodes that are getting one of these shards. */
function receiversOf({ slots }: PlacementState, shards: readonly number[]): string[] {
  return namesOf(new Set(shards.flatMap((shard) => incomingOf(slots[firstOf(slots, shard)] as Slot)))).sort();
}

/** The troubles of all shards, or those that concern `only` this one. */
function troublesOf(sharding: Sharding, state: PlacementState, only?: number): string[] {
  const all = shardsByStatus(state);
  const slots = slotsByShard(state.slots);
  const isMeant = (shard: number): boolean => only === undefined || slots[shard] === slots[only];
  const lost = groupsIn(state.slots).flatMap(([first, slot]) => (isMeant(first) && isLost(slot) ? first : []));
  const starting = all.starting.filter(
    (shard) => isMeant(shard) && !isLost(slots[shard] as Slot) && !parentOf(state.slots, firstOf(state.slots, shard)),
  );
  const short = all.short.filter(isMeant);
  const replicas = state.terms?.replicas ?? 0;
  const lines = lost.slice(0, namedMax).map((first) => lossOf(sharding, state, first));
  lines.push(...absencesOf(state, lost.slice(namedMax), ' too'));
  const splits = groupsIn(state.slots).flatMap(
    ([first]) => (isMeant(nextOf(state.slots, first)) && splitOf(state.slots, first)) || [],
  );
  lines.push(...splits.slice(0, namedMax));
  const remedyFor = (shards: readonly number[]): string => {
    const [receivers, hosts] = [receiversOf(state, shards), activeHosts(state).length];
    const stuck = namesOf(new Set(shards.flatMap((shard) => slots[shard]?.stuck ?? [])));
    if (receivers.length > 0) return `waiting for ${listed(receivers)}`;
    if (stuck.length > 0) return `${listed(stuck)} has failed to get it: see the log there`;
    return hosts < replicas
      ? `start ${replicas - hosts} more of the processes that hold shards`
      : 'other moves go first';
  };
  if (starting.length > 0)
    lines.push(`${shardsThat(state.slots, starting, 'has', 'have')} not begun: ${remedyFor(starting)}`);
  if (short.length > 0)
    lines.push(`${shardsThat(state.slots, short, 'has', 'have')} fewer than ${replicas} replicas: ${remedyFor(short)}`);
  lines.push(...waitsInLayer(sharding, isMeant));
  const slow = sharding.shards.flatMap((shard) => (isMeant(shard.number) && slowCallOf(sharding, shard)) || []);
  const slowest = slow.sort((a, b) => b.millis - a.millis).slice(0, namedMax);
  return [...lines, ...slowest.map((call) => `shard ${call.shard} is slow: ${spelled(call)}`)];
}

function waitsInLayer({ shards, settings }: Sharding, isMeant: (shard: number) => boolean): string[] {
  const all = shards.flatMap((shard) => {
    const shared = isMeant(shard.number) ? partOf(shard)?.shared : undefined;
    return shared === undefined ? [] : (settings.layer?.monitor?.waiting?.(shared) ?? []);
  });
  return all.length > namedMax ? [...all.slice(0, namedMax), `and ${all.length - namedMax} more such waits`] : all;
}

function lossOf(sharding: Sharding, state: PlacementState, first: number): string {
  const { name } = sharding.settings;
  const shards = shardsFrom(state.slots, first);
  const why = whyClosed(state, first);
  if (why !== undefined) return `${shardsThat(state.slots, shards, 'is', 'are')} closed, since ${why}`;
  const isOne = shards.length === 1;
  const last = namesOf((state.slots[first] as Slot).last).sort();
  const where = last.length > 0 ? `; ${isOne ? 'it was' : 'they were'} last on ${last.join(', ')}` : '';
  const giveUp = `or run nact-groups shards give-up ${name} ${first}${isOne ? '' : ', which gives up all of them'}`;
  const how = state.terms?.isDurable ? 'with its directory' : giveUp;
  return `${shardsThat(state.slots, shards, 'is', 'are')} lost${where}: bring back a node that has ${isOne ? 'it' : 'them'}, ${how}`;
}

function backlogsOf(sharding: Sharding, state: PlacementState): string[] {
  const heads = sharding.shards.filter((shard) => backlogOf(sharding, shard)?.pending().failed);
  const shards = heads.flatMap(({ number }) => shardsFrom(state.slots, number));
  const remedy = `see nact-groups failed list ${sharding.settings.name}`;
  const full = sharding.shards.flatMap(({ number }) => sharding.settings.layer?.monitor?.fullKey(number) ?? []);
  return [
    ...(shards.length > 0 ? [`${shardsThat(state.slots, shards, 'has', 'have')} failed messages: ${remedy}`] : []),
    ...(sharding.heads.some(({ member }) => isHeld(member)) ? [holdText] : []),
    ...full.slice(0, namedMax).map((key) => `the inbox of '${labelOf(sharding, key)}' is full, so its senders wait`),
    ...(sharding.settings.layer?.monitor?.warnings?.() ?? []),
  ];
}

function leaversOf({ hosts }: PlacementState): string[] {
  return [...hosts].flatMap(([node, { isLeaving }]) => (isLeaving ? [node] : []));
}

function handOversOf(state: PlacementState): string[] {
  return leaversOf(state)
    .slice(0, namedMax)
    .flatMap((node) => {
      const held = [...slotsByShard(state.slots).entries()].flatMap(([shard, { holders }]) =>
        holders.includes(node) ? [shard] : [],
      );
      const receivers = receiversOf(state, held);
      const to = receivers.length > 0 ? listed(receivers) : 'other processes';
      const what = shardsThat(state.slots, held, 'waits', 'wait');
      return held.length === 0 ? [] : [`the hand-over of ${listed(namesOf([node]))}: ${what} for ${to}`];
    });
}

function unrestOf(sharding: Sharding): string | undefined {
  const { host, settings, shards, isLeaving } = sharding;
  const state = currentPlacement(sharding);
  if (sharding.end || !state) return undefined;
  if (isLeaving) return 'it hands its shards over';
  if (settings.isHost && !state.hosts.has(host.incarnation.id)) return 'the placement does not know it yet';
  for (const [number, slot] of state.slots.entries()) {
    const [node, shard] = [host.incarnation.id, shards[number] as LocalShard];
    const what =
      unrestOfShard(node, shard, slot, state.hosts.size > 0) ??
      settings.layer?.monitor?.unrest(
        number,
        serverOf(sharding, shard, 'term')?.node === node && !sharding.isDormant(shard),
      );
    if (what !== undefined) return `shard ${number} ${what}`;
  }
  if (state.slots.some(({ recorded }) => recorded?.isParting) && !state.slots.some(isLost)) return 'a group splits';
  const isCalmFar = state.isRestarting && state.calmAt !== 0;
  return state.isBalanced || isCalmFar || state.hosts.size === 0 ? undefined : 'shards may still move for balance';
}

function unrestOfShard(node: string, shard: LocalShard, slot: Slot, hasHosts: boolean): string | undefined {
  if (slot.phase === 'inside') return shard.member && 'has a member to end';
  if (isLost(slot)) return shard.availability.isRefusing ? undefined : 'has no replica';
  if (slot.holders.length === 0) return hasHosts ? 'has not begun' : undefined;
  const incoming = incomingOf(slot);
  if (incoming.length > 0) return `is on its way to ${listed(namesOf(incoming))}`;
  if (isAssigned(slot, node) !== (shard.member !== undefined))
    return `has a member to ${shard.member ? 'end' : 'spawn'}`;
  if (shard.hosting.phase === 'removing-logs') return 'has a log to remove';
  const history = historyOf(shard);
  if (history && isAhead(history, slot.recorded)) return 'has a view that the placement does not know yet';
  return undefined;
}
