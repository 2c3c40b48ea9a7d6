/** Tests of the command line over NATS. */
import { cpSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import test from 'ava';
import { run, runCli } from '../../harness/commands.js';
import { startEventProcess } from '../../harness/event-process.js';
import { isActive, startMember } from '../../harness/member-process.js';
import { cli, root, stageOf } from '../../harness/stage.js';
import { freeAddress, natsFlags, startNats } from './server.js';

test.serial('members with group keys share a state, watch sees them, and a wrong password ends a member', async (t) => {
  const stage = stageOf(t);
  const server = await startNats(stage, 'max_payload: 1024\nauthorization { user: u, password: hush }');
  const [domain, flags] = ['my shop.*', natsFlags(stage, server)];
  const as = (password: string) => ({ prefix: ['env', 'NATS_USER=u', `NATS_PASSWORD=${password}`] });
  const a = startMember(stage, 'a', domain, [...flags, '--rekey'], as('hush'));
  await a.event(isActive, 'start');
  await a.run('set tea green');
  const b = startMember(stage, 'bea', domain, [...flags, '--rekey'], as('hush'));
  await b.event(isActive, 'state');
  t.like(await b.run('get tea'), { value: 'green' });
  const args = [
    cli,
    'watch',
    '--domain',
    domain,
    '--json',
    ...natsFlags(stage, { address: `u:hush@${server.address}` }),
  ];
  const watch = startEventProcess(stage, 'watch', process.execPath, args);
  await watch.event((event) => JSON.stringify(event).includes('"bea'), 'word of bea');
  watch.child.kill('SIGTERM');
  t.is(await watch.exited, 0);
  const c = startMember(stage, 'c', domain, flags, as('hush?'));
  t.is(await c.exited, 1);
  t.regex(c.log.join(), /refuses the credentials/);
  t.notRegex(JSON.stringify([a, b, c, watch].map(({ log, events }) => [log, events])), /hush/);
});

test.serial('the demo runs over NATS', async (t) => {
  const { address } = await startNats(stageOf(t));
  const input = path.join(stageOf(t).folder, 'events');
  writeFileSync(input, '1\n2\n3\n');
  const flags = ['--nodes', '3', '--events', '60', '--input', input, '--transport', 'nats', '--servers', address];
  const { code, stdout } = await runCli('demo', ...flags);
  t.is(code, 0, stdout);
  t.regex(stdout, /over NATS[^]*all boards are equal/);
});

test.serial('the flags of NATS need each other', async (t) => {
  t.regex((await runCli('demo', '--transport', 'nats')).stderr, /needs --servers/);
  t.regex((await runCli('watch', '--subject', 'a')).stderr, /--subject works only with --transport nats/);
});

/** What a program prints that cannot open the transport of this folder. The program must end by itself. */
async function failureIn(cwd: string, servers: string): Promise<string> {
  const program = `import('./dist/transport/nats/nats.js')
    .then(({ nats }) => nats({ servers: '${servers}' })('d', {}, undefined, true)).catch((error) => console.log(String(error)))`;
  return (await run(process.execPath, ['-e', program], { cwd, millisMax: 60_000 })).stdout;
}

test('without the client, the error says what to install', async (t) => {
  const { folder } = stageOf(t);
  const filter = (file: string) => !/\.(map|ts)$/.test(file);
  for (const part of ['package.json', 'dist/lib', 'dist/transport']) {
    cpSync(path.join(root, part), path.join(folder, part), { recursive: true, filter });
  }
  t.regex(await failureIn(folder, await freeAddress()), /TransportError: .*npm install @nats-io\/transport-node/);
});

test('a server that never answers is named, and keeps no process alive', async (t) => {
  const server = await startNats(stageOf(t));
  server.signal('SIGSTOP');
  t.regex(await failureIn(root, server.address), /no answer within 3000 ms/);
});
