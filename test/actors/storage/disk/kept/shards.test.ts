/** This release and `nact-groups disk` open the durable shards that earlier ones have written. */
import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import test, { type ExecutionContext } from 'ava';
import { memoryHub, multicast, read } from '../../../../../actors/index.js';
import { runCli } from '../../../../harness/commands.js';
import { root, stageOf } from '../../../../harness/stage.js';
import { system } from '../../../../harness/systems.js';
import { eventually } from '../../../../harness/waiting.js';
import { spawnDesk } from './composing.js';
import { keys, spawnCarts } from './shards.js';

const here = join(root, 'test/actors/storage/disk/kept');
const module = (name: string): string => fileURLToPath(new URL(`../${name}.js`, import.meta.url));

function unpack(t: ExecutionContext, archive: string): string {
  const { folder } = stageOf(t);
  execFileSync('tar', ['-xzf', join(here, archive)], { cwd: folder });
  return join(folder, 'shards');
}

/** The texts of a key when its nodes were killed. */
function writtenTo(key: string): string[] {
  const texts = ['soon', 'far', 'filed', ...(key === 'ann' || key === 'bob' ? ['passed'] : [])];
  return [`cart of ${key}`, ...['early', 'late'].flatMap((when) => texts.map((text) => `${when} ${text}`))];
}

for (const archive of readdirSync(here).filter((name) => /^shards-\d+\.tar\.gz$/.test(name))) {
  test(`a node finds the keys, timers and sends in ${archive}, and goes on from them`, async (t) => {
    const node = system(t, memoryHub(), 'z', { domain: 'test', directory: unpack(t, archive) });
    const [carts, filed] = [spawnCarts(node), spawnDesk(node, 'archive')];
    t.deepEqual(
      keys.map((key) => carts.shardOf(key)),
      [2, 1, 0, 0, 2, 1, 2],
    );
    for (const key of keys) {
      const texts = () => read(carts.of(key), (all) => all);
      await eventually(async () => (await texts()).includes('late soon is due'), 'the overdue timers');
      // a new timer replaces the stored one of its name
      await multicast(carts.of(key), { text: 'new', after: 1, name: 'early' }).delivered;
      await eventually(async () => (await texts()).includes('new is due'), 'a new timer');
      t.deepEqual(await texts(), [...writtenTo(key), 'early soon is due', 'late soon is due', 'new', 'new is due']);
    }
    t.is(await carts.count(), keys.length);
    await eventually(() => read(filed, (texts) => texts.length === 2 * keys.length), 'the sends');

    const directory = unpack(t, archive);
    t.regex((await runCli('disk', directory)).stdout, /^'Carts' has 3 shards, and all are here\.$/m);
  });

  test(`\`disk\` applies the keyed actors' function to the shards in ${archive}`, async (t) => {
    const directory = unpack(t, archive);
    const { stdout, stderr } = await runCli('disk', directory, '--group', 'Carts', '--module', module('cart'));
    t.is(stderr, '');
    type Line = { event: string; group?: string; value: { actors: { $Map: [string, string[]][] } } };
    const lines = stdout
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line) as Line);
    const all = (kind: string): Line[] => lines.filter(({ event }) => event === kind);
    t.deepEqual(
      all('shard').map(({ group }) => group),
      ['Carts+0of3', 'Carts+1of3', 'Carts+2of3'],
    );
    const actors = Object.fromEntries(all('state').flatMap(({ value }) => value.actors.$Map));
    t.deepEqual(actors, Object.fromEntries(keys.map((key) => [key, writtenTo(key)])));
    t.deepEqual(
      [all('pending-timer').length, all('pending-send').length, all('unknown')],
      [4 * keys.length, 2 * keys.length, []],
    );

    const refusal = await runCli('disk', directory, '--group', 'Carts+0of3', '--module', module('desk'));
    t.regex(refusal.stderr, /'Carts\+0of3' is a shard, so let the module export its actors' initialState/);
  });
}
