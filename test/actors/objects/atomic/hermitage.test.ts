/**
 * The anomalies of Martin Kleppmann's Hermitage, https://github.com/ept/hermitage. Each statement waits for its turn, unless a
 * lock holds it up for longer. Ordinary methods show that the schedule brings the anomaly about, and atomic ones must not have it.
 *
 * Predicates are over the rows of a collection. Those over an index do not apply, since a query takes no locks.
 */
import { isDeepStrictEqual as equal } from 'node:util';
import test, { type ExecutionContext } from 'ava';
import { read } from '../../../../actors/index.js';
import { fail, outcomes } from '../scripted.js';
import { type Here, type Script, script, started } from './bank.js';

/** The time between two turns, in milliseconds. */
const turnMillis = 20;

/** The statements of one run. The first argument of each is its turn. Two accounts begin with 100, and the table empty. */
function sessionOf({ of, sleep }: Here, suffix: string, elapsed: () => number) {
  const wait = (turn: number) => sleep(Math.max(0, turn * turnMillis - elapsed()));
  const run = (turn: number, key: string, f: Script) => wait(turn).then(() => of(key + suffix).plain(script(f)));
  const keys: Script = async (ctx) => (await ctx.collections.lines.list()).map(([key]) => key);
  return {
    wait,
    get: (turn: number, key: 'x' | 'y') => wait(turn).then(() => read(of(key + suffix), (state) => state)),
    set: (turn: number, key: 'x' | 'y', value: number) => run(turn, key, (ctx) => (ctx.state = value)),
    rows: (turn: number) => run(turn, 'table', keys) as Promise<number[]>,
    insert: (turn: number, key: number) => run(turn, 'table', (ctx) => ctx.collections.lines.set(key, '')),
    deleteFrom: (turn: number, from: number) =>
      run(turn, 'table', async ({ collections: { lines } }) => {
        for (const [key] of await lines.list({ from })) lines.delete(key);
      }),
  };
}

type Transaction = (session: ReturnType<typeof sessionOf>) => Promise<unknown>;

/** The transactions' results, and the last accounts and rows. */
interface Outcome {
  readonly results: readonly unknown[];
  readonly x: number;
  readonly y: number;
  readonly rows: readonly number[];
}

const cases: Record<string, readonly [anomaly: (outcome: Outcome) => boolean, ...Transaction[]]> = {
  'G0, a write cycle': [
    ({ x, y }) => x !== y,
    async ({ set }) => [await set(1, 'x', 1), await set(4, 'y', 1)],
    async ({ set }) => [await set(2, 'x', 2), await set(3, 'y', 2)],
  ],
  'G1a, an aborted read': [
    ({ results }) => results[1] === 1,
    async ({ set, wait }) => [await set(1, 'x', 1), await wait(3), fail()],
    ({ get }) => get(2, 'x'),
  ],
  'G1b, an intermediate read': [
    ({ results }) => results[1] === 1,
    async ({ set }) => [await set(1, 'x', 1), await set(3, 'x', 2)],
    ({ get }) => get(2, 'x'),
  ],
  'G1c, a circular flow of information': [
    ({ results }) => equal(results, [2, 1]),
    ({ get, set }) => set(1, 'x', 1).then(() => get(3, 'y')),
    ({ get, set }) => set(2, 'y', 2).then(() => get(4, 'x')),
  ],
  'OTV, an observed transaction that vanishes': [
    ({ results }) => equal(results[2], [2, 1]),
    async ({ set }) => [await set(1, 'x', 1), await set(2, 'y', 1)],
    async ({ set }) => [await set(3, 'x', 2), await set(6, 'y', 2)],
    async ({ get }) => [await get(4, 'x'), await get(5, 'y')],
  ],
  'PMP, a predicate with many preceders': [
    ({ results }) => equal(results[0], [[], [3]]),
    async ({ rows }) => [await rows(1), await rows(3)],
    ({ insert }) => insert(2, 3),
  ],
  'PMP, with a predicate that writes': [
    ({ results }) => equal(results[1], [4]),
    async ({ insert }) => [await insert(1, 3), await insert(3, 4)],
    ({ deleteFrom, rows }) => deleteFrom(2, 3).then(() => rows(4)),
  ],
  'P4, a lost update': [
    ({ x }) => x !== 111,
    async ({ get, set }) => set(3, 'x', (await get(1, 'x')) + 1),
    async ({ get, set }) => set(4, 'x', (await get(2, 'x')) + 10),
  ],
  'G-single, a read skew': [
    ({ results }) => results[0] !== 200,
    async ({ get }) => (await get(1, 'x')) + (await get(4, 'y')),
    async ({ set }) => [await set(2, 'x', 90), await set(3, 'y', 110)],
  ],
  'G-single, with a predicate': [
    ({ results }) => equal(results[0], [[], 1]),
    async ({ get, rows }) => [await rows(1), await get(4, 'y')],
    async ({ insert, set }) => [await insert(2, 3), await set(3, 'y', 1)],
  ],
  'G-single, with a predicate that writes': [
    ({ results, rows }) => results[0] === 100 && rows.length === 0,
    ({ get, deleteFrom }) => get(1, 'y').then((y) => deleteFrom(4, 3).then(() => y)),
    async ({ insert, set }) => [await set(2, 'y', 1), await insert(3, 3)],
  ],
  'G2-item, a write skew': [
    ({ x, y }) => x + y === 0,
    async ({ get, set }) => (await get(1, 'y')) > 0 && set(3, 'x', 0),
    async ({ get, set }) => (await get(2, 'x')) > 0 && set(4, 'y', 0),
  ],
  'G2, a write skew over a predicate': [
    ({ rows }) => rows.length > 1,
    async ({ rows, insert }) => (await rows(1)).length === 0 && insert(3, 3),
    async ({ rows, insert }) => (await rows(2)).length === 0 && insert(4, 4),
  ],
  'G2, which only a third transaction sees': [
    ({ results }) => equal(results, [0, 105, [100, 105]]),
    async ({ get, set }) => set(5, 'x', (await get(1, 'y')) - 100),
    ({ set }) => set(2, 'y', 105),
    async ({ get }) => [await get(3, 'x'), await get(4, 'y')],
  ],
};

function ordersOf(numbers: readonly number[]): number[][] {
  if (numbers.length === 0) return [[]];
  return numbers.flatMap((first, i) => ordersOf(numbers.toSpliced(i, 1)).map((rest) => [first, ...rest]));
}

/** The result plays the transactions on fresh objects. They begin in this order, which gives them their ages. */
async function playerOf(t: ExecutionContext, transactions: readonly Transaction[]) {
  const bank = await started(t, {}, { nodes: ['a', 'z'] });
  const { domain } = bank;
  let plays = 0;
  return async (method: 'atomic' | 'plain', order: readonly number[], isSerial = false): Promise<Outcome> => {
    const [suffix, since] = [String(++plays), domain.now];
    const begin = (root: string, f: Transaction) =>
      bank[method](root, (_, here) => f(sessionOf(here, suffix, () => domain.now - since)));
    const calls: Promise<unknown[]>[] = [];
    for (const number of order) {
      calls[number] = outcomes([begin(`session ${number}`, transactions[number]!)]);
      await (isSerial ? domain.until(calls[number]) : domain.advance(3));
    }
    const results = (await domain.until(Promise.all(calls))).flat();
    const last: Transaction = async ({ get, rows }) => ({
      x: await get(0, 'x'),
      y: await get(0, 'y'),
      rows: await rows(0),
    });
    return { ...((await domain.until(begin('audit', last))) as Outcome), results };
  };
}

for (const [name, [isAnomalous, ...transactions]] of Object.entries(cases)) {
  test.serial(`atomic methods prevent ${name}`, async (t) => {
    const play = await playerOf(t, transactions);
    const orders = ordersOf([...transactions.keys()]);
    const serial: Outcome[] = [];
    for (const order of orders) serial.push(await play('atomic', order, true));
    t.true(isAnomalous(await play('plain', orders[0]!)), 'ordinary methods have it');
    for (const order of orders) {
      const outcome = await play('atomic', order);
      t.true(!isAnomalous(outcome) && serial.some((each) => equal(each, outcome)), JSON.stringify({ order, outcome }));
    }
  });
}
