/** The operator's commands with real processes and sockets. The nodes run in this process. */
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { start } from 'nact';
import {
  domain as domainOf,
  groups,
  type GroupsOptions,
  leaveDomain,
  serveOperators,
  tcp,
} from '../../../actors/index.js';
import { nats } from '../../../actors/nats.js';
import { jobs, lock, sharedMap } from '../../../actors/toolkit/index.js';
import { Spool } from '../../../actors/operations/cli/spool.js';
import { feedCli, run, runCli } from '../../harness/commands.js';
import { freePort } from '../../harness/ports.js';
import { cli, stageOf } from '../../harness/stage.js';
import { rememberingLogger } from '../../harness/systems.js';
import { freshDomain } from '../../harness/waiting.js';
import { startNats, whyNoNats } from '../../transport/nats/server.js';
import { collect } from '../../actors/toolkit/trio.js';

/** A node, and the command line with the flags that reach it. */
function nodeWith(t: ExecutionContext, options: Partial<GroupsOptions> = {}, flags: readonly string[] = []) {
  t.timeout(120_000);
  const [domain, { logger, lines }] = [freshDomain(), rememberingLogger()];
  const system = start({ name: domain }, groups({ domain, name: 'a', logger, ...options }));
  t.teardown(() => leaveDomain(system));
  const way = ['--domain', domain, ...flags];
  return { system, domain, lines, way, command: (...args: string[]) => runCli(...args, ...way) };
}

function objectsIn({ stdout }: { readonly stdout: string }): Record<string, unknown>[] {
  return stdout
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line) as Record<string, unknown>);
}

test.serial('map: reads, writes, exports and imports, and never joins the domain', async (t) => {
  const { folder } = stageOf(t);
  const { system, domain, lines, way, command } = nodeWith(t);
  const [carts, copy] = [sharedMap(system, 'carts'), sharedMap(system, 'copy ü')];
  await carts.set('\x1b[2Jann', [new Date(5), 7n], { ttl: 600_000 });
  await carts.set('large', randomBytes(1_500_000));
  const views = collect(domainOf(system).views);
  const [file, bad] = [path.join(folder, 'carts.txt'), path.join(folder, 'bad.txt')];
  writeFileSync(bad, '{"key":"good","value":1}\r\n\r\n{"key":"id","value":12345678901234567891}');
  const [domains, tools, keys, typo, unquoted, exported, refused, head] = await Promise.all([
    runCli('domains', '--json'),
    command('tools', '--json'),
    command('map', 'keys', 'carts'),
    command('map', 'set', 'cart', 'bob', '1'),
    command('map', 'set', 'carts', 'bob', 'tea'),
    command('map', 'export', 'carts', file),
    command('map', 'import', 'carts', bad),
    run('sh', ['-c', '"$@" | head -c 7', 'sh', process.execPath, cli, 'map', 'export', 'carts', ...way]),
  ]);
  t.like(
    objectsIn(domains).find((row) => row['domain'] === domain),
    { nodes: [{ name: 'a', pid: process.pid }] },
  );
  t.like(objectsIn(tools), [{ kind: 'map', name: 'carts', entries: 2 }, { name: 'copy ü' }]);
  t.is(keys.stdout, '\\x1b[2Jann\nlarge\n');
  t.deepEqual([typo.code, unquoted.code, exported.code, refused.code], [1, 2, 0, 1]);
  t.regex(typo.stderr, /holds a map 'cart'; they hold 'carts'/);
  t.regex(unquoted.stderr, /not JSON.*add --text/);
  t.regex(refused.stderr, /bad\.txt:3: the integer 12345678901234567891 would become .*; nothing was imported/);
  t.like(head, { stdout: '{"key":', stderr: '' });
  const [imported] = await Promise.all([
    feedCli(readFileSync(file, 'utf8'), 'map', 'import', 'copy ü', '-', '--json', ...way),
    feedCli('a\r\nb', 'map', 'set', 'carts', 'bob', '--text', '--name', 'eve', ...way),
    command('map', 'delete', 'carts', 'large'),
  ]);
  t.like(objectsIn(imported), [{ event: 'imported', entries: 2 }]);
  const [again, got] = await Promise.all([command('map', 'export', 'copy ü'), command('map', 'get', 'carts', 'bob')]);
  t.true(again.stdout === readFileSync(file, 'utf8'));
  t.deepEqual(copy.get('\x1b[2Jann'), [new Date(5), 7n]);
  t.deepEqual([got.stdout, [...carts.keys()]], ['"a\\r\\nb"\n', ['\x1b[2Jann', 'bob']]);
  t.regex(lines.join('\n'), /operator eve#\d+ sets the key ‹hidden› of map 'carts'/);
  t.deepEqual(new Set(views.map(({ nodes }) => nodes.length)), new Set([1]));
  await leaveDomain(system);
  t.false((await runCli('domains')).stdout.includes(domain));
});

test.serial(
  'jobs, lock and group: over TCP with group keys, only with the key and the consent of authorize',
  async (t) => {
    const { folder } = stageOf(t);
    const [listen, directory] = [`127.0.0.1:${await freePort()}`, path.join(folder, 'data')];
    const [file = '', other = ''] = ['keys', 'other'].map((name) => path.join(folder, name));
    for (const each of [file, other]) writeFileSync(each, randomBytes(32).toString('hex'), { mode: 0o600 });
    const authorize: GroupsOptions['authorize'] = ({ operation, node }) =>
      operation?.changes !== true || node.metadata['role'] === 'operator' || 'operators only';
    const { system, way, command } = nodeWith(
      t,
      { transport: tcp({ listen }), key: { file }, rekey: true, directory, authorize },
      ['--transport', 'tcp', '--seeds', listen, '--listen', '127.0.0.1:0', '--key-file', file],
    );
    const change = (...args: string[]) => command(...args, '--metadata', '{"role":"operator"}');
    let isMended = false;
    const send = (to: string) => {
      if (!isMended) throw new Error(`no \x1b${to}`);
    };
    const mails = jobs(system, 'mails', send, { durable: true });
    await t.throwsAsync(mails.add('ann', { id: 'one' }).done);
    isMended = true;
    const held = await lock(system, 'till').acquire();
    serveOperators(system, 'tools.locks', { double: { run: (n: bigint) => 2n * n } });
    const [list, json, locks, own, stranger, unjudged, unasked] = await Promise.all([
      command('jobs', 'list', 'mails'),
      command('jobs', 'list', 'mails', '--state', 'failed', '--json'),
      command('lock', 'list'),
      command('group', 'run', 'tools.locks', 'double', '{"$bigint":"4"}'),
      runCli('jobs', 'pause', 'mails', ...way, '--key-file', other, '--wait', '1'),
      command('jobs', 'pause', 'mails'),
      change('group', 'delete', 'tools.jobs.mails'),
    ]);
    t.regex(list.stdout, /1 failed\none {2}failed, 1 attempt, .*\n {2}data: "ann"\n {2}Error: no \\x1bann\n +at send /);
    t.like(objectsIn(json), [{ id: 'one', data: 'ann', error: 'Error: no \x1bann' }]);
    t.regex(locks.stdout, /lock 'till' +a /);
    t.is(own.stdout, '{"$bigint":"8"}\n');
    t.regex(stranger.stderr, /already runs on this machine with another key/);
    t.regex(unjudged.stderr, /authorize refuses jobs.pause: operators only/);
    t.regex(unasked.stderr, /not deleted: nobody has answered; in a script, add --yes/);
    t.false(await mails.isPaused());
    const [retried, released, unknown] = await Promise.all([
      change('jobs', 'retry', 'mails', '--all', '--json'),
      change('lock', 'release', 'till'),
      change('jobs', 'remove', 'mails', 'two'),
    ]);
    t.like(objectsIn(retried), [{ event: 'retried', ids: ['one'] }]);
    t.deepEqual([released.code, unknown.code, held.lost.aborted], [0, 1, true]);
    await mails.result('one');
    t.like(await change('group', 'delete', 'tools.jobs.mails', '--yes'), { code: 0, stderr: '' });
    t.deepEqual(
      readdirSync(path.join(directory, 'a')).filter((name) => name.includes('mails')),
      [],
    );
    t.like(await runCli('disk', directory), { code: 0 });
  },
);

const noNats = whyNoNats();
if (noNats) console.log(`the operator's commands are not tried over NATS: ${noNats}`);

(noNats ? test.serial.skip : test.serial)('map: a large value goes there and back over NATS', async (t) => {
  const { address } = await startNats(stageOf(t));
  const flags = ['--transport', 'nats', '--servers', address, '--insecure'];
  const { system, way, command } = nodeWith(
    t,
    { transport: nats({ servers: [address] }), insecure: true, disposable: true },
    flags,
  );
  await sharedMap(system, 'carts').ready();
  const json = `"${randomBytes(1_000_000).toString('hex')}"\n`;
  t.like(await feedCli(json, 'map', 'set', 'carts', 'large', ...way), { code: 0, stderr: '' });
  t.true((await command('map', 'get', 'carts', 'large')).stdout === json);
});

test('import: what outgrows the memory comes back from a file', async (t) => {
  const [spool, blocks] = [new Spool(5), ['tea', 'rum', 'brandy', 'gin']];
  for (const block of blocks) await spool.add(Buffer.from(block));
  const found: string[] = [];
  for await (const block of spool) found.push(Buffer.from(block).toString());
  await spool.close();
  t.deepEqual(found, blocks);
});
