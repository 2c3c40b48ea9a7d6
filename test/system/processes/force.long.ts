/** `nact-groups force` with real processes and sockets. */
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import test from 'ava';
import { start } from 'nact';
import { type AuthorizeRequest, groups, leaveDomain, ready } from '../../../actors/index.js';
import { feedCli, runCli } from '../../harness/commands.js';
import { type MemberProcess, isActive, startMember } from '../../harness/member-process.js';
import { freePort } from '../../harness/ports.js';
import { stageOf, type Stage } from '../../harness/stage.js';
import { rememberingLogger } from '../../harness/systems.js';
import { freshDomain } from '../../harness/waiting.js';

function keyFlags(stage: Stage, name: string): string[] {
  const file = path.join(stage.folder, name);
  writeFileSync(file, randomBytes(32).toString('hex'), { mode: 0o600 });
  return ['--key-file', file];
}

/** Starts a and b, has b write, and kills a. That leaves b without a quorum. */
async function leaveAlone(member: (name: string) => MemberProcess): Promise<MemberProcess> {
  const a = member('a');
  await a.view(['a']);
  const b = member('b');
  await b.event(isActive, 'state');
  await b.run('set tea 5');
  a.child.kill('SIGKILL');
  await b.event(({ status }) => status === 'wedged', 'wedge');
  return b;
}

test('force: shows what is given up, and acts only with the key and a confirmation', async (t) => {
  t.timeout(90_000);
  const [stage, domain] = [stageOf(t), freshDomain()];
  const listen: Record<string, string> = { a: `127.0.0.1:${await freePort()}`, b: `127.0.0.1:${await freePort()}` };
  const way = ['--transport', 'tcp', '--insecure', '--seeds', Object.values(listen).join()];
  const key = keyFlags(stage, 'keys');
  const b = await leaveAlone((name) =>
    startMember(stage, name, domain, [
      ...way,
      ...key,
      '--listen',
      listen[name] ?? '',
      '--quorum',
      'majority',
      '--rekey',
    ]),
  );
  const command = ['force', '--domain', domain, '--listen', '127.0.0.1:0', ...way];
  const [dry, unasked, stranger] = await Promise.all([
    runCli(...command, ...key, '--dry-run', '--json'),
    runCli(...command, ...key),
    runCli(...command, ...keyFlags(stage, 'other'), '--yes', '--wait', '2'),
  ]);
  t.deepEqual([dry.code, unasked.code, stranger.code], [0, 1, 1]);
  t.like(JSON.parse(dry.stdout), { event: 'plan', place: 'wedged', nodes: ['b'] });
  t.regex(unasked.stdout, /These nodes go on: b\nYou give up:\n {2}- the nodes a#\d+, and every write/);
  t.regex(unasked.stderr, /not forced on: nobody has answered; in a script, add --yes/);
  t.regex(stranger.stderr, /no node answers: .* key/);
  t.is(b.events.findLast(({ event }) => event === 'status')?.['status'], 'wedged');

  const from = b.events.length;
  const forced = await feedCli(`${domain}\n`, ...command, ...key, 'b');
  t.is(forced.code, 0, forced.stderr);
  t.regex(forced.stdout, /goes on with b\.\n$/);
  await b.event(isActive, 'new life', from);
  t.like(await b.run('set rum 1'), { ok: true });
  t.like(await b.run('get tea'), { value: '5' });
  t.regex(b.log.join('\n'), /an operator orders from outside/);
});

test('force: asks authorize with its metadata, and leaves a domain with a quorum alone', async (t) => {
  t.timeout(90_000);
  const domain = freshDomain();
  const authorize = (request: AuthorizeRequest) =>
    request.kind !== 'join' || !request.force || request.node.metadata['role'] === 'operator' || 'operators only';
  const system = start(groups({ domain, name: 'a', authorize, logger: rememberingLogger().logger }));
  t.teardown(() => leaveDomain(system));
  await ready(system);
  const command = ['force', '--domain', domain, '--yes'];
  const [refused, allowed, wrong] = await Promise.all([
    runCli(...command),
    runCli(...command, '--metadata', '{"role":"operator"}'),
    runCli(...command, '--metadata', 'role=operator'),
  ]);
  t.deepEqual([refused.code, allowed.code, wrong.code], [1, 1, 2]);
  t.regex(refused.stderr, /authorize refuses this command: operators only/);
  t.regex(allowed.stderr, /has a quorum at a#\d+, and goes on by itself/);
  t.regex(wrong.stderr, /Must be a JSON object of strings/);
});
