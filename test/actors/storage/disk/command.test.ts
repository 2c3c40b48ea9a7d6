/** `nact-groups disk` shows what nodes have written, finds what is wrong with it, and changes nothing. */
// @alone because it awaits at its top level
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import test from 'ava';
import { leaveDomain, memoryHub, multicast, spawnReplicated } from '../../../../actors/index.js';
import { apply, emptyBoard } from '../../../../actors/operations/cli/demo-board.js';
import { builtInFunction, loadFunctions } from '../../../../actors/operations/cli/disk-functions.js';
import { jsonPieces } from '../../../../actors/groups/admin/json.js';
import { survey } from '../../../../actors/operations/cli/disk-survey.js';
import { runCli, run } from '../../../harness/commands.js';
import { isActive, startMember } from '../../../harness/member-process.js';
import { openStage, stageOf, cli } from '../../../harness/stage.js';
import { system } from '../../../harness/systems.js';
import { secondTier } from '../../../harness/tiers.js';
import { freshDomain } from '../../../harness/waiting.js';
import { flipped, hashesIn } from './folders.js';
import { logIn, writeShops } from './shops.js';
import { codec, restore, snapshot, words } from './words.js';

const stage = openStage('disk');
const directory = join(stage.folder, 'data');
const state = await writeShops(directory, ['a', 'b']);
const hashes = hashesIn(directory);
const moduleOf = (name: string): string => fileURLToPath(new URL(`./${name}.js`, import.meta.url));

test.after('no byte has changed', (t) => {
  t.deepEqual(hashesIn(directory), hashes);
  stage.clear(false);
});

async function linesOf(...args: readonly string[]): Promise<{ event: string; value: unknown }[]> {
  // not from the bundle, which cannot load a user's module
  const { code, stdout, stderr } = await run(process.execPath, [cli, 'disk', ...args]);
  if (code !== 0 || stderr !== '') throw new Error(`status ${code}: ${stderr}`);
  return stdout
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as { event: string; value: unknown });
}

test('the report names the domain, its last view and each log', async (t) => {
  const { code, stdout } = await runCli('disk', directory);
  t.is(code, 0);
  t.regex(stdout, /^domain shop: last view \d+ with a, b\n[^]*All records are whole/);
  t.is(stdout.match(/^stock +5\d +\d+ +a, b +\d+ B +\d+ +[\d.]+ kB +.\/stock\.\d+\.log/gm)?.length, 2);
});

test("one node's folder gives a snapshot and what followed, and with the function the state", async (t) => {
  const args = [join(directory, 'a'), '--group', 'stock'];
  const lines = await linesOf(...args);
  t.regex(lines.map(({ event }) => event).join(' '), /^snapshot( message)+ view( message){5} unknown$/);
  t.like(lines.at(-2), { from: 'b', value: { n: state.sales, note: 'tea for b ☕' } });
  const [last] = await linesOf(...args, '--module', moduleOf('shop'));
  t.deepEqual(last?.value, { ...state, notes: { $Map: [...state.notes] } });
});

test('a running group with a codec and a snapshot in parts is printed too', async (t) => {
  const { folder } = stageOf(t);
  const props = { initialState: ['one', 'two'], durable: true, codec, snapshot, restore };
  await multicast(spawnReplicated(system(t, memoryHub(), 'a', { directory: folder }), words, 'words', props), 'abc')
    .durable;
  t.deepEqual(
    (await linesOf(folder, '--group', 'words')).map(({ event, value }) => value ?? event),
    ['one', 'two', { $Uint8Array: 'YWJj' }, 'unknown'],
  );
  t.like(await linesOf(folder, '--group', 'words', '--module', moduleOf('words')), [{ value: ['one', 'two', 'abc'] }]);
});

test('the state of a killed member needs no module', async (t) => {
  const own = stageOf(t);
  const member = startMember(own, 'a', freshDomain(), ['--directory', own.folder]);
  await member.event(isActive, 'state');
  await member.run('set tea 5');
  member.child.kill('SIGKILL');
  await member.exited;
  t.like(await linesOf(own.folder, '--group', 'g'), [{ event: 'state', value: { entries: { $Map: [['tea', '5']] } } }]);
});

test("the demo's function is known by its snapshot, and is applied to no other", (t) => {
  t.is<unknown, unknown>(builtInFunction(structuredClone(emptyBoard({ total: 1 }))), apply);
  for (const other of [{ applied: 1 }, null, 5]) t.is(builtInFunction(other), undefined);
});

test('damaged and missing files are named, and the status is 1', async (t) => {
  const { folder } = stageOf(t);
  cpSync(directory, folder, { recursive: true });
  const faults = [
    { file: logIn(folder), offset: 4096 },
    { file: join(folder, 'b', '1.votes'), offset: 65_536 },
  ];
  for (const { file, offset } of faults) writeFileSync(file, flipped(readFileSync(file), offset + 9));
  const { code, stdout, stderr } = await runCli('disk', folder, '--json');
  t.is(code, 1);
  t.like(JSON.parse(stdout), { ok: false, faults, logs: [{ file: logIn(folder, 'b'), newest: true }] });
  t.regex(stderr, /at offset 4096: .*backup/);
  for (const file of [logIn(folder), join(folder, 'b', '1.votes')]) rmSync(file);
  t.regex((await survey(join(folder, 'a'))).faults.join(), /the log is missing/);
  t.regex((await survey(join(folder, 'b'))).faults.join(), /logs, but no votes/);
});

test('a lost log is named after a graceful stop too', async (t) => {
  const { folder } = stageOf(t);
  const node = system(t, memoryHub(), 'a', { directory: folder });
  await multicast(spawnReplicated(node, words, 'words', { initialState: [], durable: true }), 'abc').durable;
  await leaveDomain(node);
  const { logs, faults } = await survey(folder);
  t.deepEqual(faults, []);
  for (const { path } of logs) rmSync(path);
  t.regex((await survey(folder)).faults.join(), /words\.\d+\.log': the log is missing/);
});

secondTier('a log that was set aside is listed in a folder of its own, and can be read', async (t) => {
  const { folder } = stageOf(t);
  cpSync(directory, folder, { recursive: true });
  const aside = join(folder, 'gone', `${basename(logIn(folder))}.1.aside`);
  cpSync(logIn(folder), aside);
  t.like(JSON.parse((await runCli('disk', folder, '--json')).stdout), { ok: true, setAside: [aside] });
  t.like(JSON.parse((await runCli('disk', aside, '--json')).stdout), { ok: true, logs: [{ file: aside }] });
  const [last] = await linesOf(aside, '--group', 'stock', '--module', moduleOf('shop'));
  t.like(last?.value, { sales: state.sales });
  await t.throwsAsync(survey(join(folder, 'stock.1.log')), { message: /does not exist/ });
});

secondTier('a copy without the folder of a node says so', async (t) => {
  const { folder } = stageOf(t);
  cpSync(directory, folder, { recursive: true });
  t.like(JSON.parse((await runCli('disk', folder, '--json')).stdout), { ok: true, absent: [] });
  rmSync(join(folder, 'b'), { recursive: true });
  const { code, stdout } = await runCli('disk', folder);
  t.is(code, 0, 'with a directory for each node, that is how it has to be');
  t.regex(stdout, /The votes of b are not here/);
});

test('a second copy within the first is a fault', async (t) => {
  const { folder } = stageOf(t);
  for (const to of [folder, join(folder, 'My data')]) cpSync(directory, to, { recursive: true });
  t.regex((await survey(folder)).faults.join(), /My data': .*one level too deep/);
});

test('wrong arguments get an error with the remedy', async (t) => {
  await t.throwsAsync(linesOf(directory, '--group', 'tea'), { message: /status 1: .*give --group one of 'stock'/ });
  await t.throwsAsync(linesOf(directory, '--messages'), { message: /status 2: .*works only with --group/ });
  await t.throwsAsync(survey(join(directory, 'nowhere')), { message: /does not exist; correct the path/ });
  await t.throwsAsync(survey(stageOf(t).folder), { message: /holds no votes and no logs/ });
  await t.throwsAsync(survey(stage.folder), { message: /data': .*one level too deep/ });
  await t.throwsAsync(loadFunctions(moduleOf('shop'), 'f', []), { message: /give --export one of apply, onView/ });
  await t.throwsAsync(loadFunctions('nowhere.js', 'f', []), { message: /there is no module 'nowhere.js'/ });
});

test('each kind of value has a form in JSON', (t) => {
  const bytes = Buffer.alloc(200_000, 'abcde');
  const forms = new Map<unknown, unknown>([
    [undefined, { $undefined: true }],
    [
      [1n, NaN, -0, null],
      [{ $bigint: '1' }, { $number: 'NaN' }, -0, null],
    ],
    [new Set([new Date(0)]), { $Set: [{ $Date: '1970-01-01T00:00:00.000Z' }] }],
    [bytes, { $Buffer: bytes.toString('base64') }],
    [
      { $Map: 1, ['__proto__']: '\n' },
      { $$Map: 1, ['__proto__']: '\n' },
    ],
  ]);
  for (const [value, form] of forms) t.deepEqual(JSON.parse([...jsonPieces(value)].join('')), form);
});
