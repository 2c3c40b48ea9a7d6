/**
 * A domain as seen from one place: the events that pass there while a page is open, and the latest views.
 *
 * While no page is open the observer keeps only the latest views. So a page that is opened after an accident still shows
 * how it happened.
 */
import type { Deliveries, GroupItem } from '../../lib/events.js';
import type { NodeId } from '../../lib/ids.js';
import type { DomainState } from '../../lib/membership/state.js';
import { clock } from './clock.js';
import { followDomain, createEar, hear, multicastKey, type Ear } from './ear.js';
import type { Seen, ViewSeen } from './format.js';
import { isSampled, type Sampling } from './sampling.js';
import type { Vantage } from './vantage.js';
import { agreedRecord, agreedView, changeOf, installedView, viewRecord } from './view-records.js';

/** Views that are kept for each group. */
const viewsMax = 20;
/** Most groups that are shown and whose views are kept. The rest is only counted. */
export const groupsMax = 200;

/** Takes a record of an event. */
export type Tell = (record: Seen) => void;

/** A domain that is observed from one place. */
export interface Observer {
  readonly from: Vantage;
  /** Null while no page is open. */
  ear: Ear | null;
  readonly views: Map<string, ViewSeen[]>;
  domain: DomainState | undefined;
  readonly suspected: Set<NodeId>;
  deliveries: number;
  viewCount: number;
  /** Time from hearing each sampled multicast to its delivery here, in milliseconds. */
  latencies: number[];
  /** The counts from which the last rates were computed. */
  last: { readonly at: number; readonly multicasts: ReadonlyMap<string, number>; readonly bytes: number } | null;
}

/** Starts to observe. Call `stop` to end it. */
export function observe(
  from: Vantage,
  tell: Tell,
  ended: () => void,
): { readonly observer: Observer; readonly stop: () => void } {
  const observer: Observer = {
    from,
    ear: null,
    views: new Map(),
    domain: undefined,
    suspected: new Set(),
    deliveries: 0,
    viewCount: 0,
    latencies: [],
    last: null,
  };
  const stop = from.look({
    packet(bytes) {
      if (!observer.ear) return;
      tune(observer);
      hear(observer.ear, bytes, performance.now(), clock(), tell);
    },
    items: (group, items) => seeItems(observer, group, items, tell),
    state: (state) => seeDomain(observer, state, tell),
    merging: (record) => tell({ t: clock(), p: from.node, ...record }),
    ended,
  });
  return { observer, stop };
}

/** Starts to listen to packets if a page is open (`sampling` is given), otherwise stops. */
export function listen(observer: Observer, sampling: Sampling | null): void {
  observer.ear = sampling === null ? null : createEar(observer.from.node, sampling);
  observer.last = null;
  observer.deliveries = 0;
  observer.viewCount = 0;
  observer.latencies = [];
  tune(observer);
}

/** At a side of a cut only the side's groups speak. */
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
  return [
    ...own,
    ...others.map((group) => agreedRecord(from, domain as DomainState, changeOf(from, group, undefined))),
  ];
}

function seeDomain(observer: Observer, state: DomainState, tell: Tell): void {
  const { from, ear, domain: before } = observer;
  observer.domain = state;
  const isAnother = before !== undefined && before.id !== state.id;
  for (const name of observer.views.keys()) {
    // after the domain was founded anew, a group of the same name is another group
    if ((isAnother || !state.groups.has(name)) && from.own(name) === null) observer.views.delete(name);
  }
  for (const group of state.groups.values()) {
    const earlier = before?.id === state.id ? before.groups.get(group.name) : undefined;
    if (earlier?.view === group.view || from.own(group.name) !== null) continue;
    const change = changeOf(from, group, earlier);
    keepView(observer, group.name, agreedView(change));
    if (ear) tell(agreedRecord(from, state, change));
  }
  if (!ear) return;
  tune(observer);
  const members = state.nodes.map(({ id }) => id);
  const gone = before?.id === state.id ? before.nodes.filter(({ id }) => !members.includes(id)) : [];
  tell({
    t: clock(),
    p: from.node,
    e: 'view',
    g: '$domain',
    v: String(state.number),
    k: state.number,
    m: members,
    primary: true,
    prev: before ? String(before.number) : null,
    joined: state.nodes.filter(({ joined }) => joined === state.number).map(({ id }) => id),
    left: gone.map(({ id }) => [id, from.departures.get(id) ?? 'left'] as const),
    dom: state.id,
  });
}

function keepView(observer: Observer, group: string, view: ViewSeen): void {
  observer.viewCount += 1;
  let views = observer.views.get(group);
  if (!views) {
    if (observer.views.size >= groupsMax) return;
    views = [];
    observer.views.set(group, views);
  }
  views.unshift(view);
  if (views.length > viewsMax) views.pop();
}

/** Takes the items for the actor of a local member. The views among them have their causes. */
function seeItems(observer: Observer, group: string, items: readonly GroupItem[], tell: Tell): void {
  const { ear, from } = observer;
  for (const item of items) {
    if (item.kind === 'view') {
      keepView(observer, group, installedView(item.view));
      if (ear) tell(viewRecord(from, item.view, clock()));
    } else if (ear === null) continue;
    else if (item.kind === 'deliveries') seeDeliveries(observer, ear, group, item, tell);
    else if (item.kind === 'status' && item.status === 'changing') {
      const view = from.installed.find((each) => each.group === group);
      tell({ t: clock(), p: from.node, e: 'blocked', g: group, v: String(view?.id ?? 0) });
    }
  }
}

function seeDeliveries(observer: Observer, ear: Ear, group: string, deliveries: Deliveries, tell: Tell): void {
  const { from, message, count, position, order, uniform, view } = deliveries;
  observer.deliveries += count;
  const { every } = ear.sampling;
  for (let at = Math.ceil(message / every) * every; at < message + count; at += every) {
    const id = `${from.id}:${at}`;
    const sentAt = ear.sentAt.get(multicastKey(group, id));
    // skip a multicast that was sent in a burst or before a page was open
    if (sentAt === undefined || !isSampled(ear.sampling, at)) continue;
    observer.latencies.push(performance.now() - sentAt);
    const place = position > 0 ? { pos: position + at - message } : {};
    const record = { e: 'deliver', g: group, id, v: String(view.id), o: order, u: uniform, ...place, h: '' } as const;
    tell({ t: clock(), p: observer.from.node, ...record });
  }
}

/** Reports the nodes that are newly suspected. */
export function seeSuspects(observer: Observer, tell: Tell): void {
  const { from, suspected } = observer;
  for (const { id, suspected: isSuspected } of from.hearing) {
    if (!isSuspected) suspected.delete(id);
    else if (!suspected.has(id)) {
      suspected.add(id);
      tell({ t: clock(), p: from.node, e: 'suspect', who: id });
    }
  }
}
