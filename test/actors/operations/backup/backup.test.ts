/** `backup`, `restore` and `disk` with two groups, of which one sends to the other: the hold, faults and bad input. */
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { start } from 'nact';
import { hostOf, memberOf } from '../../../../actors/groups/host/registry.js';
import {
  backup,
  domain,
  explain,
  flush,
  groups,
  leave,
  leaveDomain,
  memory,
  memoryHub,
  multicast,
  read,
  ready,
  restore,
  spawnReplicated,
  type GroupsOptions,
  type ReplicatedFunc,
} from '../../../../actors/index.js';
import { operatorWithin } from '../../../../actors/groups/admin/admin-endpoint.js';
import { readManifest, writeManifest } from '../../../../actors/operations/backup/manifest.js';
import { runCli } from '../../../harness/commands.js';
import { stageOf } from '../../../harness/stage.js';
import { rememberingLogger } from '../../../harness/systems.js';
import { secondTier, sweep } from '../../../harness/tiers.js';
import { eventually } from '../../../harness/waiting.js';

let systems = 0;

function pathsOf(t: ExecutionContext): (...names: string[]) => string {
  const { folder } = stageOf(t);
  return (...names) => join(folder, ...names);
}

function open(t: ExecutionContext, directory: string, more: Partial<GroupsOptions> = {}, snapshotEvery = 1e6) {
  const { logger } = rememberingLogger();
  const options = { domain: 'shop', name: 'a', directory, logger, transport: memory(memoryHub()), ...more };
  const system = start({ name: `backup-${(systems += 1)}` }, groups(options));
  t.teardown(() => leaveDomain(system));
  const props = { initialState: 0, durable: true, snapshotEvery };
  const hooks = { onBooking: (): unknown => undefined };
  const add = (sum: number, n: number): number => (hooks.onBooking(), sum + n);
  const book = spawnReplicated(system, add, 'book', props);
  const pass: ReplicatedFunc<number, number> = (sum, n, ctx) => (ctx.send(book, n), sum + n);
  const till = spawnReplicated(system, pass, 'till', props);
  /** Both sums, once no send is pending. */
  const sums = async (): Promise<number[]> => {
    const sold = await read(till, (sum) => sum);
    await eventually(() => !explain(till).sends?.length, 'confirmations');
    await flush(till);
    return [sold, await read(book, (sum) => sum)];
  };
  const sell = () => multicast(till, 1).durable.then(sums);
  return { system, book, till, hooks, sums, sell };
}

secondTier('a send that is pending in a backup arrives once after the restore', async (t) => {
  const at = pathsOf(t);
  const { system, till, book, sell, sums } = open(t, at('data'));
  await sell();
  const release = hostOf(system).members.relayPauses.begin();
  await multicast(till, 1).durable;
  t.like(await backup(system, at('copy')), { domain: 'shop', groups: ['book', 'till'] });
  t.is(await read(book, (sum) => sum), 1, 'the end of one hold does not end another');
  release();
  t.deepEqual(await sums(), [2, 2]);
  await restore(at('copy'), at('new'));
  t.like(await runCli('disk', at('new')), { code: 0 });
  const next = open(t, at('new'));
  t.deepEqual(await next.sums(), [2, 2]);
  await next.sell();
  await backup(next.system, at('second'));
  await restore(at('second'), at('newer'));
  t.deepEqual(await open(t, at('newer')).sums(), [3, 3]);
});

test('a held relay transmits nothing', async (t) => {
  const { system, till, sell, sums } = open(t, pathsOf(t)('data'));
  await sell();
  const release = hostOf(system).members.relayPauses.begin();
  multicast(till, 1);
  const link = () =>
    [...(memberOf(till).replica.composing.relay?.progress.values() ?? [])].find(({ released }) => released === 2);
  await eventually(() => link() !== undefined, 'a send that may leave');
  t.like(link(), { sent: 1 });
  release();
  t.deepEqual(await sums(), [2, 2]);
});

test('a held relay hears no confirmation, and such a send is not applied again', async (t) => {
  const at = pathsOf(t);
  const { system, till, book, hooks, sums } = open(t, at('data'));
  const held = new Promise<() => void>(
    (resolve) => (hooks.onBooking = () => resolve(hostOf(system).members.relayPauses.begin())),
  );
  multicast(till, 1);
  const release = await held;
  await flush(book);
  await backup(system, at('copy'));
  t.like([...(memberOf(till).replica.composing.relay?.progress.values() ?? [])], [{ sent: 1, confirmed: 0 }]);
  release();
  t.deepEqual(await sums(), [1, 1]);
  await restore(at('copy'), at('new'));
  t.deepEqual(await open(t, at('new')).sums(), [1, 1]);
});

test('sends go on if the operator vanishes, and its cut does not count', async (t) => {
  const { system, sell } = open(t, pathsOf(t)('data'));
  await sell();
  const operator = operatorWithin(hostOf(system));
  await operator.ask(null, 'backup.hold', { id: 'x' });
  t.deepEqual(await sell(), [2, 2]);
  t.like(await operator.ask(null, 'backup.release', { id: 'x' }), { hasLapsed: true });
});

test('a pinned log outlasts the snapshots that replace its file', async (t) => {
  const { system, sell } = open(t, pathsOf(t)('data'), {}, 2);
  await sell();
  const current = () => hostOf(system).disk?.wals.get('till')?.current;
  const [log, pin] = [current(), current()?.writer.pin()];
  const bytes = await pin?.read(4096);
  while (current() === log) await sell();
  await log?.writer.close();
  t.deepEqual(await pin?.read(4096), bytes);
  pin?.close();
});

for (const snapshotEvery of sweep([1e6, 1])) {
  secondTier(`disk fails on logs of different moments, with a snapshot every ${snapshotEvery}`, async (t) => {
    const at = pathsOf(t);
    const { system, sell } = open(t, at('data'), {}, snapshotEvery);
    for (const name of ['early', 'late']) {
      await sell();
      await backup(system, at(`${name}.backup`));
      await restore(at(`${name}.backup`), at(name));
    }
    const faults = {
      book: /'book' lacks 1 confirmed sends of 'till'/,
      till: /'book' has 1 sends that the log of 'till'/,
    };
    for (const [group, fault] of Object.entries(faults)) {
      const file = String(readdirSync(at('early/restored')).find((name) => name.startsWith(group)));
      cpSync(at('late'), at(group), { recursive: true });
      cpSync(at('early/restored', file), at(group, 'restored', file));
      const { code, stderr } = await runCli('disk', at(group));
      t.is(code, 1);
      t.regex(stderr, fault);
    }
  });
}

secondTier('a backup that is not whole is refused, and leaves no directory', async (t) => {
  const at = pathsOf(t);
  const { system, sell } = open(t, at('data'));
  for (const name of ['other', 'copy']) await sell().then(() => backup(system, at(name)));
  const log = join('Backup.logs', String(readdirSync(at('copy/Backup.logs')).at(-1)));
  const manifest = readFileSync(at('copy/backup.json'), 'utf8');
  const harms: [RegExp, () => void][] = [
    [/has no backup\.json/, () => rmSync(at('bad/backup.json'))],
    [/damaged/, () => writeFileSync(at('bad/backup.json'), manifest.replace('shop', 'chop'))],
    [/newer format 10/, () => writeFileSync(at('bad/backup.json'), '{"format":10}')],
    [/log is missing/, () => rmSync(at('bad', log))],
    [/damaged/, () => truncateSync(at('bad', log), 4200)],
    [/not the log of this backup/, () => cpSync(at('other', log), at('bad', log))],
  ];
  for (const [message, harm] of harms) {
    cpSync(at('copy'), at('bad'), { recursive: true });
    harm();
    await t.throwsAsync(restore(at('bad'), at('new')), { name: 'DiskFailed', message });
    t.false(existsSync(at('new')));
    const { code, stderr } = await runCli('disk', at('bad'));
    t.true(code === 1 && message.test(stderr), stderr);
  }
  await t.throwsAsync(restore(at('copy'), at('data')), { message: /holds 'a'; name a new or empty directory/ });
  await t.throwsAsync(backup(system, at('copy')), { message: /name a new or empty directory/ });
  await t.throwsAsync(ready(open(t, at('copy')).system), { message: /it holds a backup/ });
  await t.notThrowsAsync(restore(at('copy'), at('new')));
});

test('a manifest with a good checksum and a bad value is refused', async (t) => {
  const at = pathsOf(t);
  const { system, sell } = open(t, at('data'));
  await sell().then(() => backup(system, at('copy')));
  const manifest = readManifest(at('copy'));
  const [log] = manifest.logs;
  const changes: [RegExp, object][] = [
    [/incarnation cannot be '\/..\/x'/, { logs: [{ ...log, incarnation: '/../x' }] }],
    [/group cannot be undefined/, { logs: [null] }],
    [/group cannot be 'book'/, { logs: [log, log] }],
    [/bytes cannot be 0/, { logs: [{ ...log, bytes: 0 }] }],
    [/not the log of this backup/, { logs: [{ ...log, sha256: '' }] }],
    [/logs cannot be \[\]/, { logs: [] }],
    [/time cannot be 'monday'/, { time: 'monday' }],
  ];
  for (const [message, change] of changes) {
    rmSync(at('copy/backup.json'));
    writeManifest(at('copy'), { ...manifest, ...change });
    await t.throwsAsync(restore(at('copy'), at('new')), { name: 'DiskFailed', message });
    t.false(existsSync(at('new')));
  }
});

for (const [directory, folder, ...flags] of [
  ['new', 'restored'],
  ['copy', 'Backup.logs', '--partial'],
] as const) {
  secondTier(`disk misses a log in ${[folder, ...flags].join(' with ')}`, async (t) => {
    const at = pathsOf(t);
    const { system, sell } = open(t, at('data'));
    await sell().then(() => backup(system, at('copy')));
    await restore(at('copy'), at('new'));
    rmSync(at(directory, folder, String(readdirSync(at(directory, folder)).find((name) => name.startsWith('book')))));
    const { code, stderr } = await runCli('disk', at(directory), ...flags);
    t.is(code, 1);
    t.regex(stderr, /book.* is missing/);
  });
}

test('a target that was forced on without some sends is copied, also after it has resumed again', async (t) => {
  const [at, hub] = [pathsOf(t), memoryHub()];
  const { system, book, till, sell } = open(t, at('a'), { transport: memory(hub), voters: 1 });
  await sell();
  const other = open(t, at('b'), { name: 'b', transport: memory(hub), voters: 1, weights: 0 });
  await other.sell();
  await leave(book);
  await other.sell();
  await leaveDomain(other.system);
  const spawn = () =>
    spawnReplicated(system, (sum: number, n: number) => sum + n, 'book', { initialState: 0, durable: true });
  const forced = spawn();
  await eventually(() => explain(forced).waiting.join().includes('forceOn'), 'a wait for the lost log');
  await domain(system).forceOn(['a']);
  await multicast(forced, 0).durable;
  await leave(forced);
  const resumed = spawn();
  await multicast(resumed, 0).durable;
  t.deepEqual([await read(till, (sum) => sum), await read(resumed, (sum) => sum)], [3, 2]);
  await t.notThrowsAsync(backup(system, at('copy')));
});

test('a backup that cannot be whole says why, and leaves nothing', async (t) => {
  const at = pathsOf(t);
  let secret = 'till';
  const { system, sell, book } = open(t, at('data'), {
    authorize: (request) => !(request.operation && 'group' in request && request.group === secret),
  });
  await sell();
  await t.throwsAsync(backup(system, at('copy')), { message: /authorize refuses backup\.read/ });
  secret = '';
  const stop = new AbortController();
  const onProgress = (): void => stop.abort(new Error('enough'));
  await t.throwsAsync(backup(system, at('copy'), { signal: stop.signal, onProgress }), { message: 'enough' });
  await t.throwsAsync(backup(system, ''), { name: 'InvalidOption' });
  await t.throwsAsync(backup(system, at('copy'), { wait: -1 }), { message: /not -1/ });
  await t.throwsAsync(backup(system, at('copy'), { without: ['boot'] }), { message: /no durable group 'boot'/ });
  await leave(book);
  await t.throwsAsync(backup(system, at('copy'), { wait: 1 }), { message: /no running node has the state of 'book'/ });
  t.false(existsSync(at('copy')));
  t.like(await backup(system, at('copy'), { without: ['book'] }), { groups: ['till'] });
});

secondTier('a backup goes on with another member if a log cannot be read', async (t) => {
  const [at, hub] = [pathsOf(t), memoryHub()];
  const nodes = ['a', 'b'].map((name) => open(t, at('data'), { name, transport: memory(hub) }));
  for (const node of nodes) await node.sums();
  for (const node of nodes) await node.sell();
  const logs = nodes.map(({ system }) => hostOf(system).disk?.wals.get('till')?.current?.writer.path ?? '');
  for (const [i, { system }] of nodes.entries()) {
    const [path, bytes] = [String(logs[i]), readFileSync(String(logs[i])).subarray(0, 4100)];
    writeFileSync(path, Buffer.from(bytes).fill(0, 4096), { flag: 'r+' });
    await backup(system, at(`copy${i}`));
    writeFileSync(path, bytes, { flag: 'r+' });
    await restore(at(`copy${i}`), at(`new${i}`));
    t.deepEqual(await open(t, at(`new${i}`)).sums(), [2, 2]);
  }
});

test('a restored node stops if empty ones have begun without it', async (t) => {
  const [at, hub] = [pathsOf(t), memoryHub()];
  const { system, sell } = open(t, at('data'));
  await sell();
  await backup(system, at('copy'));
  await restore(at('copy'), at('new'));
  const machines = { transport: memory(hub), voters: 1, onFailure: () => undefined };
  await open(t, at('empty'), { ...machines, name: 'b' }).sums();
  await t.throwsAsync(open(t, at('new'), machines).sums(), { message: /have begun '\w+' anew/ });
});

test('a restored log does not stand in for the log from which it was copied', async (t) => {
  const [at, hub] = [pathsOf(t), memoryHub()];
  const { system, sell, book } = open(t, at('data'), { transport: memory(hub), voters: 1 });
  await sell().then(() => backup(system, at('copy')));
  await sell().then(() => leave(book));
  await restore(at('copy'), at('new'));
  const next = open(t, at('new'), { name: 'b', transport: memory(hub), voters: 1, weights: 0 });
  await eventually(() => /missing.* a#/.test(explain(next.book).waiting.join()), 'a wait for the whole log');
  spawnReplicated(system, (sum: number, n: number) => sum + n, 'book', { initialState: 0, durable: true });
  t.deepEqual(await next.sums(), [2, 2]);
});
