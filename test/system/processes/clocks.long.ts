/**
 * Members whose clocks were never set, or are wrong by years, form one domain, even if a clock is set while they run.
 */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import test, { type ExecutionContext } from 'ava';
import { type MemberProcess, startMember } from '../../harness/member-process.js';
import { cli, stageOf } from '../../harness/stage.js';
import { freshDomain } from '../../harness/waiting.js';

/** The command line in a process whose clock shows this time when it starts, and the right one from SIGUSR2 on. */
function commandAt(t: ExecutionContext, time: number): string {
  const stage = stageOf(t);
  const program = path.join(stage.folder, 'cli.mjs');
  const lines = [
    'const right = Date.now;',
    `let shift = ${time} - right();`,
    'Date.now = () => right() + shift;',
    "process.on('SIGUSR2', () => (shift = 0));",
    `await import(${JSON.stringify(pathToFileURL(cli).href)});`,
  ];
  writeFileSync(program, lines.join('\n'));
  return program;
}

function incarnationOf(member: MemberProcess): number {
  const ready = member.events.find(({ event }) => event === 'ready');
  return Number(String(ready?.['node']).split('#')[1]);
}

test.serial('members whose clocks begin in 1970 form one domain, and go on when the clocks are set', async (t) => {
  const stage = stageOf(t);
  t.timeout(90_000);
  const domain = freshDomain();
  const names = ['a', 'b', 'c'];
  const program = commandAt(t, 0);
  const members = names.map((name) => startMember(stage, name, domain, [], { program }));
  await Promise.all(members.map((member) => member.view(names)));
  t.is(new Set(members.map(incarnationOf)).size, 3);
  const [a, b, c] = members as [MemberProcess, MemberProcess, MemberProcess];
  await a.run('set before 1');

  // one after the other, as time servers answer
  a.child.kill('SIGUSR2');
  await b.run('set between 2');
  b.child.kill('SIGUSR2');
  c.child.kill('SIGUSR2');
  await c.run('set after 3');
  for (const member of members) {
    t.is((await member.run('get before'))['value'], '1');
    t.false(member.events.some(({ event, status }) => event === 'status' && status === 'wedged'));
  }
});

test.serial('a domain lets a member in again after its clock was set back by years', async (t) => {
  const stage = stageOf(t);
  t.timeout(90_000);
  const domain = freshDomain();
  const year = 365 * 86_400_000;
  const a = startMember(stage, 'a', domain);
  const ahead = startMember(stage, 'b', domain, [], { program: commandAt(t, Date.now() + 80 * year) });
  await Promise.all([a.view(['a', 'b']), ahead.view(['a', 'b'])]);
  await ahead.run('set k v');
  const from = a.events.length;
  ahead.child.kill('SIGKILL');
  await ahead.exited;
  const behind = startMember(stage, 'b', domain, [], { program: commandAt(t, Date.now() - 30 * year) });
  await Promise.all([a.view(['a'], from), behind.view(['a', 'b'])]);
  await a.view(['a', 'b'], from);
  t.is((await behind.run('get k'))['value'], 'v');
  t.not(incarnationOf(behind), incarnationOf(ahead));
});
