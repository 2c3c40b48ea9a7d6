/** `nact-groups disk` reads logs with timers and sends. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import test from 'ava';
import { Nobody, spawnStateless } from 'nact';
import { groupRef, memoryHub, multicast } from '../../../../actors/index.js';
import { run } from '../../../harness/commands.js';
import { cli, openStage, stageOf } from '../../../harness/stage.js';
import { system } from '../../../harness/systems.js';
import { secondTier } from '../../../harness/tiers.js';
import { type Note, program } from './desk.js';
import { spawnDesk, writeComposing } from './kept/composing.js';

interface Line {
  readonly event: string;
  readonly [field: string]: unknown;
}

const stage = openStage('disk');
test.after.always(() => stage.clear(false));
test.before(() => writeComposing(stage.folder));
const directory = join(stage.folder, 'composing');
const withFunction = ['--module', fileURLToPath(new URL('./desk.js', import.meta.url))];

async function printed(...args: readonly string[]): Promise<{ lines: Line[]; stderr: string }> {
  const { code, stdout, stderr } = await run(process.execPath, [cli, 'disk', ...args]);
  if (code !== 0) throw new Error(`status ${code}: ${stderr}`);
  const lines = stdout.trimEnd().split('\n');
  return { lines: lines.map((line) => JSON.parse(line) as Line), stderr };
}

/** The pending timers and sends, each in a few words. */
function pendingIn(lines: readonly Line[]): string[] {
  return lines
    .filter(({ event }) => event.startsWith('pending-'))
    .map(({ target, name, value }) => `${String(target ?? name)}: ${(value as Note).text}`);
}

test('with the function it fires timers, and shows what is pending at the end', async (t) => {
  const { lines, stderr } = await printed(directory, '--group', 'desk', ...withFunction);
  t.is(stderr, '');
  t.deepEqual(
    (lines[0] as Line & { value: string[] }).value.filter((text) => text.endsWith('is due')),
    ['early brief is due', 'late brief is due'],
  );
  t.deepEqual(pendingIn(lines), [
    ...['early soon', 'late soon', 'early far', 'late far'].map((name) => `${name}: ${name} is due`),
    ...['archive: early filed', 'archive: late filed', 'ledger: last', 'diary: last'],
  ]);
  t.is(lines.length, 9);
});

secondTier('without it, it shows what the snapshot has pending, and says what it cannot know', async (t) => {
  const { lines, stderr } = await printed(directory, '--group', 'desk');
  t.is(stderr, '');
  t.deepEqual(pendingIn(lines), [
    'early soon: early soon is due',
    'early far: early far is due',
    'archive: early filed',
  ]);
  t.deepEqual(lines.filter(({ event }) => event === 'timer').map(Object.keys), [['event', 'position', 'time']]);
  t.regex(JSON.stringify(lines.at(-1)), /"unknown".*sent and set since the snapshot.*give --module/);
});

secondTier('the sends that a target has got are messages with a source', async (t) => {
  const texts = ['early booked', 'late booked', 'last'];
  const { lines } = await printed(directory, '--group', 'ledger');
  t.deepEqual(
    lines.filter(({ source }) => source === 'desk').map(({ value }) => value),
    texts.map((text) => ({ text })),
  );
  t.like((await printed(directory, '--group', 'ledger', ...withFunction)).lines, [{ value: [...texts, ''] }]);
});

secondTier('a send takes a ref from a message or one that the module lacks, and a throw discards it', async (t) => {
  const { folder } = stageOf(t);
  const node = system(t, memoryHub(), 'a', { directory: folder });
  const desk = spawnDesk(node, 'desk');
  const to = (program.ref = groupRef<Note>(node, 'absent'));
  const notes: Note[] = [
    { text: 'by ref', to },
    { text: 'by variable', to: true },
  ];
  for (const note of [...notes, { text: 'oops', to, after: 1e6, throws: true as const }])
    await multicast(desk, note).durable;
  const { lines, stderr } = await printed(folder, '--group', 'desk', ...withFunction);
  t.regex(stderr, /^warning: position \d+ is left out: Error: oops\n$/);
  t.like(lines, [
    { event: 'state', value: ['by ref', 'by variable'] },
    { event: 'pending-send', target: 'absent', value: { text: 'by ref', to: { $ref: ['group', 'desk'] } } },
    { event: 'unknown' },
  ]);
  t.regex(String(lines[2]?.['what']), /whether 1 of the sends .* no ref to their targets/);
});

secondTier('it fails if the module throws at a message that the node had applied', async (t) => {
  const module = join(stage.folder, 'broken.mjs');
  writeFileSync(module, 'export default () => { throw new Error("no ref"); };');
  await t.throwsAsync(printed(directory, '--group', 'desk', '--module', module), {
    message: /^status 1: .*the printed state is wrong/s,
  });
});

secondTier('a send that a marker lists and the module cannot make is not shown', async (t) => {
  const { folder } = stageOf(t);
  const node = system(t, memoryHub(), 'a', { directory: folder });
  const desk = spawnDesk(node, 'desk');
  await multicast(desk, { text: 'one', to: 'absent' }).durable;
  await multicast(desk, { text: 'two' }).durable;
  const module = join(stage.folder, 'mute.mjs');
  writeFileSync(module, 'export default (texts, note, ctx) => (ctx.after(1e9, note), texts);');
  const { lines } = await printed(folder, '--group', 'desk', '--module', module);
  t.deepEqual(pendingIn(lines), ['null: one', 'null: two']);
});

secondTier('a send to a single actor is neither pending nor unknown', async (t) => {
  const { folder } = stageOf(t);
  const node = system(t, memoryHub(), 'a', { directory: folder });
  const desk = spawnDesk(node, 'desk');
  for (const to of [spawnStateless(node, () => {}, 'clerk'), new Nobody()])
    await multicast(desk, { text: 'told', to }).durable;
  const { lines } = await printed(folder, '--group', 'desk', ...withFunction);
  t.like(lines, [{ event: 'state', value: ['told', 'told'] }]);
  t.is(lines.length, 1);
});
