/** A domain in virtual time in which every node writes all the time, and a record of what was confirmed when. */
import { multicast, spawnReplicated, type GroupRef, type GroupsOptions } from '../../../actors/index.js';
import { testDomain, type TestDomain } from '../../../actors/testkit/index.js';
import { must } from '../../../lib/assert.js';

/** The default timeout of the detector. */
export const timeout = 1000;

/** The messages that were written. */
export type Written = readonly unknown[];
export type Shop = TestDomain<GroupRef<unknown, Written>>;

interface Setting extends Pick<GroupsOptions, 'limits'> {
  readonly nodes?: number;
  readonly machine?: () => string;
  readonly snapshotEvery?: number;
}

/** Nodes with a durable list. */
export function openShop({ nodes = 3, machine, snapshotEvery, limits }: Setting = {}): Promise<Shop> {
  const props = { initialState: [] as Written, durable: true, snapshotEvery } as const;
  return testDomain({
    nodes,
    machine,
    seed: 1,
    groups: { directory: '/data', limits },
    spawn: (system) => spawnReplicated(system, (list: Written, n: unknown) => [...list, n], 'list', props),
  });
}

/** What the writers were told. */
export interface Writes {
  readonly confirmed: Written;
  /** The nodes that went without a confirmation for more than so long. */
  readonly stalledFor: (millis: number) => string[];
  /** The longest time that a confirmed write took. */
  readonly slowest: number;
}

let last = 0;

/** Lets these nodes take turns to write, twenty times a second. */
export async function write(shop: Shop, millis: number, names = shop.nodes.map(({ name }) => name)): Promise<Writes> {
  const confirmed: number[] = [];
  const writers = names.map((name) => ({ name, confirmedAt: shop.now, gap: 0 }));
  let slowest = 0;
  for (let turn = 0; turn < millis / 50; turn++) {
    const [n, from, writer] = [(last += 1), shop.now, must(writers[turn % writers.length], 'a writer')];
    const note = (): void => {
      confirmed.push(n);
      writer.gap = Math.max(writer.gap, shop.now - writer.confirmedAt);
      writer.confirmedAt = shop.now;
      slowest = Math.max(slowest, shop.now - from);
    };
    multicast(shop.node(writer.name).actors, n).durable.then(note, () => undefined);
    await shop.advance(50);
  }
  const gaps = writers.map(({ confirmedAt, gap }) => Math.max(gap, shop.now - confirmedAt));
  const stalledFor = (longest: number) => names.filter((_, i) => (gaps[i] as number) > longest);
  return { confirmed: [...confirmed], stalledFor, slowest };
}

/** The number of views that the list has had at any node. */
export function viewCount({ trace }: Shop): number {
  return new Set(trace.flatMap((record) => (record.e === 'view' && record.g === 'list' ? [record.v] : []))).size;
}

/** The warnings and errors that match. */
export function warnings({ log }: Shop, pattern = /./): string[] {
  return log.filter((line) => / (warn|error) /.test(line) && pattern.test(line));
}
