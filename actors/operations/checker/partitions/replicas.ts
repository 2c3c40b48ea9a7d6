/**
 * Follows the replicas of groups with `whenCut: 'both'` through all components of a partition. It works out what a
 * state contains from deliveries, transfers and calls of `merge`, without trusting the members' own bookkeeping (X7).
 */
import type { Traced } from '../../../../lib/trace/format.js';
import type { Of } from '../history.js';
import { createDigest, spellDigest, update } from '../../../../lib/wire/digest.js';
import { encodeUtf8 } from '../../../../lib/wire/utf8.js';

/** One membership in a partitionable group, from its state to its end. It goes on when its node splits off. */
export interface TracedReplica {
  readonly process: string;
  readonly steps: (Of<'view'> | Of<'deliver'> | Of<'transitional'>)[];
  /** The latest view. */
  view: Of<'view'>;
  /** The process that gave the first state; undefined for a bootstrapper. */
  readonly donor: string | undefined;
  /** The carried states that went into this one, each with the index of its step. */
  readonly merges: { readonly step: number; readonly record: Of<'merge'> | Of<'adopt'> }[];
  readonly transmitted: (Of<'send'> | Of<'xmit'>)[];
  /** The index of the last step that the actor is known to have reached. */
  reached: number;
  /** Set by {@link ordersOf}. */
  orders?: readonly Ordered[];
  end: Of<'left'> | Of<'excluded'> | undefined;
}

/** The state of a replica after a step. */
export interface ReplicaPoint {
  readonly replica: TracedReplica;
  readonly step: number;
}

/** What the traces say of one partitionable group. */
export class MergingGroup {
  readonly replicas: TracedReplica[] = [];
  /** The replica that each process has at the end of its trace. */
  readonly current = new Map<string, TracedReplica>();
  /** Every step, by process, lineage, view and, for a delivery, position. */
  readonly points = new Map<string, ReplicaPoint>();
  /** The carried states, by their names. */
  readonly carried = new Map<string, ReplicaPoint>();
  /** The multicasts that the members send each other without the user. */
  readonly internal = new Set<string>();

  constructor(readonly records: Traced[]) {}
}

/** The partitionable groups of a run. */
export function partitionableIn(records: readonly Traced[]): MergingGroup[] {
  const byName = new Map<string | undefined, Traced[]>();
  for (const record of records)
    if ((record.e === 'view' && record.divisible) || record.e === 'transitional') byName.set(record.g, []);
  if (byName.size > 0) for (const record of records) if ('g' in record) byName.get(record.g)?.push(record);
  return [...byName.values()].map(follow);
}

function follow(records: Traced[]): MergingGroup {
  const group = new MergingGroup(records);
  const donors = new Map<string, string>();
  for (const record of records) takeOfCore(group, donors, record);
  // an actor lags behind its core, and may write into the trace of its node's next incarnation
  for (const record of records) takeOfActor(group, record);
  return group;
}

function takeOfCore(group: MergingGroup, donors: Map<string, string>, record: Traced): void {
  const { p } = record;
  const replica = group.current.get(p);
  if (record.e === 'state-in') {
    donors.set(p, record.from);
    group.current.delete(p);
  } else if (record.e === 'view' && record.divisible) {
    addStep(group, replica ?? begin(group, record, donors.get(p)), record);
    donors.delete(p);
  } else if (replica === undefined) return;
  else if (record.e === 'deliver' || record.e === 'transitional') addStep(group, replica, record);
  else if ((record.e === 'send' || record.e === 'xmit') && record.v !== null) replica.transmitted.push(record);
  else if (record.e === 'left' || (record.e === 'excluded' && record.to === undefined)) {
    replica.end = record;
    group.current.delete(p);
  }
}

function begin({ replicas, current }: MergingGroup, view: Of<'view'>, donor: string | undefined): TracedReplica {
  const replica = { process: view.p, view, donor, steps: [], merges: [], transmitted: [], reached: -1, end: undefined };
  replicas.push(replica);
  current.set(view.p, replica);
  return replica;
}

function addStep({ points }: MergingGroup, replica: TracedReplica, record: TracedReplica['steps'][number]): void {
  if (record.e === 'view') replica.view = record;
  const step = replica.steps.push(record) - 1;
  const view = `${record.p} ${nameOf(replica.view)}`;
  if (record.e === 'view') points.set(view, { replica, step });
  else if (record.pos) points.set(`${view} ${record.pos}`, { replica, step });
}

function takeOfActor(group: MergingGroup, record: Traced): void {
  if (record.e === 'internal') group.internal.add(record.id);
  if (record.e !== 'carry' && record.e !== 'merge' && record.e !== 'adopt' && record.e !== 'hash') return;
  const point = pointOf(group, record);
  if (point === undefined) return;
  const { replica, step } = point;
  replica.reached = Math.max(replica.reached, step);
  if (record.e === 'carry') group.carried.set(record.c, point);
  else if (record.e !== 'hash') replica.merges.push({ step, record });
}

/** Names a view among those of all lineages and components. */
export function nameOf({ dom = '', v }: { readonly dom?: string; readonly v: string }): string {
  return `${dom}/${v}`;
}

/** The point that an actor speaks of; undefined if its core's trace lacks the view. */
export function pointOf(
  { points }: MergingGroup,
  record: Of<'carry' | 'merge' | 'adopt' | 'contained' | 'hash'>,
): ReplicaPoint | undefined {
  const view = `${'by' in record ? record.by : record.p} ${nameOf(record)}`;
  return points.get(`${view} ${record.pos}`) ?? points.get(view);
}

/** What has gone into some states. */
export interface Content {
  /** A record of each view and of each multicast of the user, by name and id. */
  readonly steps: Map<string, TracedReplica['steps'][number]>;
  /** Names each multicast together with those before it in its view. True if its sender has applied it so. */
  readonly orders: Map<string, boolean>;
  /** False if a part comes from a process without a trace. */
  isKnown: boolean;
}

/** What these states contain together. An undefined point stands for a state that the traces do not show. */
export function contentOf(group: MergingGroup, points: readonly (ReplicaPoint | undefined)[]): Content {
  const content: Content = { steps: new Map(), orders: new Map(), isKnown: true };
  const taken = new Map<TracedReplica, number>();
  const open = [...points];
  for (const point of open) {
    if (point === undefined) {
      content.isKnown = false;
      continue;
    }
    const { replica, step: last } = point;
    const first = taken.get(replica) ?? 0;
    if (first > last) continue;
    taken.set(replica, last + 1);
    for (const one of replica.steps.slice(first, last + 1)) {
      if (one.e === 'view') content.steps.set(nameOf(one), one);
      else if (!group.internal.has(one.id)) content.steps.set(one.id, one);
    }
    for (const { step, name, isOwn } of ordersOf(group, replica))
      if (step >= first && step <= last) content.orders.set(name, isOwn || content.orders.get(name) === true);
    if (first === 0 && replica.donor) open.push(group.points.get(`${replica.donor} ${nameOf(replica.steps[0]!)}`));
    for (const { step, record } of replica.merges)
      if (step >= first && step <= last) open.push(group.carried.get(record.c));
  }
  return content;
}

/** A delivery of a user's multicast. Its name is the same at replicas that have had the same order in its view. */
export interface Ordered {
  readonly step: number;
  readonly name: string;
  readonly isOwn: boolean;
}

/** The deliveries of a replica. */
export function ordersOf({ internal }: MergingGroup, replica: TracedReplica): readonly Ordered[] {
  let order = createDigest();
  return (replica.orders ??= replica.steps.flatMap((one, step) => {
    if (one.e === 'view') order = createDigest();
    if (one.e === 'view' || internal.has(one.id)) return [];
    update(order, encodeUtf8(one.id));
    return { step, name: spellDigest(order), isOwn: one.id.startsWith(`${replica.process}:`) };
  }));
}
