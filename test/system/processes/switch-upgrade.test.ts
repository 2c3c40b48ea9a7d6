/** The switch beside real nodes of release 0.4.0: going back before it, and each way of being refused after it. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { start } from 'nact';
import * as core from '../../../actors/index.js';
import * as objects from '../../../actors/objects/index.js';
import { hashesIn } from '../../actors/disk/folders.js';
import { runCli } from '../../harness/commands.js';
import { startMember } from '../../harness/member-process.js';
import { stageOf } from '../../harness/stage.js';
import { patient, rememberingLogger } from '../../harness/systems.js';
import { eventually, freshDomain } from '../../harness/waiting.js';
import { cliOf, load, needing } from './release.js';

const present = { ...core, ...objects };
const beside = needing(test.serial, '0.4.0');
const refusal = /runs release 0.4.0 or earlier, and the domain's data has switched/;
const held = { switchWhen: 'told' } as const;
let systems = 0;

/** A domain with a durable counter. Each name has a directory. */
async function domainOf(t: ExecutionContext, common: Partial<core.GroupsOptions> = {}) {
  t.timeout(180_000);
  const { folder } = stageOf(t);
  const domain = freshDomain();
  const { logger } = rememberingLogger();
  const at = (name: string): string => join(folder, name);
  const open = (name: string, library: typeof present, own: Partial<core.GroupsOptions> = {}) => {
    const options = { ...patient, ...common, domain, name, logger, directory: at(name), ...own };
    const system = start({ name: `${name}${++systems}` }, library.groups(options));
    const leave = async () => void (await library.leaveDomain(system).catch(() => undefined));
    t.teardown(leave);
    const counter = library.defineObject({ state: () => 0, methods: { add: (ctx) => ++ctx.state } });
    const counters = library.spawnObjects(system, counter, 'counters', { shards: 1, durable: true });
    const add = async (): Promise<number> => {
      await eventually(() => library.readiness(system).isSafe, `${name} is safe`, 60_000);
      return counters.of('tea').add();
    };
    const hasSwitched = (): boolean => core.environment(system).hasSwitched();
    return { system, leave, add, hasSwitched, ready: () => library.ready(system) };
  };
  const release = (command: string) => runCli('release', command, '--domain', domain);
  return { at, open, release, older: await load<typeof present>('0.4.0', 'index.js', 'objects/index.js') };
}

beside('a rolling upgrade of voters ends with the switch, after which 0.4.0 is refused', async (t) => {
  const { at, open, release, older } = await domainOf(t, { voters: 3 });
  const names = ['a', 'b', 'c'];
  const nodes = names.map((name) => open(name, older));
  await Promise.all(nodes.map((node) => node.add()));
  for (const [i, name] of names.entries()) {
    t.regex((await release('show')).stdout, /has not switched.*c#\d+ runs release 0.4.0/s);
    await nodes[i]!.leave();
    nodes[i] = open(name, present);
    t.is(await nodes[i].add(), 4 + i);
  }
  await eventually(() => nodes.every((node) => node.hasSwitched()), 'the switch');
  t.regex((await release('show')).stdout, /has switched/);
  await t.throwsAsync(open('d', older).ready(), { name: 'DomainRefused', message: refusal });

  await nodes[0]!.leave();
  const before = hashesIn(at('a'));
  await t.throwsAsync(open('a', older).ready(), { name: 'DiskFailed', message: /newer format 6.*upgrade/ });
  t.deepEqual(hashesIn(at('a')), before);
});

beside('a held domain goes back to 0.4.0 with its directories and backups', async (t) => {
  const { at, open, release, older } = await domainOf(t);
  const a = open('a', present, held);
  t.is(await a.add(), 1);
  await core.backup(a.system, at('backup'));
  const b = open('b', older);
  t.is(await b.add(), 2);
  t.regex((await release('switch')).stderr, /b#\d+ runs release 0.4.0; upgrade or stop it/);
  await b.leave();
  t.regex((await release('show')).stdout, /a#\d+ has the option switchWhen: 'told'/);
  await a.leave();
  const back = open('a', older);
  t.is(await back.add(), 3);
  await back.leave();
  await older.restore(at('backup'), at('c'));
  t.is(await open('c', older).add(), 2);
});

beside(
  'a backup from after the switch is closed to 0.4.0, and switches the domain that it is restored to',
  async (t) => {
    const { at, open, release, older } = await domainOf(t);
    const a = open('a', present, held);
    t.is(await a.add(), 1);
    t.like(await release('switch'), { code: 0 });
    await core.backup(a.system, at('backup'));
    await a.leave();
    await t.throwsAsync(older.restore(at('backup'), at('b')), { message: /newer format 2; upgrade/ });
    t.false(existsSync(at('b')));
    await core.restore(at('backup'), at('b'));
    await t.throwsAsync(open('b', older).ready(), { message: /newer format 6/ });

    // the lineage begins at a node that knows nothing of the backup
    const empty = open('c', present, { ...held, minimumNodes: 2 });
    await empty.ready();
    t.is(await open('b', present, { ...held, minimumNodes: 2 }).add(), 2);
    await eventually(empty.hasSwitched, 'the switch');
  },
);

beside('a process of 0.4.0 that was stopped during the switch is refused when it goes on', async (t) => {
  const stage = stageOf(t);
  const domain = freshDomain();
  const a = startMember(stage, 'a', domain, []);
  await a.view(['a']);
  startMember(stage, 'b', domain, []);
  await a.view(['a', 'b']);
  const old = startMember(stage, 'old', domain, [], { program: cliOf('0.4.0') });
  await old.view(['a', 'b', 'old']);
  old.child.kill('SIGSTOP');
  await eventually(
    async () => (await runCli('release', 'switch', '--domain', domain)).code === 0,
    'the switch',
    60_000,
  );
  old.child.kill('SIGCONT');
  await eventually(() => refusal.test(old.log.join('\n')), 'the refusal');
  t.like(await a.run('set rum 2'), { ok: true });
});

beside('switched data stays out of a domain that 0.4.0 has begun, and is whole afterwards', async (t) => {
  // the old node has to miss the refused one before it can leave
  const { at, open, older } = await domainOf(t, { detector: { timeout: 3000 } });
  const a = open('a', present);
  t.is(await a.add(), 1);
  await core.backup(a.system, at('backup'));
  await a.leave();
  await core.restore(at('backup'), at('b'));
  const old = open('old', older, { minimumNodes: 2 });
  await old.ready();
  await t.throwsAsync(open('b', present).ready(), { name: 'DomainRefused', message: refusal });
  await old.leave();
  open('old', present);
  t.is(await open('b', present).add(), 2);
});
