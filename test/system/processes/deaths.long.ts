/**
 * Which processes may go on when most are gone. Deaths that the operating system confirms do not count against the
 * quorum, but frozen processes do. A process that was frozen itself bootstraps the domain anew with what it has.
 */
import path from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { runCli } from '../../harness/commands.js';
import { type MemberProcess, startMember } from '../../harness/member-process.js';
import { stageOf } from '../../harness/stage.js';
import { freshDomain } from '../../harness/waiting.js';
import { phrases } from '../../harness/phrases.js';

/** Longer than the detector's timeout, in milliseconds. */
const long = 2500;

const pause = (millis: number) => new Promise((resolve) => setTimeout(resolve, millis));

/** Members that came one after the other, the oldest first. */
async function startInOrder(
  names: readonly string[],
  start: (name: string) => MemberProcess,
): Promise<MemberProcess[]> {
  const members: MemberProcess[] = [];
  for (const [i, name] of names.entries()) {
    const member = start(name);
    members.push(member);
    await Promise.all(members.map((each) => each.view(names.slice(0, i + 1))));
  }
  return members;
}

const statusOf = (member: MemberProcess, value: string, from = 0) =>
  member.event((line) => line.event === 'status' && line['status'] === value, `status ${value}`, from);

async function startThree(
  t: ExecutionContext,
  ...flags: string[]
): Promise<[MemberProcess, MemberProcess, MemberProcess]> {
  const stage = stageOf(t);
  const domain = freshDomain();
  const members = await startInOrder(['a', 'b', 'c'], (name) => startMember(stage, name, domain, flags));
  return members as [MemberProcess, MemberProcess, MemberProcess];
}

for (const names of [
  ['a', 'b'],
  ['a', 'b', 'c'],
  ['a', 'b', 'c', 'd', 'e'],
]) {
  test.serial(`the youngest of ${names.length} processes goes on when all others are killed at once`, async (t) => {
    const stage = stageOf(t);
    const domain = freshDomain();
    const start = (name: string) =>
      startMember(stage, name, domain, ['--trace', path.join(stage.folder, `${name}.jsonl`)]);
    const members = await startInOrder(names, start);
    const last = members.at(-1) as MemberProcess;
    t.true((await last.run('set k 1'))['ok']);
    for (const member of members) if (member !== last) member.child.kill('SIGKILL');
    await last.view([last.name]);
    t.true((await last.run('set k 2'))['ok']);
    const again = start('a2');
    await again.view([last.name, 'a2']);
    t.is((await again.run('get k'))['value'], '2');
    for (const member of [again, last]) member.command('exit');
    await Promise.all([again, last].map(({ exited }) => exited));
    const traces = stage.traces();
    const { code, stdout } = await runCli('check', '--expect', 'PRIMARY-UNIQ,PRIMARY-CHAIN', ...traces);
    t.is(code, 0, stdout);
  });
}

test.serial(
  'a process that was frozen and excluded goes on without its old state once the others are dead',
  async (t) => {
    const [a, b, c] = await startThree(t);
    t.true((await a.run('set k 1'))['ok']);
    const before = (await c.run('stat'))['view'];
    const mark = c.events.length;
    const { length } = a.events;
    c.child.kill('SIGSTOP');
    await a.view(['a', 'b'], length);
    t.true((await a.run('set k 2'))['ok']);
    for (const each of [a, b]) each.child.kill('SIGKILL');
    await Promise.all([a.exited, b.exited]);
    c.child.kill('SIGCONT');
    await statusOf(c, 'excluded', mark);
    await statusOf(c, 'active', mark);
    await c.view(['c'], mark);
    t.not((await c.run('stat'))['view'], before);
    t.is((await c.run('get k'))['value'], null, 'only the dead had the second write (D24)');
    t.true(c.log.some((line) => /error nobody has a state of 'g' any more/.test(line)));
  },
);

test.serial('a process that was frozen goes on from the directory that it shares with the dead one', async (t) => {
  const stage = stageOf(t);
  const [domain, flags] = [freshDomain(), ['--directory', stage.folder]];
  const members = await startInOrder(['a', 'b'], (name) => startMember(stage, name, domain, flags));
  const [a, b] = members as [MemberProcess, MemberProcess];
  const [{ length }, mark] = [a.events, b.events.length];
  b.child.kill('SIGSTOP');
  await a.view(['a'], length);
  t.true((await a.run('set k 1'))['ok']);
  a.child.kill('SIGKILL');
  await a.exited;
  b.child.kill('SIGCONT');
  await b.view(['b'], mark);
  await statusOf(b, 'active', mark);
  t.is((await b.run('get k'))['value'], '1');
});

test.serial(
  'a process without a quorum waits, names the missing, and goes on when an operator forces it',
  async (t) => {
    const [a, b, c] = await startThree(t, '--quorum', 'majority');
    t.true((await a.run('set k 1'))['ok']);
    const mark = c.events.length;
    for (const each of [a, b]) each.child.kill('SIGKILL');
    const wedged = await statusOf(c, 'wedged', mark);
    t.regex(String(wedged['why']), /missing/);
    await pause(long);
    const { status: now, waiting } = (await c.run('stat')) as unknown as { status: string; waiting: string[] };
    t.is(now, 'wedged', waiting.join('; '));
    t.regex(waiting.join('; '), /a#\d+, b#\d+/);
    t.regex(String((await c.run('say nothing'))['error']), /this member is wedged/);
    t.is((await c.run('get k'))['value'], '1');
    t.regex(String((await c.run('force a c'))['error']), /a cannot be heard here; those who can be heard are c/);
    const forced = c.events.length;
    t.true((await c.run('force c'))['ok']);
    await statusOf(c, 'active', forced);
    t.is((await c.run('get k'))['value'], '1');
    t.true((await c.run('set k 3'))['ok']);
    t.true(c.log.some((line) => /error an operator has forced c on, without a#\d+, b#\d+/.test(line)));
  },
);

test.serial('a process waits for two frozen ones, and goes on with them in the same view', async (t) => {
  const [a, b, c] = await startThree(t);
  const mark = c.events.length;
  for (const each of [a, b]) each.child.kill('SIGSTOP');
  await statusOf(c, 'wedged', mark);
  const wedged = c.events.length;
  for (const each of [a, b]) each.child.kill('SIGCONT');
  await statusOf(c, 'active', wedged);
  const done = await c.run('set k 1');
  t.true(done['ok'], JSON.stringify([done, c.events.slice(wedged), c.log]));
  t.is(c.events.slice(wedged).filter(({ event }) => event === 'view').length, 0, 'no other view');
});

test.serial('the younger of two processes waits when the older is killed, with quorum majority', async (t) => {
  const stage = stageOf(t);
  const domain = freshDomain();
  const start = (name: string) => startMember(stage, name, domain, ['--quorum', 'majority']);
  const [a, b] = (await startInOrder(['a', 'b'], start)) as [MemberProcess, MemberProcess];
  a.child.kill('SIGKILL');
  await statusOf(b, 'wedged');
  await pause(long);
  t.is((await b.run('stat'))['status'], 'wedged');
  const other = startMember(stage, 'c', domain, ['--quorum', 'verified-deaths']);
  await other.exited;
  t.regex(other.log.join('\n'), /quorum is 'majority'/);
});

/** As the default transport is on such a system. */
const overUdp = ['--transport', 'udp', '--insecure'];
const withoutProc = { execArgv: ['--import', new URL('../../harness/without-proc.js', import.meta.url).href] };

test.serial('without /proc, a stopped process that seems to have no id is waited for until it is killed', async (t) => {
  const stage = stageOf(t);
  const domain = freshDomain();
  const start = (name: string) => startMember(stage, name, domain, overUdp, withoutProc);
  const [a, b] = (await startInOrder(['a', 'b'], start)) as [MemberProcess, MemberProcess];
  const mark = b.events.length;
  a.child.kill('SIGSTOP');
  await statusOf(b, 'wedged', mark);
  const late = b.run('set k 1');
  a.child.kill('SIGKILL');
  t.true((await late)['ok']);
  await b.view(['b'], mark);
  t.notRegex(b.log.join('\n'), phrases('starts anew'));
});
