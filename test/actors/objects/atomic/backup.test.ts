/** A backup has all of a transaction or none (rule Y9). */
import test from 'ava';
import { lastBackup } from '../../backup/office.js';
import { delayPins, expectWhole, underLoad } from './backups.js';

test.serial('the participants pin late, and have no effect without its decision', async (t) => {
  const { domain, confirmed } = await underLoad();
  delayPins(t, domain, 'b');
  await expectWhole(t, await lastBackup(t, domain), confirmed);
});
