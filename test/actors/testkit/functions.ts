/** Functions of replicated actors, good and bad, as users would write them, to try `expectDeterministic` on. */
import * as crypto from 'node:crypto';
import { randomUUID } from 'node:crypto';
import { writeSync } from 'node:fs';
import { hostname } from 'node:os';
import type { Context } from 'nact-groups';

export interface Change {
  readonly sku: string;
  readonly n: number;
}

export type Stock = Readonly<Record<string, number>>;

/** Works in total order, and in any other too, because sums do not depend on the order. */
export function stock(state: Stock, { sku, n }: Change): Stock {
  return { ...state, [sku]: (state[sku] ?? 0) + n };
}

/** Uses the time and the random numbers of the context. */
export function lottery(state: readonly unknown[], { sku }: Change, ctx: Context): readonly unknown[] {
  return [...state, [sku, ctx.time, ctx.random(), ctx.from.name, ctx.position]];
}

/** Works only in total order, in which members agree on the time. */
export function notesTheTime(state: Stock, { sku, n }: Change, ctx: Context): Stock {
  return { ...state, [`${sku} ${n}`]: ctx.time };
}

/** Depends on the order of every third message. */
export function stocktaking(state: Stock, { n }: Change): Stock {
  return n % 3 === 0 ? { ...state, last: n } : { ...state, sum: (state['sum'] ?? 0) + n };
}

/** Changes its state but does not return it. */
export function returnsNothing(state: Record<string, number>, { sku, n }: Change): void {
  state[sku] = n;
}

/** Depends on the order. */
export function last(_state: string, { sku }: Change): string {
  return sku;
}

/** Sources of differences between replicas, by the names in the error. */
const sources: Readonly<Record<string, () => unknown>> = {
  'Math.random': () => Math.random(),
  'Date.now': () => Date.now(),
  'new Date': () => new Date(),
  Date: () => Date(),
  'performance.now': () => performance.now(),
  'process.hrtime': () => process.hrtime(),
  'process.hrtime.bigint': () => process.hrtime.bigint(),
  'process.uptime': () => process.uptime(),
  'crypto.randomUUID': () => randomUUID(),
  'crypto.getRandomValues': () => globalThis.crypto.getRandomValues(new Uint8Array(1)),
  'crypto.randomBytes': () => crypto.randomBytes(1),
  'crypto.randomInt': () => crypto.randomInt(9),
  'crypto.randomFillSync': () => crypto.randomFillSync(new Uint8Array(1)),
  'os.hostname': () => hostname(),
};

export const sourceNames = Object.keys(sources);

/** Calls the source that a message names, after a while, and ignores the result. */
export async function callsOne(state: Stock, { sku }: Change): Promise<Stock> {
  await new Promise(setImmediate);
  sources[sku]?.();
  return state;
}

/** Waits for a clock at one message. */
export function dawdles(state: Stock, { sku, n }: Change): Stock {
  if (n === 5) {
    const end = Date.now() + 5;
    while (Date.now() < end);
  }
  return { ...state, [sku]: n };
}

/** Keeps its process busy for half a minute, and prints when it begins and ends. */
export function hogs(state: Stock): Stock {
  writeSync(1, 'begun');
  const end = performance.now() + 30_000;
  while (performance.now() < end);
  writeSync(1, 'ended');
  return state;
}

const { random } = Math;

/** Happens once in a thousand times. */
export function hardlyEverDraws(state: Stock, { sku, n }: Change): Stock & { readonly odd: boolean } {
  return { ...state, [sku]: n, odd: random() < 0.001 } as never;
}

export function tellsTheHour(_state: unknown, { n }: Change): string {
  return new Date(n).toString();
}

export function writesAsAtHome(_state: unknown, { n }: Change): string {
  return (n + 0.5).toLocaleString();
}

export function sortsAsAtHome(state: readonly string[], { sku }: Change): readonly string[] {
  return [...state, sku, 'x', 'i'].sort((one, other) => one.localeCompare(other));
}

/** Values that differ between processes without any call. */
export function looksAtItsProcess(state: Stock, { sku }: Change): Stock {
  return { ...state, [sku]: process.pid };
}

export function looksWhereItIs(state: Stock, { sku }: Change): Stock {
  return { ...state, [sku]: process.cwd() } as never;
}

export function looksForItsHost(state: Stock, { sku }: Change): Stock {
  return { ...state, [sku]: process.env['HOSTNAME'] } as never;
}

export function looksForItsUser(state: Stock, { sku }: Change): Stock {
  return { ...state, [sku]: process.env['USER'] } as never;
}

let calls = 0;

export function counts(state: Stock, { sku }: Change): Stock {
  calls += 1;
  return { ...state, [sku]: calls };
}

const seen = new Set<string>();

/** The variable equals the state until a replica joins, which only gets the state. */
export function remembers(state: Stock, { sku, n }: Change): Stock {
  if (n === 1) seen.clear();
  if (seen.has(sku)) return state;
  seen.add(sku);
  return { ...state, [sku]: (state[sku] ?? 0) + 1 };
}

export function looksAtItself(state: Stock, { sku }: Change, ctx: Context): Stock {
  return { ...state, [sku]: ctx.rank };
}

/** The first key of a Map is the one that was added first. */
export function firstCome(
  state: { readonly all: ReadonlyMap<string, number>; readonly first: string } | undefined,
  { sku, n }: Change,
) {
  const all = new Map(state?.all).set(sku, n);
  return { all, first: [...all.keys()][0] as string };
}

class Shelf {
  constructor(readonly skus: readonly string[]) {}
}

export function keepsAnInstance(state: Shelf | undefined, { sku }: Change): Shelf {
  return new Shelf([...(state?.skus ?? []), sku]);
}
