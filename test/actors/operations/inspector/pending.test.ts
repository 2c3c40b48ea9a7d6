/** Pending timers and unconfirmed sends in the terminal and on the page, from a node and from outside. */
import { fileURLToPath } from 'node:url';
import test, { type ExecutionContext } from 'ava';
import type { Ref } from 'nact';
import { plain } from '../../../../actors/operations/cli/terminal.js';
import { pendingChanges } from '../../../../actors/operations/cli/watch-changes.js';
import { watchScreen } from '../../../../actors/operations/cli/watch-screen.js';
import { readSummaries } from '../../../../actors/groups/host/reports/summaries.js';
import { groupRef, memory, memoryHub, type MemoryHub, multicast, local } from '../../../../actors/index.js';
import { spellDue } from '../../../../lib/inspection/due.js';
import { openInspector } from '../../../../actors/operations/inspector/inspector.js';
import { Monitor } from '../../../../actors/operations/inspector/monitor.js';
import { lookFromOutside } from '../../../../actors/operations/inspector/outside.js';
import { snapshotOf } from '../../../../actors/operations/inspector/snapshot.js';
import { vantageOf } from '../../../../actors/operations/inspector/vantage.js';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { startEventProcess } from '../../../harness/event-process.js';
import { stageOf } from '../../../harness/stage.js';
import { system } from '../../../harness/systems.js';
import { secondTier } from '../../../harness/tiers.js';
import { eventually, freshDomain } from '../../../harness/waiting.js';
import { recorder, upTo } from '../../groups/composing/kit.js';
import { closeBrowser, faultsOf, openPage, scrollsSideways, until, whyNoBrowser } from './browser.js';

const why = whyNoBrowser();
if (why !== null) console.log(`the test of timers and sends on the page is left out: ${why}`);
test.after.always(closeBrowser);

/** A group that has sent to each of these targets, and has a timer for each. */
async function ordersIn(node: Ref<never>, targets: readonly string[], name = 'orders'): Promise<void> {
  const orders = recorder(node, name, (target: string, ctx) => {
    ctx.send(groupRef(node, target), 'tea');
    ctx.after(15 * 60_000, target, { name: `secret ${ctx.position}` });
  });
  await Promise.all(targets.map((target) => multicast(orders, target).delivered));
}

function observer(t: ExecutionContext, hub: MemoryHub) {
  const { vantage, close } = lookFromOutside({ domain: 'd', transport: memory(hub) });
  t.teardown(close);
  const nothing = (): void => undefined;
  const monitor = new Monitor(vantage, nothing, nothing);
  const snapshot = () => snapshotOf(monitor, [], null);
  return { snapshot, groupOf: (group: string) => snapshot().groups.find(({ name }) => name === group) };
}

test('the terminal shows timers and sends of the groups that it may enter, until the target confirms', async (t) => {
  const hub = memoryHub();
  const node = system(t, hub, 'a', {
    authorize: (asked) => asked.kind !== 'group' || asked.group !== 'wages' || asked.node.name === 'a',
  });
  await ordersIn(node, ['bank'], 'wages');
  await ordersIn(node, ['stock', 'stock']);
  const { snapshot, groupOf } = observer(t, hub);
  await eventually(() => groupOf('orders')?.sends !== undefined, 'the sends');
  const before = snapshot();
  t.notRegex(JSON.stringify(before), /secret|bank/);
  const picture = { snapshot: before, rates: null, sending: new Map(), said: [] };
  const screen = watchScreen(picture, { columns: 80, rows: 40, paint: plain, scrolled: 0 }).lines.join('\n');
  t.regex(screen, /GROUP +TIMERS +BYTES +NEXT\norders +2 +\d+ +in 15 min\n/);
  t.regex(screen, /FROM +TO +UNCONFIRMED +STATE\norders +stock +2 +no node of domain 'd' has a member of it/);
  const linesOf = (...both: Parameters<typeof pendingChanges>) => pendingChanges(...both).map(([text]) => text);
  t.deepEqual(linesOf(null, before), [
    "pending in orders: 2 timers, the next in 15 min; 2 sends to stock (no node of domain 'd' has a member of it)",
  ]);
  await eventually(
    () => !snapshot().groups.every((each, i) => each.timers?.nextIn === before.groups[i]?.timers?.nextIn),
    'a report',
  );
  t.deepEqual(linesOf(before, snapshot()), []);
  recorder(node, 'stock');
  await eventually(() => groupOf('orders')?.sends === undefined, 'the confirmation');
  t.deepEqual(linesOf(before, snapshot()), ['pending in orders: 2 timers, the next in 15 min']);
});

test('of many targets an observer gets those with the most sends', async (t) => {
  const hub = memoryHub();
  await ordersIn(
    system(t, hub, 'a'),
    [...upTo(30), 30].map((n) => `shop-${n}`),
  );
  const { groupOf } = observer(t, hub);
  await eventually(() => groupOf('orders')?.sends !== undefined, 'the sends');
  t.like(groupOf('orders'), { sends: [{ target: 'shop-30', count: 2 }], targetsOmitted: 10 });
});

test('a missing or malformed report does no harm', (t) => {
  const tables = [{ title: 'T', columns: ['c'], rows: [[1]], total: 1 }];
  const read = (...report: unknown[]) => readSummaries(JSON.stringify([['g', tables, ...report]])).get('g');
  for (const report of [[], [null], [5], [{ sends: 'x' }]])
    t.deepEqual(read(...report), { tables, pending: undefined });
  t.deepEqual(read({ timers: null, sends: [null, { target: {}, count: '1', why: 1 }] })?.pending, {
    timers: { count: 0, bytes: 0, nextIn: 0 },
    sends: [
      { target: '', count: 0, bytes: 0 },
      { target: '', count: 0, bytes: 0, why: '' },
    ],
    targetsOmitted: 0,
    isRelay: false,
  });
});

test('the time of a timer has a unit that fits', (t) => {
  t.deepEqual([-5000, -900, 0, 300, 90_000, 7_200_000, 3e9].map(spellDue), [
    'overdue by 5 s',
    'now',
    'now',
    'in 1 s',
    'in 90 s',
    'in 2 h',
    'in 35 days',
  ]);
});

secondTier('watch --json prints the timers and sends of another process', async (t) => {
  const domain = freshDomain();
  await ordersIn(system(t, memoryHub(), 'a', { domain, transport: local() }), ['stock']);
  const cli = fileURLToPath(new URL('../../../../package/actors/operations/cli/cli.js', import.meta.url));
  const watch = startEventProcess(stageOf(t), 'watch', process.execPath, [cli, 'watch', '--domain', domain, '--json']);
  t.like(await watch.event(({ event }) => event === 'pending', 'pending'), {
    group: 'orders',
    timers: { count: 1 },
    sends: [{ target: 'stock', count: 1 }],
  });
});

(why === null ? test : test.skip)("a node's page follows its timers and sends, also on a narrow screen", async (t) => {
  const node = system(t, memoryHub(), 'a');
  const look = openInspector({});
  t.teardown(look.close);
  look.show(vantageOf(hostOf(node)));
  const page = await openPage(t, await look.privateUrl, { width: 360 });
  await page.waitForSelector('#nodes td');
  t.true(await page.isHidden('#pending-panel'));
  await ordersIn(node, ['stock', 'stock']);
  await until(page, '/stock2/.test(document.querySelector("#sends").textContent)');
  t.regex(await page.innerText('#timers'), /orders\s+2\s+\d+\s+in 15 min/);
  t.regex(await page.innerText('#sends'), /orders\s+stock\s+2\s+\d+\s+no node of domain 'd' has a member of it/);
  t.deepEqual(await faultsOf(page), []);
  t.false(await scrollsSideways(page));
  recorder(node, 'stock');
  await until(page, 'document.querySelector("#sends").textContent === "All sends are confirmed."');
});
