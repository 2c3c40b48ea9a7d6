/** Tests of deploys, in real processes that write all the time. */
import type { ExecutionContext } from 'ava';
import { runCli } from '../../harness/commands.js';
import { stageOf } from '../../harness/stage.js';
import type { Declare } from '../../harness/tiers.js';
import { Deployment, machines, type Version } from './deployment.js';

/** What happens to a deployment. `check` compares the replicas with what was confirmed. */
type Course = (deployment: Deployment, check: () => Promise<void>) => Promise<void>;

/** The replicas are equal and have every confirmed write once, each timer and send took effect once, and no fence repeats. */
async function expectAllWrites(t: ExecutionContext, deployment: Deployment): Promise<void> {
  await deployment.command('rest');
  const { confirmed } = deployment;
  const [first, ...others] = await deployment.states();
  if (!first) throw new Error('no process runs');
  for (const other of others) t.deepEqual(other, first);
  for (const map of [new Map(first.map), new Map(first.spread)])
    t.deepEqual(
      confirmed.filter(([name, fence]) => map.get(name) !== fence),
      [],
    );
  for (const list of [first.list, first.keyed]) {
    t.deepEqual(
      confirmed.filter(([name]) => !list.includes(name)),
      [],
    );
    t.is(new Set(list).size, list.length);
  }
  t.deepEqual(first.echoes.toSorted(), [...first.list, ...first.keyed].sort());
  t.true(Math.min(first.waiting, first.used) >= confirmed.length);
  t.is(new Set(confirmed.map(([, fence]) => fence)).size, confirmed.length);
}

/** Declares a test. After the course it checks the replicas, and the traces of all processes. */
export function testDeploy(test: Declare, title: string, version: Version, course: Course): void {
  test(title, async (t) => {
    const stage = stageOf(t);
    const deployment = await Deployment.open(stage);
    const check = () => expectAllWrites(t, deployment);
    await deployment.start(version, ...machines);
    await course(deployment, check);
    await check();
    await deployment.end('kill', ...machines);
    const { code, stdout } = await runCli('check', ...stage.traces());
    t.is(code, 0, stdout);
  });
}
