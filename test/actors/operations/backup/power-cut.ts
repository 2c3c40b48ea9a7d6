/** A domain loses power, and its machines come back with different kinds of disks. */
import { readdirSync } from 'node:fs';
import type { ExecutionContext } from 'ava';
import { parseLogName } from '../../../../actors/storage/disk/names.js';
import { domain as domainOf, multicast } from '../../../../actors/index.js';
import type { SimulatedDisk } from '../../../../actors/testkit/disk.js';
import { bookIn, copy, machines, type Quorum, restored } from './machines.js';

/** The sum in the backup, and the sum that was confirmed before the power cut. */
export const sums = { backup: 1, confirmed: 101 };

/**
 * The first letter of a name says what the machine's disk is after the cut: `i`ntact, `r`estored from a backup, `e`mpty,
 * an older `c`opy of itself, or a copy from a `f`ormer lineage.
 */
export async function afterPowerCut(t: ExecutionContext, names: readonly string[], quorum?: Quorum, seed = 1) {
  const folder = await restored(t);
  const folders = Object.fromEntries(names.map((name) => [name, folder]));
  const { domain, boot, sumOf } = machines(t, folders, quorum ?? { voters: names.length }, seed);
  // a lineage's age is its first incarnation, so these must come after the real ones that wrote the backup
  domain.simulation.incarnations = Math.max(...readdirSync(folder).map((file) => parseLogName(file)?.incarnation ?? 0));
  const books = new Map<string, ReturnType<typeof bookIn>>();
  const named = (kind: string) => names.filter((name) => name.startsWith(kind));
  const sumsAt = async (some: readonly string[]): Promise<number[]> => {
    const found = new Set<number>();
    for (const name of some) found.add(await sumOf(books.get(name)!));
    return [...found];
  };
  /** Starts the nodes in turn. One that runs already crashes first. */
  const start = async (some: readonly string[], pause = 6000): Promise<void> => {
    for (const name of some) {
      if (domain.nodes.some((node) => node.name === name)) domain.crash(name);
      books.set(name, bookIn(boot(name)));
      await domain.advance(pause);
    }
  };
  const add = (name: string, n: number) => domain.until(multicast(books.get(name)!, n).durable);
  const runOnce = async (n: number): Promise<void> => {
    await start(names.toSorted(), 0);
    await sumsAt(names);
    await add(names[0]!, n);
    await domain.advance(500);
    domain.losePower();
  };
  const restoreAt = (name: string): void => {
    domain.disk(name).wipe();
    copy(folder, domain.disk(name) as SimulatedDisk);
  };

  const rollbacks: (() => void)[] = [];
  for (const kind of ['f', 'c'].filter((each) => named(each).length > 0)) {
    await runOnce(0);
    rollbacks.push(...named(kind).map((name) => domain.disk(name).backUp()));
    if (kind === 'f') names.forEach(restoreAt);
  }
  await runOnce(sums.confirmed - sums.backup);
  for (const rollBack of rollbacks) rollBack();
  for (const name of named('e')) domain.disk(name).wipe();
  named('r').forEach(restoreAt);

  const earlier = domain.log.length;
  const log = () => domain.log.slice(earlier).join('\n');
  const force = (at: string, nodes: readonly string[]) => domain.until(domainOf(domain.node(at).system).forceOn(nodes));
  return { domain, start, add, sumsAt, log, force };
}

/** Starts the nodes in this order, and expects this sum at all of them, and no error. A repeated name restarts. */
export async function expectSum(
  t: ExecutionContext,
  order: string,
  pause: number,
  sum: number,
  seed = 1,
): Promise<void> {
  const names = [...new Set(order.split(' '))];
  const { domain, start, sumsAt, log } = await afterPowerCut(t, names, undefined, seed);
  await start(order.split(' '), pause);
  const found = await sumsAt(names).catch(String);
  await domain.advance(3000);
  t.deepEqual(found, [sum], log());
  t.notRegex(log(), / error /);
}

/** Each order of these kinds of disks, as names. */
export function ordersOf(kinds: string): string[] {
  if (kinds.length === 1) return [`${kinds}1`];
  return [...new Set(kinds)].flatMap((kind) =>
    ordersOf(kinds.replace(kind, '')).map((rest) => `${rest} ${kind}${kinds.length}`),
  );
}
