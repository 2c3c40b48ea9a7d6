/** Curves of rates and latencies over the last two minutes. */
import type uPlotClass from 'uplot';
import type { Rates } from '../format.js';
import { byId, setText } from './dom.js';

/** Points that are kept, one for each second. */
const pointsMax = 120;
const height = 150;
/** Least time on the axis, in milliseconds: a shorter one has no room for its labels. */
const spanMin = 10_000;

interface Curve {
  readonly label: string;
  readonly colour: string;
  readonly value: (rates: Rates) => number | null;
  /** True for figures of the observing node's members; from outside there are none. */
  readonly isOwn?: boolean;
}

const rateCurves: readonly Curve[] = [
  { label: 'multicasts/s', colour: '--c0', value: ({ multicasts }) => multicasts },
  { label: 'deliveries/s here', colour: '--c2', value: ({ deliveries }) => deliveries, isOwn: true },
];

const latencyCurves: readonly Curve[] = [
  { label: 'delivered p50', colour: '--c0', value: ({ delivery }) => delivery?.p50 ?? null, isOwn: true },
  { label: 'delivered p99', colour: '--c1', value: ({ delivery }) => delivery?.p99 ?? null, isOwn: true },
  { label: 'stable p50', colour: '--c2', value: ({ stability }) => stability?.p50 ?? null },
];

/** What the plots show. */
let points: readonly Rates[] = [];
let isOutside = false;
let plots: ReturnType<typeof plotIn>[] = [];

/** Draws both plots, and keeps them in step with the page. */
export function startPlots(): void {
  draw();
  // the curves take their colours from the page
  matchMedia('(prefers-color-scheme: dark)').addEventListener('change', draw);
  new ResizeObserver(() => plots.forEach(({ plot, element }) => plot.setSize(sizeIn(element)))).observe(byId('rates'));
}

/** Adds a point to both plots. Null removes all points, because the page turns to another node. */
export function plotRates(rates: Rates | null): void {
  points = rates ? [...points, rates].slice(-pointsMax) : [];
  for (const { plot, data } of plots) plot.setData(data());
  if (!rates) return;
  // the legend shows the last values, unless the pointer is on others
  for (const { plot } of plots) if ((plot.cursor.left ?? -1) < 0) plot.setLegend({ idx: points.length - 1 });
  setText(byId('rates-note'), ratesNote(rates));
  const goals = `${isOutside ? '' : 'its delivery here, and to '}the moment when all members are known to have it`;
  setText(byId('latencies-note'), `Time from hearing a multicast to ${goals}; sampled.`);
}

/** Shows the curves that exist from a node or from outside. */
export function plotFrom(outside: boolean): void {
  if (outside === isOutside) return;
  isOutside = outside;
  draw();
}

function draw(): void {
  for (const { plot } of plots) plot.destroy();
  plots = [plotIn(byId('rates'), rateCurves, whole), plotIn(byId('latencies'), latencyCurves, millis)];
}

const sizeIn = ({ clientWidth }: HTMLElement) => ({ width: Math.max(240, clientWidth), height });

function span(): [number, number] | [null, null] {
  const [first, last] = [points[0], points.at(-1)];
  return first && last ? [Math.min(first.at, last.at - spanMin) / 1000, last.at / 1000] : [null, null];
}

function plotIn(element: HTMLElement, all: readonly Curve[], spell: (value: number) => string) {
  const curves = all.filter(({ isOwn = false }) => !isOwn || !isOutside);
  const data = (): uPlotClass.AlignedData => [
    points.map(({ at }) => at / 1000),
    ...curves.map(({ value }) => points.map(value)),
  ];
  const { uPlot } = globalThis as unknown as { readonly uPlot: typeof uPlotClass };
  const style = getComputedStyle(document.documentElement);
  const [soft, line] = [style.getPropertyValue('--soft').trim(), style.getPropertyValue('--line').trim()];
  const font = '11px system-ui, sans-serif';
  const axis = { stroke: soft, grid: { stroke: line, width: 1 }, ticks: { show: false }, font };
  const timeOfDay = (time: number | null) => (time === null ? '' : new Date(time * 1000).toLocaleTimeString('en-GB'));
  const options: uPlotClass.Options = {
    ...sizeIn(element),
    cursor: { y: false },
    // room for half the label at the end
    padding: [null, 26, null, null],
    scales: { x: { range: span }, y: { range: (_, __, most) => [0, Math.max(1, most * 1.1)] } },
    axes: [
      { ...axis, values: (_, times) => times.map(timeOfDay), space: 80 },
      { ...axis, size: 62, values: (_, values) => values.map(spell) },
    ],
    series: [
      { label: 'time', value: (_, time) => timeOfDay(time) },
      ...curves.map(({ label, colour }) => ({
        label,
        stroke: style.getPropertyValue(colour).trim(),
        width: 1.6,
        points: { show: false },
        value: (_: uPlotClass, value: number | null) => (value === null ? '–' : spell(value)),
      })),
    ],
  };
  return { plot: new uPlot(options, data(), element), data, element };
}

function ratesNote({ multicasts, deliveries, bytes, packets, unstableBytes, lag }: Rates): string {
  const number = new Intl.NumberFormat('en', { maximumFractionDigits: 1 });
  const heard = `${number.format(bytes / 1000)} kB/s, ${number.format(packets)} packets/s`;
  if (isOutside) return `${number.format(multicasts)} multicasts a second, ${heard}`;
  return (
    `${number.format(multicasts)} multicasts and ${number.format(deliveries)} deliveries here a second, ${heard}, ` +
    `${number.format(unstableBytes / 1000)} kB unstable, event loop ${number.format(lag)} ms late`
  );
}

function whole(value: number): string {
  return value >= 10_000 ? `${Math.round(value / 1000)} k` : String(Math.round(value * 10) / 10);
}

function millis(value: number): string {
  return `${value >= 10 ? Math.round(value) : Math.round(value * 100) / 100} ms`;
}
