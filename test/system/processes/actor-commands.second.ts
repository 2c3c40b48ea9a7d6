/** `nact-groups actor` in real processes. Each shard is at one of two nodes. */
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { start, stop } from 'nact';
import { groups, leaveDomain, multicast, read, serveOperators } from '../../../actors/index.js';
import type { KeyedContext } from '../../../actors/sharding/index.js';
import { sharedMap } from '../../../actors/toolkit/index.js';
import { keysUpTo, lists, placementOf } from '../../actors/sharding/kit.js';
import { runCli } from '../../harness/commands.js';
import { stageOf } from '../../harness/stage.js';
import { patient, rememberingLogger } from '../../harness/systems.js';
import { eventually, freshDomain } from '../../harness/waiting.js';

function act(message: unknown, ctx: KeyedContext<unknown>): void {
  if (message === 'throw') throw new Error('no such sku');
  if (message !== 'remind') return;
  ctx.after(7_200_000, 'late');
  ctx.after(3_600_000, { n: 1n }, { name: 'idle' });
}

async function opened(t: ExecutionContext) {
  t.timeout(300_000);
  const [domain, { logger, lines }, file] = [freshDomain(), rememberingLogger(), path.join(stageOf(t).folder, 'keys')];
  writeFileSync(file, randomBytes(32).toString('base64'), { mode: 0o600 });
  const open = (name: string) => {
    const plugin = groups({
      ...{ domain, name, logger, key: { file }, ...patient },
      authorize: ({ operation, node, ...about }) =>
        node.name !== 'reader' || (!operation?.changes && (about.kind === 'join' || about.group === 'lists')),
    });
    const system = start({ name: `${domain}-${name}` }, plugin);
    t.teardown(() => leaveDomain(system));
    return { system, actors: lists(system, { shards: 2, replicas: 1, label: (key) => `${key.charAt(0)}…` }, act) };
  };
  const [a, b] = [open('a'), open('b')];
  await eventually(() => {
    const { shards = [], isSettled = false } = placementOf(a.actors) ?? {};
    return isSettled && new Set(shards.flatMap(({ holders }) => holders)).size === 2;
  }, 'a shard at each node');
  const command = (...args: string[]) => runCli(...args, '--domain', domain, '--key-file', file);
  return { ...a, b, domain, lines, command, actor: command.bind(undefined, 'actor') };
}

test.serial('an operator sends, asks, and sees the state and the timers', async (t) => {
  const { actor, actors, lines, command, system } = await opened(t);
  t.like(await actor('send', 'lists', 'ann', 'remind', '--text'), { code: 0, stdout: "Sent to 'ann' of 'lists'.\n" });
  t.like(await actor('ask', 'lists', '"ann"', '{"$Set":[1]}'), { code: 0, stdout: '2\n' });
  t.deepEqual(await read(actors.of('ann'), (got) => [...got]), ['remind', new Set([1])]);
  t.is(
    (await actor('get', 'lists', 'ann')).stdout.replaceAll(/in \d+ s/g, 'in N s'),
    `["remind",{"$Set":[1]}]\ntimer 'idle' in N s: {"n":{"$bigint":"1"}}\ntimer in N s: "late"\n`,
  );
  await multicast(actors.of('1.0'), 'tea').delivered;
  const { stdout } = await actor('get', 'lists', '1.0', '--json');
  t.deepEqual(JSON.parse(stdout), { key: '1.0', version: 0, state: ['tea'], timers: [] });
  t.regex(lines.join('\n'), /warn operator .* sends a message to 'a…' of 'lists'/);

  t.like(await actor('get', 'lists', 'bob'), { code: 1, stderr: "error: 'lists' has no actor with the key 'bob'\n" });
  t.regex((await actor('get', 'list', 'ann')).stderr, /no sharded actors 'list'; it has 'lists'/);
  const [bare, thrown] = [await actor('send', 'lists', 'ann', 'tea'), await actor('ask', 'lists', 'ann', '"throw"')];
  t.regex(`${bare.code} ${bare.stderr}`, /^2 .*add --text for a string/);
  t.regex(`${thrown.code} ${thrown.stderr}`, /^3 .*no such sku/);

  serveOperators(system, 'lists', { echo: { run: (key: unknown) => key } });
  t.is((await command('group', 'run', 'lists', 'echo', 'ann')).stdout, '"ann"\n');
  t.regex((await command('group', 'run', 'lists', 'echo', '{ann}')).stderr, /it is not JSON/);
});

test.serial('a message needs the key and the consent of authorize, and none goes to a map', async (t) => {
  const { actor, actors, domain, system } = await opened(t);
  await multicast(actors.of('ann'), 'tea').delivered;
  t.is((await runCli('actor', 'send', 'lists', 'ann', '1', '--domain', domain, '--wait', '1')).code, 1);
  for (const verb of ['send', 'ask'])
    t.regex((await actor(verb, 'lists', 'ann', '1', '--name', 'reader')).stderr, /authorize refuses actor\.send/);
  t.is((await actor('get', 'lists', 'ann', '--name', 'reader')).stdout, '["tea"]\n');
  await sharedMap(system, 'stock', { shards: 1 }).ready();
  t.regex((await actor('send', 'tools.map.stock', 'tea', '1')).stderr, /is a map: use nact-groups map/);
});

test.serial('the list of keys goes through all pages and shards, and names a lost one', async (t) => {
  const { actor, actors, b } = await opened(t);
  const keys = keysUpTo(100).map((key) => key.padEnd(3000, '.'));
  await Promise.all(keys.map((key) => multicast(actors.of(key), 1).delivered));
  const linesOf = ({ stdout }: { stdout: string }) => stdout.split('\n').slice(0, -1).sort();
  t.deepEqual(linesOf(await actor('keys', 'lists')), keys.sort());
  const some = await actor('keys', 'lists', '--prefix', 'k9', '--limit', '9', '--json');
  t.regex(some.stdout, /^(\{"key":"k9.*\n){9}$/);
  t.regex(some.stderr, /more keys follow/);

  stop(b.system);
  const lost = () => placementOf(actors)?.shards.find(({ status }) => status === 'lost')?.shard;
  await eventually(() => lost() !== undefined, 'a lost shard');
  const [rest, kept] = [await actor('keys', 'lists'), keys.filter((key) => actors.shardOf(key) !== lost())];
  t.deepEqual(linesOf(rest), kept);
  for (const { code, stderr } of [rest, await actor('get', 'lists', keys.find((key) => !kept.includes(key)) ?? '')])
    t.regex(`${code} ${stderr}`, /^1 error: shard \d of 'lists' is lost/);
});
