/**
 * Five members under load on real sockets, with multicasts in all orders, uniform or not, and asks. One after another,
 * also the coordinator, is killed with SIGKILL and restarted. The survivors get a new view, the restarted member gets
 * the state, and the traces of all incarnations satisfy every property that kills and load can break.
 */
import path from 'node:path';
import test from 'ava';
import { runCli } from '../../harness/commands.js';
import { type MemberProcess, startMember } from '../../harness/member-process.js';
import { stageOf } from '../../harness/stage.js';
import { freshDomain } from '../../harness/waiting.js';

const names = ['a', 'b', 'c', 'd', 'e'];
/** Whom to kill, by age: the coordinator, then the youngest, then one in the middle. Chaos repeats such kills more often. */
const victims = [0, 4, 2];
/** What a run like this must have put to the test: if it did not, that nothing is violated says nothing. */
const atStake = [
  ...['SELF-INCL', 'VIEW-MONO', 'VIEW-AGREE', 'PRIMARY-UNIQ', 'PRIMARY-CHAIN', 'PRIMARY-ONLY'],
  ...['NO-DUP', 'NO-CREATE', 'SENDING-VIEW', 'VSYNC', 'SELF-DEL'],
  ...['FIFO', 'CAUSAL', 'TOTAL', 'TOTAL-POS', 'UNIFORM', 'BARRIER', 'STATE', 'RPC', 'AFTER-LEAVE'],
];
const load = [
  'send 1000000 --size 256 --order total --rate 50',
  'send 1000000 --size 256 --order fifo --rate 50',
  'send 1000000 --size 256 --order causal --rate 50',
  'send 1000000 --size 256 --order total --uniform --rate 25',
  'send 1000000 --size 256 --order fifo --uniform --rate 25',
  'send 1000000 --size 256 --order barrier --rate 0.3',
];

test.serial('members under load violate no property while one after another is killed and restarted', async (t) => {
  const stage = stageOf(t);
  const domain = freshDomain();
  const start = (name: string) =>
    startMember(stage, name, domain, ['--trace', path.join(stage.folder, `${name}.jsonl`)]);
  const members = new Map<string, MemberProcess>(names.map((name) => [name, start(name)]));
  await Promise.all([...members.values()].map((member) => member.view(names)));
  const begin = (member: MemberProcess) => load.forEach((line) => member.command(line));
  for (const member of members.values()) begin(member);

  for (const [round, age] of victims.entries()) {
    const views = (members.get(names[(round + 1) % 5] as string) as MemberProcess).events.filter(
      ({ event }) => event === 'view',
    );
    const current = views.at(-1)?.['members'] as string[];
    const victim = members.get(current[age] as string) as MemberProcess;
    const rest = names.filter((name) => name !== victim.name);
    const marks = new Map(rest.map((name) => [name, members.get(name)?.events.length ?? 0]));
    victim.child.kill('SIGKILL');
    t.is(await victim.exited, 'SIGKILL');
    const survivors = rest.map((name) => members.get(name) as MemberProcess);
    for (const each of survivors) each.command('ask all who');
    const changed = await Promise.all(survivors.map((each) => each.view(rest, marks.get(each.name))));
    t.is(new Set(changed.map(({ id }) => id as string)).size, 1);
    for (const view of changed) t.is(view['cause'], `failed: ${victim.name}`);
    const again = start(victim.name);
    members.set(victim.name, again);
    await again.view(names);
    await again.event((line) => line.event === 'status' && line['status'] === 'active', 'active');
    begin(again);
  }

  const all = [...members.values()];
  await Promise.all(
    all.map(async (member) => {
      const from = member.events.length;
      member.command('stop');
      await member.event((line) => line['command'] === 'send', 'done send', from);
    }),
  );
  await all[0]?.run('set last word');
  await Promise.all(
    all.map(async (member) => {
      while ((await member.run('get last'))['value'] !== 'word');
    }),
  );
  // of the six loads some multicasts may have been under way, and come after the last word
  const digests = () => Promise.all(all.map((member) => member.run('digest')));
  let values = await digests();
  while (new Set(values.map(({ position }) => position)).size > 1) values = await digests();
  t.is(new Set(values.map(({ digest }) => digest as string)).size, 1, JSON.stringify(values));
  for (const member of all) member.child.kill('SIGTERM');
  t.deepEqual(await Promise.all(all.map(({ exited }) => exited)), [0, 0, 0, 0, 0]);

  const traces = stage.traces();
  t.true(traces.length >= names.length + victims.length);
  const { code, stdout } = await runCli('check', '--expect', atStake.join(), ...traces);
  t.is(code, 0, stdout);
});
