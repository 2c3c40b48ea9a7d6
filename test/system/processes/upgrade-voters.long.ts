/** From release 0.2.0 to this one with the option `voters`, in real processes that write all the time. */
import path from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { hashesIn } from '../../actors/disk/folders.js';
import { runCli } from '../../harness/commands.js';
import { root, stageOf } from '../../harness/stage.js';
import { Deployment, machines, type Version } from './deployment.js';
import { compile, previousRelease, secondRelease } from './release.js';

const present: Version = { release: path.join(root, 'dist') };
const withVoters: Version = { ...present, voters: 3 };

let compiled: string | undefined;
let clearCompiled: (() => void) | undefined;
test.after.always(() => clearCompiled?.());

/** The replicas are equal and have every confirmed write, and no fence was given out twice. */
async function expectAllWrites(t: ExecutionContext, deployment: Deployment): Promise<void> {
  const [first, ...others] = await deployment.states();
  for (const other of others) t.deepEqual(other, first);
  const { confirmed } = deployment;
  const [map, list] = [new Map(first?.map), new Set(first?.list)];
  const lost = confirmed.filter(([name, fence]) => map.get(name) !== fence || !list.has(name));
  t.deepEqual(lost, []);
  t.true((first?.waiting ?? 0) >= confirmed.length);
  t.is(new Set(confirmed.map(([, fence]) => fence)).size, confirmed.length);
}

function upgrade(
  title: string,
  hasDisks: boolean,
  course: (t: ExecutionContext, deployment: Deployment, older: Version) => Promise<void>,
): void {
  test(title, async (t) => {
    const release = previousRelease();
    if ('why' in release) {
      t.log(`not tried with a previous release: ${release.why}`);
      t.pass();
      return;
    }
    t.timeout(180_000);
    const stage = stageOf(t);
    const deployment = await Deployment.open(stage, hasDisks);
    const older = { release: (compiled ??= compile({ teardown: (clear) => (clearCompiled = clear) }, secondRelease)) };
    await deployment.start(older, ...machines);
    await course(t, deployment, older);
    await expectAllWrites(t, deployment);
    await deployment.end('kill', ...machines);
    const { code, stdout } = await runCli('check', ...stage.traces());
    t.is(code, 0, stdout);
  });
}

upgrade('with disks, a rolling upgrade survives a crash and a rollback', true, async (t, deployment, older) => {
  await deployment.restart('leave', present, 'c');
  await deployment.restart('leave', present, 'a');
  await deployment.restart('kill', older, 'b');
  await deployment.restart('kill', older, 'a');
  await expectAllWrites(t, deployment);

  // all stop, and the new release starts on two directories that the older one has written
  await deployment.end('kill', ...machines);
  await deployment.start(withVoters, 'a', 'b');
  await deployment.end('kill', 'a');
  const before = hashesIn(deployment.directoryOf('a'));
  const refusal = await deployment.launch('a', older).event(({ event }) => event === 'refused', 'refusal');
  t.regex(String(refusal['why']), /newer format 2.*upgrade nact-groups/);
  t.deepEqual(hashesIn(deployment.directoryOf('a')), before);
  await deployment.start(withVoters, 'a', 'c');
});

upgrade('without disks, a rolling upgrade survives an exclusion and brings voters', false, async (_, deployment) => {
  await deployment.restart('leave', withVoters, 'c');
  await deployment.exclude('c');
  for (const name of ['a', 'b']) await deployment.restart('leave', withVoters, name);
  // only a domain with voters comes back from this
  await deployment.restart('kill', withVoters, 'a', 'b');
});
