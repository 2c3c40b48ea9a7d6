/** `nact-groups export` and `import` as users run them. */
import { join } from 'node:path';
import test from 'ava';
import { start } from 'nact';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import * as library from '../../../../actors/index.js';
import * as objects from '../../../../actors/objects/index.js';
import { deferred } from '../../../../actors/groups/queues/deferred.js';
import { feedCli, runCli } from '../../../harness/commands.js';
import { stageOf } from '../../../harness/stage.js';
import { patient, rememberingLogger } from '../../../harness/systems.js';
import { eventually, freshDomain } from '../../../harness/waiting.js';
import { hour, spawnPeople } from './people.js';

test("a backup's export has a decided transaction and no open one, and can be imported", async (t) => {
  t.timeout(300_000);
  const at = join.bind(undefined, stageOf(t).folder);
  const domain = freshDomain();
  const options = { domain, directory: at('node'), logger: rememberingLogger().logger, ...patient };
  const system = start({ name: domain }, library.groups(options));
  t.teardown(() => library.leaveDomain(system));
  const people = spawnPeople(system, 'people', { durable: true });
  const [gate, end] = [deferred<boolean>(), deferred<boolean>()];
  let waiting = 0;
  const desk = objects.defineObject({
    state: () => 0,
    atomic: ['mark'],
    methods: {
      async mark(ctx) {
        await people.of(ctx.key).note(1, 'row');
        await people.of(ctx.key).set({ n: 1 });
        ctx.state = ++waiting;
        await (ctx.key === 'decided' ? gate.promise : end.promise);
      },
    },
  });
  const desks = objects.spawnObjects(system, desk, 'desks', { shards: 1, durable: true, timeLimit: hour });
  const calls = ['decided', 'open'].map((key) => desks.of(key).mark());
  await eventually(() => waiting === 2, 'both intents');
  // the participant does not hear of the decision
  const release = hostOf(system).members.relayPauses.begin();
  gate.resolve(true);
  await eventually(() => library.read(desks.of('decided'), (state) => state > 0), 'the decision');
  await library.backup(system, at('backup'));
  release();
  end.resolve(true);
  await Promise.all(calls);
  const { stdout } = await runCli('export', 'people', '--backup', at('backup'));
  t.is(
    stdout,
    '{"key":"decided","version":0,"state":{"n":1},"collections":{"notes":[{"key":0,"version":0,"value":"row"}]}}\n',
  );
  await people.of('decided').set({ n: 2 });
  t.like(await feedCli(stdout, 'import', 'people', '-', '--overwrite', '--domain', domain), {
    code: 0,
    stdout: "Imported 1 object into 'people'. Replaced 1.\n",
  });
  t.deepEqual(await people.of('decided').get(), { n: 1 });
});
