/** Divides the figures of two versions pair by pair, and prints the ratios with their spread. */
import { median, merged, percentile, ratios } from '../statistics.js';
import { formatTable } from '../table.js';
import type { Series } from './measure.js';

/** The median of some ratios, and the ends of their middle half. */
interface Spread {
  readonly median: number;
  readonly low: number;
  readonly high: number;
}

/** One line of the report. */
export interface Comparison extends Pick<Series, 'row' | 'unit'> {
  readonly own: number;
  readonly other: number;
  readonly pairs: number;
  /** Above 1 if this tree is quicker, in either unit. */
  readonly speed: Spread;
  /** Above 1 if this tree takes more processor time. */
  readonly cpu: Spread;
  readonly verdict: 'slower' | 'quicker' | undefined;
}

/** A smaller difference gets no verdict. */
export const tolerance = 0.1;

/** Compares the series of the version `programs` with the others of their row. */
export function compare(all: readonly Series[], programs: string): Comparison[] {
  const units = new Map(all.map(({ row, unit }) => [row, unit]));
  return Array.from(units, ([row, unit]) => {
    const own = pooled(all.filter((each) => each.row === row && each.programs === programs));
    const other = pooled(all.filter((each) => each.row === row && each.programs !== programs));
    const speed = spreadOf(unit === 'a second' ? ratios(own.values, other.values) : ratios(other.values, own.values));
    const cpu = spreadOf(ratios(own.cpus, other.cpus));
    const figures = { own: median(own.values), other: median(other.values), pairs: own.values.length };
    return { row, unit, ...figures, speed, cpu, verdict: verdictOf(speed) };
  });
}

function pooled(sets: readonly Series[]): Pick<Series, 'values' | 'cpus'> {
  return { values: sets.flatMap(({ values }) => values), cpus: sets.flatMap(({ cpus }) => cpus) };
}

function spreadOf(values: readonly number[]): Spread {
  const sorted = merged([values]);
  return { median: median(values), low: percentile(sorted, 0.25), high: percentile(sorted.toReversed(), 0.25) };
}

function verdictOf({ low, high }: Spread): Comparison['verdict'] {
  if (high < 1 - tolerance) return 'slower';
  return low > 1 + tolerance ? 'quicker' : undefined;
}

const digits = new Intl.NumberFormat('en', { maximumSignificantDigits: 3 });

/** The lines as a table. */
export function tableOf(lines: readonly Comparison[], commit: string): string {
  const cells = lines.map(({ row, unit, own, other, speed, cpu, verdict }) => [
    row,
    unit,
    digits.format(own),
    digits.format(other),
    ...[speed, cpu].flatMap((each) => [each.median.toFixed(2), `${each.low.toFixed(2)} - ${each.high.toFixed(2)}`]),
    verdict ?? '',
  ]);
  return formatTable(['', '', 'this tree', commit, 'speed', '(middle half)', 'CPU', '(middle half)', ''], cells, 2);
}
