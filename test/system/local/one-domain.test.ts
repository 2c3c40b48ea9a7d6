/** The processes of one user in one network namespace form one domain, whatever else sets them apart. */
import { randomBytes } from 'node:crypto';
import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import path from 'node:path';
import test from 'ava';
import { startMember, type MemberProcess } from '../../harness/member-process.js';
import { root, stageOf } from '../../harness/stage.js';
import { secondTier } from '../../harness/tiers.js';
import { eventually, freshDomain } from '../../harness/waiting.js';
import { asRoot, daemon, firstView, inNamespaces, laterAsRoot, runBehind, valueAt } from './machine.js';

/** Nobody is excluded for being slow on a busy machine. */
const patient = ['--timeout', '10000'];

/** As systemd's PrivateTmp. The checkout may lie in /tmp, so it is mounted there again from the working directory. */
const privateTmp = inNamespaces(
  ['--mount'],
  `mount -t tmpfs none /tmp && mkdir -p '${root}' && mount --no-canonicalize --bind . '${root}'`,
);

asRoot('one domain: whatever their temporary directories and homes are, and after a cleaner', async (t) => {
  const stage = stageOf(t);
  const domain = freshDomain();
  const long = path.join(stage.folder, 'x'.repeat(200));
  mkdirSync(long);
  const a = startMember(stage, 'a', domain, patient, { prefix: ['env', `TMPDIR=${long}`, `HOME=${long}`] });
  await firstView(a);
  await a.run('set color green');
  for (const name of readdirSync(long)) rmSync(path.join(long, name), { recursive: true });
  const others = [
    startMember(stage, 'b', domain, patient, { prefix: ['env', 'TMPDIR=/nowhere', 'HOME=/nowhere'] }),
    startMember(stage, 'c', domain, patient, { prefix: privateTmp }),
  ];
  for (const member of others) t.is(await valueAt(member, 'color'), 'green');
});

laterAsRoot('one domain: across namespaces of processes and users, but not of networks', async (t) => {
  const stage = stageOf(t);
  const domain = freshDomain();
  const start = (name: string, prefix: readonly string[]) => startMember(stage, name, domain, patient, { prefix });
  const a = start('a', []);
  await firstView(a);
  await a.run('set color green');
  const container = start('b', inNamespaces(['--pid', '--mount-proc', '--kill-child']));
  const renamed = start('c', ['unshare', '--map-user=1234']);
  const apart = start('d', inNamespaces(['--net'], 'ip link set lo up'));
  for (const member of [container, renamed]) t.is(await valueAt(member, 'color'), 'green');
  t.deepEqual(await firstView(apart), ['d']);
});

laterAsRoot("one domain: root's command reaches a service that has a private /tmp", async (t) => {
  const domain = freshDomain();
  await firstView(startMember(stageOf(t), 'service', domain, [], { prefix: [...privateTmp, ...daemon] }));
  const { stdout, stderr } = await runBehind([], 'group', 'list', '--domain', domain, '--wait', '30');
  t.regex(stdout, /service/);
  t.regex(stderr, /is that of user 1$/m);
});

laterAsRoot(
  'one domain: a process that could not find the others, or tell them apart, stops with the cause',
  async (t) => {
    for (const [prefix, cause] of [
      [
        inNamespaces(['--mount'], 'mount -t tmpfs none /proc'),
        /cannot be opened: ENOENT.*needs.*\/proc\/self\/net\/udp/,
      ],
      [['unshare', '--user'], /user 65534 in a user namespace.*give the domain a key/],
    ] as const) {
      const { code, stderr } = await runBehind(prefix, 'member', '--domain', freshDomain(), '--group', 'g');
      t.is(code, 1);
      t.regex(stderr, cause);
    }
  },
);

test.serial('one domain: a member with a key, or on TCP, stops beside the running one', async (t) => {
  const domain = freshDomain();
  await firstView(startMember(stageOf(t), 'a', domain, patient));
  const member = ['member', '--domain', domain, '--group', 'g'];
  const [keyed, overTcp] = await Promise.all([
    runBehind(['env', `NACT_GROUPS_KEY=${randomBytes(32).toString('hex')}`], ...member),
    runBehind([], ...member, '--transport', 'tcp', '--insecure'),
  ]);
  t.regex(keyed.stderr, /^error: .*already runs on this machine without a key, and this process has one/m);
  t.regex(overTcp.stderr, /^error: .*already runs on this machine over the default transport/m);
  t.deepEqual([keyed.code, overTcp.code], [1, 1]);
});

secondTier.serial('one domain: processes that start together never found two', async (t) => {
  const stage = stageOf(t);
  const domain = freshDomain();
  const names = ['a', 'b', 'c', 'd', 'e'];
  const members = names.map((name) => startMember(stage, name, domain, patient));
  await Promise.all(members.map((member) => member.view(names)));
  const founders = await Promise.all(members.map(async (member) => ((await firstView(member)) as string[])[0]));
  t.is(new Set(founders).size, 1);
});

for (const [over, flags, declare] of [
  ['the default transport', [], test.serial],
  ['UDP multicast', ['--transport', 'udp', '--insecure'], secondTier.serial],
] as const) {
  declare(
    `one domain over ${over}: a newcomer waits for a stalled process, and the last survivor goes on`,
    async (t) => {
      const stage = stageOf(t);
      const domain = freshDomain();
      const start = (name: string): MemberProcess => startMember(stage, name, domain, flags);
      const a = start('a');
      await firstView(a);
      await a.run('set color green');
      a.child.kill('SIGSTOP');
      const b = start('b');
      await eventually(() => b.log.some((line) => line.includes('this node waits for it')), 'the warning');
      a.child.kill('SIGCONT');
      t.is(await valueAt(b, 'color'), 'green');
      const mark = b.events.length;
      a.child.kill('SIGKILL');
      await b.view(['b'], mark);
      t.like(await b.run('set size 3'), { ok: true });
    },
  );
}
