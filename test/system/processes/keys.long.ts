/**
 * Processes under keys. Only processes with the key are in the domain, and operators can change the key under load
 * without a loss.
 */
import { randomBytes } from 'node:crypto';
import { statSync } from 'node:fs';
import path from 'node:path';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { freePort } from '../../harness/ports.js';
import { feedCli, runCli } from '../../harness/commands.js';
import { type MemberProcess, startMember } from '../../harness/member-process.js';
import { stageOf } from '../../harness/stage.js';
import { freshDomain } from '../../harness/waiting.js';

/** Runs `keys`; its output. */
async function keys(t: ExecutionContext, input: string, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await feedCli(input, 'keys', ...args);
  t.is(code, 0, stderr);
  return stdout.trim();
}

/** Waits until a member has these keys. */
async function has(member: MemberProcess, ids: readonly string[]): Promise<void> {
  for (;;) {
    const { keys: found } = await member.run('stat');
    if ((found as string[]).join() === ids.join()) return;
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}

for (const transport of ['local', 'udp', 'tcp'] as const) {
  test.serial(
    `operators change the key of a domain over ${transport} under load without a view change or a loss`,
    async (t) => {
      const stage = stageOf(t);
      const domain = freshDomain();
      const names = ['a', 'b', 'c'];
      const file = path.join(stage.folder, 'keys');
      const [first, second] = [randomBytes(32).toString('hex'), randomBytes(32).toString('hex')];
      const old = await keys(t, `${first}\n`, 'install', '--key-file', file);
      t.is(statSync(file).mode & 0o777, 0o600);

      const port = await freePort();
      const members: MemberProcess[] = [];
      for (const [i, name] of names.entries()) {
        const flags = ['--key-file', file, '--trace', path.join(stage.folder, `${name}.jsonl`)];
        flags.push('--transport', transport);
        if (transport === 'tcp') {
          flags.push('--listen', `127.0.0.1:${i === 0 ? port : 0}`, '--seeds', `127.0.0.1:${port}`);
        }
        const member = startMember(stage, name, domain, flags);
        members.push(member);
        await member.view(names.slice(0, i + 1));
      }
      await Promise.all(members.map((member) => member.view(names)));
      const marks = members.map(({ events }) => events.length);
      for (const member of members) member.command('send 1000000 --size 200 --order total --rate 100');

      // each node looks at the file when it is its time
      const young = await keys(t, second, 'install', '--key-file', file);
      await Promise.all(members.map((member) => has(member, [old, young])));
      await keys(t, '', 'use', young, '--key-file', file);
      await Promise.all(members.map((member) => has(member, [young, old])));
      // each is heard under the new one before the old one goes
      for (const member of members) await member.run('say hello');
      await keys(t, '', 'remove', old, '--key-file', file);
      await Promise.all(members.map((member) => has(member, [young])));
      for (const member of members) await member.run('say still here');

      const sent = await Promise.all(
        members.map((member) => {
          const done = member.event(({ event, command }) => event === 'done' && command === 'send', 'done send');
          member.command('stop');
          return done;
        }),
      );
      for (const done of sent) {
        t.true((done['sent'] as number) > 100);
        t.deepEqual([done['stable'], done['failed']], [done['sent'], 0]);
      }
      for (const [i, { events }] of members.entries()) {
        const changes = events
          .slice(marks[i])
          .filter(({ event, status }) => event === 'view' || (status ?? 'active') !== 'active');
        t.deepEqual(changes, []);
      }
      const digests = await Promise.all(members.map(async (member) => (await member.run('digest'))['digest']));
      t.is(new Set(digests).size, 1);

      for (const member of members) member.command('exit');
      await Promise.all(members.map(({ exited }) => exited));
      const traces = names.map((name) => path.join(stage.folder, `${name}.jsonl`));
      const { code, stdout } = await runCli('check', ...traces);
      t.is(code, 0, stdout);
    },
  );
}

test.serial('the keys command explains what is wrong with a key file or a request', async (t) => {
  const file = path.join(stageOf(t).folder, 'keys');
  const key = await keys(t, '', 'generate');
  const id = await keys(t, key, 'install', '--key-file', file);
  t.is(await keys(t, key, 'install', '--key-file', file), id);
  t.is(await keys(t, '', 'list', '--key-file', file), `${id} used`);
  t.is(await keys(t, '', 'list', '--key-file', file, '--json'), JSON.stringify({ id, used: true }));
  for (const [input, args, words] of [
    ['', ['use', 'deadbeef', '--key-file', file], /no key deadbeef is installed; there are [0-9a-f]{8}/],
    ['', ['remove', id, '--key-file', file], /is in use: use another key first/],
    ['', ['install', '--key-file', file], /one key on standard input/],
    ['secret', ['install', '--key-file', file], /a string of 6 characters is not a key/],
    ['', ['list', '--key-file', `${file}.none`], /cannot be read/],
  ] as const) {
    const { code, stderr } = await feedCli(input, 'keys', ...args);
    t.is(code, 1);
    t.regex(stderr, words);
    t.notRegex(stderr, /secret/);
  }
  t.is((await feedCli('', 'keys', 'list')).code, 2);
});
