/** `nact-groups shards` and `watch`, with holders in real processes. */
import { readdirSync, rmSync } from 'node:fs';
import path from 'node:path';
import test from 'ava';
import { fileURLToPath } from 'node:url';
import { start } from 'nact';
import { groups, leaveDomain, multicast, read, ready, ShardLost } from '../../../actors/index.js';
import { keysUpTo, lists, placementOf } from '../../actors/sharding/kit.js';
import { feedCli, runCli } from '../../harness/commands.js';
import { startEventProcess } from '../../harness/event-process.js';
import { cli, stageOf } from '../../harness/stage.js';
import { rememberingLogger } from '../../harness/systems.js';
import { eventually, freshDomain } from '../../harness/waiting.js';

const program = fileURLToPath(new URL('./shard-node.js', import.meta.url));

for (const durable of [false, true]) {
  test.serial(`an operator finds a lost shard and gives it up, ${durable ? 'on disk' : 'in memory'}`, async (t) => {
    t.timeout(300_000);
    const [stage, domain, { logger, lines }] = [stageOf(t), freshDomain(), rememberingLogger()];
    const directory = durable ? [path.join(stage.folder, 'data')] : [];
    const system = start({ name: domain }, groups({ domain, name: 'a', logger, directory: directory[0] }));
    t.teardown(() => leaveDomain(system));
    const command = (...args: string[]) => runCli(...args, '--domain', domain);
    await ready(system);
    t.is((await command('shards', 'list')).stdout, `Domain '${domain}' has no sharded actors.\n`);
    const actors = lists(system, { shards: 4, replicas: 1, durable });
    const startNode = (name: string) =>
      startEventProcess(stage, name, process.execPath, [program, domain, name, ...directory]);
    const [, c] = [startNode('b'), startNode('c')];
    const settled = () =>
      eventually(
        () => placementOf(actors)?.isSettled === true && placementOf(actors)?.nodes.length === 3,
        'three hosts',
      );
    await settled();
    const { shard = 0 } = placementOf(actors)?.shards.find(({ holders }) => holders[0] === 'c') ?? {};
    const ref = actors.of(keysUpTo(99).find((key) => actors.shardOf(key) === shard) ?? '');
    await multicast(ref, 'tea').delivered;
    const giveUp = ['shards', 'give-up', 'lists', String(shard), '--domain', domain];
    t.like(await runCli(...giveUp, '--yes'), {
      code: 1,
      stderr: `error: shard ${shard} of 'lists' is not lost: it is on c\n`,
    });

    // a stopped process keeps its folder locked, so nobody takes the logs over before they are gone
    c.child.kill('SIGSTOP');
    for (const folder of directory) rmSync(path.join(folder, 'c'), { recursive: true });
    c.child.kill('SIGKILL');
    await c.exited;
    const { message } = await t.throwsAsync(async () => multicast(ref, 'lost').delivered, { instanceOf: ShardLost });
    t.is(message.endsWith(giveUp.slice(0, 4).join(' ')), !durable, 'a disk may return');
    const watch = startEventProcess(stage, 'watch', process.execPath, [
      cli,
      'watch',
      '--domain',
      domain,
      '--json',
      '--shard',
      `lists+${shard}of4`,
    ]);
    t.regex(JSON.stringify(await watch.event(({ event }) => event === 'summary', 'a summary')), /"lost","last on c"/);
    t.deepEqual(
      watch.events.flatMap(({ event, group }) => (event === 'view' ? [group] : [])),
      ['lists', `lists+${shard}of4`],
    );
    t.regex(
      (await command('shards', 'list')).stdout,
      /^name +shards +replicas +hosts +ok +moving +short +starting +lost\nlists +4 +1 +2 +3 +0 +0 +0 +1\n$/,
    );
    t.regex((await command('shards', 'list', 'lists')).stdout, new RegExp(`\n${shard} +lost +last on c`));
    const rows = (await command('shards', 'list', 'lists', '--json')).stdout.split('\n');
    t.like(JSON.parse(rows[shard] ?? ''), { shard, status: 'lost', holders: [], last: ['c'] });
    t.regex((await command('group', 'list')).stdout, /^group .*\nlists .*\nlists\+\* .*\n$/);
    t.regex((await command('shards', 'list', 'list')).stderr, /no sharded actors 'list'; it has 'lists'/);
    t.regex((await command('shards', 'give-up', 'lists', '4')).stderr, /there is no shard 4 of 'lists'/);
    t.is((await command('shards', 'give-up', 'lists', 'x')).code, 2);
    t.regex((await command('group', 'run', 'lists', 'shards.give-up')).stderr, /which asks first/);
    t.regex((await feedCli('', ...giveUp)).stderr, /not given up: nobody has answered; in a script, add --yes/);
    t.regex((await feedCli('yes\n', ...giveUp)).stderr, /not given up: 'yes' is not its name/);
    t.is(placementOf(actors)?.shards[shard]?.status, 'lost');

    const all = giveUp.with(3, 'all');
    const given = await feedCli('lists\n', ...(durable ? all : giveUp));
    t.like(given, { code: 0, stdout: `Gave up shard ${shard} of 'lists'. It works again.\n` }, given.stderr);
    t.regex((await runCli(...all, '--yes')).stderr, /no shard of 'lists' is lost/);
    await multicast(ref, 'anew').delivered;
    t.regex(lines.join('\n'), /gives up shard \d of 'lists'/);
    startNode('c');
    await settled();
    t.deepEqual(await read(ref, (got) => [...got], { linearizable: true }), ['anew']);

    t.like(await command('group', 'delete', 'lists', '--yes'), { code: 0, stderr: '' });
    t.is((await command('group', 'list')).stdout, `Domain '${domain}' has no groups.\n`);
    t.deepEqual(
      readdirSync(stage.folder, { recursive: true }).filter((file) => /lists.*\.log$/.test(String(file))),
      [],
    );
  });
}
