/** The command line removes an object whose upgrade throws, and names the stored types that nobody spawns. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import { start } from 'nact';
import { filter, firstValueFrom } from 'rxjs';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { groups, leaveDomain } from '../../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { runCli } from '../../../harness/commands.js';
import { patient, rememberingLogger } from '../../../harness/systems.js';
import { freshDomain } from '../../../harness/waiting.js';
import { phrases } from '../../../harness/phrases.js';
import { secondTier } from '../../../harness/tiers.js';

const till = defineObject({ state: () => 0, methods: { add: (ctx) => ++ctx.state } });
const props = { durable: true, shards: 1, timeout: 120_000 };

secondTier('an operator removes an object that cannot be upgraded, and a type that nobody spawns', async (t) => {
  t.timeout(300_000);
  const [domain, directory] = [freshDomain(), mkdtempSync(join(tmpdir(), 'changes-'))];
  const { logger, lines } = rememberingLogger();
  const open = (name: string) => start({ name }, groups({ domain, directory, logger, ...patient }));
  const said = async (line: string): Promise<string> => {
    const { code, stdout, stderr } = await runCli(...`${line} --domain ${domain}`.split(' '));
    return `${code} ${stdout}${stderr}`;
  };
  t.teardown(() => rmSync(directory, { recursive: true }));
  const old = open(`${domain}-old`);
  for (const name of ['tills', 'boxes']) await spawnObjects(old, till, name, props).of('k').add();
  await leaveDomain(old);
  const system = open(domain);
  t.teardown(() => leaveDomain(system));
  const ref = spawnObjects(system, { ...till, version: 1, upgrade: () => JSON.parse('') as number }, 'tills', props).of(
    'k',
  );
  await t.throwsAsync(ref.add(), { instanceOf: SyntaxError });
  t.regex(lines.join('\n'), /nact-groups actor remove/);
  t.is(await said('actor remove tills k --yes'), "0 Removed 'k' of 'tills'.\n");
  t.is(await ref.add(), 1);
  t.regex(await said('shards list'), /warning: 'boxes' is stored, but no process spawns it.*group delete boxes/);
  t.regex(await said('export registers -'), /it has 'tills'; objects with storedAs go by that name/);
  t.regex(await said('group delete boxes --yes'), /^0 Deleted/);
  t.notRegex(await said('shards list'), /boxes/);
});

test('an operator is told why the program of a stored type is refused, and not to delete the type', async (t) => {
  t.timeout(300_000);
  const [domain, directory] = [freshDomain(), mkdtempSync(join(tmpdir(), 'changes-'))];
  const { logger } = rememberingLogger();
  const open = (name: string) => start({ name }, groups({ domain, directory, logger, ...patient }));
  t.teardown(() => rmSync(directory, { recursive: true }));
  const old = open(`${domain}-old`);
  await spawnObjects(old, till, 'tills', props).of('k').add();
  await leaveDomain(old);
  const system = open(domain);
  t.teardown(() => leaveDomain(system));
  const tills = spawnObjects(system, till, 'tills', { ...props, shards: 2 });
  await t.throwsAsync(tills.of('k').add(), { message: /say shards: 1/ });
  await firstValueFrom(hostOf(system).domain.pipe(filter((config) => config?.groups.has('tills') === false)));
  for (const names of [[], ['tills']]) {
    const { stderr } = await runCli('shards', 'list', ...names, '--domain', domain);
    t.regex(stderr, /'tills' is stored, but the program at .* is refused: .*say shards: 1/);
    t.notRegex(stderr, phrases('no process spawns', 'storedAs', 'group delete'));
  }
});
