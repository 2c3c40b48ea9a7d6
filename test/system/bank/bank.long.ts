/** The bank under many faults, and the same audit of a bank that stays on release 0.4.0. */
import test from 'ava';
import { compiled, lastRelease, needing, thisTree } from '../processes/release.js';
import { Bank } from './bank.js';
import { batter, upgrade } from './course.js';
import { branchingKinds, simpleKinds } from './orders.js';

needing(test.serial, lastRelease)(
  'the books are right after an upgrade of killed servers, and many more kills',
  async (t) => {
    const bank = await Bank.open(t, { isThorough: true });
    await upgrade(bank);
    for (let round = 0; round < 2; round++) {
      await batter(bank, thisTree);
      await bank.strike({ signal: 'SIGTERM', isGentle: true, killsClients: true, release: thisTree });
      await bank.strike({ signal: 'SIGKILL', strikesAll: true, killsClients: true, release: thisTree });
    }
    t.deepEqual(await bank.close(), []);
  },
);

needing(test.serial, '0.4.0')('the audit finds the faults of release 0.4.0', async (t) => {
  const bank = await Bank.open(t, { isThorough: false, release: '0.4.0' });
  bank.clients.order([...simpleKinds, ...branchingKinds]);
  // chance decides which methods a fault meets
  for (let round = 0; round < 2; round++) await batter(bank, compiled('0.4.0'));
  const findings = (await bank.close(0)).join('\n');
  t.log(findings);
  // no further wait would mend these
  t.regex(findings, /told TooLittle, and has \[.*debit|card.*voucher|credit.*refund/);
});
