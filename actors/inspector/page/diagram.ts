/**
 * Paints the space-time diagram. The user chooses a multicast in it with the pointer or the keyboard. Time runs to the
 * right, or down on a narrow screen, as in older drawings.
 */
import { shortened } from '../../../lib/ids.js';
import { along, type Canvas, line, round } from './canvas.js';
import { type DomAttributes, svg } from './dom.js';
import { beganAt, type PageHistory, type DrawnMulticast, nameOf } from './history.js';
import {
  type Arrows,
  type Diagram,
  type DiagramFrame,
  type DrawnFinding,
  layOut,
  type Lane,
  type DiagramPoint,
  processesIn,
} from './layout.js';
import { paintApart, paintJunction } from './component-shapes.js';
import { cutTo } from './spelling.js';

/** Number of colours for senders. */
const coloursMax = 8;
/** Below this width, in pixels, time runs down. */
const narrow = 640;
/** Least and greatest distance between two lanes, in pixels. */
const laneGap = { least: 46, most: 96, together: 250 } as const;
/** Margins around the lanes: before the first, with room for names, and after the last. */
const margins = {
  across: { start: 140, end: 18, before: 34, after: 26 },
  down: { start: 66, end: 12, before: 34, after: 14 },
} as const;
/** Most characters of a name. */
const charsMax = 12;
/** Length of the time axis if time runs down, in pixels. */
const downLength = 560;
/** Least distance between two multicasts, in pixels: closer arrows could not be told apart. */
const multicastGap = 24;
/** Room for one character of a lane's name, and for a slanted name beside the next one, in pixels. */
const nameSize = { letter: 8, slanted: 18 } as const;

/** The contents of the diagram. */
export interface Picture extends Pick<DiagramFrame, 'group' | 'from' | 'to' | 'origin'> {
  readonly history: PageHistory;
  readonly chosen: DrawnMulticast | null;
  readonly found: readonly DrawnFinding[];
}

/** Called when the user chooses a multicast, or none. */
export type Choose = (multicast: DrawnMulticast | null) => void;

/** The diagram in the page. */
export class DiagramView {
  readonly #colours = new Map<string, number>();
  #diagram: Diagram | null = null;
  #drawn: ReadonlySet<string> = new Set();
  #picture: Picture | null = null;

  constructor(
    private readonly element: HTMLElement,
    private readonly choose: Choose,
  ) {
    element.addEventListener('mousedown', (event) => this.#press(event));
    element.addEventListener('keydown', (event) => this.#key(event));
  }

  /** Draws the diagram, and returns its layout. */
  show(picture: Picture): Diagram {
    this.#picture = picture;
    const width = Math.max(280, this.element.clientWidth);
    const { history, found, chosen, ...shown } = picture;
    const canvas = canvasFor(width, processesIn(history, picture).map(nameOf));
    const { length, breadth } = canvas;
    const room = { gap: multicastGap, kept: this.#drawn, pinned: chosen?.id ?? null };
    const diagram = layOut(history, { ...shown, length, breadth, room }, this.#colours, found);
    this.#diagram = diagram;
    this.#drawn = new Set(diagram.arrows.map(({ multicast }) => multicast.id));
    this.element.replaceChildren(paint(diagram, canvas, chosen));
    return diagram;
  }

  /**
   * Handles `mousedown`, not `click`: a running domain is drawn again before the button is released, and the browser
   * then sends no click.
   */
  #press(event: MouseEvent): void {
    if (event.button !== 0) return;
    // the pressed element is replaced too, and would take the focus with it
    event.preventDefault();
    this.element.focus({ preventScroll: true });
    const target = event.target instanceof Element ? event.target.closest<SVGElement>('[data-id]') : null;
    const id = target?.dataset['id'];
    this.choose(this.#diagram?.arrows.find(({ multicast }) => multicast.id === id)?.multicast ?? null);
  }

  #key(event: KeyboardEvent): void {
    if (event.ctrlKey || event.altKey || event.metaKey) return;
    const next = this.#next(event.key);
    if (next === undefined) return;
    event.preventDefault();
    this.choose(next);
  }

  /** The multicast that a key chooses; undefined if the key has another meaning. */
  #next(key: string): DrawnMulticast | null | undefined {
    const all = this.#diagram?.arrows.map(({ multicast }) => multicast) ?? [];
    const chosen = this.#picture?.chosen ?? null;
    const at = chosen === null ? -1 : all.findIndex(({ id }) => id === chosen.id);
    switch (key) {
      case 'Escape':
        return null;
      case 'Home':
        return all[0] ?? null;
      case 'End':
        return all.at(-1) ?? null;
      case 'ArrowRight':
        return all[Math.min(all.length - 1, at + 1)] ?? null;
      case 'ArrowLeft':
        return all[at < 0 ? all.length - 1 : Math.max(0, at - 1)] ?? null;
      case 'ArrowDown':
      case 'ArrowUp':
        return this.#beside(chosen, key === 'ArrowDown' ? 1 : -1) ?? all.at(-1) ?? null;
      default:
        return undefined;
    }
  }

  /** The multicast nearest in time by the next sender that has any. */
  #beside(chosen: DrawnMulticast | null, step: 1 | -1): DrawnMulticast | null {
    if (chosen === null || !this.#diagram) return null;
    const { lanes, arrows } = this.#diagram;
    const from = lanes.findIndex(({ process }) => process === chosen.sender);
    for (let at = from + step; at >= 0 && at < lanes.length; at += step) {
      const own = arrows.filter(({ multicast }) => multicast.sender === lanes[at]?.process);
      const distance = (each: Arrows): number => Math.abs(beganAt(each.multicast) - beganAt(chosen));
      const [nearest] = own.sort((a, b) => distance(a) - distance(b));
      if (nearest) return nearest.multicast;
    }
    return chosen;
  }
}

function canvasFor(width: number, names: readonly string[]): Canvas {
  const isDown = width < narrow;
  const lanes = Math.max(1, names.length);
  const { start, end, before: least, after } = isDown ? margins.down : margins.across;
  const length = isDown ? downLength : width - start - end;
  const gap = Math.max(laneGap.least, Math.min(laneGap.most, laneGap.together / lanes));
  const breadth = isDown ? width - start - end : Math.max(2, lanes) * gap;
  const chars = Math.min(charsMax, Math.max(0, ...names.map((name) => name.length)));
  const isSlanted = isDown && chars * nameSize.letter > breadth / lanes;
  const before = isSlanted ? least + chars * nameSize.letter * Math.SQRT1_2 : least;
  const height = isDown ? before + length + after : before + breadth + after;
  const place = ({ u, v }: DiagramPoint) =>
    isDown ? { x: start + v, y: before + u } : { x: start + u, y: before + v };
  return { isDown, isSlanted, width, height, length, breadth, place };
}

function paint(diagram: Diagram, canvas: Canvas, chosen: DrawnMulticast | null): SVGSVGElement {
  const { width, height } = canvas;
  const classes = chosen === null ? 'diagram' : 'diagram dimmed';
  return svg(
    'svg',
    { viewBox: `0 0 ${width} ${height}`, height, class: classes, 'aria-hidden': 'true' },
    ...diagram.ticks.flatMap((tick) => paintTick(tick, canvas)),
    ...diagram.lanes.flatMap((lane) => paintApart(lane, canvas)),
    ...diagram.lanes.flatMap((lane) => paintLane(lane, canvas)),
    ...paintNames(diagram, canvas),
    svg('defs', {}, svg('clipPath', { id: 'shown-time' }, svg('rect', shownTime(canvas)))),
    svg(
      'g',
      { 'clip-path': 'url(#shown-time)' },
      ...diagram.transfers.map(({ from, to }) => svg('path', { class: 'transfer', d: line(canvas, [from, to]) })),
      ...diagram.arrows.map((arrows) => paintMulticast(arrows, canvas, chosen)),
      ...paintBars(diagram, canvas),
      ...diagram.spots.map((spot) => paintSpot(spot, canvas)),
      ...diagram.junctions.map((junction, i) => paintJunction(junction, i, canvas)),
    ),
  );
}

/** The area of the time axis. Lines that begin earlier or end later are cut off there, with room for half a dot. */
function shownTime({ isDown, width, height, length, place }: Canvas): DomAttributes {
  const { x, y } = place({ u: -5, v: 0 });
  return isDown ? { x: 0, y, width, height: length + 10 } : { x, y: 0, width: length + 10, height };
}

function colour(index: number): string {
  return `c${index % coloursMax}`;
}

function paintTick({ u, label }: Diagram['ticks'][number], canvas: Canvas): SVGElement[] {
  const { isDown, breadth, place } = canvas;
  const ends = [
    { u, v: 0 },
    { u, v: breadth },
  ];
  const { x, y } = place({ u, v: isDown ? 0 : breadth });
  const at = isDown ? { x: x - 6, y: y + 4, 'text-anchor': 'end' } : { x, y: y + 18, 'text-anchor': 'middle' };
  return [svg('path', { class: 'grid', d: line(canvas, ends) }), svg('text', at, label)];
}

/** Paints the names of the lanes; if there are very many, only those with room. */
function paintNames({ lanes }: Diagram, { isDown, isSlanted, breadth, place }: Canvas): SVGElement[] {
  const every = isSlanted ? Math.ceil((nameSize.slanted * lanes.length) / breadth) : 1;
  return lanes.flatMap(({ v, name, index }, i) => {
    if (i % every !== 0) return [];
    const { x, y } = place({ u: 0, v });
    const level = { x, y: y - 14, 'text-anchor': 'middle' };
    const slanted = { x, y: y - 8, 'text-anchor': 'end', transform: `rotate(45 ${round(x)} ${round(y - 8)})` };
    const at = isSlanted ? slanted : isDown ? level : { x: x - 14, y: y + 4.5, 'text-anchor': 'end' };
    const text = shortened(name, charsMax);
    return [svg('text', { class: `lane-name ${colour(index)}`, ...at }, text, svg('title', {}, name))];
  });
}

function paintLane(lane: Lane, canvas: Canvas): SVGElement[] {
  const { v, name, index, member, end } = lane;
  const drawn: SVGElement[] = [
    svg('path', { class: 'life', d: along(canvas, v, lane) }),
    ...member.map((span) => svg('path', { class: `member ${colour(index)}`, d: along(canvas, v, span) })),
  ];
  if (end === null) return drawn;
  const { x, y } = canvas.place({ u: end.u, v });
  const d = `M${round(x - 5)} ${round(y - 5)}l10 10m0 -10l-10 10`;
  return [...drawn, svg('path', { class: 'end', d }, svg('title', {}, `${name} ${end.how}`))];
}

function paintMulticast(
  { multicast, index, from, to }: Arrows,
  canvas: Canvas,
  chosen: DrawnMulticast | null,
): SVGElement {
  const isChosen = chosen !== null && chosen.id === multicast.id;
  const group = svg('g', {
    class: `multicast ${colour(index)}${isChosen ? ' chosen' : ''}`,
    'data-id': multicast.id,
  });
  const others = to.filter(({ process }) => process !== multicast.sender);
  for (const kind of ['delivered', 'received'] as const) {
    const d = others
      .filter((each) => each.kind === kind)
      .map((each) => arrow(canvas, from, each))
      .join('');
    if (d !== '') group.append(svg('path', { class: `arrow ${kind}`, d }));
  }
  const hit = others.map((each) => line(canvas, [from, each])).join('');
  if (hit !== '') group.append(svg('path', { class: 'hit', d: hit }));
  const start = canvas.place(from);
  group.append(svg('circle', { class: 'dot sent', cx: round(start.x), cy: round(start.y), r: isChosen ? 5 : 3.4 }));
  for (const each of to) {
    const { x, y } = canvas.place(each);
    group.append(svg('circle', { class: `dot ${each.kind}`, cx: round(x), cy: round(y), r: 2.6 }));
  }
  group.append(svg('title', {}, multicast.id));
  return group;
}

/** A line with an arrowhead that ends just before the dot. */
function arrow(canvas: Canvas, from: DiagramPoint, to: DiagramPoint): string {
  const [a, b] = [canvas.place(from), canvas.place(to)];
  const size = Math.hypot(b.x - a.x, b.y - a.y) || 1;
  const [dx, dy] = [(b.x - a.x) / size, (b.y - a.y) / size];
  const tip = { x: b.x - 4 * dx, y: b.y - 4 * dy };
  const wing = (side: number) => `${round(tip.x - 6 * dx + side * 3 * dy)} ${round(tip.y - 6 * dy - side * 3 * dx)}`;
  return (
    `M${round(a.x)} ${round(a.y)}L${round(tip.x)} ${round(tip.y)}` +
    `M${wing(1)}L${round(tip.x)} ${round(tip.y)}L${wing(-1)}`
  );
}

/** Paints the bars of views, and their names where there is room. */
function paintBars({ bars }: Diagram, canvas: Canvas): SVGElement[] {
  const rows = Array.from({ length: canvas.isDown ? 1 : 2 }, () => -Infinity);
  return bars
    .toSorted((a, b) => a.view.known - b.view.known)
    .flatMap(({ view, points }) => {
      const [first] = points;
      const last = points.at(-1);
      if (!first || !last) return [];
      const ends = [{ ...first, v: first.v - 12 }, ...points, { ...last, v: last.v + 12 }];
      const isSeen = points.some((point) => point.isSeen);
      const side = view.isPrimary ? '' : ' of-side';
      const title = svg('title', {}, `view ${view.id}: ${view.cause}`);
      const drawn: SVGElement[] = [
        svg('path', { class: `bar${isSeen ? '' : ' guessed'}${side}`, d: line(canvas, ends) }, title),
      ];
      const text = cutTo(`view ${view.id}${view.cause === '' ? '' : `  ${view.cause}`}`, canvas.isDown ? 23 : 33);
      const size = text.length * 6.6 + 12;
      const isLate = !canvas.isDown && first.u + size > canvas.length;
      const from = isLate ? first.u - size : first.u;
      const row = rows.findIndex((taken) => taken <= from);
      if (row < 0) return drawn;
      rows[row] = canvas.isDown ? first.u + 18 : from + size;
      drawn.push(svg('text', { class: `bar-name${side}`, ...barNameAt(first, row, isLate, canvas) }, text));
      return drawn;
    });
}

function barNameAt(
  { u, v }: DiagramPoint,
  row: number,
  isLate: boolean,
  { isDown, breadth, place }: Canvas,
): DomAttributes {
  const { x, y } = place({ u, v: isDown ? breadth : v });
  if (isDown) return { x: x - 2, y: y - 6, 'text-anchor': 'end' };
  return { x: isLate ? x + 4 : x - 4, y: 12 + 15 * row, 'text-anchor': isLate ? 'end' : 'start' };
}

function paintSpot({ at, kind, text, number }: Diagram['spots'][number], canvas: Canvas): SVGElement {
  const { x, y } = canvas.place(at);
  const size = kind === 'violation' ? 8 : 4.5;
  const d = `M${round(x)} ${round(y - size - 6)}l${size} ${1.7 * size}h${-2 * size}z`;
  return svg('path', { class: `spot ${kind}`, d, 'data-violation': number }, svg('title', {}, text));
}
