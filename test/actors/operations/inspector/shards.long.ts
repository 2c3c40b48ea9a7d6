/** The page and the nodes' reports with many shards. */
import test from 'ava';
import { dispatch } from 'nact';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { readSummaries, writeSummaries } from '../../../../actors/groups/host/reports/summaries.js';
import { memory } from '../../../../actors/index.js';
import { openInspector } from '../../../../actors/operations/inspector/inspector.js';
import { lookFromOutside } from '../../../../actors/operations/inspector/outside.js';
import { vantageOf } from '../../../../actors/operations/inspector/vantage.js';
import { reportOf } from '../../../../actors/groups/member/composing/describing.js';
import { closeBrowser, faultsOf, openPage, scrollsSideways, until, whyNoBrowser } from './browser.js';
import { shardedShop } from './sharded-shop.js';

const why = whyNoBrowser();
if (why !== null) console.log(`the tests of shards on the page are left out: ${why}`);
test.after.always(closeBrowser);

test.serial(
  "a node's report to an observer does not grow with its shards, and has room for later groups",
  async (t) => {
    t.timeout(300_000);
    const host = hostOf((await shardedShop(t, 1024)).a.node);
    const text = writeSummaries(host, { id: 'watch#1', name: 'watch', address: '', metadata: '' }, reportOf);
    t.deepEqual([...readSummaries(text).keys()], ['lists', 'orders', 'lists+*']);
    t.true(text.length < 2000);
  },
);

for (const isOutside of [false, true]) {
  const title = `the page folds shards, and shows the one that the user selects, from ${isOutside ? 'outside' : 'a node'}`;
  (why === null ? test.serial : test.serial.skip)(title, async (t) => {
    t.timeout(300_000);
    const { hub, a } = await shardedShop(t, 256);
    const outside = isOutside ? lookFromOutside({ domain: 'd', transport: memory(hub) }) : undefined;
    t.teardown(() => outside?.close());
    const look = openInspector({});
    t.teardown(look.close);
    look.show(outside?.vantage ?? vantageOf(hostOf(a.node)));
    const page = await openPage(t, await look.privateUrl, { width: isOutside ? 1280 : 360 });
    const load = setInterval(() => dispatch(a.actors.of('ann'), 'tea'), 50);
    t.teardown(() => clearInterval(load));
    const shard = a.actors.shardOf('ann');
    await page.click('[data-unfold="lists"]', { timeout: 60_000 });
    await page.waitForSelector(`[data-shard="lists+${shard}of256"]`, { timeout: 60_000 });
    t.regex(await page.innerText('#shard-tables'), /Busiest keys[^]*ann[^]*Hosts[^]*zone-b/);
    await page.click(`#shard-tables [data-shard="lists+${shard}of256"]`, { timeout: 60_000 });
    await until(page, `document.querySelector('#shard').value === '${shard}'`);
    t.regex(await page.innerText('#groups'), /lists\s+256 shards/);
    t.deepEqual(await page.locator('#group option').allInnerTexts(), ['lists', 'orders', `lists+${shard}of256`]);
    await until(page, '/ [1-9]\\d* multicasts/.test(document.querySelector("#diagram-note").textContent)');
    t.deepEqual(await faultsOf(page), []);
    t.false(await scrollsSideways(page));
    await page.fill('#shard', '255');
    await page.press('#shard', 'Enter');
    await until(page, 'document.querySelector("#group").value === "lists+255of256"');
    await until(page, '/ 1 processes/.test(document.querySelector("#diagram-note").textContent)');
    t.regex(await page.innerText('#groups .chosen'), /^lists\+255of256/);
    await page.selectOption('#group', 'orders');
    await page.waitForSelector('#shard', { state: 'hidden' });
  });
}
