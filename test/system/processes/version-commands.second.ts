/** `nact-groups versions` and `repair`, with replicas in real processes. */
import { fileURLToPath } from 'node:url';
import test, { type ExecutionContext } from 'ava';
import { start } from 'nact';
import { ask, groupRef, groups, leaveDomain, multicast, ready } from '../../../actors/index.js';
import { spawnSharded } from '../../../actors/sharding/index.js';
import { placementOf } from '../../actors/sharding/kit.js';
import { runCli } from '../../harness/commands.js';
import { stageOf } from '../../harness/stage.js';
import { patient, rememberingLogger } from '../../harness/systems.js';
import { eventually, freshDomain } from '../../harness/waiting.js';

const program = fileURLToPath(new URL('./sums-node.js', import.meta.url));
const names = ['sum', 'sums'] as const;

/** A domain in which this process only calls. */
async function opened(t: ExecutionContext) {
  t.timeout(300_000);
  const [stage, domain, { logger }] = [stageOf(t), freshDomain(), rememberingLogger()];
  const system = start({ name: domain }, groups({ domain, name: 'caller', logger, ...patient }));
  t.teardown(() => leaveDomain(system));
  await ready(system);
  const f = (sum: number, _n: number) => sum;
  const sums = spawnSharded(system, f, 'sums', { shards: 2, replica: false, version: 1, previous: { version: 0, f } });
  const refs = { sum: groupRef<number>(system, 'sum'), sums: sums.of('ann') };
  /** Waits until the replicas have these states, such as `a=1 b=1`. */
  const states = (name: keyof typeof refs, wanted: string): Promise<void> => {
    let seen = '';
    const look = async () => {
      const replies = await ask(refs[name], 0, { replies: 'all' }).catch(() => []);
      const texts = replies.map(({ member, value }) => `${member.name}=${String(value)}`);
      return (seen = texts.sort().join(' ')) === wanted && placementOf(sums)?.isSettled === true;
    };
    return eventually(look, () => `${wanted} in ${name}, but ${seen}`);
  };
  return {
    refs,
    states,
    command: (...args: string[]) => runCli(...args, '--domain', domain),
    node: (name: string, ...args: string[]) => stage.start(name, process.execPath, [program, domain, name, ...args]),
  };
}

test.serial('an operator sees the versions, and switches once all processes can follow', async (t) => {
  const { refs, states, command, node } = await opened(t);
  const old = node('a', '1');
  for (const name of names) await states(name, 'a=0');
  node('b', '1', 'next');
  for (const name of names) {
    await multicast(refs[name], 5).delivered;
    await states(name, 'a=5 b=5');
    const lack = 'the switch to version 1 waits for that version at a';
    t.like(await command('versions', 'switch', name), { code: 1, stderr: `error: '${name}' cannot switch: ${lack}\n` });
    const { stdout } = await command('versions', 'show', name);
    t.is(stdout, `'${name}' runs version 0; ${lack}.\n  a has 0\n  b has 0, 1\n`);
  }
  old.kill('SIGTERM');
  for (const name of names) {
    await states(name, 'b=5');
    t.like(await command('versions', 'switch', name), { code: 0, stdout: `'${name}' runs version 1.\n` });
    await states(name, 'b=-5');
    const shown = `${JSON.stringify({ name, current: 1, nodes: { b: [0, 1] }, unneeded: [0] })}\n`;
    await eventually(async () => (await command('versions', 'show', name, '--json')).stdout === shown, shown);
  }
  t.like(await command('versions', 'show', 'sun'), { code: 1, stderr: "error: no node has a member of 'sun'\n" });
});

test.serial('a repair keeps the state of most replicas, or that of the node that is named', async (t) => {
  const { refs, states, command, node } = await opened(t);
  for (const name of 'abc') node(name, name === 'c' ? '10' : '1');
  for (const name of names) {
    await states(name, 'a=0 b=0 c=0');
    await multicast(refs[name], 1).delivered;
    await states(name, 'a=1 b=1 c=10');
    t.regex((await command('repair', name)).stdout, /^'sum(s\+\dof2)?': c set the state aside.*\n$/);
    await states(name, 'a=1 b=1 c=1');
    await multicast(refs[name], 1).delivered;
    const { stdout } = await command('repair', name, '--keep', 'c', '--json');
    t.deepEqual((JSON.parse(stdout) as { losers: string[] }).losers.sort(), ['a', 'b']);
    await states(name, 'a=11 b=11 c=11');
    t.like(await command('repair', name), { code: 0, stdout: `The replicas of '${name}' are equal.\n` });
  }
  t.regex((await command('repair', 'sum', '--keep', 'd')).stderr, /--keep takes one of .*, not 'd'/);
});
