/** Paints the space-time diagram. Time runs to the right, or down on a narrow screen, as in older drawings. */
import { shortened } from '../../../../lib/ids.js';
import { type Canvas, charsMax, type DiagramPoint, nameSize, round } from './canvas.js';
import { type DomAttributes, path, svg } from './dom.js';
import type { DrawnMulticast } from './history.js';
import type { Arrows, Diagram, Lane } from './layout.js';
import { cutTo } from './spelling.js';

/** Number of colours for senders. */
const coloursMax = 8;
/** Most characters of the names in the label of a merge. */
const mergeCharsMax = 20;
/** The class of each process. Its colour stays the same for as long as the page is open. */
const colours = new Map<string, string>();

/** The whole picture. */
export function paint(diagram: Diagram, chosen: DrawnMulticast | null): SVGSVGElement {
  const { canvas } = diagram;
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
      ...diagram.transfers.map(({ from, to }) => path('transfer', canvas.line(from, to))),
      ...diagram.arrows.map((arrows) => paintMulticast(arrows, canvas, arrows.multicast.id === chosen?.id)),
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

function colour(process: string): string {
  return colours.getOrInsertComputed(process, () => `c${colours.size % coloursMax}`);
}

function paintTick({ u, label }: Diagram['ticks'][number], canvas: Canvas): SVGElement[] {
  const { isDown, breadth, place } = canvas;
  const { x, y } = place({ u, v: isDown ? 0 : breadth });
  const at = isDown ? { x: x - 6, y: y + 4, 'text-anchor': 'end' } : { x, y: y + 18, 'text-anchor': 'middle' };
  return [path('grid', canvas.line({ u, v: 0 }, { u, v: breadth })), svg('text', at, label)];
}

/** Paints the names of the lanes; if there are very many, only those with room. */
function paintNames({ lanes }: Diagram, { isDown, isSlanted, breadth, place }: Canvas): SVGElement[] {
  const every = isSlanted ? Math.ceil((nameSize.slanted * lanes.length) / breadth) : 1;
  return lanes.flatMap(({ v, name, process }, i) => {
    if (i % every !== 0) return [];
    const { x, y } = place({ u: 0, v });
    const level = { x, y: y - 14, 'text-anchor': 'middle' };
    const slanted = { x, y: y - 8, 'text-anchor': 'end', transform: `rotate(45 ${round(x)} ${round(y - 8)})` };
    const at = isSlanted ? slanted : isDown ? level : { x: x - 14, y: y + 4.5, 'text-anchor': 'end' };
    const text = shortened(name, charsMax);
    return [svg('text', { class: `lane-name ${colour(process)}`, ...at }, text, svg('title', {}, name))];
  });
}

/** A band under a process for each time in a component without a quorum. */
function paintApart({ apart, v }: Lane, canvas: Canvas): SVGElement[] {
  return apart.map(({ names, isSeen, ...span }) => {
    const title = `side of ${names.join(', ')}${isSeen ? '' : ', known only from the merge'}`;
    return path(isSeen ? 'apart' : 'apart guessed', canvas.along(v, span), title);
  });
}

function paintLane({ v, name, process, member, end, ...life }: Lane, canvas: Canvas): SVGElement[] {
  return [
    path('life', canvas.along(v, life)),
    ...member.map((span) => path(`member ${colour(process)}`, canvas.along(v, span))),
    ...(end ? [path('end', `M${canvas.at({ u: end.u, v }, -5, -5)}l10 10m0 -10l-10 10`, `${name} ${end.how}`)] : []),
  ];
}

function paintMulticast(
  { multicast: { id, sender }, from, to }: Arrows,
  canvas: Canvas,
  isChosen: boolean,
): SVGElement {
  const others = to.filter(({ v }) => v !== from.v);
  const arrows = (kind: string): SVGElement =>
    path(`arrow ${kind}`, others.map((each) => (each.kind === kind ? arrow(canvas, from, each) : '')).join(''));
  const hit = path('hit', others.map((each) => canvas.line(from, each)).join(''));
  const dot = (kind: string, at: DiagramPoint, r: number): SVGElement =>
    svg('circle', { class: `dot ${kind}`, cx: round(canvas.place(at).x), cy: round(canvas.place(at).y), r });
  return svg(
    'g',
    { class: `multicast ${colour(sender)}${isChosen ? ' chosen' : ''}`, 'data-id': id },
    ...[arrows('delivered'), arrows('received'), hit].filter((each) => each.getAttribute('d') !== ''),
    dot('sent', from, isChosen ? 5 : 3.4),
    ...to.map((each) => dot(each.kind, each, 2.6)),
    svg('title', {}, id),
  );
}

/** A line with an arrowhead that ends just before the dot. */
function arrow(canvas: Canvas, from: DiagramPoint, to: DiagramPoint): string {
  const [a, b] = [canvas.place(from), canvas.place(to)];
  const size = Math.hypot(b.x - a.x, b.y - a.y) || 1;
  const [dx, dy] = [(b.x - a.x) / size, (b.y - a.y) / size];
  const near = (back: number, aside: number): string => canvas.at(to, aside * dy - back * dx, -aside * dx - back * dy);
  return `M${canvas.at(from)}L${near(4, 0)}M${near(10, 3)}L${near(4, 0)}L${near(10, -3)}`;
}

/** Paints the bars of views, and their names where there is room. */
function paintBars({ bars }: Diagram, canvas: Canvas): SVGElement[] {
  const rows = Array.from({ length: canvas.isDown ? 1 : 2 }, () => -Infinity);
  return bars
    .toSorted((a, b) => a.view.known - b.view.known)
    .flatMap(({ view, points }) => {
      const [first, last] = [points[0], points.at(-1)] as [DiagramPoint, DiagramPoint];
      const ends = [{ ...first, v: first.v - 12 }, ...points, { ...last, v: last.v + 12 }];
      const isSeen = points.some((point) => point.isSeen);
      const side = view.isPrimary ? '' : ' of-side';
      const bar = path(`bar${isSeen ? '' : ' guessed'}${side}`, canvas.line(...ends), `view ${view.id}: ${view.cause}`);
      const text = cutTo(`view ${view.id}${view.cause === '' ? '' : `  ${view.cause}`}`, canvas.isDown ? 23 : 33);
      const size = text.length * 6.6 + 12;
      const isLate = !canvas.isDown && first.u + size > canvas.length;
      const from = isLate ? first.u - size : first.u;
      const row = rows.findIndex((taken) => taken <= from);
      if (row < 0) return [bar];
      rows[row] = canvas.isDown ? first.u + 18 : from + size;
      const { x, y } = canvas.place({ u: first.u, v: canvas.breadth });
      const at = canvas.isDown ? { x: x - 2, y: y - 6 } : { x: isLate ? x + 4 : x - 4, y: 12 + 15 * row };
      const anchor = canvas.isDown || isLate ? 'end' : 'start';
      return [bar, svg('text', { class: `bar-name${side}`, ...at, 'text-anchor': anchor }, text)];
    });
}

function paintSpot({ at, kind, text, number }: Diagram['spots'][number], canvas: Canvas): SVGElement {
  const size = kind === 'violation' ? 8 : 4.5;
  const d = `M${canvas.at(at, 0, -size - 6)}l${size} ${1.7 * size}h${-2 * size}z`;
  return svg('path', { class: `spot ${kind}`, d, 'data-violation': number }, svg('title', {}, text));
}

/** One merge. Merges follow each other closely, so `index` moves the label to another place. */
function paintJunction({ names, from, to }: Diagram['junctions'][number], index: number, canvas: Canvas): SVGElement {
  const target = to[(index >> 1) % to.length] as DiagramPoint;
  const { x, y } = canvas.place(target);
  const [dx, anchor] = x > canvas.width - 230 ? [-12, 'end'] : [12, 'start'];
  const at = { x: x + dx, y: index % 2 === 0 ? y + 20 : y - 12, 'text-anchor': anchor };
  return svg(
    'g',
    { class: 'merge' },
    path('way', from.map((start) => canvas.line(start, target)).join('')),
    svg('path', { d: to.map((each) => `M${canvas.at(each, 0, -8)}l8 8l-8 8l-8 -8z`).join('') }),
    svg('text', at, `merge of ${shortened(names.join(', '), mergeCharsMax)}`),
    svg('title', {}, `merges the state of the side of ${names.join(', ')}`),
  );
}
