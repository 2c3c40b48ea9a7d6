/** A process that fills a small file system with a log, and prints what happened. Only the first node lives on it. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { explain, leaveDomain, memoryHub } from '../../../../actors/index.js';
import { eventually } from '../../../harness/waiting.js';
import { sell, startShop, stateIn } from './shops.js';

const [small = '', ...large] = process.argv.slice(2);
const ballast = join(small, 'ballast');
writeFileSync(ballast, Buffer.alloc(600_000));
const hub = memoryHub();
const voters = large.length > 0 ? 1 + large.length : undefined;
const cramped = startShop(small, 'a', { hub, voters });
const others = large.map((directory, i) => startShop(directory, `other${i}`, { hub, voters }));
for (const node of [cramped, ...others]) await node.state();

let confirmed = 0;
let error = null;
try {
  while (confirmed < 60) confirmed = await sell(others[0] ?? cramped, 1, 'x'.repeat(10_000));
} catch (thrown) {
  error = String(thrown);
}
rmSync(ballast);
if (others.length === 0) await leaveDomain(cramped.system);
else
  await eventually(
    async () => explain(cramped.ref).status === 'active' && (await cramped.state()).sales === confirmed,
    () => cramped.log.join('\n'),
  );
const { sales } = await (others.length === 0 ? stateIn(small) : cramped.state());
console.log(
  JSON.stringify({ confirmed, error, sales, errors: cramped.log.filter((line) => line.startsWith('error')) }),
);
process.exit(0);
