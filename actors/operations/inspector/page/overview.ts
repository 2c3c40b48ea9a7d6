/**
 * A strip with the whole time of the opened traces: multicasts over time, views, ends of processes, violations, and the
 * part that the diagram shows. A click, a drag or a key moves the diagram.
 */
import type { Picture } from './diagram.js';
import { byId, svg, path } from './dom.js';
import type { PageHistory } from './history.js';
import { spellTime } from './layout.js';

const height = 46;
/** Width of one column of the curve, in pixels. */
const column = 3;
/** Least width of the marked part, in pixels, so that it stays visible. */
const windowMin = 5;
const marked = svg('rect', { class: 'window', y: 1, height: height - 2, rx: 4 });

/** What the strip was last painted for. Painting reads all multicasts, which is too slow for each step of a drag. */
let painted: (Pick<Picture, 'history' | 'group'> & { readonly width: number }) | undefined;

/** Draws the strip and marks the part that the diagram shows. `goTo` moves the middle of the diagram. */
export function showOverview({ history, group, from, to }: Picture, goTo: (middle: number) => void): void {
  const element = byId('overview');
  const width = Math.max(200, element.clientWidth);
  const whole = history.to - history.from;
  const scale = (t: number): number => ((t - history.from) / Math.max(1, whole)) * width;
  if (history !== painted?.history || group !== painted.group || width !== painted.width) {
    const classes = { viewBox: `0 0 ${width} ${height}`, height, class: 'overview', 'aria-hidden': 'true' };
    element.replaceChildren(svg('svg', classes, ...paint(history, group, scale, width), marked));
    painted = { history, group, width };
  }
  const [start, end] = [Math.max(1, scale(from)), Math.min(width - 1, scale(to))];
  const size = Math.max(windowMin, end - start);
  marked.setAttribute('x', String(Math.min(start, width - 1 - size)));
  marked.setAttribute('width', String(size));
  const middle = (from + to) / 2;
  const seconds = (t: number): string => spellTime(Math.max(0, t - history.from), (to - from) / 10);
  element.setAttribute('aria-valuenow', String(Math.round((middle - history.from) / 1e6)));
  element.setAttribute('aria-valuemax', String(Math.round(whole / 1e6)));
  element.setAttribute('aria-valuetext', `${seconds(from)} to ${seconds(Math.min(to, history.to))}`);

  element.onpointerdown = element.onpointermove = ({ type, pointerId, clientX }) => {
    if (type === 'pointerdown') element.setPointerCapture(pointerId);
    else if (!element.hasPointerCapture(pointerId)) return;
    const box = element.getBoundingClientRect();
    goTo(history.from + ((clientX - box.left) / box.width) * whole);
  };
  const places: Readonly<Record<string, number>> = {
    ArrowLeft: from,
    ArrowRight: to,
    PageDown: middle - whole / 10,
    PageUp: middle + whole / 10,
    Home: history.from,
    End: history.to,
  };
  element.onkeydown = (event) => {
    const place = places[event.key];
    if (place === undefined) return;
    event.preventDefault();
    goTo(place);
  };
}

function paint(history: PageHistory, group: string, scale: (t: number) => number, width: number): SVGElement[] {
  const views = Array.from(history.views.get(group)?.values() ?? [], ({ known }) => known);
  const ends = [...history.processes.values()].flatMap(({ end }) => (end === null ? [] : [end.t]));
  const shapes = (times: readonly number[], shape: string): string =>
    [...new Set(times.map((t) => Math.round(scale(t))))].map((x) => `M${x} ${shape}`).join('');
  const violations = history.marksIn(group).flatMap(({ kind, record }) => (kind === 'violation' ? record.t : []));
  return [
    path('said', curve(history, group, scale, width)),
    path('views', shapes(views, `4V${height - 4}`)),
    path('ends', shapes(ends, `${height - 12}V${height - 4}`)),
    path('spot violation', shapes(violations, '2l6 11h-12z')),
  ];
}

/**
 * The number of multicasts in each column of time. The height is the square root of the number, so that few stay
 * visible beside many.
 */
function curve(history: PageHistory, group: string, scale: (t: number) => number, width: number): string {
  const counts = new Array<number>(Math.ceil(width / column) + 1).fill(0);
  for (const multicast of history.multicasts.values()) {
    const at = Math.floor(scale(multicast.began) / column);
    if (multicast.group === group && counts[at] !== undefined) counts[at] += 1;
  }
  const most = Math.max(1, ...counts);
  const steps = counts.map(
    (count, i) => `L${i * column} ${Math.round((1 - Math.sqrt(count / most)) * (height - 10) * 10) / 10 + 8}h${column}`,
  );
  return `M0 ${height - 2}${steps.join('')}V${height - 2}z`;
}
