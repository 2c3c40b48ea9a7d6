/** Rolling deploys from the last release with crashes, stalls and changed options. */
import test from 'ava';
import { machines } from './deployment.js';
import { testDeploy } from './rolling.js';

const advised = { disk: 'states', voters: 3 } as const;

testDeploy(
  test.serial,
  'a deploy survives crashes of either release',
  advised,
  async (deployment, { last, next, check }) => {
    await deployment.restart('kill', next, 'c');
    await deployment.restart('leave', next, 'a');
    await deployment.restart('kill', last, 'b');
    await deployment.restart('kill', last, 'a');
    await check();
    await deployment.restart('kill', next, ...machines);
  },
);

testDeploy(
  test.serial,
  'both releases recover together from a power loss',
  advised,
  async (deployment, { last, next }) => {
    for (const count of [1, 2]) {
      await deployment.end('kill', ...machines);
      await Promise.all(machines.map((name, at) => deployment.start(at < count ? next : last, name)));
    }
  },
);

testDeploy(test.serial, 'a finished deploy goes back', advised, async (deployment, { last, next, check }) => {
  await deployment.roll(next);
  await check();
  await deployment.roll(last);
});

testDeploy(
  test.serial,
  'without disks, a deploy survives stalls of either release',
  { disk: 'nothing', voters: 3 },
  async (deployment, { next }) => {
    await deployment.restart('leave', next, 'c');
    for (const name of ['c', 'a']) {
      await deployment.exclude(name);
      await deployment.command('settle');
    }
    for (const name of ['a', 'b']) await deployment.restart('leave', next, name);
  },
);

testDeploy(test.serial, 'a deploy brings `voters` and `directory`', { disk: 'nothing' }, (deployment, { next }) =>
  deployment.roll({ ...next, voters: 3, disk: 'votes' }),
);
