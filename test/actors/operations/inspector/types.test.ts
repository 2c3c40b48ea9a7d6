/** The terminal and the page show a type as one line, and its groups on request. */
import test, { type ExecutionContext } from 'ava';
import { plain } from '../../../../actors/operations/cli/terminal.js';
import { watchScreen } from '../../../../actors/operations/cli/watch-screen.js';
import { memory, memoryHub } from '../../../../actors/index.js';
import { openInspector } from '../../../../actors/operations/inspector/inspector.js';
import { Monitor } from '../../../../actors/operations/inspector/monitor.js';
import { lookFromOutside } from '../../../../actors/operations/inspector/outside.js';
import { snapshotOf } from '../../../../actors/operations/inspector/snapshot.js';
import { spawnSharded } from '../../../../actors/sharding/index.js';
import { system } from '../../../harness/systems.js';
import { eventually } from '../../../harness/waiting.js';
import { keysUpTo } from '../../sharding/kit.js';
import { closeBrowser, faultsOf, openPage, scrollsSideways, until, whyNoBrowser } from './browser.js';

const why = whyNoBrowser();
if (why !== null) console.log(`the test of types on the page is left out: ${why}`);
test.after.always(closeBrowser);

/** Ten types at two nodes, seen from outside. `k3` has two groups. */
async function tenTypes(t: ExecutionContext) {
  t.timeout(300_000);
  const hub = memoryHub();
  const props = { packed: true, immutable: true, compare: false, replicas: 2 };
  const types = ['a', 'b'].flatMap((name) => {
    const node = system(t, hub, name);
    return keysUpTo(10).map((type) => spawnSharded(node, () => 0, type, props));
  });
  await Promise.all(types.map((type) => type.ready()));
  await types[3]?.split(0);
  const { vantage, close } = lookFromOutside({ domain: 'd', transport: memory(hub) });
  t.teardown(close);
  return vantage;
}

test.serial('the terminal shows the groups of the type whose shard is named', async (t) => {
  const nothing = (): void => undefined;
  const monitor = new Monitor(await tenTypes(t), nothing, nothing);
  const screenWith = (shard: string | null): string =>
    watchScreen(
      { snapshot: snapshotOf(monitor, [], shard) },
      { columns: 100, rows: 99, paint: plain, scrolled: 0 },
    ).lines.join('\n');
  await eventually(() => screenWith(null).match(/64 shards in \d groups?: ok *$/gm)?.length === 10, 'ten lines');
  t.notRegex(screenWith(null), /Hosts|of64/);
  t.regex(screenWith('k3+40of64'), /\nk3\+32of64 [^]*Groups · k3\n.*\n +0 +31 +ok +a b +[ab] *\n +32 +63 /);
});

(why === null ? test.serial : test.serial.skip)(
  'the page unfolds a type, and selects the group of a shard',
  async (t) => {
    const look = openInspector({});
    t.teardown(look.close);
    look.show(await tenTypes(t));
    const page = await openPage(t, await look.url, { width: 1280 });
    await until(page, 'document.querySelectorAll("[data-unfold]").length === 10');
    t.is(await page.locator('#shard-tables table').count(), 0);
    await page.click('[data-unfold="k3"]');
    await page.click('[aria-label="Groups of k3"] [data-shard="k3+0of64"]');
    await until(page, 'document.querySelector("#shard").value === "0"');
    await page.fill('#shard', '40');
    await page.press('#shard', 'Enter');
    await until(page, 'document.querySelector("#group").value === "k3+32of64"');
    t.deepEqual(await faultsOf(page), []);
    t.false(await scrollsSideways(page));
  },
);
