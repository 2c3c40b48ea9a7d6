/**
 * Monitors a domain from one vantage point: turns views, deliveries and packets into records while a page is open.
 *
 * With no page open it keeps only the latest views. So a page that is opened after an incident still shows how it
 * happened.
 */
import type { Deliveries, GroupItem } from '../../lib/events.js';
import type { NodeId } from '../../lib/ids.js';
import type { DomainState } from '../../lib/membership/state.js';
import { clock } from './clock.js';
import { followDomain, createEar, hear, multicastKey, type Ear } from './ear.js';
import type { Seen, ViewSeen } from './format.js';
import { isSampled, type Sampling } from './sampling.js';
import type { Vantage } from './vantage.js';
import { agreedRecord, agreedView, domainRecord, installedView, viewRecord } from './view-records.js';

/** Views that are kept for each group. */
const viewsMax = 20;
/** Most groups that are shown and whose views are kept. The rest is only counted. */
export const groupsMax = 200;

/** Takes a record of an event. */
export type Tell = (record: Seen) => void;

/** What has happened since the last rates. */
interface Counts {
  deliveries: number;
  views: number;
  /** Time from hearing each sampled multicast to its delivery here, in milliseconds. */
  readonly latencies: number[];
}

/** Counts that begin now. */
export function noCounts(): Counts {
  return { deliveries: 0, views: 0, latencies: [] };
}

/** A domain that is observed from one place. */
export interface Observer {
  readonly from: Vantage;
  /** Null while no page is open. */
  ear: Ear | null;
  readonly views: Map<string, ViewSeen[]>;
  domain: DomainState | undefined;
  readonly suspected: Set<NodeId>;
  counts: Counts;
  readonly tell: Tell;
  /** Ends the observation. */
  readonly stop: () => void;
  /** When the last rates were computed, in milliseconds; null before the first. */
  ratesAt: number | null;
}

/** Starts to observe. */
export function observe(from: Vantage, tell: Tell, ended: () => void): Observer {
  const observer: Observer = {
    from,
    ear: null,
    views: new Map(),
    domain: undefined,
    suspected: new Set(),
    counts: noCounts(),
    ratesAt: null,
    tell,
    stop: () => stop(),
  };
  const stop = from.look({
    packet(bytes) {
      if (!observer.ear) return;
      tune(observer);
      hear(observer.ear, bytes, performance.now(), clock(), tell);
    },
    items: (group, items) => seeItems(observer, group, items),
    state: (state) => seeDomain(observer, state),
    merging: (record) => tell({ t: clock(), p: from.node, ...record }),
    ended,
  });
  return observer;
}

/** Starts to listen to packets if a page is open (`sampling` is given), otherwise stops. */
export function listen(observer: Observer, sampling: Sampling | null): void {
  observer.ear = sampling === null ? null : createEar(observer.from.node, sampling);
  observer.ratesAt = null;
  observer.counts = noCounts();
  tune(observer);
}

/** Gives the packet tap the configuration in force: in a partition, that of this node's component. */
function tune({ ear, from, domain }: Observer): void {
  const state = from.side ?? domain;
  if (!ear || !state) return;
  ear.self = from.node;
  followDomain(ear, state);
}

/** The present views as records: the beginning of the page's diagram. */
export function currentViews({ from, domain }: Observer, t: number): Seen[] {
  const own = from.installed.map((view) => viewRecord(from, view, t));
  const groups = [...(domain?.groups.values() ?? [])].slice(0, groupsMax);
  const others = groups.filter(({ name }) => from.own(name) === null);
  return [...own, ...others.map((group) => agreedRecord(from, (domain as DomainState).id, group))];
}

function seeDomain(observer: Observer, state: DomainState): void {
  const { from, ear, tell, domain: before } = observer;
  observer.domain = state;
  const isAnother = before !== undefined && before.id !== state.id;
  for (const name of observer.views.keys()) {
    // after the domain was founded anew, a group of the same name is another group
    if ((isAnother || !state.groups.has(name)) && from.own(name) === null) observer.views.delete(name);
  }
  for (const group of state.groups.values()) {
    const earlier = before?.id === state.id ? before.groups.get(group.name) : undefined;
    if (earlier?.view === group.view || from.own(group.name) !== null) continue;
    const record = agreedRecord(from, state.id, group, earlier);
    keepView(observer, group.name, agreedView(record));
    if (ear) tell(record);
  }
  tune(observer);
  if (ear) tell(domainRecord(from, state, before));
}

function keepView(observer: Observer, group: string, view: ViewSeen): void {
  observer.counts.views += 1;
  const views = observer.views.get(group);
  if (views || observer.views.size < groupsMax) observer.views.set(group, [view, ...(views ?? [])].slice(0, viewsMax));
}

/** Takes the items for the actor of a local member. The views among them have their causes. */
function seeItems(observer: Observer, group: string, items: readonly GroupItem[]): void {
  const { ear, from, tell } = observer;
  for (const item of items) {
    if (item.kind === 'view') {
      keepView(observer, group, installedView(item.view));
      if (ear) tell(viewRecord(from, item.view, clock()));
    } else if (ear === null) continue;
    else if (item.kind === 'deliveries') seeDeliveries(observer, ear, group, item);
    else if (item.kind === 'status' && item.status === 'changing') {
      const view = from.installed.find((each) => each.group === group);
      tell({ t: clock(), p: from.node, e: 'blocked', g: group, v: String(view?.id ?? 0) });
    }
  }
}

function seeDeliveries(observer: Observer, ear: Ear, group: string, deliveries: Deliveries): void {
  const { from, message, count, position, order, uniform, view } = deliveries;
  observer.counts.deliveries += count;
  const { every } = ear.sampling;
  for (let at = Math.ceil(message / every) * every; at < message + count; at += every) {
    const id = `${from.id}:${at}`;
    const sentAt = ear.sentAt.get(multicastKey(group, id));
    // skip a multicast that was sent in a burst or before a page was open
    if (sentAt === undefined || !isSampled(ear.sampling, at)) continue;
    observer.counts.latencies.push(performance.now() - sentAt);
    const place = position > 0 ? { pos: position + at - message } : {};
    const record = { e: 'deliver', g: group, id, v: String(view.id), o: order, u: uniform, ...place, h: '' } as const;
    observer.tell({ t: clock(), p: observer.from.node, ...record });
  }
}

/** Reports the nodes that are newly suspected. */
export function seeSuspects({ from, suspected, tell }: Observer): void {
  for (const { id, suspected: isSuspected } of from.hearing) {
    if (!isSuspected) suspected.delete(id);
    else if (!suspected.has(id)) {
      suspected.add(id);
      tell({ t: clock(), p: from.node, e: 'suspect', who: id });
    }
  }
}
