/** The measurements of atomic methods. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Deployment, everyServer } from '../app/deployment.js';
import { missingForPostgres, withPostgres } from '../app/postgres.js';
import type { BankSetup } from '../app/work.js';
import { millis } from '../clock.js';
import { MeasurementFailed } from '../crew.js';
import type { ObjectsPlan, Timing } from '../objects/measure.js';
import { sum } from '../statistics.js';
import type { BankNode } from './bank-node.js';
import type { PayersNode } from './payers-node.js';

const patienceMillis = 180_000;
/** For so long the writes must wait for the locks before the kill. */
const heldMillis = 300;

/** For objects and then for PostgreSQL: the rates, the longest calls, and the attempts for each transfer. */
export function measureTransfers(keys: number, plan: ObjectsPlan, skip: (why: string) => void): Promise<number[][]> {
  const { modules } = plan;
  const setup: BankSetup = { system: 'bank', keys };
  const measure = (...setups: BankSetup[]) => Deployment.with(setups, (sides) => inRounds(sides, plan));
  const missing = missingForPostgres(modules);
  if (missing.length === 0)
    return withPostgres((url) => measure(setup, { ...setup, postgres: { system: 'postgres', url, modules } }));
  skip(['Skipped: PostgreSQL. It needs', ...missing].join('\n  '));
  return measure(setup);
}

/** A turn lasts a whole round, since each pause in the load would rescue a starving transfer. */
async function inRounds(sides: readonly Deployment[], plan: Timing): Promise<number[][]> {
  for (const side of sides) {
    await side.server<BankNode>(0).call('open', null, patienceMillis);
    await turn(side, plan.warmUpMillis);
  }
  const all = sides.map((side) => ({ side, turns: [] as Turn[] }));
  for (let round = 0; round < plan.rounds; round++)
    for (const { side, turns } of round % 2 === 0 ? all : all.toReversed()) turns.push(await turn(side, plan.millis));
  for (const side of sides) {
    const expected = await side.clients<PayersNode>().call('balances', null);
    checkBalances(await side.server<BankNode>(0).call('balances', null, patienceMillis), expected);
  }
  return all.flatMap(({ turns }) => figures.map((figure) => turns.map((each) => each[figure])));
}

const figures = ['rate', 'longest', 'attempts'] as const;
type Turn = Record<(typeof figures)[number], number>;

async function turn(side: Deployment, length: number): Promise<Turn> {
  const attempts = () => Promise.all(everyServer.map((index) => side.server<BankNode>(index).call('attempts', null)));
  const before = sum(await attempts());
  const { count, rate, longest } = await side.clients<PayersNode>().call('pay', length, patienceMillis);
  return { rate, longest, attempts: (sum(await attempts()) - before) / count };
}

/** Throws {@link MeasurementFailed} unless each account is right. The sum alone would hide a lost or repeated transfer. */
export function checkBalances(found: readonly number[], expected: readonly number[]): void {
  const n = expected.findIndex((balance, i) => found[i] !== balance);
  if (n < 0) return;
  const total = `the sum is off by ${sum(found) - sum(expected)}`;
  throw new MeasurementFailed(`account ${n} has ${String(found[n])}, not ${String(expected[n])}; ${total}`);
}

/** The milliseconds until all accounts that a killed process had locked are written: from the view change, and from the kill. */
export function measureUnlocking({ rounds }: Timing): Promise<number[][]> {
  return Deployment.with([{ system: 'bank', keys: 0 }], async ([side]) => {
    const at = (index: number) => side.server<BankNode>(index);
    // with four groups, other processes can coordinate some of the locked accounts
    for (let splits = 0; splits < 2; splits++) await at(0).call('split', null);
    const [sinceView, sinceKill]: [number[], number[]] = [[], []];
    for (let round = 1; round <= rounds; round++) {
      await side.start();
      const victim = await findDecider(side);
      const kill = async (): Promise<number> => {
        const now = millis();
        await side.kill([victim]);
        return now;
      };
      const written = at((victim + 1) % everyServer.length).call('writeHeld', null);
      const [{ viewAt, writes }, killedAt] = await Promise.all([written, sleep(heldMillis).then(kill)]);
      const ends = writes.map((write) => write.at);
      if (Math.min(viewAt, ...ends) < killedAt) throw new MeasurementFailed('a lock has ended before the kill');
      const balances = writes.map(({ balance }) => balance);
      checkBalances(balances, new Array<number>(writes.length).fill(round));
      sinceView.push(Math.max(...ends) - viewAt);
      sinceKill.push(Math.max(...ends) - killedAt);
    }
    return [sinceView, sinceKill];
  });
}

/** Resolves with the server whose transaction now holds the locks. A coordinator may change while they are asked. */
async function findDecider(side: Deployment): Promise<number> {
  for (const index of [...everyServer, ...everyServer])
    if (await side.server<BankNode>(index).call('hold', null)) return index;
  throw new MeasurementFailed('no server runs the transaction');
}
