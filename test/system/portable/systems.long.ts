/** Nodes run under imitated rules of other systems. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import test from 'ava';
import { stateIn } from '../../actors/storage/disk/shops.js';
import { run, type Ended } from '../../harness/commands.js';
import { stageOf } from '../../harness/stage.js';

const windows = new URL('./windows.js', import.meta.url);
const twoNodes = new URL('./two-nodes.js', import.meta.url);
const dyingReplacer = new URL('./dying-replacer.js', import.meta.url);

function runOn(rules: URL, program: URL, ...args: string[]): Promise<Ended> {
  return run(process.execPath, ['--import', rules.href, fileURLToPath(program), ...args]);
}

for (const [system, rules, lock] of [
  ['Windows', windows, 'nact-groups.lock'],
  ['macOS', new URL('./macos.js', import.meta.url), 'nact-groups.lock'],
  ['Linux without flock', new URL('./without-flock.js', import.meta.url), 'nact-groups.lock.holder'],
] as const) {
  test(`${system}: nodes start with the default transport, write snapshots, and take over folders`, async (t) => {
    const { stdout, stderr } = await runOn(rules, twoNodes, join(stageOf(t).folder, 'data'));
    t.is(stderr, '');
    const files = ['c', 'c/N.votes', 'c/count.N.log', `c/${lock}`];
    // on Linux the default transport sends no datagrams
    const datagrams = system.startsWith('Linux') ? {} : { refused: 0 };
    t.deepEqual(JSON.parse(stdout), { isHeld: true, ...datagrams, count: 30, files, errors: [] });
  });
}

for (const [renames, logs] of [
  [1, 1],
  [2, 2],
] as const) {
  test(`Windows: a kill after rename ${renames} of a snapshot loses nothing that was confirmed`, async (t) => {
    const directory = join(stageOf(t).folder, 'data');
    const { code, stdout } = await runOn(windows, dyingReplacer, directory, String(renames));
    t.is(code, 'SIGKILL');
    t.is(readdirSync(join(directory, 'a')).filter((name) => name.endsWith('.log')).length, logs);
    const confirmed = stdout.trim().split('\n').length;
    const { sales } = await stateIn(directory);
    t.true(sales === confirmed || sales === confirmed + 1, `${sales} sales after ${confirmed}`);
    t.is((await stateIn(directory, 'b')).sales, sales);
  });
}
