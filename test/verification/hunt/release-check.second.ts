/** `npm run release-check` keeps to its time, and passes only a commit on which all of its steps have. */
import { execFileSync } from 'node:child_process';
import test from 'ava';
import { root } from '../../harness/stage.js';
import { eventually } from '../../harness/waiting.js';
import { cloneWith, isRunning, method } from './clone.js';

const methods = `calm: ${method('passes')}, bad: ${method('fails')}, long: ${method('hangs', 'isOpenEnded: true')}`;
const fixed = (options: string) => `{ minutes: 1, jobs: () => [jobOf('calm', '${options}')] }`;

test('the budgets of the real steps leave a margin within 90 minutes', (t) => {
  const help = execFileSync(process.execPath, ['.ci/release-check.mjs', '--help'], { cwd: root, encoding: 'utf8' });
  const minutes = help.match(/\d+(?= minutes$)/gm)!.reduce((sum, each) => sum + Number(each), 0);
  t.true(minutes <= 85, `${minutes} minutes`);
});

test('a drawn step ends with its minutes, and its unfinished job does not count', async (t) => {
  const jobs = `jobOf('calm', 'passes'), jobOf('long', 'hangs'), jobOf('bad', 'fails')`;
  const drawn = `{ minutes: 0.1, isDrawn: true, jobs: () => [${jobs}] }`;
  const clone = cloneWith(t, methods, `drawn: ${drawn}, last: ${fixed('passes')}`);
  const { status, stdout } = await clone.run('release-check');
  t.regex(stdout, /long hangs \(unfinished\)\n.*\n2 passed, 0 failed\n$/s);
  t.is(status, 0);
});

test('a drawn step does not pass while its first job has no verdict', async (t) => {
  const drawn = `{ minutes: 0.001, isDrawn: true, jobs: () => [jobOf('long', 'hangs')] }`;
  const { status, stdout } = await cloneWith(t, methods, `drawn: ${drawn}`, 0.03).run('release-check');
  t.regex(stdout, /\n0 passed, 1 failed\n$/);
  t.is(status, 1);
});

test('a failing seed is kept, and blocks the next check at once', async (t) => {
  const clone = cloneWith(t, methods, `first: ${fixed('passes')}, seeds: { minutes: 5, searches: ['bad'] }`);
  const first = await clone.run('release-check');
  t.regex(first.stdout, /npm run release-check -- seeds\n1 passed, 1 failed\n$/);
  t.is(first.status, 1);
  const { status, stdout, stderr } = await clone.run('release-check first');
  const { id, replay } = clone.failures()[0]!;
  t.true(stderr.includes('blocks a release:\n') && stderr.includes(`  ${id}  ${replay}\n`), stderr);
  t.deepEqual([status, stdout], [2, '']);
});

test('a step runs alone by its name, and a failed job of a hunted method is kept', async (t) => {
  const clone = cloneWith(t, methods, `good: ${fixed('passes')}, poor: ${fixed('fails')}`);
  t.regex((await clone.run('release-check good')).stdout, /\n1 passed, 0 failed\n$/);
  t.regex((await clone.run('release-check goood')).stderr, /^goood is no step/);
  t.regex((await clone.run('release-check poor')).stdout, /\n0 passed, 1 failed\n$/);
  t.like(clone.failures(), [{ replay: 'npm run verify -- calm fails' }]);
});

test('at the deadline the check stops its job, and fails the steps that had no time', async (t) => {
  const steps = `slow: ${fixed('hangs')}, late: ${fixed('passes')}, seeds: { minutes: 5, searches: ['calm'] }`;
  const clone = cloneWith(t, methods, steps, 0.02);
  const { status, stdout } = await clone.run('release-check');
  t.regex(stdout, /\nout of time .*\n.* -- slow late seeds\n0 passed, 3 failed\n$/);
  t.is(status, 1);
  t.deepEqual(clone.failures(), []);
  t.deepEqual(clone.noted('processes').flat().filter(isRunning), []);
});

test('the check refuses a tree with changes, also with those that come while it runs', async (t) => {
  const clone = cloneWith(t, methods, `slow: ${fixed('hangs')}`);
  const { ended } = clone.start('release-check');
  await eventually(() => clone.noted('processes').length > 0, 'the step');
  clone.write('stray.ts');
  for (const pid of clone.noted('processes').flat()) process.kill(Number(pid));
  t.regex((await ended).stderr, /the tree has changed during the step slow/);
  clone.write('test/verification/open-failures.json', '[]\n');
  const { status, stderr } = await clone.run('release-check');
  t.regex(stderr, /commit or remove these changes:\n.*stray\.ts/);
  t.is(status, 2);
});
