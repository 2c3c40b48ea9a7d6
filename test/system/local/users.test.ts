/** With the default transport, each user of a machine has a domain of its own, which root's commands reach. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { statSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { run } from '../../harness/commands.js';
import { startMember, type MemberProcess } from '../../harness/member-process.js';
import { stageOf } from '../../harness/stage.js';
import { eventually, freshDomain } from '../../harness/waiting.js';
import { asRoot, daemon, firstView, laterAsRoot, nobody, runBehind, valueAt } from './machine.js';

const dialler = fileURLToPath(new URL('./dialler.js', import.meta.url));

/** The names of the nodes that a command sees, or its error. */
async function nodesSeen(prefix: readonly string[], domain: string, seconds = 30): Promise<string> {
  const { code, stdout, stderr } = await runBehind(prefix, 'group', 'list', '--domain', domain, '--wait', `${seconds}`);
  return code === 0 ? [...new Set(stdout.match(/\bof-\w+/g))].sort().join() : stderr;
}

asRoot('users: a command reaches a domain as its user or as root, and not as another user', async (t) => {
  const domain = freshDomain();
  await firstView(startMember(stageOf(t), 'of-daemon', domain, [], { prefix: daemon }));
  const [own, root, other] = await Promise.all([
    nodesSeen(daemon, domain),
    nodesSeen([], domain),
    nodesSeen(nobody, domain, 1),
  ]);
  t.deepEqual([own, root], ['of-daemon', 'of-daemon']);
  t.regex(other, /^error: no node of domain.*user 1 runs a separate domain/m);
});

asRoot("users: root's member founds no domain beside that of a user", async (t) => {
  const domain = freshDomain();
  await firstView(startMember(stageOf(t), 'of-daemon', domain, [], { prefix: daemon }));
  const { code, stderr } = await runBehind([], 'member', '--domain', domain, '--group', 'g');
  t.regex(stderr, /^error: .*is that of user 1, .*sudo -u '#1'/m);
  t.is(code, 1);
});

asRoot('users: a node refuses a process of another user that knows its address', async (t) => {
  const stage = stageOf(t);
  const domain = freshDomain();
  const trace = path.join(stage.folder, 'a.jsonl');
  const a = startMember(stage, 'a', domain, ['--trace', trace]);
  await firstView(a);
  const dial = async (prefix: readonly string[]): Promise<string> => {
    const [program = '', ...rest] = [...prefix, process.execPath, dialler, domain];
    return (await run(program, rest)).stdout;
  };
  t.deepEqual(await Promise.all([dial(nobody), dial([])]), ['refused\n', 'connected\n']);
  await eventually(() => a.log.some((line) => line.includes('it belongs to another user')), 'the warning');
  t.is(statSync(trace).mode & 0o077, 0);
});

laterAsRoot('users: domains of one name stay apart, and a stalled one holds no other up', async (t) => {
  const stage = stageOf(t);
  const domain = freshDomain();
  const start = async (name: string, prefix: readonly string[]): Promise<MemberProcess> => {
    const member = startMember(stage, name, domain, [], { prefix });
    t.deepEqual(await firstView(member), [name]);
    t.falsy(await valueAt(member, 'owner'));
    await member.run(`set owner ${name}`);
    return member;
  };
  const ofRoot = await start('of-root', []);
  const first = await start('of-nobody', nobody);
  first.child.kill('SIGSTOP');
  const second = await start('of-daemon', daemon);
  first.child.kill('SIGCONT');
  const seen = await Promise.all([nobody, daemon, []].map((prefix) => nodesSeen(prefix, domain)));
  t.deepEqual(seen, ['of-nobody', 'of-daemon', 'of-root']);
  for (const member of [first, second, ofRoot]) {
    t.is(await valueAt(member, 'owner'), member.name);
    t.is(member.events.filter(({ event }) => event === 'view').length, 1);
  }
  ofRoot.child.kill('SIGKILL');
  await once(ofRoot.child, 'exit');
  t.regex(await nodesSeen([], domain), /^error: the users 1 and 65534 each run a domain .*sudo -u/);
});

laterAsRoot("users: a user's list of domains takes nothing from the files of another", async (t) => {
  const stage = stageOf(t);
  const domain = freshDomain();
  const inFolder = ['env', `TMPDIR=${stage.folder}`];
  await firstView(startMember(stage, 'a', domain, [], { prefix: inFolder }));
  const lists = await Promise.all([inFolder, [...nobody, ...inFolder]].map((prefix) => runBehind(prefix, 'domains')));
  t.deepEqual(
    lists.map(({ stdout }) => stdout.includes(domain)),
    [true, false],
  );
});

laterAsRoot('users: with a key, the processes of several users form one domain', async (t) => {
  const stage = stageOf(t);
  const domain = freshDomain();
  const keyed = ['env', `NACT_GROUPS_KEY=${randomBytes(32).toString('hex')}`];
  const a = startMember(stage, 'of-daemon', domain, [], { prefix: [...daemon, ...keyed] });
  await firstView(a);
  await a.run('set color green');
  t.is(await valueAt(startMember(stage, 'of-nobody', domain, [], { prefix: [...nobody, ...keyed] }), 'color'), 'green');
  t.is(await nodesSeen(keyed, domain), 'of-daemon,of-nobody');
  t.regex(await nodesSeen(daemon, domain, 2), /with a key, and this process has none/);
});
