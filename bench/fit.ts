/** How something grows with a size, such as the number of members: the exponent of the power law that fits it best. */
import { mean, sum } from './statistics.js';

/** A count that was taken at this size. */
export interface Measured {
  readonly size: number;
  readonly count: number;
}

/**
 * The exponent `e` for which `c * size ** e` comes closest, by least squares of the logarithms: 0 for what stays the
 * same, 1 for what each member adds to, 2 for what each member adds to for every other. NaN if there are fewer than two
 * sizes, or a count that no power law has, zero or less.
 */
export function exponentOf(points: readonly Measured[]): number {
  const x = points.map(({ size }) => Math.log(size));
  const y = points.map(({ count }) => Math.log(count));
  const meanX = mean(x);
  const meanY = mean(y);
  const spread = sum(x.map((value) => (value - meanX) ** 2));
  if (spread === 0 || !y.every(Number.isFinite)) return NaN;
  return sum(x.map((value, i) => (value - meanX) * ((y[i] as number) - meanY))) / spread;
}
