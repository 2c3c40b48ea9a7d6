/** This release opens the directories that earlier ones have written. */
import { execFileSync } from 'node:child_process';
import { cpSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import {
  explain,
  groupRef,
  leaveDomain,
  memoryHub,
  multicast,
  read,
  type ReplicatedContext,
  spawnReplicated,
} from '../../../../../actors/index.js';
import { survey } from '../../../../../actors/operations/cli/disk-survey.js';
import { root, stageOf } from '../../../../harness/stage.js';
import { system } from '../../../../harness/systems.js';
import { eventually } from '../../../../harness/waiting.js';
import { apply, initialState, onView, type Sale, type Shop } from '../shop.js';
import { salesOf, sell, startShop, stateIn } from '../shops.js';
import { type Desk, spawnDesk } from './composing.js';
import { useTools } from './tools.js';

const here = join(root, 'test/actors/storage/disk/kept');

const archives = readdirSync(here).filter((name) => /^format-\d+\.tar\.gz$/.test(name));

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

/** The texts that a desk has got, without those that only fill its log. */
function textsOf(ref: Desk): Promise<string[]> {
  return read(ref, (texts) => texts.filter((text) => text !== ''));
}

for (const archive of archives.filter((name) => !/^format-[12]\./.test(name))) {
  test(`a node finds the timers, sends and counters in ${archive}, and goes on from them`, async (t) => {
    const { folder } = stageOf(t);
    const directory = join(folder, 'composing');
    execFileSync('tar', ['-xzf', join(here, archive)], { cwd: folder });
    const { faults, logs } = await survey(directory);
    t.deepEqual([faults, logs.map(({ format }) => format >= 3)], [[], Array(5).fill(true)]);
    const node = system(t, memoryHub(), 'z', { domain: 'test', directory });
    const [desk, ledger, diary] = [spawnDesk(node, 'desk'), spawnDesk(node, 'ledger'), spawnDesk(node, 'diary')];
    const due = async () => (await textsOf(desk)).filter((text) => text.endsWith(' is due'));
    await eventually(async () => (await due()).length >= 4, 'the overdue timers');
    t.deepEqual(await due(), ['early brief is due', 'late brief is due', 'early soon is due', 'late soon is due']);
    t.like(explain(desk).timers, { count: 2, nextName: 'early far' });

    const filed = spawnDesk(node, 'archive');
    for (const to of ['ledger', 'diary', 'archive']) await multicast(desk, { text: 'new', to }).durable;
    await multicast(desk, { text: 'new', after: 1, cancel: 'early far' }).durable;
    await eventually(async () => (await due()).length === 5 && !explain(desk).sends, 'a timer and all sends');
    t.deepEqual(await Promise.all([ledger, diary, filed].map(textsOf)), [
      ['early booked', 'late booked', 'last', 'new'],
      ['last', 'new'],
      ['early filed', 'late filed', 'new'],
    ]);
    t.like(explain(desk).timers, { count: 1, nextName: 'late far' });
  });
}

for (const archive of ['format-1.tar.gz', 'format-2.tar.gz']) {
  test(`the group in ${archive} begins to send and to keep timers`, async (t) => {
    const { folder } = stageOf(t);
    const [directory, killed] = [join(folder, 'data'), join(folder, 'killed')];
    execFileSync('tar', ['-xzf', join(here, archive)], { cwd: folder });
    const open = (path: string) => {
      const node = system(t, memoryHub(), 'z', { domain: 'shop', directory: path });
      const sellAndTell = (shop: Shop, sale: Sale, ctx: ReplicatedContext<Sale>): Shop => {
        if (sale.note === 'tell') {
          ctx.send(groupRef(node, 'ledger'), { text: 'sold' });
          ctx.after(3_600_000, sale);
        }
        return apply(shop, sale, ctx);
      };
      return { node, stock: spawnReplicated(node, sellAndTell, 'stock', { initialState, onView, durable: true }) };
    };
    const first = open(directory);
    const n = (await read(first.stock, ({ sales }) => sales)) + 1;
    await multicast(first.stock, { n, note: 'tell' }).durable;
    await multicast(first.stock, { n: n + 1, note: 'tea' }).durable;
    cpSync(directory, killed, { recursive: true });
    await leaveDomain(first.node);

    const { node, stock } = open(killed);
    const ledger = spawnDesk(node, 'ledger');
    t.is(await read(stock, ({ sales }) => sales), n + 1);
    await eventually(() => !explain(stock).sends, 'the send');
    t.deepEqual(await textsOf(ledger), ['sold']);
    t.like(explain(stock).timers, { count: 1 });
  });
}
