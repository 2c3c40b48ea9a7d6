/** This release opens the directories that earlier ones have written. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { leaveDomain } from '../../../actors/index.js';
import { survey } from '../../../actors/tools/disk-survey.js';
import { root, stageOf } from '../../harness/stage.js';
import { salesOf, sell, startShop, stateIn } from '../shops.js';
import { useTools } from './tools.js';

const here = join(root, 'test/disk/kept');

for (const archive of readdirSync(here).filter((name) => name.endsWith('.tar.gz'))) {
  test(`a node finds the state in ${archive}, and goes on from it`, async (t) => {
    const { folder } = stageOf(t);
    const directory = join(folder, 'data');
    execFileSync('tar', ['-xzf', join(here, archive)], { cwd: folder });
    const { faults, votes, logs } = await survey(directory);
    t.deepEqual([faults, votes.length, logs.length], [[], 3, 3]);
    const node = startShop(directory, 'z');
    const state = await node.state();
    t.deepEqual(salesOf(state), JSON.parse(readFileSync(join(folder, 'state.json'), 'utf8')));
    await sell(node, 1);
    t.deepEqual((await node.state()).views, ['a', 'ab', 'abc', 'z']);
    await leaveDomain(node.system);
    t.is((await stateIn(directory)).sales, state.sales + 1);
    const { entries, ...counts } = await useTools(join(folder, 'tools'), 'c');
    t.deepEqual(Object.fromEntries(entries), { a: { tea: 'a' }, b: { tea: 'b' }, c: { tea: 'c' }, starts: 3 });
    t.deepEqual(counts, { waiting: 3, used: 3 });
  });
}
