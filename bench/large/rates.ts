/** Calls over HTTP to objects that fit the cache, and to objects that do not. This tree is the first side. */
import { Deployment } from '../app/deployment.js';
import { fillTable, missingForPostgres, withPostgres } from '../app/postgres.js';
import type { DocumentsSetup } from '../app/work.js';
import { inTurns } from '../objects/measure.js';
import { buildCommit } from '../release/build.js';
import type { DocumentsNode } from './node.js';
import { documents, type LargePlan, patienceFor } from './work.js';

type Skip = (why: string) => void;

/** PostgreSQL would keep a much longer text apart from its row, and not write it again. */
const textBytes = 1000;
const cachedMegabytesMax = 10;

/** The rates of this tree and of the other commit. */
export function measureCached(plan: LargePlan, skip: Skip): Promise<number[][]> {
  const setup = documents(Math.min(plan.megabytes, cachedMegabytesMax), textBytes);
  if (plan.commit === undefined) skip('Skipped: the other commit. It needs a clone.');
  return rates(plan, setup, plan.commit === undefined ? [] : [new Deployment(setup, buildCommit(plan.commit))]);
}

/** The rates with a cache of a tenth of the data, and of PostgreSQL. */
export function measureUncached(plan: LargePlan, skip: Skip): Promise<number[][]> {
  const { megabytes, modules } = plan;
  const setup = { ...documents(megabytes, textBytes), cacheBytesMax: (1e6 * megabytes) / 10 };
  const missing = missingForPostgres(modules);
  if (missing.length > 0) {
    skip(['Skipped: PostgreSQL. It needs', ...missing].join('\n  '));
    return rates(plan, setup, []);
  }
  return withPostgres(async (url) => {
    await fillTable(url, setup.keys, textBytes);
    return rates(plan, setup, [new Deployment({ system: 'postgres', url, modules, keys: setup.keys })]);
  });
}

async function rates(plan: LargePlan, setup: DocumentsSetup, others: readonly Deployment[]): Promise<number[][]> {
  const sides = [new Deployment(setup), ...others];
  try {
    for (const side of sides) {
      await side.start();
      if (side.setup === setup) await side.server<DocumentsNode>(0).call('write', [setup.keys], patienceFor(setup));
    }
    const turns = sides.map((side) => (millis: number) => side.rate(millis));
    const values = await inTurns(plan, turns);
    for (const side of sides) await side.audit();
    return values;
  } finally {
    await Promise.all(sides.map((side) => side.dismiss()));
  }
}
