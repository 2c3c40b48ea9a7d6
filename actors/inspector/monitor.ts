/**
 * Monitors a domain from one vantage point: turns views, deliveries and packets into records while a page is open.
 *
 * With no page open it keeps only the latest views. So a page that is opened after an incident still shows how it
 * happened.
 */
import type { GroupItem } from '../../lib/events.js';
import type { NodeId } from '../../lib/ids.js';
import { spellCause } from '../../lib/inspection/causes.js';
import type { Config } from '../../lib/membership/configuration.js';
import { placedShard } from '../../lib/membership/shards.js';
import { ownersIn } from './folding.js';
import { PacketTap } from './packet-tap.js';
import type { Seen, ViewSeen } from './format.js';
import { type Activity, Traffic } from './rates.js';
import type { Sampling } from './sampling.js';
import type { Vantage } from './vantage.js';
import { agreedRecord, domainRecord, type ViewRecord, viewRecord, clock } from './view-records.js';

/** Views that are kept for each group. */
const viewsMax = 20;
/** Most groups that are shown and whose views are kept. The rest is only counted. */
export const groupsMax = 200;
/** The same for shards, which have room of their own, so that they crowd no other group out. */
const shardViewsMax = 4;
const shardsMax = 8192;

/** The state of monitoring a domain from one vantage point. */
export class Monitor {
  /** Null while no page is open. */
  packetTap: PacketTap | null = null;
  readonly views = new Map<string, ViewSeen[]>();
  readonly shardViews = new Map<string, ViewSeen[]>();
  domain: Config | undefined;
  readonly suspected = new Set<NodeId>();
  /** Ends the observation. */
  readonly stop: () => void;

  /** Starts to observe. */
  constructor(
    readonly from: Vantage,
    readonly tell: (record: Seen) => void,
    ended: () => void,
  ) {
    this.stop = from.look({
      isListening: () => this.packetTap !== null,
      packet: (bytes) => tune(this)?.hear(bytes, clock()),
      items: (group, items) => seeItems(this, group, items),
      state: (config) => seeDomain(this, config),
      merging: (record) => tell({ t: clock(), p: from.node(), ...record }),
      ended,
    });
  }
}

/** Starts to listen to packets if a page is open (`sampling` is given), otherwise stops. */
export function listen(monitor: Monitor, sampling: Sampling | null): void {
  monitor.packetTap = sampling && new PacketTap(monitor.from.node, sampling, monitor.tell);
  tune(monitor);
}

/** Gives the packet tap the configuration in force: in a partition, that of this node's component. */
function tune({ packetTap, from, domain }: Monitor): PacketTap | null {
  const config = packetTap && (from.component() ?? domain);
  if (config) packetTap.follow(config);
  return packetTap;
}

/** The activity since the last call; null at the first call. */
export function activityOf({ packetTap, from, domain }: Monitor, now: number): Activity | null {
  const activity = packetTap?.traffic.activity(now, from.load(), ownersIn(domain?.groups));
  if (packetTap) packetTap.traffic = new Traffic(now);
  return activity ?? null;
}

/** The present views as records: the beginning of the page's diagram. */
export function currentViews({ from, domain }: Monitor, t: number): Seen[] {
  const own = from.installed().map((view) => viewRecord(from, view, t));
  const all = [...(domain?.groups.values() ?? [])];
  const shards = all.filter(({ name }) => placedShard(domain?.groups, name)).slice(0, shardsMax);
  const groups = [...all.filter(({ name }) => !placedShard(domain?.groups, name)).slice(0, groupsMax), ...shards];
  const others = groups.filter(({ name }) => from.own(name) === null);
  return [...own, ...others.map((group) => agreedRecord(from, (domain as Config).id, group))];
}

function seeDomain(monitor: Monitor, config: Config): void {
  const { from, packetTap, tell, domain: before } = monitor;
  monitor.domain = config;
  const isAnother = before !== undefined && before.id !== config.id;
  for (const views of [monitor.views, monitor.shardViews])
    for (const name of views.keys()) {
      // after the domain was bootstrapped anew, a group of the same name is another group
      if ((isAnother || !config.groups.has(name)) && from.own(name) === null) views.delete(name);
    }
  for (const group of config.groups.values()) {
    const earlier = before?.id === config.id ? before.groups.get(group.name) : undefined;
    if (earlier?.view === group.view || from.own(group.name) !== null) continue;
    const record = agreedRecord(from, config.id, group, earlier);
    keepView(monitor, record, earlier ? spellCause(record) : 'seen for the first time');
  }
  tune(monitor);
  if (packetTap) tell(domainRecord(from, config, before));
}

/** Tells the open pages of a view, and keeps it for the list of views. */
function keepView(monitor: Monitor, record: ViewRecord, cause = spellCause(record)): void {
  if (monitor.packetTap) monitor.tell(record);
  const { g: group, v: id, m: members, primary } = record;
  const view: ViewSeen = { id, members, cause, at: Date.now(), ...(!primary && { primary }) };
  if (monitor.packetTap) monitor.packetTap.traffic.views += 1;
  const [all, sizeMax, lengthMax] =
    monitor.shardViews.has(group) || placedShard(monitor.domain?.groups, group)
      ? [monitor.shardViews, shardsMax, shardViewsMax]
      : [monitor.views, groupsMax, viewsMax];
  const views = all.get(group);
  if (views || all.size < sizeMax) all.set(group, [view, ...(views ?? [])].slice(0, lengthMax));
}

/** Takes the items for the actor of a local member. The views among them have their causes. */
function seeItems(monitor: Monitor, group: string, items: readonly GroupItem[]): void {
  const { packetTap, from, tell } = monitor;
  for (const item of items) {
    if (item.kind === 'view') keepView(monitor, viewRecord(from, item.view, clock()));
    else if (packetTap === null) continue;
    else if (item.kind === 'deliveries') packetTap.deliver(group, item, clock());
    else if (item.kind === 'status' && item.status === 'changing') {
      const view = from.installed().find((each) => each.group === group);
      tell({ t: clock(), p: from.node(), e: 'blocked', g: group, v: String(view?.id ?? 0) });
    }
  }
}

/** Reports the nodes that are newly suspected. */
export function seeSuspects({ from, suspected, tell }: Monitor): void {
  for (const { id, suspected: isSuspected } of from.hearing()) {
    if (!isSuspected) suspected.delete(id);
    else if (!suspected.has(id)) {
      suspected.add(id);
      tell({ t: clock(), p: from.node(), e: 'suspect', who: id });
    }
  }
}
