/** The command line says what is wrong and exits with a fitting status. Wrong use disturbs no other process. */
import { spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { domainMulticast } from '../../../transport/addresses.js';
import { runCli } from '../../harness/commands.js';
import { startMember } from '../../harness/member-process.js';
import { cli, stageOf } from '../../harness/stage.js';
import { outwardAddress } from '../../harness/private-network.js';
import { freshDomain } from '../../harness/waiting.js';

function file(t: ExecutionContext, name: string, text: string): string {
  const stage = stageOf(t);
  const target = path.join(stage.folder, name);
  writeFileSync(target, text);
  return target;
}

test.serial('help: every command explains itself with status 0', async (t) => {
  for (const command of [[], ['demo'], ['member'], ['force'], ['check']]) {
    const { code, stdout } = await runCli(...command, '--help');
    t.is(code, 0);
    t.regex(stdout, /Usage: nact-groups/);
  }
  const { stdout } = await runCli('member', '--help');
  t.regex(stdout, /send N \[--size B\]/);
  t.regex(stdout.replace(/\s+/g, ' '), /more than 16 MiB of deliveries.*if all members are slow, one of them stays/);
});

test.serial('bench: a benchmark gets its arguments unchanged, and sets the exit status', async (t) => {
  const commands = await runCli('bench', '--help');
  t.is(commands.code, 0);
  t.regex(commands.stdout, /^ {2}rates /m);
  const options = await runCli('bench', 'rates', '--help');
  t.is(options.code, 0);
  t.regex(options.stdout, /--sizes 100,1k,10k/);
  const dance = await runCli('bench', 'dance', '--quick');
  t.is(dance.code, 2);
  t.regex(dance.stderr, /unknown benchmark 'dance': give any of rates/);
  const rounds = await runCli('bench', '--quick', '--rounds', '0');
  t.is(rounds.code, 2);
  t.regex(rounds.stderr, /--rounds 0: give a whole number from 1 to 100/);
});

test.serial('a command refuses unknown words and options with status 2 and the reason', async (t) => {
  const cases: [string[], RegExp][] = [
    [['dance'], /unknown command 'dance'/],
    [['member', '--domain', 'd', '--group', 'g', '--colour'], /unknown option '--colour'/],
    [['member', '--group', 'g'], /--domain/],
    [['member', '--domain', 'd', '--group', 'g', '--transport', 'pigeon'], /pigeon.*Allowed choices are local/],
    [['member', '--domain', 'd', '--group', 'g', '--multicast', 'nowhere'], /ADDR:PORT/],
    [['member', '--domain', 'd', '--group', 'g', '--voters', '0'], /--voters.*whole number from 1 to 255/],
    [['member', '--domain', 'd', '--group', 'g', '--weight', 'heavy'], /--weight.*whole number/],
    [['demo', '--nodes', '2'], /whole number from 3/],
    [['check'], /missing required argument/],
    [['member', '--domian', 'd', '--group', 'g'], /unknown option '--domian'\n.*--domain/],
    [['member', '--domain', 'd'], /'--group <NAME>' is missing/],
    [['member', '--domain', 'd', '--group', 'g', 'now'], /unexpected argument 'now'/],
    [['keys', 'list'], /'--key-file <FILE>' is missing/],
  ];
  for (const [args, message] of cases) {
    const { code, stderr } = await runCli(...args);
    t.is(code, 2, args.join(' '));
    t.regex(stderr, message);
  }
});

test.serial('a command ends with status 1 and names a value that the node refuses', async (t) => {
  const member = ['member', '--domain', 'd', '--group'];
  const cases: [string[], RegExp][] = [
    [[...member, ''], /needs a name/],
    [[...member, 'Liste/日本語'], /Liste\/日本語/],
    [[...member, 'g', '--heartbeat', '300', '--timeout', '500'], /timeout \(500 ms\) must be .* \(300 ms\)/],
    [
      [...member, 'g', '--trace', '/nowhere/a.jsonl'],
      /cannot open '\/nowhere\/a\.jsonl': there is no folder \/nowhere/,
    ],
    [['check', 'nowhere.jsonl'], /cannot open 'nowhere\.jsonl': there is no such file in \//],
    [['demo', '--input', '.'], /'\.' is a folder/],
  ];
  for (const [args, message] of cases) {
    const { code, stderr } = await runCli(...args);
    t.is(code, 1, args.join(' '));
    t.regex(stderr, message);
  }
});

test.serial('a member refuses an unknown interface and an address that is not multicast', async (t) => {
  for (const [flags, message] of [
    [['--interface', '192.0.2.1'], /192\.0\.2\.1/],
    [['--multicast', '10.0.0.1:5000'], /10\.0\.0\.1/],
  ] as const) {
    const { code, stderr } = await runCli('member', '--domain', freshDomain(), '--group', 'g', ...flags);
    t.is(code, 1);
    t.regex(stderr, message);
  }
});

const outward = outwardAddress('an interface but loopback');

(outward ? test.serial : test.serial.skip)(
  'a member needs --insecure for an interface other than loopback',
  async (t) => {
    const flags = ['--interface', outward ?? ''];
    const { code, stderr } = await runCli('member', '--domain', freshDomain(), '--group', 'g', ...flags);
    t.is(code, 1);
    t.regex(stderr, /--insecure/);
    const stage = stageOf(t);
    const trusting = startMember(stage, 'a', freshDomain(), [...flags, '--insecure']);
    await trusting.view(['a']);
    trusting.command('exit');
    t.is(await trusting.exited, 0);
  },
);

test.serial('demo: the error for input that is not JSON lines names the line', async (t) => {
  const input = file(t, 'events.jsonl', '{"origin":"SFO","delay":1}\n{"origin":\n');
  const { code, stderr } = await runCli('demo', '--input', input);
  t.is(code, 1);
  t.regex(stderr, /events\.jsonl:2: not JSON/);
  t.is((await runCli('demo', '--input', '/nowhere.jsonl')).code, 1);
});

test.serial('check: the command reports violations, incomplete traces, bad files and missing files', async (t) => {
  const view = (p: string, m: string[]) =>
    JSON.stringify({
      t: 1,
      p,
      e: 'view',
      g: 'g',
      v: '5',
      k: 5,
      m,
      primary: true,
      prev: null,
      joined: [],
      left: [],
      dom: 'x#1',
    });
  const start = (p: string) => JSON.stringify({ t: 0, p, e: 'start', domain: 'd', protocol: 1 });
  const bad = file(
    t,
    'bad.jsonl',
    [start('a#1'), view('a#1', ['a#1', 'b#1']), start('b#1'), view('b#1', ['b#1']), ''].join('\n'),
  );
  const violated = await runCli('check', bad);
  t.is(violated.code, 1);
  t.regex(violated.stdout, /VIEW-AGREE/);
  const lone = file(t, 'lone.jsonl', [start('a#1'), view('a#1', ['a#1']), ''].join('\n'));
  t.is((await runCli('check', lone)).code, 0);
  const beyond = await runCli('check', '--expect', 'SELF-INCL,LIVE-DEL', lone);
  t.is(beyond.code, 1);
  t.regex(beyond.stdout, /^LIVE-DEL: was to be put to the test and never was$/m);
  t.notRegex(beyond.stdout, /SELF-INCL: was/);
  const unknown = await runCli('check', '--expect', 'VSYNC,VSINK', lone);
  t.is(unknown.code, 2);
  t.regex(unknown.stderr, /'VSINK' is not a property; known are .*VSYNC/);
  const none = await runCli('check', file(t, 'none.jsonl', 'hello\nworld\n'));
  t.is(none.code, 1);
  t.regex(none.stderr, /none\.jsonl:1/);
  t.is((await runCli('check', '/nowhere.jsonl')).code, 1);
  const empty = await runCli('check', file(t, 'empty.jsonl', ''));
  t.is(empty.code, 1);
  t.regex(empty.stderr, /^error: nothing to check: \S*empty\.jsonl has no records$/m);
});

test.serial('a member survives bad commands, messages that are too large and garbage datagrams', async (t) => {
  const stage = stageOf(t);
  const domain = freshDomain();
  const overUdp = ['--transport', 'udp', '--insecure'];
  const a = startMember(stage, 'a', domain, overUdp);
  const b = startMember(stage, 'b', domain, overUdp);
  await Promise.all([a.view(['a', 'b']), b.view(['a', 'b'])]);
  for (const line of ['frobnicate', 'send', 'send 5 --order sideways', 'send 5 --batch 2', 'slow fast', 'set x']) {
    t.false((await a.run(line))['ok'], line);
  }
  // one at a time would take hours
  t.like(await a.run('send 5 --rate 0.001 --batch 5'), { ok: true, stable: 5 });
  const large = await a.run(`send 1 --size ${17 * 1024 * 1024}`);
  t.false(large['ok']);
  t.regex(large['error'] as string, /limit/);

  const socket = createSocket('udp4');
  t.teardown(() => socket.close());
  await new Promise<void>((resolve) => socket.bind(0, '127.0.0.1', resolve));
  socket.setMulticastInterface('127.0.0.1');
  const { address, port } = domainMulticast(domain);
  for (let length = 0; length < 200; length++) {
    const garbage = Uint8Array.from({ length }, (_, i) => (i * 37 + length) % 256);
    await new Promise((resolve) => socket.send(garbage, port, address, resolve));
  }
  const sent = await a.run('send 500 --size 300 --order total --uniform');
  t.like(sent, { ok: true, sent: 500, stable: 500, failed: 0 });
  t.true((await b.run('set color green'))['ok']);
  t.is((await a.run('get color'))['value'], 'green');
  const [da, db] = await Promise.all([a.run('digest'), b.run('digest')]);
  t.is(da['digest'], db['digest']);
  t.is(da['position'], 501);
  a.command('say hello there');
  t.like(await b.event((line) => line.event === 'say', 'say'), { from: 'a', text: 'hello there' });
  const asked = await a.run('ask all who is there');
  t.like(asked, { ok: true, missing: [] });
  t.deepEqual(
    (asked['replies'] as { member: string; value: string }[]).map(({ member, value }) => [member, value]).sort(),
    [
      ['a', 'a: who is there'],
      ['b', 'b: who is there'],
    ],
  );
  t.is(((await b.run('ask one x'))['replies'] as unknown[]).length, 1);
  t.false((await b.run('ask nobody x'))['ok']);
  const stat = await a.run('stat');
  for (const counter of ['unstable', 'unstableBytes', 'queued', 'reorder', 'reassembly', 'mailbox', 'rss', 'lagMs']) {
    t.is(typeof stat[counter], 'number', counter);
  }
  t.deepEqual(Object.keys(stat['own'] as object).sort(), ['mailbox', 'queued', 'unstable']);
  t.true((stat['droppedMalformed'] as number) + (stat['droppedForeign'] as number) > 0, 'garbage is counted');

  const mark = a.events.length;
  await b.run('leave');
  const alone = await a.view(['a'], mark);
  t.is(alone['cause'], 'left: b');
  await b.run('join');
  await a.event(
    (line) => line['cause'] === 'joined: b' && Number(line['id']) > Number(alone['id']),
    'view with b again',
  );
  t.is((await b.run('get color'))['value'], 'green');
  const joined = await b.run('digest');
  t.is(joined['digest'], (await a.run('digest'))['digest']);
  t.is(joined['position'], 504, 'a joiner knows where in the order its state is');
  a.command('exit');
  t.is(await a.exited, 0);
  b.child.kill('SIGTERM');
  t.is(await b.exited, 0);
});

test.serial('a member refuses transport flags that do not fit together or make no sense', async (t) => {
  const member = (...flags: string[]) => runCli('member', '--domain', 'd', '--group', 'g', ...flags);
  for (const [flags, status, words] of [
    [['--seeds', '127.0.0.1:7000'], 2, /--seeds works only with --transport tcp/],
    [['--transport', 'tcp', '--interface', '127.0.0.1'], 2, /--interface works only with --transport udp/],
    [['--transport', 'udp'], 1, /open to all users of this machine.*--insecure/],
    [['--transport', 'sctp'], 2, /udp, tcp/],
    [['--transport', 'tcp', '--listen', '7000'], 1, /'7000' is not an address: write host:port/],
    [['--transport', 'tcp', '--seeds', '127.0.0.1:1,10.0.0.1'], 1, /'10\.0\.0\.1' is not an address/],
    [['--transport', 'tcp', '--listen', '0.0.0.0:0', '--advertise', '10.0.0.1'], 1, /--insecure/],
  ] as const) {
    const { code, stderr } = await member(...flags);
    t.is(code, status, flags.join(' '));
    t.regex(stderr, words);
  }
});

test.serial('with --voters 3, two members go on, and one does not', async (t) => {
  const stage = stageOf(t);
  const domain = freshDomain();
  const voter = (name: string) => startMember(stage, name, domain, ['--voters', '3']);
  const a = voter('a');
  await a.event(({ event }) => event === 'ready', 'its domain');
  const [b, c] = [voter('b'), voter('c')];
  await a.view(['a', 'b', 'c']);
  const before = a.events.length;
  c.child.kill('SIGKILL');
  await a.view(['a', 'b'], before);
  t.true((await a.run('set color blue'))['ok']);
  // without the flag, the older of two goes on
  b.child.kill('SIGKILL');
  await a.event(({ event, status }) => event === 'status' && status === 'wedged', 'word that it is wedged');
  t.false((await a.run('set color green'))['ok']);
});

test.serial('a member leaves quietly when told to end, even if it is not in yet, cut off or slow', async (t) => {
  const stage = stageOf(t);
  t.timeout(90_000);
  const early = startMember(stage, 'early', freshDomain(), ['--voters', '2']);
  // until it can take signals
  await early.run('slow 0');
  early.child.kill('SIGTERM');
  t.is(await early.exited, 0);
  t.deepEqual(
    early.log.filter((line) => line.includes('error')),
    [],
  );

  const domain = freshDomain();
  const a = startMember(stage, 'a', domain, ['--quorum', 'majority']);
  await a.view(['a']);
  const b = startMember(stage, 'b', domain, ['--quorum', 'majority']);
  await Promise.all([a.view(['a', 'b']), b.view(['a', 'b'])]);
  a.child.kill('SIGKILL');
  await b.event(({ event, status }) => event === 'status' && status === 'wedged', 'word that it is wedged');
  b.child.kill('SIGTERM');
  const slow = startMember(stage, 'slow', freshDomain());
  await slow.view(['slow']);
  await slow.run('slow 100');
  slow.command('send 260');
  await new Promise((resolve) => setTimeout(resolve, 500));
  slow.child.kill('SIGTERM');
  t.deepEqual(await Promise.all([b.exited, slow.exited]), [0, 0]);
  t.regex(slow.log.join('\n'), /leaves 'g' with \d+ messages not applied/);
  t.notRegex([...b.log, ...slow.log].join('\n'), /error: /);
});

test.serial('a second process with the same name says so and exits', async (t) => {
  const stage = stageOf(t);
  const domain = freshDomain();
  const one = startMember(stage, 'twin', domain);
  await one.view(['twin']);
  const two = startMember(stage, 'twin', domain);
  t.is(await two.exited, 1);
  t.regex(two.log.join('\n'), /twin/);
  t.true((await one.run('set still here'))['ok']);
});

test.serial('a command ends silently when its output is closed, and a member leaves first', async (t) => {
  const stage = stageOf(t);
  const domain = freshDomain();
  const a = startMember(stage, 'a', domain);
  const b = startMember(stage, 'b', domain);
  await Promise.all([a.view(['a', 'b']), b.view(['a', 'b'])]);
  const others = [
    ['watch', '--domain', domain, '--json'],
    ['demo', '--nodes', '3', '--json'],
  ].map(async (args) => {
    const child = spawn(process.execPath, [cli, ...args], { stdio: ['ignore', 'pipe', 'pipe'] });
    t.teardown(() => child.kill('SIGKILL'));
    child.stdout.destroy();
    const [errors] = await Promise.all([text(child.stderr), once(child, 'exit')]);
    return { command: args[0], errors, code: child.exitCode };
  });
  t.deepEqual(await Promise.all(others), [
    { command: 'watch', errors: '', code: 0 },
    { command: 'demo', errors: '', code: 1 },
  ]);
  const mark = a.events.length;
  b.child.stdout?.destroy();
  b.command('set color green');
  t.is((await a.view(['a'], mark))['cause'], 'left: b');
  t.is(await b.exited, 0);
  t.deepEqual(b.log, []);
});
