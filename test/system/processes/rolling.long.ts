/** Rolling deploys with crashes and stalls. */
import test from 'ava';
import { machines } from './deployment.js';
import { thisTree } from './release.js';
import { testDeploy } from './rolling.js';

const advised = { release: thisTree, disk: 'states', voters: 3 } as const;
const inMemory = { ...advised, disk: 'votes' } as const;

testDeploy(test.serial, 'a deploy survives crashes', advised, async (deployment, check) => {
  await deployment.restart('kill', advised, 'c');
  await deployment.restart('leave', advised, 'a');
  await deployment.restart('kill', advised, 'b');
  await deployment.restart('kill', advised, 'a');
  await check();
  await deployment.restart('kill', advised, ...machines);
});

testDeploy(test.serial, 'groups in memory survive stalls during a deploy', inMemory, async (deployment) => {
  await deployment.restart('leave', inMemory, 'c');
  for (const name of ['c', 'a']) {
    await deployment.exclude(name);
    await deployment.command('settle');
  }
  for (const name of ['a', 'b']) await deployment.restart('leave', inMemory, name);
});
