/** A bank behind gateways, on real processes. `bank.long.ts` has more faults, and shows that the audit can fail. */
import test from 'ava';
import { lastRelease, needing, thisTree } from '../processes/release.js';
import { Bank } from './bank.js';
import { batter, upgrade } from './course.js';

needing(test.serial, lastRelease)('the books are right after an upgrade, and kills', async (t) => {
  const bank = await Bank.open(t, { isThorough: false });
  await upgrade(bank);
  await batter(bank, thisTree);
  t.deepEqual(await bank.close(), []);
});
