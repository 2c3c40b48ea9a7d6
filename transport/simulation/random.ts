/**
 * A seeded random number generator. The same seed gives the same draws on every machine, so that a failed run can be
 * run again.
 *
 * The generator is sfc32 (small fast counter, 128 bits of state), from Chris Doty-Humphrey's PractRand. Its quality is far beyond
 * what a simulation needs, and it takes no 64-bit arithmetic.
 */

/** A generator's state. Draws change it. */
export interface SimulationRandom {
  a: number;
  b: number;
  c: number;
  counter: number;
}

/** The generator for a seed. It throws the first draws away, until the seed is well mixed in. */
export function createRandom(seed: number): SimulationRandom {
  const random = { a: seed | 0, b: Math.floor(seed / 0x1_0000_0000) | 0, c: 0x9e3779b9 | 0, counter: 1 };
  for (let i = 0; i < 15; i += 1) draw(random);
  return random;
}

/** 32 bits, as an unsigned integer. */
export function draw(random: SimulationRandom): number {
  const sum = (((random.a + random.b) | 0) + random.counter) | 0;
  random.counter = (random.counter + 1) | 0;
  random.a = random.b ^ (random.b >>> 9);
  random.b = (random.c + (random.c << 3)) | 0;
  random.c = (random.c << 21) | (random.c >>> 11);
  random.c = (random.c + sum) | 0;
  return sum >>> 0;
}

/** A new generator that follows from this one. Parts of a run that draw from different generators do not disturb each other. */
export function fork(random: SimulationRandom): SimulationRandom {
  return createRandom(draw(random) * 0x10_0000 + (draw(random) & 0xfffff));
}

/** From `low` up to but without `high`. */
export function between(random: SimulationRandom, low: number, high: number): number {
  return low + ((high - low) * draw(random)) / 0x1_0000_0000;
}

/** An integer from `low` to `high`, both included. */
export function integer(random: SimulationRandom, low: number, high: number): number {
  return low + Math.floor(((high - low + 1) * draw(random)) / 0x1_0000_0000);
}

/** True with this probability. */
export function chance(random: SimulationRandom, probability: number): boolean {
  return draw(random) < probability * 0x1_0000_0000;
}

/** One item of a list, which must not be empty. */
export function pick<T>(random: SimulationRandom, list: readonly T[]): T {
  if (list.length === 0) throw new Error('nothing to pick from');
  return list[integer(random, 0, list.length - 1)] as T;
}

/** A copy of a list in random order (Fisher and Yates). */
export function shuffled<T>(random: SimulationRandom, list: readonly T[]): T[] {
  const result = [...list];
  for (let i = result.length - 1; i > 0; i -= 1) {
    const j = integer(random, 0, i);
    const swapped = result[i] as T;
    result[i] = result[j] as T;
    result[j] = swapped;
  }
  return result;
}
