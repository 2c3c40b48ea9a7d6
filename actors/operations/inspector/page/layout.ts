/**
 * The geometry of the space-time diagram: a line for each process, a bar across the lines of its members for each view,
 * and an arrow from each multicast to each receiver, after figures 1 and 2 of Birman's "A History of the Virtual
 * Synchrony Replication Model". Time runs along one axis and the processes along the other; the painter decides which
 * axis is horizontal.
 */
import type { Canvas, DiagramPoint, Span } from './canvas.js';
import { type PageHistory, type DrawnMulticast, nameOf, type DrawnProcess, type Mark } from './history.js';
import { componentsOf } from './components.js';
import { type DrawCandidate, type Room, thinOut } from './thinning.js';
import { endFor, endOf, installedAt, type DrawnView } from './views.js';

/** What the diagram shows. */
export interface DiagramFrame {
  readonly group: string;
  /** Start and end of the shown time, in nanoseconds. */
  readonly from: number;
  readonly to: number;
  /** The time from which the labels count; null counts back from the end, the present. */
  readonly origin: number | null;
}

/** The line of a process. Its own span is the part where the process runs, as far as is known. */
export type Lane = ReturnType<Diagram['laneOf']>;

/** A multicast, from its sender to each process that is known to have it. */
export interface Arrows {
  readonly multicast: DrawnMulticast;
  readonly from: DiagramPoint;
  readonly to: readonly (DiagramPoint & { readonly kind: 'delivered' | 'received' })[];
}

/** Most lanes: more would be narrower than their names. */
const lanesMax = 64;
/** Most ticks on the axis of time. */
const ticksMax = 50;
/** Ticks this many steps from the origin count as far away. */
const farSteps = 10_000;

/** Everything to draw, in pixels. */
export class Diagram<Size extends Pick<Canvas, 'length' | 'breadth'> = Canvas> {
  readonly canvas: Size;
  readonly lanes: readonly Lane[];
  /** In the order in which they were sent. */
  readonly arrows: readonly Arrows[];
  /** Number of multicasts sent within the frame, drawn or not. An estimate if the domain reports only one of so many. */
  sent = 0;
  readonly #views: readonly DrawnView[];
  readonly #components: ReturnType<typeof componentsOf>;
  /** The place of each process across the diagram, in the order of the lanes. */
  readonly #places: ReadonlyMap<string, number>;

  /** `room` chooses the multicasts to draw if there are too many. Views and events of processes are always drawn. */
  constructor(
    private readonly history: PageHistory,
    private readonly frame: DiagramFrame & { readonly room: Room },
    canvasFor: (names: readonly string[]) => Size,
  ) {
    this.#views = history.viewsOf(frame.group);
    this.#components = componentsOf(history, frame.group, this.#views);
    const shown = this.#processes();
    this.canvas = canvasFor(shown.map(nameOf));
    this.#places = new Map(shown.map((id, i) => [id, (this.canvas.breadth / shown.length) * (i + 0.5)]));
    this.lanes = Array.from(this.#places, ([id, v]) => this.laneOf(id, v));
    this.arrows = this.#arrows();
  }

  /** Each view, across its members. Where its installation was not seen, the point is the time at which it was known. */
  get bars(): { view: DrawnView; points: (DiagramPoint & { isSeen: boolean })[] }[] {
    return this.#views.flatMap((view) => {
      const points = [...this.#places.keys()]
        .filter((id) => view.members.includes(id) && this.#isWithin(installedAt(view, id)))
        .map((id) => ({ ...this.#point(id, installedAt(view, id)), isSeen: view.installed.has(id) }));
      return points.length > 0 ? [{ view, points }] : [];
    });
  }

  /** The events at one process. */
  get spots(): (Mark & { at: DiagramPoint })[] {
    return this.history
      .marksIn(this.frame.group)
      .filter(({ record }) => this.#places.has(record.p) && this.#isWithin(record.t))
      .map((mark) => ({ ...mark, at: this.#point(mark.record.p, mark.record.t) }));
  }

  /** A transfer begins when the donor last sent its state to this joiner, and ends when the joiner has it. */
  get transfers(): Span<DiagramPoint>[] {
    const records = this.history
      .marksIn(this.frame.group)
      .filter(({ kind, record }) => kind !== 'violation' && this.#places.has(record.p))
      .map(({ record }) => record);
    return records.flatMap((end) => {
      if (end.e !== 'state-in' || end.t < this.frame.from) return [];
      const out = records.findLast((each) => each.e === 'state-out' && each.p === end.from && each.for === end.p);
      return out && out.t <= this.frame.to ? [{ from: this.#point(out.p, out.t), to: this.#point(end.p, end.t) }] : [];
    });
  }

  /** Each merge: from the members of a component to those that take in its state. */
  get junctions(): (Span<DiagramPoint[]> & { names: readonly string[] })[] {
    const points = (times: ReadonlyMap<string, number>): DiagramPoint[] =>
      [...this.#places.keys()].filter((id) => times.has(id)).map((id) => this.#point(id, times.get(id) ?? 0));
    return this.#components.meetings.flatMap(({ merge, memberships }) => {
      const to = points(new Map([...merge.at].filter(([, t]) => this.#isWithin(t))));
      const from = points(new Map(memberships.map((each) => [each.process, each.to])));
      return to.length > 0 ? [{ names: merge.names, from, to }] : [];
    });
  }

  /** Round steps of 1, 2 or 5 times a power of ten, with a label about every 90 pixels. */
  get ticks(): { u: number; label: string }[] {
    const { frame } = this;
    const rough = (frame.to - frame.from) / Math.max(2, this.canvas.length / 90);
    const power = 10 ** Math.floor(Math.log10(rough));
    const step = power * ([1, 2, 5, 10].find((factor) => factor * power >= rough) ?? 10);
    const ticks: { u: number; label: string }[] = [];
    if (frame.origin === null) {
      for (let back = 0; frame.to - back >= frame.from && ticks.length < ticksMax; back += step) {
        ticks.push({ u: this.#scale(frame.to - back), label: back === 0 ? 'now' : `−${spellTime(back)}` });
      }
      return ticks;
    }
    const first = Math.ceil((frame.from - frame.origin) / step);
    for (let i = first; frame.origin + i * step <= frame.to && ticks.length < ticksMax; i++) {
      // far from the origin, count from the first tick: nobody reads a label with many digits
      const label = first > farSteps && i > first ? `+${spellTime((i - first) * step)}` : spellTime(i * step, step);
      ticks.push({ u: this.#scale(frame.origin + i * step), label: i === 0 ? '0' : label });
    }
    return ticks;
  }

  /** The lane of a process at this place. */
  laneOf(process: string, v: number) {
    const end = this.#endOf(process);
    const until = Math.min(this.frame.to, end?.t ?? Infinity);
    const shown = (from: number, to: number): Span => ({
      from: this.#scale(Math.max(this.frame.from, from)),
      to: this.#scale(Math.min(until, to)),
    });
    const inViews = this.#views
      .filter(({ members }) => members.includes(process))
      .map((view) => shown(installedAt(view, process), endFor(this.#views, view, process)));
    return {
      process,
      name: nameOf(process),
      v,
      ...shown(this.history.processes.get(process)?.first ?? -Infinity, until),
      /** The parts where it is a member. */
      member: joined(inViews),
      /** The parts where it is in a component without a quorum. */
      apart: this.#components.memberships
        .filter((each) => each.process === process && each.from < until && each.to > this.frame.from)
        .map((each) => ({ ...each, ...shown(each.from, each.to) })),
      /** Its end within the picture, and the kind of end. */
      end: end && this.#isWithin(end.t) ? { u: this.#scale(end.t), how: end.how } : null,
    };
  }

  /** The processes with a line: members, past or present, that run at some time within the frame; oldest first. */
  #processes(): string[] {
    const { history, frame } = this;
    const isMet = (from = -Infinity, to = Infinity): boolean => from <= frame.to && to >= frame.from;
    const ids = new Set(
      this.#views.flatMap((view, _, all) => (isMet(view.known, endOf(all, view)) ? view.members : [])),
    );
    for (const { group, sender } of history.multicasts.values()) if (group === frame.group) ids.add(sender);
    for (const { process, from, to } of this.#components.memberships) if (isMet(from, to)) ids.add(process);
    return [...ids].filter((id) => isMet(history.processes.get(id)?.first, this.#endOf(id)?.t)).slice(0, lanesMax);
  }

  /** The end of a process. One that the majority takes for failed may go on in a component. */
  #endOf(id: string): DrawnProcess['end'] {
    const end = this.history.processes.get(id)?.end ?? null;
    const apart = this.#components.memberships.flatMap(({ process, to }) => (process === id ? to : []));
    // in a trace, a membership without an end means that the process crashed in that component
    return end && { ...end, t: Math.max(end.t, ...apart.filter((to) => this.frame.origin === null || to < Infinity)) };
  }

  #arrows(): Arrows[] {
    const { history, frame } = this;
    const within: (DrawCandidate & { readonly multicast: DrawnMulticast })[] = [];
    for (const multicast of history.multicasts.values()) {
      const { id, group, sender, began } = multicast;
      if (group !== frame.group || !this.#places.has(sender) || began > frame.to) continue;
      if (began < frame.from && multicast.lastArrival < frame.from) continue;
      within.push({ id, sender, u: this.#scale(began), multicast });
      if (began >= frame.from) this.sent += multicast.standsFor;
    }
    within.sort((a, b) => a.u - b.u);
    return thinOut(within, frame.room).map(({ multicast, sender }) => {
      const to = this.lanes.flatMap(({ process }): Arrows['to'] => {
        const delivered = multicast.delivered.get(process);
        const t = delivered?.t ?? multicast.received.get(process) ?? Infinity;
        return t > frame.to ? [] : [{ ...this.#point(process, t), kind: delivered ? 'delivered' : 'received' }];
      });
      return { multicast, from: this.#point(sender, multicast.began), to };
    });
  }

  #isWithin(t: number): boolean {
    return t >= this.frame.from && t <= this.frame.to;
  }

  /** Turns a time into pixels. */
  #scale(t: number): number {
    return ((t - this.frame.from) / (this.frame.to - this.frame.from)) * this.canvas.length;
  }

  #point(process: string, t: number): DiagramPoint {
    return { u: this.#scale(t), v: this.#places.get(process) ?? 0 };
  }
}

/** Makes one span of those that touch, and drops the empty ones. */
function joined(spans: readonly Span[]): Span[] {
  const all: Span[] = [];
  for (const span of spans.filter(({ from, to }) => from < to).sort((a, b) => a.from - b.from)) {
    const last = all.at(-1);
    if (last !== undefined && span.from - last.to < 0.5) last.to = span.to;
    else all.push(span);
  }
  return all;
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
