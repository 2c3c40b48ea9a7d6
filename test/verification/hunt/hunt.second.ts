/** `npm run hunt` shares its minutes by weight, names the seed that fails, and keeps it until somebody closes it. */
import { existsSync, readdirSync, rmSync } from 'node:fs';
import test from 'ava';
import { eventually } from '../../harness/waiting.js';
import { whyNoHosts } from '../../system/chaos/hosts.js';
import { cloneWith, failuresFile, isRunning, method } from './clone.js';

test('a hunt ends after its minutes, plays no seed twice, and says how far it got', async (t) => {
  const clone = cloneWith(t, `calm: ${method('passes')}`);
  const from = performance.now();
  const { status, stdout } = await clone.run('hunt --minutes 0.03 --cores 2');
  t.true(performance.now() - from >= 1800);
  const seeds = clone.noted('passes').map(([seed]) => seed);
  t.is(new Set(seeds).size, seeds.length);
  const passed = Number(/\ncalm +1 +\S+ +(\d+) passed\n/.exec(stdout)?.[1]);
  t.true(passed > 0 && passed <= seeds.length && passed < 1000, stdout);
  t.true(stdout.endsWith(`\n${passed} passed, 0 failed\n`));
  t.is(status, 0);
});

test('each method has a first turn, and then the one that has found faults has more', async (t) => {
  const clone = cloneWith(t, `calm: ${method('passes', '')}, lucky: ${method('passes', '')}`);
  clone.write('.ci/findings.mjs', `export const weightOf = (name) => (name === 'lucky' ? 1000 : 1);`);
  const { child, ended } = clone.start('hunt --cores 1');
  await eventually(() => clone.noted('passes').length >= 5, 'five turns');
  child.kill('SIGINT');
  const turns = (await ended).stdout.match(/(?<=^✔.* -- )\w+/gm);
  t.deepEqual(turns?.slice(0, 4), ['calm', 'lucky', 'lucky', 'lucky']);
});

test('a method in real time waits until the others have ended their turns', async (t) => {
  const clone = cloneWith(t, `calm: ${method('passes')}, real: ${method('fails', 'isAlone: true')}`);
  const { child, ended } = clone.start('hunt --minutes 0.5 --cores 2');
  await eventually(() => clone.failures().length > 0, 'the turn in real time');
  child.kill('SIGINT');
  t.regex((await ended).stdout, /^✔ .* calm: .*\n✘ .* real fails\n/);
  const lines = clone.read('played.log').split('\n');
  const pid = lines[0]!.split(' ').at(-1)!;
  t.true(lines.findLastIndex((line) => line.endsWith(` ${pid}`)) < lines.findIndex((line) => line.startsWith('fails')));
});

for (const [manner, why] of [
  ['fails', /ended with 1/],
  ['crashes', /ended with SIGKILL/],
  ['hangs', /hangs: no end after 0.1 minutes/],
] as const) {
  test(`a seed that ${manner} is kept with its command and the commit`, async (t) => {
    const clone = cloneWith(t, `bad: ${method(manner, 'playsSeeds: true, hangMinutes: 0.1')}`);
    // the budget ends before the hang shows
    const { status, stdout } = await clone.run(`hunt --minutes ${manner === 'hangs' ? 0.05 : 5} --cores 1`);
    const [seed] = clone.noted(manner).at(-1)!;
    const replay = `npm run verify -- bad ${manner} --seed ${seed!} --seeds 1 --stop`;
    t.like(clone.failures(), [{ replay, commit: clone.commit }]);
    t.regex(clone.failures()[0]!.why, why);
    t.regex(stdout, /\nopen failures: 1\n\d+ passed, 1 failed\n$/);
    t.is(status, 1);
    t.deepEqual(clone.noted('processes').flat().filter(isRunning), []);
  });
}

test('an interruption keeps a failure whose program still runs, blames no other seed, and leaves no process', async (t) => {
  const slow = method('fails-slowly', String.raw`replay: /--input \S+/`);
  const clone = cloneWith(t, `bad: ${slow}, busy: ${method('hangs')}`);
  const { child, ended } = clone.start('hunt --cores 2');
  await eventually(() => clone.noted('processes').length === 2, 'two seeds that go on');
  const pids = clone.noted('processes').flat();
  t.true(pids.every(isRunning));
  child.kill('SIGTERM');
  t.is((await ended).status, 130);
  t.deepEqual(
    clone.failures().map(({ replay, why }) => [replay, why]),
    [['npm run verify -- bad --input AAAA', '✘ broken: TOTAL']],
  );
  t.deepEqual(pids.filter(isRunning), []);
});

const noHosts = whyNoHosts(false);
if (noHosts !== null) console.log(`the hunt's removal of namespaces is not tried: ${noHosts}`);
(noHosts === null ? test : test.skip)('a program that ignores the interruption leaves no namespace', async (t) => {
  const clone = cloneWith(t, `stuck: ${method('hangs-on-hosts', '')}`);
  const { child, ended } = clone.start('hunt --cores 1');
  await eventually(() => clone.noted('processes').length > 0, 'a program that stands still');
  t.teardown(() => rmSync(clone.noted('folder')[0]![0]!, { recursive: true }));
  const [pid] = clone.noted('processes')[0]!;
  const spaces = readdirSync('/run/netns').filter((name) => name.startsWith(`ng${pid!}x`));
  t.is(spaces.length, 2);
  child.kill('SIGINT');
  await ended;
  t.false(spaces.some((name) => existsSync(`/run/netns/${name}`)));
  t.false(isRunning(pid!));
});

test('only a replay that passes and a new test close a failure', async (t) => {
  const clone = cloneWith(t, `bad: ${method('fails')}, worse: ${method('crashes')}`);
  await clone.run('hunt --cores 1');
  const [first, second] = clone.failures();
  const close = (file: string) => clone.run(`hunt --close ${first!.id} --test ${file}`);
  clone.write('test/new.test.ts');
  t.is((await clone.run('hunt --replay')).status, 1);
  t.regex((await close('test/new.test.ts')).stdout, /stays open/);
  clone.write('mended.log');
  const { status, stdout } = await clone.run('hunt --replay');
  t.true(stdout.includes(`npm run hunt -- --close ${first!.id} --test FILE`));
  t.is(status, 0);
  t.regex((await close('test/none.test.ts')).stderr, /'test\/none.test.ts' is no file/);
  t.regex((await close('test/old.test.ts')).stderr, /is as it was/);
  t.deepEqual(clone.failures(), [first, second]);
  t.is((await close('test/new.test.ts')).status, 0);
  t.deepEqual(clone.failures(), [second]);
});

test('a damaged or edited file of failures is refused, and stays as it is', async (t) => {
  const clone = cloneWith(t, `bad: ${method('fails')}`);
  await clone.run('hunt --cores 1');
  const good = clone.read(failuresFile);
  for (const bad of ['', `<<<<<<< HEAD\n${good}`, '{}', '[null]', good.replace('--seed ', '--seed 1')]) {
    clone.write(failuresFile, bad);
    const { status, stderr } = await clone.run('hunt');
    t.regex(stderr, /^test\/verification\/open-failures.json is damaged: .*\nRestore it from git/s);
    t.is(status, 2);
    t.is(clone.read(failuresFile), bad);
  }
});

test('a wrong option is named', async (t) => {
  const clone = cloneWith(t, `calm: ${method('passes')}`);
  for (const words of ['--minutes soon', '--cores 0', 'dance', '--close 1234']) {
    const { status, stderr } = await clone.run(`hunt ${words}`);
    t.true(stderr.includes(`${words.split(' ').at(-1)!} is no`), stderr);
    t.is(status, 2);
  }
});
