/**
 * The geometry of the space-time diagram: a line for each process, a bar across the lines of its members for each view,
 * and an arrow from each multicast to each receiver, after figures 1 and 2 of Birman's "A History of the Virtual
 * Synchrony Replication Model". Time runs along one axis and the processes along the other; the painter decides which
 * axis is horizontal.
 */
import {
  beganAt,
  type PageHistory,
  type ProcessEvent,
  type DrawnMulticast,
  nameOf,
  type DrawnProcess,
  viewsOf,
} from './history.js';
import { type Meeting, componentsOf, type ComponentMembership } from './components.js';
import { type DrawCandidate, type Room, thinOut } from './thinning.js';
import { endFor, endOf, installedAt, type DrawnView } from './views.js';

/** The contents and the size of the diagram. */
export interface DiagramFrame {
  readonly group: string;
  /** Start and end of the shown time, in nanoseconds. */
  readonly from: number;
  readonly to: number;
  /** The time from which the labels count; null counts back from the end, the present. */
  readonly origin: number | null;
  /** Size along the axis of time and across the processes, in pixels. */
  readonly length: number;
  readonly breadth: number;
  /** Chooses the multicasts to draw if there are too many. Views and events of processes are always drawn. */
  readonly room: Room;
}

/** A point: along the axis of time, and across the processes. */
export interface DiagramPoint {
  readonly u: number;
  readonly v: number;
}

/** The line of a process. */
export interface Lane {
  readonly process: string;
  readonly name: string;
  readonly v: number;
  /** Determines the colour; it stays the same for as long as the process is known. */
  readonly index: number;
  /** The part of the line where the process runs, as far as is known. */
  readonly from: number;
  readonly to: number;
  /** The parts where it is a member. */
  readonly member: readonly { readonly from: number; readonly to: number }[];
  /** The parts where it is in a component without a quorum, in pixels. */
  readonly apart: readonly ComponentMembership[];
  /** Its end within the picture, and the kind of end. */
  readonly end: { readonly u: number; readonly how: string } | null;
}

/** A view, across the lines of its members. */
export interface Bar {
  readonly view: DrawnView;
  /**
   * By member, in the order of the lanes. `isSeen` is true if the installation was seen; otherwise the point is the
   * time at which the view was known.
   */
  readonly points: readonly (DiagramPoint & { readonly isSeen: boolean })[];
}

/** A multicast, from its sender to each process that is known to have it. */
export interface Arrows {
  readonly multicast: DrawnMulticast;
  /** The colour of its sender's lane. */
  readonly index: number;
  readonly from: DiagramPoint;
  readonly to: readonly (DiagramPoint & { readonly process: string; readonly kind: 'delivered' | 'received' })[];
}

/** An event at one process. */
export interface Spot {
  readonly at: DiagramPoint;
  readonly kind: ProcessEvent['kind'] | 'violation';
  readonly text: string;
  /** The number of the violation, if it is one. */
  readonly number: number | null;
}

/** A state transfer. */
export interface Transfer {
  readonly from: DiagramPoint;
  readonly to: DiagramPoint;
}

/** A merge: from the members of a component to those that take in its state. */
export interface Junction {
  readonly names: readonly string[];
  readonly from: readonly DiagramPoint[];
  readonly to: readonly DiagramPoint[];
}

/** Everything to draw. */
export interface Diagram {
  readonly lanes: readonly Lane[];
  readonly bars: readonly Bar[];
  /** In the order in which they were sent. */
  readonly arrows: readonly Arrows[];
  readonly spots: readonly Spot[];
  readonly transfers: readonly Transfer[];
  readonly junctions: readonly Junction[];
  readonly ticks: readonly { readonly u: number; readonly label: string }[];
  /**
   * Number of multicasts sent within the frame, drawn or not. An estimate if the domain reports only one of so many.
   */
  readonly sent: number;
}

/** A finding of the checker at one process. */
export interface DrawnFinding {
  readonly t: number;
  readonly process: string;
  /** Null if it does not belong to one group. */
  readonly group: string | null;
  readonly number: number;
  readonly text: string;
}

/** True for findings that belong to this group or to none. */
export function isFoundIn(group: string): (found: DrawnFinding) => boolean {
  return (found) => found.group === null || found.group === group;
}

/** Most lanes: more would be narrower than their names. */
const lanesMax = 64;
/** Most ticks on the axis of time. */
const ticksMax = 50;
/** Ticks this many steps from the origin count as far away. */
const farSteps = 10_000;

/** What all parts of one layout share. */
interface Scene {
  readonly history: PageHistory;
  readonly frame: DiagramFrame;
  readonly views: readonly DrawnView[];
  /** Turns a time into pixels. */
  readonly scale: (t: number) => number;
}

/** The lanes by process, in their order. */
type Lanes = ReadonlyMap<string, Lane>;

/** Computes the layout. `colours` holds the colour index of each process, and grows with new ones. */
export function layOut(
  history: PageHistory,
  frame: DiagramFrame,
  colours: Map<string, number>,
  found: readonly DrawnFinding[] = [],
): Diagram {
  const scale = (t: number): number => ((t - frame.from) / (frame.to - frame.from)) * frame.length;
  const views = viewsOf(history, frame.group);
  const { memberships, meetings } = componentsOf(history, frame.group, views);
  const scene = { history, frame, views, scale };
  const lanes = layLanes(scene, memberships, colours);
  const places = new Map(lanes.map((lane) => [lane.process, lane]));
  const { arrows, sent } = layArrows(scene, places);
  return {
    lanes,
    bars: layBars(scene, lanes),
    arrows,
    spots: laySpots(scene, places, found),
    transfers: layTransfers(scene, places),
    junctions: meetings.flatMap((meeting) => layJunction(scene, meeting, lanes)),
    ticks: ticksOf(scene),
    sent,
  };
}

function isWithin(frame: DiagramFrame, t: number): boolean {
  return t >= frame.from && t <= frame.to;
}

/**
 * The processes with a line: members of the group, past or present, that run at some time within the frame; oldest
 * first.
 */
export function processesIn(
  history: PageHistory,
  frame: Pick<DiagramFrame, 'group' | 'from' | 'to' | 'origin'>,
): string[] {
  const views = viewsOf(history, frame.group);
  const ids = new Set(views.filter((view) => reaches(views, view, frame)).flatMap(({ members }) => members));
  for (const { group, sender } of history.multicasts.values()) if (group === frame.group) ids.add(sender);
  const { memberships } = componentsOf(history, frame.group, views);
  for (const { process, from, to } of memberships) if (from <= frame.to && to >= frame.from) ids.add(process);
  const runsInFrame = (id: string): boolean =>
    (history.processes.get(id)?.first ?? -Infinity) <= frame.to &&
    (endOfProcess(history, id, memberships, frame.origin === null)?.t ?? Infinity) >= frame.from;
  return [...ids].filter(runsInFrame).slice(0, lanesMax);
}

/** The end of a process. One that the majority takes for failed may go on in a component. */
function endOfProcess(
  history: PageHistory,
  id: string,
  memberships: readonly ComponentMembership[],
  isLive: boolean,
): DrawnProcess['end'] {
  const end = history.processes.get(id)?.end ?? null;
  // in a trace, a membership without an end means that the process crashed in that component
  const own = memberships.filter(({ process, to }) => process === id && (isLive || to < Infinity));
  return end && { ...end, t: Math.max(end.t, ...own.map(({ to }) => to)) };
}

function layLanes(scene: Scene, memberships: readonly ComponentMembership[], colours: Map<string, number>): Lane[] {
  const { history, frame, scale } = scene;
  const shown = processesIn(history, frame);
  const gap = frame.breadth / Math.max(1, shown.length);
  return shown.map((id, i) => {
    if (!colours.has(id)) colours.set(id, colours.size);
    const { first = frame.from } = history.processes.get(id) ?? {};
    const end = endOfProcess(history, id, memberships, frame.origin === null);
    const to = Math.min(frame.to, end?.t ?? frame.to);
    const isEndShown = end !== null && isWithin(frame, end.t);
    return {
      process: id,
      name: nameOf(id),
      v: gap * (i + 0.5),
      index: colours.get(id) ?? 0,
      from: scale(Math.max(frame.from, first)),
      to: scale(to),
      member: spansAsMember(scene, id, to),
      apart: memberships
        .filter((each) => each.process === id && each.from < to && each.to > frame.from)
        .map((each) => ({ ...each, from: scale(Math.max(frame.from, each.from)), to: scale(Math.min(to, each.to)) })),
      end: isEndShown ? { u: scale(end.t), how: end.how } : null,
    };
  });
}

/** True if the view is current at some time within the frame. */
function reaches(views: readonly DrawnView[], view: DrawnView, frame: Pick<DiagramFrame, 'from' | 'to'>): boolean {
  return view.known <= frame.to && endOf(views, view) >= frame.from;
}

function spansAsMember({ views, frame, scale }: Scene, id: string, to: number): Lane['member'] {
  const spans: { from: number; to: number }[] = [];
  const own = views.filter(({ members }) => members.includes(id));
  for (const view of own.sort((a, b) => installedAt(a, id) - installedAt(b, id))) {
    const from = Math.max(frame.from, installedAt(view, id));
    const until = Math.min(to, endFor(views, view, id));
    if (until <= from) continue;
    const span = { from: scale(from), to: scale(until) };
    const last = spans.at(-1);
    if (last !== undefined && span.from - last.to < 0.5) last.to = span.to;
    else spans.push(span);
  }
  return spans;
}

function layBars({ frame, views, scale }: Scene, lanes: readonly Lane[]): Bar[] {
  return views.flatMap((view) => {
    const points = lanes.flatMap(({ process, v }) => {
      const t = installedAt(view, process);
      if (!view.members.includes(process) || !isWithin(frame, t)) return [];
      return [{ u: scale(t), v, isSeen: view.installed.has(process) }];
    });
    return points.length > 0 ? [{ view, points }] : [];
  });
}

function layArrows({ history, frame, scale }: Scene, places: Lanes): { arrows: Arrows[]; sent: number } {
  const within: (DrawCandidate & { readonly multicast: DrawnMulticast })[] = [];
  let sent = 0;
  for (const multicast of history.multicasts.values()) {
    const { id, group, sender } = multicast;
    const began = beganAt(multicast);
    if (group !== frame.group || !places.has(sender) || began > frame.to) continue;
    if (began < frame.from && lastOf(multicast) < frame.from) continue;
    within.push({ id, sender, u: scale(began), multicast });
    if (began >= frame.from) sent += multicast.standsFor;
  }
  within.sort((a, b) => a.u - b.u);
  const arrows = thinOut(within, frame.room).map(({ multicast, u }): Arrows => {
    const lane = places.get(multicast.sender) as Lane;
    const to = [...places.values()].flatMap(({ process, v }) => {
      const delivered = multicast.delivered.get(process);
      const t = delivered?.t ?? multicast.received.get(process);
      if (t === undefined || t > frame.to) return [];
      return [{ u: scale(t), v, process, kind: delivered ? ('delivered' as const) : ('received' as const) }];
    });
    return { multicast, index: lane.index, from: { u, v: lane.v }, to };
  });
  return { arrows, sent };
}

function lastOf({ delivered, received }: DrawnMulticast): number {
  let last = -Infinity;
  for (const { t } of delivered.values()) last = Math.max(last, t);
  for (const t of received.values()) last = Math.max(last, t);
  return last;
}

function laySpots({ history, frame, scale }: Scene, places: Lanes, found: readonly DrawnFinding[]): Spot[] {
  const spots: Spot[] = [];
  const add = (t: number, process: string, spot: Omit<Spot, 'at'>): void => {
    const lane = places.get(process);
    if (lane !== undefined && isWithin(frame, t)) spots.push({ at: { u: scale(t), v: lane.v }, ...spot });
  };
  for (const { t, process, group, kind, text } of history.marks) {
    if (group === null || group === frame.group) add(t, process, { kind, text, number: null });
  }
  for (const { t, process, text, number } of found.filter(isFoundIn(frame.group)))
    add(t, process, { kind: 'violation', text, number });
  return spots;
}

/** A transfer begins when the donor last sent its state to this joiner, and ends when the joiner has it. */
function layTransfers({ history, frame, scale }: Scene, places: Lanes): Transfer[] {
  return history.marks.flatMap(({ kind, t, process, group, other }) => {
    if (kind !== 'state-in' || group !== frame.group) return [];
    const out = history.marks.findLast(
      (each) => each.kind === 'state-out' && each.process === other && each.other === process && each.group === group,
    );
    const [donor, joiner] = [places.get(other ?? ''), places.get(process)];
    if (!out || !donor || !joiner || t < frame.from || out.t > frame.to) return [];
    return [{ from: { u: scale(out.t), v: donor.v }, to: { u: scale(t), v: joiner.v } }];
  });
}

function layJunction({ frame, scale }: Scene, { merge, memberships }: Meeting, lanes: readonly Lane[]): Junction[] {
  const points = (times: ReadonlyMap<string, number>): DiagramPoint[] =>
    lanes
      .filter(({ process }) => times.has(process))
      .map(({ process, v }) => ({ u: scale(times.get(process) ?? 0), v }));
  const to = points(new Map([...merge.at].filter(([, t]) => isWithin(frame, t))));
  const from = points(new Map(memberships.map((each) => [each.process, each.to])));
  return to.length > 0 ? [{ names: merge.names, from, to }] : [];
}

/** Round steps of 1, 2 or 5 times a power of ten, with a label about every 90 pixels. */
function ticksOf({ frame, scale }: Scene): { u: number; label: string }[] {
  const wanted = Math.max(2, frame.length / 90);
  const rough = (frame.to - frame.from) / wanted;
  const power = 10 ** Math.floor(Math.log10(rough));
  const step = power * ([1, 2, 5, 10].find((factor) => factor * power >= rough) ?? 10);
  const ticks: { u: number; label: string }[] = [];
  if (frame.origin === null) {
    for (let back = 0; frame.to - back >= frame.from && ticks.length < ticksMax; back += step) {
      ticks.push({ u: scale(frame.to - back), label: back === 0 ? 'now' : `−${spellTime(back)}` });
    }
    return ticks;
  }
  const first = Math.ceil((frame.from - frame.origin) / step);
  for (let i = first; frame.origin + i * step <= frame.to && ticks.length < ticksMax; i++) {
    // far from the origin, count from the first tick: nobody reads a label with many digits
    const label = first > farSteps && i > first ? `+${spellTime((i - first) * step)}` : spellTime(i * step, step);
    ticks.push({ u: scale(frame.origin + i * step), label: i === 0 ? '0' : label });
  }
  return ticks;
}

const units = [
  ['s', 1e9],
  ['ms', 1e6],
  ['µs', 1e3],
  ['ns', 1],
] as const;

/**
 * A time span with its unit and three significant digits, or with as many as distinguish it from one that is longer by
 * `step`.
 */
export function spellTime(nanoseconds: number, step = Infinity): string {
  const size = Math.abs(nanoseconds);
  const [unit, length] = units.find(([, each]) => size >= each) ?? (['ns', 1] as const);
  const value = nanoseconds / length;
  const usual = Math.abs(value) >= 100 ? 0 : Math.abs(value) >= 10 ? 1 : 2;
  const needed = Math.ceil(-Math.log10(step / length) - 1e-9);
  return `${Number(value.toFixed(Math.max(usual, needed)))} ${unit}`;
}
