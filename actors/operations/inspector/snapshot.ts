/** Builds snapshots for pages and terminals: a domain's nodes, groups and waits, as a monitor knows them now. */
import type { GroupState } from '../../../lib/membership/configuration.js';
import { claimsFrom } from '../../groups/host/options/claims.js';
import { placedShard } from '../../../lib/membership/shards.js';
import type { StateReport } from '../../groups/host/reports/summaries.js';
import { foldWaits, ownersIn } from './folding.js';
import type { GroupSeen, MatrixSeen, NodeSeen, DomainSnapshot } from './format.js';
import { healthOf } from './health.js';
import { groupsMax, type Monitor } from './monitor.js';
import { groupAround } from '../../../lib/inspection/group-rows.js';
import { isSharded } from '../../../lib/membership/group-modes.js';
import { allShardsOf } from '../../../lib/shard-names.js';

/** The present snapshot. `group` is the group whose matrix to show; if it does not exist, the first one is taken. */
export function snapshotOf(monitor: Monitor, monitors: readonly Monitor[], group: string | null): DomainSnapshot {
  const { from, domain } = monitor;
  const component = from.component();
  const all = new Map([...(domain?.groups ?? []), ...(component?.groups ?? [])]);
  // a shard whose actors have no group has no row to go under, so it stays
  const groups = [...all.values()].filter(({ name }) => !placedShard(all, name));
  const folded = [...all.keys()].flatMap((name) => placedShard(all, name) ?? []);
  const shards = new Map(folded.map((each) => [each.name, each.shards]));
  const listed = groups.slice(0, groupsMax);
  const stateOf = remembering(from.states());
  const shard = selectedShard(all, shards, group === null ? null : holderOf(all, stateOf, group).group);
  const shown = shard ? [...listed, shard] : listed;
  const looked = shard ?? groups.find(({ name }) => name === group) ?? shown[0];
  const waits = from.waits().filter(({ waiting }) => waiting.length > 0);
  if (listed.some(({ settings }) => isSharded(settings))) monitor.troubles.renew(domain?.nodes ?? []);
  const lack = from.lack();
  return {
    domain: from.domain,
    self: from.id(),
    isOutside: from.node() === '',
    lookers: monitors.map((each) => each.from.id()),
    number: domain?.number ?? 0,
    phase: from.phase(),
    lack,
    ...(component && { side: component.nodes.map(({ id }) => id) }),
    nodes: nodesOf(monitor),
    waits: foldWaits(
      waits,
      shard?.name ?? group,
      ownersIn(domain?.groups),
      (name) => holderOf(all, stateOf, name).width,
    ),
    groups: shown.map((each) =>
      withHealth(monitor, each, groupOf(monitor, each, stateOf, shards.get(each.name)), lack === null),
    ),
    groupsOmitted: groups.length - listed.length,
    matrix: looked ? matrixSeen(monitor, looked.name) : null,
  };
}

type StateOf = (group: string) => StateReport;

/** Each of thousands of shards may ask for the report of its actors. */
function remembering(stateOf: StateOf): StateOf {
  const known = new Map<string, StateReport>();
  return (group) => known.getOrInsertComputed(group, () => stateOf(group));
}

/** The group that holds the shard of this address, and the number of its shards. */
function holderOf(all: ReadonlyMap<string, GroupState>, stateOf: StateOf, address: string) {
  const placed = placedShard(all, address);
  return placed ? groupAround(stateOf(placed.name).overview, placed) : { group: address, width: 1 };
}

/** The group of the selected shard, if that is folded. One without members is shown too, as it may be lost. */
function selectedShard(
  all: ReadonlyMap<string, GroupState>,
  shards: ReadonlyMap<string, number>,
  group: string | null,
): GroupState | undefined {
  const parts = placedShard(all, group ?? '');
  const placement = parts && all.get(parts.name);
  if (group === null || !placement || parts.shard >= parts.shards) return undefined;
  if ((shards.get(parts.name) ?? parts.shards) !== parts.shards) return undefined;
  return all.get(group) ?? { ...placement, name: group, view: 0, members: [] };
}

function nodesOf({ from, domain }: Monitor): NodeSeen[] {
  const heard = new Map(from.hearing().map((each) => [each.id, each]));
  return ((domain ?? from.component())?.nodes ?? []).map(({ id, name, address, weight, metadata }) => {
    const { suspected = false, silence = null, lag = 0 } = heard.get(id) ?? {};
    return {
      ...{ id, name, address, weight, suspected, silence: silence === null ? null : Math.round(silence) },
      lag: Math.round(lag),
      metadata: claimsFrom(metadata)?.metadata ?? {},
    };
  });
}

function groupOf(
  { from, views, shardViews, domain }: Monitor,
  { name, settings, view, members }: GroupState,
  stateOf: StateOf,
  shards: number | undefined,
): GroupSeen {
  const state = stateOf(name);
  // sharded actors get the timers and sends of their shards
  const { pending } = shards === undefined ? state : stateOf(allShardsOf(name));
  const shard = placedShard(domain?.groups, name);
  return {
    name,
    kind: settings.kind,
    order: settings.order,
    view: String(view),
    members: members.map(({ node }) => node),
    own: from.own(name),
    views: views.get(name) ?? shardViews.get(name) ?? [],
    ...(shards !== undefined && { shards }),
    ...(state.overview && { overview: state.overview }),
    ...(shard && { shard }),
    ...(state.tables.length > 0 && { summary: state.tables }),
    ...(pending?.timers && { timers: pending.timers }),
    ...(pending && pending.sends.length > 0 && { sends: pending.sends }),
    ...(pending && pending.targetsOmitted > 0 && { targetsOmitted: pending.targetsOmitted }),
  };
}

/** A type whose shards are all lost has no group that tells their number, so its settings mark it. */
function withHealth(
  { troubles }: Monitor,
  { settings, members }: GroupState,
  seen: GroupSeen,
  hasQuorum: boolean,
): GroupSeen {
  const isType = isSharded(settings) && !seen.shard;
  if (!isType && (seen.shard || !seen.name.startsWith('tools.'))) return seen;
  const said = isType
    ? troubles.of(
        seen.name,
        members.map(({ node }) => node),
      )
    : null;
  return { ...seen, health: healthOf(seen, said, hasQuorum) };
}

function matrixSeen({ from, packetTap }: Monitor, name: string): MatrixSeen | null {
  const own = from.matrix(name);
  const matrix = own ?? packetTap?.matrix(name);
  return matrix ? { group: name, ...matrix, view: String(matrix.view), source: own ? 'own' : 'heard' } : null;
}
