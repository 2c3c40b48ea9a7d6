/** `nact-groups export` and `import` with all kinds of values, large objects, refusals and an old backup. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { start } from 'nact';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import * as library from '../../../../actors/index.js';
import type * as objects from '../../../../actors/objects/index.js';
import { operatorWithin } from '../../../../actors/groups/admin/admin-endpoint.js';
import { feedCli, runCli } from '../../../harness/commands.js';
import { stageOf } from '../../../harness/stage.js';
import { patient, rememberingLogger } from '../../../harness/systems.js';
import { freshDomain } from '../../../harness/waiting.js';
import { load, needing } from '../../../system/processes/release.js';
import { spawnPeople } from './people.js';

test.serial('objects come back as they were, from a domain and from its backup', async (t) => {
  t.timeout(300_000);
  const [at, domain] = [join.bind(undefined, stageOf(t).folder), freshDomain()];
  const system = start(
    { name: domain },
    library.groups({
      ...{ domain, directory: at('node'), logger: rememberingLogger().logger, ...patient },
      authorize: (request) =>
        'force' in request || !request.operation?.changes || request.node.name !== 'guest' || 'no guests',
    }),
  );
  t.teardown(() => library.leaveDomain(system));
  const people = spawnPeople(system, 'people', { shards: 4, durable: true });
  const copies = spawnPeople(system, 'copies', { shards: 4 });
  const fields = {
    ...{ mail: 'a', date: new Date(5), map: new Map([[1n, new Set([NaN, undefined])]]), zero: -0 },
    ...{ bytes: Uint8Array.of(1), friend: people.of('bob'), tag: { $Date: 'mine' } },
  };
  await Promise.all([
    people.of('ann').set(fields),
    people.of('bob').note(30, 'x'.repeat(50_000)),
    people.of('cy').plan(),
  ]);
  await operatorWithin(hostOf(system)).ask('people', 'shards.split', { shard: 0 });
  const said = async (input: string, ...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await feedCli(input, ...args, '--domain', domain);
    return `${code} ${stdout}${stderr}`;
  };
  t.regex(await said('', 'export', 'people', at('file')), /^0 Exported 3 objects \(30 rows, 1 timer\)/);
  const text = readFileSync(at('file'), 'utf8');
  t.is(text.match(/"more":true/g)?.length, 1);
  t.regex(
    await said(`${text}{"key":"dee","version":3,"state":1}`, 'import', 'copies', '-'),
    /^1 .*5.*version 3.*nothing was imported/,
  );
  t.regex(await said('', 'import', 'copies', at('file'), '--name', 'guest'), /^1 .*no guests/);
  t.is(await copies.count(), 0);
  t.is(await said('', 'import', 'copies', at('file')), "0 Imported 3 objects into 'copies'. Set 1 timer.\n");
  t.deepEqual(await copies.of('ann').get(), fields);
  t.regex(
    await said(`${text}{"key":"dee","state":{"mail":"a"}}`, 'import', 'copies', '-'),
    /^1 .*Kept 3.*\n.*5.*is taken/,
  );
  t.true((await said('', 'export', 'copies')) === `0 ${text}`);

  await library.backup(system, at('backup'));
  t.true((await runCli('export', 'people', '--backup', at('backup'))).stdout === text);
  await runCli('export', 'people', at('notes.csv'), '--collection', 'notes', '--backup', at('backup'));
  t.regex(readFileSync(at('notes.csv'), 'utf8'), /^\ufeff"key","row","version","value"\r\n("bob",\d+,0,"x+"\r\n){30}$/);
});

needing(test.serial, '0.4.0')('a backup of release 0.4.0 is exported', async (t) => {
  t.timeout(300_000);
  const [at, domain] = [join.bind(undefined, stageOf(t).folder), freshDomain()];
  const old = await load<typeof library & typeof objects>('0.4.0', 'index.js', 'objects/index.js');
  const system = start(
    { name: domain },
    old.groups({ domain, directory: at('node'), logger: rememberingLogger().logger, ...patient }),
  );
  t.teardown(() => old.leaveDomain(system));
  const till = old.defineObject({ state: () => 0, methods: { add: (ctx, n: number) => (ctx.state += n) } });
  const tills = old.spawnObjects(system, till, 'tills', { shards: 3, durable: true });
  await tills.ready();
  await tills.of('ann').add(5);
  await old.backup(system, at('backup'));
  t.like(await runCli('export', 'tills', '--backup', at('backup')), {
    code: 0,
    stdout: '{"key":"ann","version":0,"state":5}\n',
  });
});
