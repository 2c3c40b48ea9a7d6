/** The keys, the values and the load that both sides of the benchmark get. */

/** The writes that a caller has under way. */
export const outstanding = 256;

/** The keys that a flood writes. */
export const floodKeys = 100_000;

/** The key with this number. */
export function keyOf(n: number): string {
  return `cart-${n}`;
}

/** A small state. */
export function valueOf(n: number): object {
  return { items: n % 7, total: n };
}

/** A counter with a text that gives it its size. */
export interface Padded {
  count: number;
  readonly text: string;
}

/** About what a {@link Padded} takes without its text, encoded. */
const frameBytes = 20;

/** A new counter of about so many bytes. */
export function padded(bytes: number): Padded {
  return { count: 0, text: 'x'.repeat(Math.max(0, bytes - frameBytes)) };
}

/** The calls that are under way while the actors are made. */
const fillLanes = 4096;

/** Makes so many actors, by their numbers. */
export async function fill(count: number, make: (n: number) => Promise<unknown>, lanes = fillLanes): Promise<void> {
  let next = 0;
  const lane = async (): Promise<void> => {
    while (next < count) await make(next++);
  };
  await Promise.all(Array.from({ length: lanes }, lane));
}

/** The result of a flood. */
export interface Flooded {
  readonly count: number;
  readonly perSecond: number;
}

/** Keeps so many writes to different keys under way for so many milliseconds. */
export async function flood(
  write: (key: string, value: object) => Promise<unknown>,
  millis: number,
  lanes = outstanding,
): Promise<Flooded> {
  const from = performance.now();
  let count = 0;
  const lane = async (): Promise<void> => {
    while (performance.now() - from < millis) await write(keyOf(count % floodKeys), valueOf(count++));
  };
  await Promise.all(Array.from({ length: lanes }, lane));
  return { count, perSecond: (1000 * count) / (performance.now() - from) };
}
