/**
 * A strip with the whole time of the opened traces: multicasts over time, views, ends of processes, violations, and the
 * part that the diagram shows. A click, a drag or a key moves the diagram.
 */
import type { Picture } from './diagram.js';
import { svg, path } from './dom.js';
import { beganAt, type PageHistory, marksIn } from './history.js';
import { spellTime } from './layout.js';

const height = 46;
/** Width of one column of the curve, in pixels. */
const column = 3;
/** Least width of the marked part, in pixels, so that it stays visible. */
const windowMin = 5;

/** The strip in the page. */
export class Overview {
  readonly #window = svg('rect', { class: 'window', y: 1, height: height - 2, rx: 4 });
  #whole: Picture | null = null;
  #width = 0;

  constructor(
    private readonly element: HTMLElement,
    private readonly goTo: (middle: number) => void,
  ) {
    element.addEventListener('pointerdown', (event) => {
      element.setPointerCapture(event.pointerId);
      this.#point(event);
    });
    element.addEventListener('pointermove', (event) => {
      if (element.hasPointerCapture(event.pointerId)) this.#point(event);
    });
    element.addEventListener('keydown', (event) => this.#key(event));
  }

  /** Draws the strip and marks the part that the diagram shows. */
  show(whole: Picture): void {
    const { history, group, from, to } = whole;
    const width = Math.max(200, this.element.clientWidth);
    if (history !== this.#whole?.history || group !== this.#whole.group || width !== this.#width) {
      const classes = { viewBox: `0 0 ${width} ${height}`, height, class: 'overview', 'aria-hidden': 'true' };
      this.element.replaceChildren(svg('svg', classes, ...paint(whole, width), this.#window));
    }
    this.#whole = whole;
    this.#width = width;
    const scale = scaleOf(history, width);
    const [start, end] = [Math.max(1, scale(from)), Math.min(width - 1, scale(to))];
    const size = Math.max(windowMin, end - start);
    this.#window.setAttribute('x', String(Math.min(start, width - 1 - size)));
    this.#window.setAttribute('width', String(size));
    const seconds = (t: number): string => spellTime(Math.max(0, t - history.from), (to - from) / 10);
    this.element.setAttribute('aria-valuenow', String(Math.round(((from + to) / 2 - history.from) / 1e6)));
    this.element.setAttribute('aria-valuemax', String(Math.round((history.to - history.from) / 1e6)));
    this.element.setAttribute('aria-valuetext', `${seconds(from)} to ${seconds(Math.min(to, history.to))}`);
  }

  #point({ clientX }: PointerEvent): void {
    if (!this.#whole) return;
    const { left, width } = this.element.getBoundingClientRect();
    const { from, to } = this.#whole.history;
    this.goTo(from + ((clientX - left) / width) * (to - from));
  }

  #key(event: KeyboardEvent): void {
    if (!this.#whole) return;
    const { history, from, to } = this.#whole;
    const [middle, step] = [(from + to) / 2, (history.to - history.from) / 10];
    const places: Readonly<Record<string, number>> = {
      ArrowLeft: middle - (to - from) / 2,
      ArrowRight: middle + (to - from) / 2,
      PageDown: middle - step,
      PageUp: middle + step,
      Home: history.from,
      End: history.to,
    };
    const place = places[event.key];
    if (place === undefined) return;
    event.preventDefault();
    this.goTo(place);
  }
}

function scaleOf({ from, to }: PageHistory, width: number): (t: number) => number {
  return (t) => ((t - from) / Math.max(1, to - from)) * width;
}

function paint({ history, group }: Picture, width: number): SVGElement[] {
  const scale = scaleOf(history, width);
  const views = Array.from(history.views.get(group)?.values() ?? [], ({ known }) => known);
  const ends = [...history.processes.values()].flatMap(({ end }) => (end === null ? [] : [end.t]));
  const shapes = (times: readonly number[], shape: string): string =>
    [...new Set(times.map((t) => Math.round(scale(t))))].map((x) => `M${x} ${shape}`).join('');
  const violations = marksIn(history, group).flatMap(({ kind, record }) => (kind === 'violation' ? record.t : []));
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
    const at = Math.floor(scale(beganAt(multicast)) / column);
    if (multicast.group === group && counts[at] !== undefined) counts[at] += 1;
  }
  const most = Math.max(1, ...counts);
  const steps = counts.map(
    (count, i) => `L${i * column} ${Math.round((1 - Math.sqrt(count / most)) * (height - 10) * 10) / 10 + 8}h${column}`,
  );
  return `M0 ${height - 2}${steps.join('')}V${height - 2}z`;
}
