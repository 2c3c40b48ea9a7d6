/** Rolling deploys from the last release, with the options that the manual advises. `rolling.long.ts` adds faults. */
import test from 'ava';
import { testDeploy } from './rolling.js';

for (const [disk, where] of [
  ['votes', 'in memory'],
  ['states', 'on disk'],
] as const) {
  const title = `groups ${where} lose nothing in a rolling deploy, in which one machine goes back`;
  testDeploy(test.serial, title, { disk, voters: 3 }, async (deployment, { last, next, check }) => {
    for (const name of ['a', 'b']) await deployment.restart('leave', next, name);
    await check();
    await deployment.restart('leave', last, 'a');
    await check();
    for (const name of ['c', 'a']) await deployment.restart('leave', next, name);
  });
}
