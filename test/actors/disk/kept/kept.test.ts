/** This release opens the directories that earlier ones have written. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { leaveDomain, memoryHub } from '../../../../actors/index.js';
import { survey } from '../../../../actors/cli/disk-survey.js';
import { root, stageOf } from '../../../harness/stage.js';
import { salesOf, sell, startShop, stateIn } from '../shops.js';
import { useTools } from './tools.js';

const here = join(root, 'test/actors/disk/kept');

const archives = readdirSync(here).filter((name) => name.endsWith('.tar.gz'));

for (const archive of archives) {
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

for (const archive of archives.filter((name) => name !== 'format-1.tar.gz')) {
  test(`two of three voters find the state in ${archive}, and go on from it`, async (t) => {
    const { folder } = stageOf(t);
    const directory = join(folder, 'voters');
    execFileSync('tar', ['-xzf', join(here, archive)], { cwd: folder });
    const [written, unwritten] = [await survey(directory), await survey(join(folder, 'unwritten'))];
    t.deepEqual([...written.faults, ...unwritten.faults], []);
    t.deepEqual(
      [...written.votes, ...unwritten.votes].map(({ isUnwritten }) => isUnwritten === true),
      [false, false, false, true, true, true],
    );
    t.like(written.votes[0]?.config?.roster, {
      voters: 3,
      vacant: [{ id: 'c#3' }],
      holders: [{ id: 'c#3', groups: ['list'] }],
    });
    rmSync(join(directory, 'a'), { recursive: true });
    // the group waits for a timeout for the log that is missing
    const options = { hub: memoryHub(), domain: 'test', voters: 3, timeout: 1000 };
    const nodes = [startShop(directory, 'b', options), startShop(directory, 'c', options)] as const;
    t.teardown(() => Promise.all(nodes.map(({ system }) => leaveDomain(system))));
    const expected: unknown = JSON.parse(readFileSync(join(folder, 'voters.json'), 'utf8'));
    for (const node of nodes) t.deepEqual(salesOf(await node.state()), expected);
    t.is(await sell(nodes[1], 1), 3);
  });
}
