/** `nact-groups member --directory`. */
import { rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import test from 'ava';
import { isActive, startMember } from '../../../harness/member-process.js';
import { stageOf } from '../../../harness/stage.js';
import { freshDomain } from '../../../harness/waiting.js';

test.serial('a restarted member names the node that it waits for, and force brings its state back', async (t) => {
  const stage = stageOf(t);
  const domain = freshDomain();
  const start = (name: string) => startMember(stage, name, domain, ['--directory', path.join(stage.folder, 'data')]);
  const a = start('a');
  await a.view(['a']);
  const b = start('b');
  await b.view(['a', 'b']);
  for (const line of ['send 100', 'say hello', 'set color green']) t.like(await a.run(line), { ok: true });
  const { digest } = await a.run('digest');
  for (const signal of ['SIGSTOP', 'SIGKILL'] as const) for (const { child } of [a, b]) child.kill(signal);
  await Promise.all([a.exited, b.exited]);
  rmSync(path.join(stage.folder, 'data', 'a'), { recursive: true });

  const again = start('b');
  await again.event(({ waiting }) => /'force b' would give up .* missing: a#/.test(String(waiting)), 'wait for a');
  t.false(again.events.some(isActive));
  t.like(await again.run('force b'), { ok: true });
  await again.event(isActive, 'state');
  t.like(await again.run('digest'), { digest });
  t.like(await again.run('get color'), { value: 'green' });
  t.false(
    again.events.some(({ event }) => event === 'say'),
    'recovery prints no old texts',
  );

  again.command('exit');
  await again.exited;
  const script = start('b');
  const [got, , late] = await Promise.all(['get color', 'exit', 'set color red'].map((line) => script.run(line)));
  t.like([got, late], [{ value: 'green' }, { ok: false }], 'exit waits for earlier commands only');
});

test.serial('a member ends with an error if its directory vanishes, or cannot be used', async (t) => {
  const stage = stageOf(t);
  const directory = path.join(stage.folder, 'data');
  const start = () => startMember(stage, 'a', freshDomain(), ['--directory', directory]);
  const running = start();
  t.like(await running.run('set color green'), { ok: true });
  rmSync(directory, { recursive: true });
  running.command('set color red');
  t.is(await running.exited, 1);
  t.regex(running.log.join('\n'), /^error: .*data.*removed/m);
  t.is(running.events.filter(({ ok }) => ok === true).length, 1);

  writeFileSync(directory, '');
  const refused = start();
  t.is(await refused.exited, 1);
  t.regex(refused.log.join('\n'), /^error: .*data.*not a directory/m);
});
