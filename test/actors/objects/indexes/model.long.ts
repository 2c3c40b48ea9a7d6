/** More and longer histories of indexes. */
import test from 'ava';
import { upTo } from '../scripted.js';
import { checkHistory, modes } from './histories.js';
import { started } from './kit.js';

for (const seed of upTo(Number(process.env['SEEDS'] ?? 20)))
  for (const mode of Object.keys(modes))
    test.serial(`indexes equal a scan, ${mode}, seed ${100 + seed}`, (t) => checkHistory(t, mode, 100 + seed, 8));

test.serial('a range of more than 10,000 objects needs a limit, and can be counted', async (t) => {
  const { domain, cards, fill, keys } = await started(t, { shards: 1 }, { nodes: 1 });
  await fill(10_001);
  await t.throwsAsync(keys(), { code: 'too-large', message: /lower limit/ });
  t.is(await domain.until(cards().index('x').count()), 10_001);
});
