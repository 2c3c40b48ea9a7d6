/** The command line with objects and a map whose groups hold many shards. */
import { readdirSync, rmSync } from 'node:fs';
import path from 'node:path';
import test from 'ava';
import { dispatch, start } from 'nact';
import { backup, explain, groups, leaveDomain } from '../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../actors/objects/index.js';
import { sharedMap } from '../../../actors/toolkit/index.js';
import { keysUpTo } from '../../actors/sharding/kit.js';
import { runCli } from '../../harness/commands.js';
import { stageOf } from '../../harness/stage.js';
import { patient, rememberingLogger } from '../../harness/systems.js';
import { eventually, freshDomain } from '../../harness/waiting.js';

const till = defineObject({
  state: () => 0,
  methods: {
    add: (ctx) => (ctx.state += 1),
    fail() {
      throw new Error('closed');
    },
  },
});

async function said(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await runCli(...args);
  return `${code} ${stderr}${stdout}`;
}

test('the commands find each key after a split, in the domain and on disk', async (t) => {
  t.timeout(300_000);
  const domain = freshDomain();
  const { folder } = stageOf(t);
  const directory = path.join(folder, 'data');
  const system = start(
    { name: domain },
    groups({ domain, name: 'a', directory, logger: rememberingLogger().logger, ...patient }),
  );
  t.teardown(() => leaveDomain(system));
  const command = (line: string) => said(...line.split(' '), '--domain', domain);
  const tills = spawnObjects(system, till, 'tills', { durable: true, replicas: 1, attempts: 1 });
  const keys = keysUpTo(20).sort();
  const moving = keys.find((key) => tills.shardOf(key) > 32) as string;
  const addToAll = () => Promise.all(keys.map((key) => tills.of(key).add()));
  await addToAll();
  dispatch(tills.of(moving), ['fail']);
  await eventually(() => explain(tills.of(moving)).failed?.count === 1, 'the failure');
  t.regex(await command('shards split tills'), /^0 Split .* 0 to 31 and shards 32 to 63/);
  await addToAll();
  t.regex(await command('shards list tills --groups'), /\ntills\+0of64 +0 to 31 +ok +a +a *\ntills\+32of64 +32 to 63 /);
  t.regex(await command(`actor get tills ${moving}`), /^0 2\n1 failed/);
  t.is(await command('failed remove tills --all'), "0 'tills' has removed 1 message.\n");
  t.regex(await command('versions show tills'), /^0 'tills' runs version/);
  const map = sharedMap(system, 'prices', { shards: 64, durable: false });
  await Promise.all(keys.map((key) => map.set(key, 1)));
  t.regex(await command('shards split tools.map.prices 5'), /^0 Split/);
  t.is(await command(`map get prices ${moving}`), '0 1\n');
  t.regex(await command('shards list'), / groups\ntills +64 .* 2\ntools.map.prices +64 .* 2\n$/);
  await backup(system, path.join(folder, 'copy'));
  await leaveDomain(system);

  const objectsIn = async (where: string, group: string): Promise<string[]> => {
    const text = await said('disk', where, '--group', group, '--objects');
    t.regex(text, /^0 \{/);
    return Array.from(text.matchAll(/"key":"(\w+)","version":0,"state":(\d)/g), ([, key, n]) =>
      [key, n].join(' '),
    ).sort();
  };
  for (const where of [directory, path.join(folder, 'copy')]) {
    t.regex(await said('disk', where), /^0 [^]*'tills' has 64 shards, and all are here/);
    t.deepEqual(
      await objectsIn(where, 'tills'),
      keys.map((key) => `${key} 2`),
    );
  }
  t.true((await objectsIn(directory, `tills+${tills.shardOf(moving)}of64`)).includes(`${moving} 2`));
  for (const file of readdirSync(directory, { recursive: true, encoding: 'utf8' }))
    if (file.includes('32of64')) rmSync(path.join(directory, file));
  t.regex(await said('disk', directory), /^1 [^]*this directory has 32 of them/);
});
