/** `nact-groups import` between this tree and release 0.5.0, which knows no plain rows. */
import test from 'ava';
import { start } from 'nact';
import * as library from '../../../../actors/index.js';
import * as objects from '../../../../actors/objects/index.js';
import { run } from '../../../harness/commands.js';
import { cli } from '../../../harness/stage.js';
import { patient, rememberingLogger } from '../../../harness/systems.js';
import { freshDomain } from '../../../harness/waiting.js';
import { cliOf, load, needing } from '../../../system/processes/release.js';

const own = { ...library, ...objects };

for (const isOld of [true, false])
  needing(test.serial, '0.5.0')(`import works with ${isOld ? 'nodes' : 'the command'} of release 0.5.0`, async (t) => {
    t.timeout(300_000);
    const code = isOld ? await load<typeof own>('0.5.0', 'index.js', 'objects/index.js') : own;
    const domain = freshDomain();
    const system = start({ name: domain }, code.groups({ domain, logger: rememberingLogger().logger, ...patient }));
    t.teardown(() => code.leaveDomain(system));
    const till = code.defineObject({ state: () => ({ n: 0 }), methods: { get: (ctx) => ctx.state.n } });
    const tills = code.spawnObjects(system, till, 'tills', { shards: 1 });
    await tills.ready();
    const bring = (program: string, input: string, ...flags: string[]) =>
      run(process.execPath, [program, 'import', 'tills', '-', '--domain', domain, ...flags], { input });
    t.like(await bring(isOld ? cli : cliOf('0.5.0'), '{"key":"a","state":{"n":1}}'), { code: 0, stderr: '' });
    const rows = await bring(cli, '[{"id":"b","n":2}]', '--key-column', 'id');
    t.regex(`${rows.code} ${rows.stderr}`, isOld ? /^1 .*release 0\.5\.0.*nothing was imported/ : /^0 $/);
    t.deepEqual([await tills.of('a').get(), await tills.of('b').get()], [1, isOld ? 0 : 2]);
  });
