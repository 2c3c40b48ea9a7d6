/** The prop `summary`: its tables are bounded, harm no member, and reach only those who could get the state. */
import { fileURLToPath } from 'node:url';
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import {
  explain,
  type GroupsOptions,
  InvalidOption,
  memory,
  memoryHub,
  type MemoryHub,
  multicast,
  read,
  spawnReplicated,
  type SummaryTable,
  local,
} from '../../../../actors/index.js';
import { openInspector } from '../../../../actors/operations/inspector/inspector.js';
import { Monitor } from '../../../../actors/operations/inspector/monitor.js';
import { lookFromOutside } from '../../../../actors/operations/inspector/outside.js';
import { snapshotOf } from '../../../../actors/operations/inspector/snapshot.js';
import { plain } from '../../../../actors/operations/cli/terminal.js';
import { summaryChanges } from '../../../../actors/operations/cli/watch-changes.js';
import { watchScreen } from '../../../../actors/operations/cli/watch-screen.js';
import { startEventProcess } from '../../../harness/event-process.js';
import { stageOf } from '../../../harness/stage.js';
import { rememberingLogger, system } from '../../../harness/systems.js';
import { eventually, freshDomain } from '../../../harness/waiting.js';
import { phrases } from '../../../harness/phrases.js';
import { secondTier } from '../../../harness/tiers.js';
import { closeBrowser, faultsOf, openPage, scrollsSideways, until, whyNoBrowser } from './browser.js';

const why = whyNoBrowser();
if (why !== null) console.log(`the test of summaries on the page is left out: ${why}`);
test.after.always(closeBrowser);

const article = '<b>tea</b>\u001b[2J';
const inStock = (left: number): SummaryTable[] => [
  { title: 'In stock', columns: ['article', 'left'], rows: [[article, left]], total: 3 },
];

/** Tables without an end in every direction. */
function endless(): SummaryTable[] {
  const cells = Array<string>(50).fill('🍵'.repeat(500));
  function* rows(): Generator<string[]> {
    for (;;) yield cells;
  }
  return cells.map((title) => ({ title, columns: cells, rows: rows() }));
}

/** A replica of a sum that has its state. */
async function stockIn(node: Ref<never>, name = 'stock', summary = inStock) {
  const ref = spawnReplicated(node, (sum: number, n: number) => sum + n, name, { initialState: 0, summary });
  await read(ref, (sum) => sum);
  return ref;
}

function observer(t: ExecutionContext, hub: MemoryHub, options: Partial<GroupsOptions> = {}) {
  const { vantage, close } = lookFromOutside({ domain: 'd', transport: memory(hub), ...options });
  t.teardown(close);
  const tablesOf = (group: string) => vantage.states()(group).tables;
  return { vantage, tablesOf, sees: (group: string) => eventually(() => tablesOf(group).length > 0, group) };
}

test('explain gives the tables of the present state, cut to size', async (t) => {
  const node = system(t, memoryHub(), 'a');
  const stock = await stockIn(node);
  await multicast(stock, 5).delivered;
  t.deepEqual(explain(stock).summary, inStock(5));
  const cells = Array<string>(8).fill(`${'🍵'.repeat(79)}…`);
  const table = { title: cells[0], columns: cells, rows: Array(20).fill(cells), total: 20 };
  t.deepEqual(explain(await stockIn(node, 'large', endless)).summary, Array(4).fill(table));
});

test('a summary that fails says why, and its member goes on', async (t) => {
  const node = system(t, memoryHub(), 'a');
  const faults: readonly [() => unknown, RegExp][] = [
    [() => JSON.parse('{') as unknown, /JSON/],
    [() => Promise.reject(new Error('late')), /the result must be an array/],
    [() => [{ title: 'T', columns: ['c'], rows: [5] }], /a row must be an array, not 5/],
  ];
  for (const [i, [summary, text]] of faults.entries()) {
    const stock = await stockIn(node, `stock-${i}`, summary as never);
    t.regex(String(explain(stock).summary?.[0]?.rows[0]), text);
    await multicast(stock, 1).delivered;
  }
  await t.throwsAsync(stockIn(node, 'stock', 'text' as never), { instanceOf: InvalidOption, message: /not 'text'/ });
});

test('an observer sees only groups that it may enter, and a large summary hides no other', async (t) => {
  const hub = memoryHub();
  const { logger, lines } = rememberingLogger();
  const node = system(t, hub, 'a', {
    logger,
    authorize: (asked) => asked.kind !== 'group' || asked.group !== 'wages' || asked.node.name === 'a',
  });
  await Promise.all([stockIn(node, 'wages'), stockIn(node, 'large', endless), stockIn(node)]);
  const { tablesOf, sees } = observer(t, hub);
  await sees('stock');
  t.deepEqual(tablesOf('stock'), inStock(0));
  t.deepEqual(tablesOf('wages'), []);
  t.like(tablesOf('large')[3], { rows: [], total: 20 });
  t.notRegex(lines.join('\n'), phrases('not let into'));
});

test('with rekey an observer gets no summary, although it has the key of the domain', async (t) => {
  const hub = memoryHub();
  const options = { domain: freshDomain(), transport: local(), key: crypto.getRandomValues(new Uint8Array(32)) };
  let calls = 0;
  await stockIn(system(t, hub, 'a', { ...options, rekey: true }), 'stock', () => inStock((calls += 1)));
  const { vantage } = observer(t, hub, options);
  await eventually(() => vantage.hearing().length > 0, 'an answer');
  t.is(calls, 0);
});

test('the terminal shows the tables, without control characters', async (t) => {
  const hub = memoryHub();
  await stockIn(system(t, hub, 'a'));
  const { vantage, sees } = observer(t, hub);
  await sees('stock');
  const nothing = (): void => undefined;
  const snapshot = snapshotOf(new Monitor(vantage, nothing, nothing), [], null);
  const picture = { snapshot, rates: null, sending: new Map(), said: [] };
  const screen = watchScreen(picture, { columns: 80, rows: 40, paint: plain, scrolled: 0 }).lines.join('\n');
  t.regex(screen, /In stock · stock\nARTICLE +LEFT\n<b>tea<\/b>.* 0\n2 more/);
  const lines = summaryChanges(null, snapshot).map(([text]) => text);
  t.regex(lines.join('\n'), /summary of stock: In stock \(article: <b>tea.*, left: 0; 2 more\)/);
  t.false([screen, ...lines].join().includes('\u001b'));
  t.deepEqual(summaryChanges(snapshot, structuredClone(snapshot)), []);
});

secondTier('watch --json prints the tables of another process', async (t) => {
  const domain = freshDomain();
  await stockIn(system(t, memoryHub(), 'a', { domain, transport: local() }));
  const cli = fileURLToPath(new URL('../../../../package/actors/operations/cli/cli.js', import.meta.url));
  const watch = startEventProcess(stageOf(t), 'watch', process.execPath, [cli, 'watch', '--domain', domain, '--json']);
  t.like(await watch.event(({ event }) => event === 'summary', 'summary'), { group: 'stock', tables: inStock(0) });
});

(why === null ? test : test.skip)('the page follows the tables, also on a narrow screen', async (t) => {
  const hub = memoryHub();
  const stock = await stockIn(system(t, hub, 'a'));
  const look = openInspector({});
  t.teardown(look.close);
  look.show(observer(t, hub).vantage);
  const page = await openPage(t, await look.privateUrl, { width: 360 });
  await page.waitForSelector('#states td');
  await multicast(stock, 1234).delivered;
  await until(page, 'document.querySelector("#states").textContent.includes("1,234")');
  t.regex(await page.innerText('#states'), /In stock stock\s+article\s+left\s+<b>tea<\/b>.*1,234\s+2 more/);
  t.deepEqual(await faultsOf(page), []);
  t.false(await scrollsSideways(page));
});
