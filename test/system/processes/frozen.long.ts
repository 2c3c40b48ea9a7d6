/**
 * Processes whose event loop freezes, by computing or by SIGSTOP, on real sockets. A freeze that is shorter than the
 * timeout changes nothing. After a longer one the process is excluded, suspects nobody when it wakes up, and comes
 * back.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import test, { type ExecutionContext } from 'ava';
import { type MemberProcess, startMember } from '../../harness/member-process.js';
import { stageOf } from '../../harness/stage.js';
import { freshDomain } from '../../harness/waiting.js';

const names = ['a', 'b', 'c'];

async function three(t: ExecutionContext): Promise<readonly [MemberProcess, MemberProcess, MemberProcess]> {
  const stage = stageOf(t);
  const domain = freshDomain();
  const members = names.map((name) => startMember(stage, name, domain)) as [
    MemberProcess,
    MemberProcess,
    MemberProcess,
  ];
  await Promise.all(members.map((member) => member.view(names)));
  return members;
}

const views = ({ events }: MemberProcess) => events.filter(({ event }) => event === 'view').length;
const suspicions = ({ log }: MemberProcess) => log.filter((line) => line.includes('suspected'));

test.serial('members that freeze for half a second change no view', async (t) => {
  const members = await three(t);
  const before = members.map(views);
  for (const load of members) load.command('send 10000 --size 100 --order total --rate 100');
  for (const member of members) {
    await member.run('burn 500');
    await sleep(200);
  }
  await Promise.all(members.map((member) => member.run('burn 500')));
  t.deepEqual(members.flatMap(suspicions), []);
  t.deepEqual(members.map(views), before);
});

test.serial('a process that was stopped for seconds suspects nobody, and is back soon', async (t) => {
  const [a, b, c] = await three(t);
  // the oldest: it would propose
  for (const stopped of [a, c]) {
    const rest = [a, b, c].filter((member) => member !== stopped);
    const marks = new Map([a, b, c].map((member) => [member, member.events.length]));
    const from = performance.now();
    stopped.child.kill('SIGSTOP');
    const others = rest.map(({ name }) => name);
    await Promise.all(rest.map((member) => member.view(others, marks.get(member))));
    t.log(`${stopped.name} is excluded after ${(performance.now() - from).toFixed(0)} ms`);
    await sleep(2000);
    const awake = performance.now();
    const before = suspicions(stopped);
    for (const member of rest) marks.set(member, member.events.length);
    stopped.child.kill('SIGCONT');
    await Promise.all([a, b, c].map((member) => member.view(names, marks.get(member))));
    t.log(`back after ${(performance.now() - awake).toFixed(0)} ms`);
    t.deepEqual(suspicions(stopped), before, stopped.name);
  }
});

test.serial('a process sends a multicast from right after a long freeze once it is back', async (t) => {
  const [a, b, c] = await three(t);
  const { length } = a.events;
  // read at once, so nothing has come in between
  c.command('burn 2500\nset result 42');
  await a.view(['a', 'b'], length);
  const done = await c.event(({ event, command }) => event === 'done' && command === 'set', 'done set');
  t.true(done['ok'], JSON.stringify(done));
  t.is(c.log.filter((line) => line.includes('starts anew')).length, 1);
  for (const member of [a, b, c]) t.is((await member.run('get result'))['value'], '42', member.name);
});
