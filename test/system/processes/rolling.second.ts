/** Deploys with the options that the manual advises. `rolling.long.ts` adds faults. */
import test from 'ava';
import { machines } from './deployment.js';
import { thisTree } from './release.js';
import { testDeploy } from './rolling.js';

for (const [disk, where] of [
  ['votes', 'in memory'],
  ['states', 'on disk'],
] as const) {
  const version = { release: thisTree, disk, voters: 3 };
  testDeploy(test.serial, `groups ${where} lose nothing in a rolling deploy`, version, async (deployment, check) => {
    for (const name of machines) {
      await deployment.restart('leave', version, name);
      await check();
    }
  });
}
