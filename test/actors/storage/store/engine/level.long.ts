/** The real engine under many crashes, and with a flipped bit in each byte of its files. */
import test from 'ava';
import { levelEngine } from '../../../../../actors/storage/store/engine/level-engine.js';
import { stageOf } from '../../../../harness/stage.js';
import { testCrashes } from './crashes.js';
import { testDamage } from './damage.js';
import { enginePid } from './stores.js';

testCrashes(40);
testDamage(Infinity);

test.serial('a stuck engine does not keep a database from closing', async (t) => {
  const { folder } = stageOf(t);
  const database = await levelEngine.open(folder, 'create');
  process.kill(enginePid()!, 'SIGSTOP');
  await database.close();
  await t.notThrowsAsync(levelEngine.open(folder, 'write').then((next) => next.close()));
});
