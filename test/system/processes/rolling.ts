/** Tests of deploys from the last release to this tree, in real processes that write all the time. */
import type { ExecutionContext, SerialFn } from 'ava';
import { runCli } from '../../harness/commands.js';
import { stageOf } from '../../harness/stage.js';
import { Deployment, machines, type Version } from './deployment.js';
import { compiled, lastRelease, needing, thisTree } from './release.js';

/** What happens to a deployment whose machines all run `last`. `check` compares the replicas with what was confirmed. */
type Course = (
  deployment: Deployment,
  given: { last: Version; next: Version; check: () => Promise<void> },
) => Promise<void>;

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
export function testDeploy(test: SerialFn, title: string, options: Omit<Version, 'release'>, course: Course): void {
  needing(test, lastRelease)(title, async (t) => {
    const stage = stageOf(t);
    const deployment = await Deployment.open(stage);
    const last = { ...options, release: compiled(lastRelease) };
    const check = () => expectAllWrites(t, deployment);
    await deployment.start(last, ...machines);
    await course(deployment, { last, next: { ...last, release: thisTree }, check });
    await check();
    await deployment.end('kill', ...machines);
    const { code, stdout } = await runCli('check', ...stage.traces());
    t.is(code, 0, stdout);
  });
}
