/** What the page opens on, its tables, and users' text in them. */
import anyTest from 'ava';
import type { Page } from 'playwright-core';
import { hostOf } from '../../../../actors/groups/host/registry.js';
import { memoryHub } from '../../../../actors/index.js';
import { openInspector } from '../../../../actors/operations/inspector/inspector.js';
import { vantageOf } from '../../../../actors/operations/inspector/vantage.js';
import { defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { shownValue } from '../../../../actors/groups/admin/browsing.js';
import { encodeShown } from '../../../../actors/groups/admin/values.js';
import { lock } from '../../../../actors/toolkit/index.js';
import { system } from '../../../harness/systems.js';
import { secondTier } from '../../../harness/tiers.js';
import { closeBrowser, faultsOf, openPage, scrollsSideways, whyNoBrowser } from './browser.js';
import { markup, press, shop, shows } from './shop.js';

const why = whyNoBrowser();
if (why !== null) console.log(`tests of the page's opening are left out: ${why}`);
const [test, later] =
  why === null ? [anyTest.serial, secondTier.serial] : [anyTest.serial.skip, secondTier.serial.skip];
anyTest.after.always(closeBrowser);

const note = defineObject({
  state: (): object | null => null,
  methods: {
    write: (ctx, state: object | null): void => void (ctx.state = state),
    post(ctx): void {
      ctx.send(this).mail();
    },
    mail(ctx): void {
      throw new Error(`no mail for ${ctx.key}`);
    },
  },
});

async function tableIn(page: Page, selector: string): Promise<string[][]> {
  const rows = await page.locator(`${selector} tr`).all();
  return Promise.all(rows.map((row) => row.locator('th, td').allInnerTexts()));
}

test('the page opens on health and data in columns, and the diagram is one click away', async (t) => {
  const { system: node, privateUrl, fail } = await shop(t, { showObjects: true });
  const notes = spawnObjects(node, note, 'notes', { shards: 2, replicas: 1 });
  await notes.of('a').write({ text: 'x'.repeat(500), stars: 5, at: new Date(0) });
  await notes.of('b').write({ stars: 3, tags: ['tea'], text: markup.slice(0, 40) });
  await Promise.all([notes.of('b').post(), fail('m1')]);
  const page = await openPage(t, privateUrl);
  await shows(page, '#health', 'keeps failing');
  t.true(await page.isHidden('#diagram'));
  t.deepEqual(
    (await tableIn(page, '#health')).map((row) => row.slice(0, 3)),
    [
      ['notes', 'Objects', '1 message keeps failing'],
      ['mails', 'Queue', '1 job has failed'],
      ['locks', 'Locks and leaders', 'ok'],
      ['carts', 'Map', 'ok'],
    ],
  );
  await page.waitForSelector('#data .rows td');
  t.deepEqual(await tableIn(page, '#data .rows'), [
    ['Key', 'text', 'stars', 'at', 'tags'],
    ['a', `${'x'.repeat(60)}…`, '5', '1970-01-01T00:00:00.000Z', ''],
    ['b', markup.slice(0, 40), '3', '', '["tea"]'],
  ]);
  t.deepEqual(await faultsOf(page), []);
  await press(page, 'carts', '#health');
  await shows(page, '#data .rows', 'Value');
  t.regex(await page.innerText('#data .rows'), /ada\s+secret tea/);
  await press(page, 'Messages', '#sides');
  await page.waitForSelector('#diagram svg');
  t.true(await page.isHidden('#health-panel'));
  await page.reload();
  await page.waitForSelector('#diagram svg');
  await page.evaluate('location.hash = "#objects=notes&key=b"');
  await page.waitForSelector('#data .card h3 :text-is("b")');
});

later('no direction mark of a key, a state, an error or a name reaches the page', async (t) => {
  const { system: node, privateUrl, fail } = await shop(t, { showObjects: true }, { metadata: { zone: 'e\u202ef' } });
  const notes = spawnObjects(node, note, 'notes', { shards: 2 });
  await notes.of('a\u202eb').write({ 'c\u200fd': 'e\u2067f', list: ['g\u061ch'] });
  await Promise.all([notes.of('a\u202eb').post(), fail('i\u202ej')]);
  const page = await openPage(t, privateUrl, { width: 360, dark: true });
  await page.click('#data .rows .id');
  await shows(page, '#sends', 'a\\u202eb');
  await shows(page, '#data .card', 'g\\u061ch');
  t.notRegex(await page.content(), /\p{Bidi_Control}/u);
  t.deepEqual(await faultsOf(page), []);
  t.false(await scrollsSideways(page));
  await page.click('#health [data-contents="tools.jobs.mails"]');
  await shows(page, '#data .rows', 'i\\u{202e}j');
  t.notRegex(await page.content(), /\p{Bidi_Control}/u);
});

later('without objects and tools the page opens on the diagram, and a later tool does not take it away', async (t) => {
  const node = system(t, memoryHub(), 'a');
  const look = openInspector({});
  t.teardown(look.close);
  look.show(vantageOf(hostOf(node)));
  const page = await openPage(t, await look.url);
  await page.click('#pause');
  t.true(await page.isHidden('#sides'));
  await page.click('#wider');
  await lock(node, 'till').ready();
  await page.waitForSelector('#sides');
  t.true(await page.isVisible('#diagram-title'));
});

anyTest('only a record with few fields has columns, and a cut string stays JSON', (t) => {
  const fieldsOf = (value: unknown) => shownValue(encodeShown(value), 10, 3).fields;
  t.deepEqual(fieldsOf({ a: 'xy😀z', b: [1, 2], c: null }), [
    ['a', '"xy…"'],
    ['b', '[1,…'],
    ['c', 'nul…'],
  ]);
  const wide = Object.fromEntries(Array.from({ length: 41 }, (_, i) => [`f${i}`, i]));
  for (const value of [null, 5, [{ a: 1 }], new Map([['a', 1]]), new Date(0), wide]) t.is(fieldsOf(value), undefined);
});
