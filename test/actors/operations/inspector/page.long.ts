/** The page in a browser: a running domain, traces, the keyboard, a narrow screen. */
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import anyTest, { type ExecutionContext } from 'ava';
import { dispatch, start, type Ref } from 'nact';
import type { Page } from 'playwright-core';
import type { Spectator } from '../../../../actors/operations/inspector/watching.js';
import {
  groups,
  inspector,
  leaveDomain,
  memory,
  memoryHub,
  multicast,
  spawnReplicated,
  type GroupRef,
  type Inspector,
  type MemoryHub,
} from '../../../../actors/index.js';
import { hosts } from '../../../../actors/groups/host/registry.js';
import { openInspector } from '../../../../actors/operations/inspector/inspector.js';
import { lookFromOutside } from '../../../../actors/operations/inspector/outside.js';
import { listenAt } from '../../../../actors/operations/inspector/server.js';
import { run, shows } from '../../../harness/examples.js';
import { patient, rememberingLogger, viewOf } from '../../../harness/systems.js';
import { goodTrace } from '../checker/good.js';
import { closeBrowser, faultsOf, type Look, openPage, scrollsSideways, until, whyNoBrowser } from './browser.js';
import { eventually, freshDomain } from '../../../harness/waiting.js';

const why = whyNoBrowser();
if (why !== null) console.log(`tests of the inspector's page are left out: ${why}`);
const test = why === null ? anyTest.serial : anyTest.serial.skip;
const ends: (() => void | Promise<void>)[] = [closeBrowser];
anyTest.after.always(async () => {
  for (const end of ends) await end();
});

/** Takes functions that clean up after a test, or after all tests. */
interface Owner {
  teardown(end: () => void | Promise<void>): void;
}

let ofAll: Promise<Living> | undefined;

/** Three nodes that stay unchanged, for tests that only look at them. */
function stillLiving(): Promise<Living> {
  return (ofAll ??= living({ teardown: (end) => void ends.push(end) }));
}

interface Living {
  readonly domain: string;
  readonly look: Inspector;
  readonly members: readonly { readonly system: Ref<unknown>; readonly ref: GroupRef<number> }[];
}

/** Three nodes of a domain with one inspector. The name of the last one is markup. */
async function living(t: Owner): Promise<Living> {
  const look = inspector();
  t.teardown(look.close);
  const domain = freshDomain();
  const hub = memoryHub();
  const members: ReturnType<typeof member>[] = [];
  // start them one after the other, so that their order of age is known
  for (const name of ['ada', 'bob', '<b>cy</b>']) {
    members.push(member(t, hub, domain, name, look));
    await Promise.all(members.map(({ ref }) => viewOf(ref, members.length)));
  }
  return { look, members, domain };
}

function member(t: Owner, hub: MemoryHub, domain: string, name: string, look: Inspector) {
  const { logger } = rememberingLogger();
  const system = start(groups({ domain, name, transport: memory(hub), logger, ...patient }), look);
  t.teardown(() => leaveDomain(system));
  const ref = spawnReplicated(system, (sum: number, n: number) => sum + n, 'stock', { initialState: 0 });
  return { system, ref };
}

test('a running domain: nodes, groups, views, matrix, and multicasts with their details', async (t) => {
  const { look, members } = await living(t);
  const page = await openPage(t, await look.url, { lively: true });
  await page.waitForSelector('#nodes tr:nth-child(3)');
  t.regex(await page.innerText('#nodes'), /ada[\s\S]*bob[\s\S]*<b>cy<\/b>/);
  t.regex(await page.innerText('#groups'), /stock.*replicated, total[\s\S]*active/);
  t.regex(await page.innerText('#views'), /joined: <b>cy<\/b>/);
  await page.waitForSelector('#matrix tbody tr:nth-child(3) td:nth-child(4)');
  for (const { ref } of members) await multicast(ref, 1).stable;
  await until(page, 'document.querySelector("#diagram-note").textContent.includes(" 3 multicasts")');

  // use the keyboard: the multicasts may be milliseconds apart, and are told apart after zooming in
  await page.focus('#diagram');
  await page.keyboard.press('End');
  while ((await page.locator('#diagram .multicast').count()) < 3) await page.keyboard.press('+');
  await page.keyboard.press('End');
  const detail = await page.innerText('#detail');
  t.regex(detail, /<b>cy<\/b>#\d+:1/);
  t.regex(detail, /Position in the order: 3\./);
  t.regex(detail, /Stable .* after it was sent/);
  t.regex(detail, /ada\s+\+[\d.]+ [µm]s\s+\+[\d.]+ [µm]s\s+3/);
  t.is(await page.innerText('#pause'), 'Resume');
  await page.keyboard.press('ArrowLeft');
  t.regex(await page.innerText('#detail'), /bob#\d+:1/);
  await page.keyboard.press('ArrowUp');
  t.regex(await page.innerText('#detail'), /ada#\d+:1/);
  await page.keyboard.press('Escape');
  t.is(await page.innerText('#detail'), '');
  t.is(await page.innerText('#pause'), 'Pause');

  await leaveDomain(members[1]!.system);
  await until(page, 'document.querySelector("#views").innerText.includes("left: bob")');
  await until(page, 'document.querySelectorAll("#nodes tr").length === 2');
  t.true(await page.evaluate('document.querySelectorAll("#diagram .bar").length >= 1'));
  await until(page, 'document.querySelector("#rates-note").textContent.includes("multicasts")');
  t.deepEqual(await faultsOf(page), []);
});

test('a running domain: a slow click chooses a multicast or a group although the page is redrawn meanwhile', async (t) => {
  const { look, members } = await living(t);
  const other = spawnReplicated(members[0]!.system, (sum: number) => sum, 'shelf', { initialState: 0 });
  await viewOf(other, 1);
  const page = await openPage(t, await look.privateUrl, { lively: true });
  const busy = setInterval(() => dispatch(members[0]!.ref, 1), 20);
  t.teardown(() => clearInterval(busy));
  await until(page, 'document.querySelectorAll("#diagram .multicast .arrow").length > 9');

  await page.evaluate(
    'document.addEventListener("pointerdown", () => (document.querySelector("#diagram svg").id = "before"), true)',
  );
  // the multicasts move, so not every press hits one
  await eventually(async () => {
    const { x = 0, y = 0, width = 0 } = (await page.locator('#diagram').boundingBox()) ?? {};
    await page.mouse.move(x + width / 2, y + 100);
    await page.mouse.down();
    await until(page, 'document.querySelector("#before") === null');
    await page.mouse.up();
    return (await page.locator('#detail h3').count()) > 0;
  }, 'a multicast is chosen');
  t.is(await page.innerText('#pause'), 'Resume');
  await page.keyboard.press('Escape');
  t.is(await page.innerText('#detail'), '');

  const rate = 'document.querySelector("#groups tr:has([data-group=stock]) td:last-child").textContent';
  await page.click('#groups [data-group=shelf]');
  await until(page, 'document.querySelector("#views-title").textContent === "Views of shelf"');
  await until(page, `${rate} !== "0"`);
  await page.hover('#groups [data-group=stock]');
  await page.mouse.down();
  clearInterval(busy);
  // a new panel pushes the pressed row away from the pointer
  const summary = () => [{ title: 'Till', columns: ['sum'], rows: [[0]] }];
  spawnReplicated(members[0]!.system, (sum: number) => sum, 'till', { initialState: 0, summary });
  await page.waitForSelector('#states table');
  await until(page, `${rate} === "0"`);
  await page.mouse.up();
  await until(page, 'document.querySelector("#views-title").textContent === "Views of stock"');
});

test('both sides of a partition and their merge are drawn: at the minority, at the majority, and from traces', async (t) => {
  let isCut = false;
  const hub = memoryHub(({ from, to }) => ({ kind: isCut && from > 'memory:3' !== to > 'memory:3' ? 'drop' : 'pass' }));
  const [domain, near, far] = [freshDomain(), inspector(), inspector()];
  const folder = mkdtempSync(path.join(tmpdir(), 'nact-groups-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const pages = [await openPage(t, await near.url), await openPage(t, await far.url)];
  const [majority, minority] = pages as [Page, Page];
  const refs: GroupRef<number>[] = [];
  for (const [name, looks] of Object.entries({ ada: [near], bob: [], cy: [], dan: [far], eve: [] })) {
    const [trace, detector] = [path.join(folder, `${name}.jsonl`), { ...patient.detector, timeout: 1500 }];
    const { logger } = rememberingLogger();
    const system = start(groups({ domain, name, transport: memory(hub), logger, detector, trace }), ...looks);
    t.teardown(() => leaveDomain(system));
    const most = (one: number, other: number) => Math.max(one, other);
    refs.push(spawnReplicated(system, most, 'peak', { initialState: 0, whenCut: 'both', merge: most }));
    await Promise.all(refs.map((ref) => viewOf(ref, refs.length)));
  }
  for (const page of pages) await page.waitForSelector('#nodes tr:nth-child(5)');
  isCut = true;
  await Promise.all(refs.map((ref, rank) => viewOf(ref, rank < 3 ? 3 : 2)));
  await Promise.all([multicast(refs[1]!, 1).stable, multicast(refs[4]!, 2).stable]);
  await minority.waitForSelector('#diagram .multicast[data-id^=eve] .arrow.delivered', { state: 'attached' });
  await minority.waitForSelector('#summary:has-text("at the side of dan, eve")');
  t.regex(await minority.innerText('#views li'), /dan eve .*side without a quorum/);
  t.is(await minority.locator('#matrix tbody tr').count(), 2);

  isCut = false;
  const drawn = async (page: Page) => {
    await page.waitForSelector('#diagram .merge:has-text("merge of dan, eve")');
    return page.locator('#diagram .apart').allTextContents();
  };
  const [seen, guessed] = ['side of dan, eve', 'side of dan, eve, known only from the merge'];
  t.deepEqual(await Promise.all(pages.map(drawn)), [
    [guessed, guessed],
    [seen, seen],
  ]);
  await majority.setInputFiles(
    '#files',
    readdirSync(folder).map((name) => ({
      name,
      mimeType: 'text/plain',
      buffer: readFileSync(path.join(folder, name)),
    })),
  );
  await majority.waitForSelector('body.trace');
  t.deepEqual(await drawn(majority), [seen, seen]);
  t.regex(await majority.innerText('#views'), /dan eve .*side without a quorum/);
  t.deepEqual(await faultsOf(majority), []);
});

test('from outside: first a domain that does not answer, then one that does', async (t) => {
  const [hub, domain] = [memoryHub(), freshDomain()];
  const outside = lookFromOutside({ domain, name: 'web', transport: memory(hub), logger: rememberingLogger().logger });
  const look = openInspector({});
  t.teardown(async () => {
    look.close();
    await outside.close();
  });
  look.show(outside.vantage);
  const page = await openPage(t, await look.url);
  const summary = 'document.querySelector("#summary").textContent';
  await until(page, `${summary}.startsWith("no node of domain '${domain}' answers yet: does one run")`);
  member(t, hub, domain, 'ada', inspector());
  await until(page, `${summary}.endsWith(" 1 node · seen from web (outside)")`);
  t.false(await page.evaluate('document.querySelector("#summary").classList.contains("bad")'));
  await until(page, 'document.querySelector("#rates-note").textContent.includes("packets")');
  // figures that only a node can know of its own members
  t.notRegex(await page.innerText('main'), /status here|no member|deliver(ies|ed)( p50|\/s| here)/i);
});

test('after the process has ended the page says so and stops its clock', async (t) => {
  const { look, members } = await living(t);
  const page = await openPage(t, await look.url, { lively: true });
  await page.waitForSelector('#nodes tr:nth-child(3)');
  await multicast(members[0]!.ref, 1).stable;
  await until(page, 'document.querySelectorAll("#diagram .multicast .arrow").length > 0');
  look.close();
  await until(page, 'document.querySelector("#summary").textContent.includes("does not answer")');
  const drawnAnew = async () => {
    await page.evaluate('void (document.querySelector("#diagram svg").id = "before")');
    await until(page, 'document.querySelector("#before") === null');
    return page.innerHTML('#diagram');
  };
  t.is(await drawnAnew(), await drawnAnew());
  t.regex(await page.evaluate('getComputedStyle(document.querySelector("main")).filter'), /grayscale/);
});

test('more tabs than a browser has connections: all get events, can be reloaded, and work by keyboard', async (t) => {
  const { look, members } = await stillLiving();
  const url = await look.url;
  const tabs = [await openPage(t, url)];
  while (tabs.length < 8) tabs.push(await openPage(t, url, { beside: tabs[0] as Page }));
  const last = tabs.at(-1) as Page;
  await last.reload();
  for (const tab of tabs) await tab.waitForSelector('#nodes tr:nth-child(3)');
  await multicast(members[0]!.ref, 1).stable;
  for (const tab of tabs) await until(tab, 'document.querySelectorAll("#diagram .multicast .arrow").length > 0');
  await last.focus('#diagram');
  await last.keyboard.press('End');
  t.regex(await last.innerText('#detail'), /ada#\d+:\d+/);
});

test('the page gets events behind a proxy that lets no WebSocket through', async (t) => {
  const { look } = await stillLiving();
  const to = new URL(await look.url);
  const proxy = createServer((asked, answer) => {
    const { connection: _, upgrade: __, ...headers } = asked.headers;
    const passed = request(new URL(asked.url ?? '/', to), { headers }, (response) => {
      answer.writeHead(response.statusCode ?? 502, response.headers);
      response.pipe(answer);
    });
    asked.on('close', () => answer.on('close', () => passed.destroy()));
    passed.on('error', () => answer.destroy());
    passed.end();
  });
  t.teardown(() => proxy.close().closeAllConnections());
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  const page = await openPage(t, `http://127.0.0.1:${(proxy.address() as AddressInfo).port}/`);
  await page.waitForSelector('#nodes tr:nth-child(3)');
  t.pass();
});

test('texts of any length pass through a WebSocket unchanged', async (t) => {
  const viewers: Spectator[] = [];
  const open = (viewer: Spectator) => (viewers.push(viewer), () => undefined);
  const options = { port: 0, host: '127.0.0.1', names: [] };
  // with a file, even an empty one, the page itself does not open a stream
  const { url, close } = await listenAt(options, { files: new Map([['a', () => '']]), open });
  t.teardown(close);
  const page = await openPage(t, url);
  await page.evaluate(`(() => {
    window.told = [];
    new WebSocket('${url.replace('http', 'ws')}events').onmessage = ({ data }) => told.push(JSON.parse(data));
  })()`);
  await eventually(() => viewers.length === 1, 'it listens');
  const texts = [0, 100, 120, 125, 126, 65_500, 65_536, 200_000].map((length) => '€'.repeat(length / 3));
  for (const text of texts) t.true(viewers[0]?.rates({ rates: text } as never));
  await until(page, `told.length === ${texts.length}`);
  t.deepEqual(
    await page.evaluate('told'),
    texts.map((text) => ['rates', text]),
  );
});

test('on a narrow dark screen nothing is too wide, and time runs down', async (t) => {
  const { look, members } = await stillLiving();
  const page = await openPage(t, await look.url, { width: 390, dark: true });
  // multicasts from before the page was opened are not shown
  await page.waitForSelector('#nodes tr:nth-child(3)');
  await multicast(members[0]!.ref, 1).stable;
  await until(page, 'document.querySelectorAll("#diagram .multicast .arrow").length > 0');
  t.false(await scrollsSideways(page));
  // the border of the chosen group is visible on all sides
  const left = (selector: string) =>
    page.evaluate<number>(`document.querySelector("${selector}").getBoundingClientRect().left`);
  t.true((await left('#groups button')) >= (await left('.scroll:has(#groups)')));
  const [width, height] = await page.evaluate<[number, number]>(
    '(({ width, height }) => [width, height])(document.querySelector("#diagram svg").getBoundingClientRect())',
  );
  t.true(height > width);
  t.deepEqual(await faultsOf(page), []);
});

test('packets are read only while a page is open', async (t) => {
  const { look, members, domain } = await living(t);
  const page = await openPage(t, await look.url);
  await page.waitForSelector('#nodes tr:nth-child(3)');
  const watched = [...hosts.values()].filter(
    (host) => host.options.domain === domain && host.observers.watcher !== undefined,
  );
  t.is(watched.length, 3);
  await page.goto('about:blank');
  // nothing reads the packet: it would cause an error
  const isDeaf = () => {
    try {
      for (const { observers } of watched) observers.watcher?.packet(null as never);
      return true;
    } catch {
      return false;
    }
  };
  await eventually(isDeaf, 'nobody listens');
  await Promise.all(members.map(({ system }) => leaveDomain(system)));
  await t.throwsAsync(fetch(await look.url));
});

test('everything can be reached by keyboard, and the focus is visible', async (t) => {
  const { look } = await stillLiving();
  const page = await openPage(t, await look.url);
  await page.waitForSelector('#groups button');
  const order: string[] = [];
  for (let i = 0; i < 14; i++) {
    await page.keyboard.press('Tab');
    const [name, isShown] = await page.evaluate<[string, boolean]>(`(() => {
      const at = document.activeElement;
      const shown = at.matches('input[type=file]') ? at.labels[0] : at;
      const { outlineStyle, outlineWidth } = getComputedStyle(shown);
      return [at.id || at.dataset.group || at.classList[0], outlineStyle !== 'none' && parseFloat(outlineWidth) >= 2];
    })()`);
    order.push(isShown ? name : `${name} has no focus to see`);
  }
  const first = ['skip', 'looker', 'group', 'pause', 'files', 'earlier', 'later', 'wider', 'closer', 'diagram'];
  t.deepEqual(order.slice(0, first.length), first);
  t.true(order.includes('stock'));
  t.deepEqual(
    order.filter((name) => name.includes(' ')),
    [],
  );
});

/** The trace of the checker's tests, with two deliveries in the wrong order. */
function violated(): string {
  const records = goodTrace();
  const at = records.flatMap((each, i) => (each.e === 'deliver' && each.g === 'stock' && each.p === 'b#2' ? [i] : []));
  const [i, j] = at as [number, number];
  const [one, other] = [records[i]!, records[j]!];
  records[i] = { ...other, t: one.t };
  records[j] = { ...one, t: other.t };
  return `${records.map((record) => JSON.stringify(record)).join('\n')}\n`;
}

test('a trace with a violation is checked in the browser, and the violation is marked at its place', async (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'nact-groups-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const file = path.join(folder, 'bad.jsonl');
  writeFileSync(file, violated());
  const { look } = await stillLiving();
  const page = await openPage(t, await look.url);
  await page.waitForSelector('#nodes tr:nth-child(3)');
  await page.setInputFiles('#files', file);
  await page.waitForSelector('#violations button');
  t.regex(await page.innerText('#findings'), /TOTAL/);
  t.is(await page.innerText('#domain'), 'bad.jsonl');
  await page.click('#violations button');
  t.true((await page.locator('#diagram .spot.violation').count()) > 0);
  t.true((await page.locator('#diagram .multicast').count()) > 0);
  t.false(await page.isVisible('#nodes'));
  t.deepEqual(await faultsOf(page), []);
  await page.click('#live');
  await page.waitForSelector('#nodes tr:nth-child(3)');
  t.false(await page.isVisible('#findings'));
});

test('a trace in UTF-16 is read; one in another encoding is refused with the place', async (t) => {
  const { look } = await stillLiving();
  const page = await openPage(t, await look.url);
  await page.waitForSelector('#nodes tr:nth-child(3)');
  const open = (name: string, buffer: Buffer) => page.setInputFiles('#files', { name, mimeType: 'text/plain', buffer });
  await open('orl\u00ed.jsonl', Buffer.from('{"t":1,"p":"Orl\u00ed#1","e":"leave"}\n', 'latin1'));
  await page.waitForSelector('#findings-note.bad');
  t.regex(await page.innerText('#findings-note'), /jsonl:1: the byte ed is not UTF-8/);
  await open('wide.jsonl', Buffer.from(`\ufeff${violated()}`, 'utf16le'));
  await page.waitForSelector('#violations button');
  t.regex(await page.innerText('#findings'), /TOTAL/);
  t.deepEqual(await faultsOf(page), []);
});

test('a trace opens at the group of the violation, which is marked only there', async (t) => {
  const files = new Map([['bad.jsonl', violated]]);
  const server = await listenAt({ port: 0, host: '127.0.0.1', names: [] }, { files, open: () => () => undefined });
  t.teardown(server.close);
  const page = await openPage(t, server.url);
  await page.waitForSelector('#violations button');
  const violations = page.locator('#diagram .spot.violation');
  const group = await page.locator('#group').inputValue();
  t.true((await violations.count()) > 0);
  for (const other of ['cart', 'chat', 'stock'].filter((name) => name !== group)) {
    await page.selectOption('#group', other);
    t.is(await violations.count(), 0, other);
  }
});

test('traces from the server are shown, and a dropped file that is not a trace is refused', async (t) => {
  const text = goodTrace()
    .map((record) => JSON.stringify(record))
    .join('\n');
  const files = new Map([['good.jsonl', () => `${text}\n`]]);
  const server = await listenAt({ port: 0, host: '127.0.0.1', names: [] }, { files, open: () => () => undefined });
  t.teardown(server.close);
  const page = await openPage(t, server.url, { width: 390 });
  await until(page, 'document.querySelectorAll("#diagram .multicast").length > 0');
  t.is(await page.innerText('#findings-note'), 'No property is violated.');
  t.is(await page.innerText('#untraced'), '');
  t.true((await page.locator('#diagram .bar').count()) > 1);
  t.false(await scrollsSideways(page));
  await page.evaluate(`(() => {
    const dataTransfer = new DataTransfer();
    dataTransfer.items.add(new File(['{"t":1}\\n'], 'x.jsonl'));
    document.body.dispatchEvent(new DragEvent('drop', { dataTransfer, bubbles: true, cancelable: true }));
  })()`);
  await until(page, 'document.querySelector("#findings-note").textContent.includes("x.jsonl:1")');
  t.deepEqual(await faultsOf(page), []);
});

test('a long trace is first shown as a whole; pointer and keyboard lead to any time, view or multicast', async (t) => {
  const rest = { e: 'view', g: 'stock', m: ['a#1'], primary: true, joined: [], left: [], dom: 'a#1' };
  const records: object[] = [];
  for (let i = 0; i < 1000; i++) {
    const [t0, k] = [i * 1e8, 1 + Math.floor(i / 400)];
    const prev = k === 1 ? null : String(k - 1);
    if (i % 400 === 0) records.push({ t: t0, p: 'a#1', v: String(k), k, prev, ...rest });
    const sent = { p: 'a#1', g: 'stock', id: `a#1:${i + 1}`, o: 'fifo', u: false, v: String(k), h: '' };
    records.push({ t: t0 + 1e6, e: 'send', ...sent }, { t: t0 + 2e6, e: 'deliver', ...sent });
  }
  const text = records.map((record) => `${JSON.stringify(record)}\n`).join('');
  const { look } = await stillLiving();
  const page = await openPage(t, await look.url);
  await page.waitForSelector('#nodes tr:nth-child(3)');
  await page.setInputFiles('#files', { name: 'long.jsonl', mimeType: 'text/plain', buffer: Buffer.from(text) });
  await until(page, 'document.querySelector("#diagram-note").textContent.includes("of 1,000 multicasts")');
  t.is(await page.locator('#diagram .bar').count(), 3);
  t.regex(await page.innerText('#provenance'), /traces that were opened/);
  const shown = () => page.getAttribute('#overview', 'aria-valuetext');

  await page.fill('#message', 'a:420');
  await page.keyboard.press('Enter');
  t.regex(await page.innerText('#detail'), /^a#1:420\n/);
  t.regex((await shown()) ?? '', /^41\.\d+ s to 42\.\d+ s$/);
  await page.fill('#message', 'a#1:4200');
  await page.keyboard.press('Enter');
  t.false(await page.evaluate('document.querySelector("#message").validity.valid'));

  await page.focus('#views li:nth-child(3) button');
  await page.keyboard.press('Enter');
  t.regex((await shown()) ?? '', /^79\.\d+ s to 80\.\d+ s$/);
  await page.focus('#overview');
  await page.keyboard.press('PageDown');
  t.regex((await shown()) ?? '', /^69\.\d+ s to 70\.\d+ s$/);
  const { x = 0, y = 0, width = 0 } = (await page.locator('#overview').boundingBox()) ?? {};
  await page.mouse.move(x + width / 10, y + 9);
  await page.mouse.down();
  await page.mouse.move(x + width / 4, y + 9);
  await page.mouse.up();
  t.regex((await shown()) ?? '', /^24\.\d+ s to 25\.\d+ s$/);
  t.deepEqual(await faultsOf(page), []);
});

/** The names of lanes that overlap the next one. All have the same angle. */
const overprinted = `(() => {
  const boxes = [...document.querySelectorAll('.lane-name')].map((text) => {
    const { x, y, width, height } = text.getBBox();
    const matrix = text.getCTM();
    const turned = new DOMPoint(x, y).matrixTransform(matrix);
    const back = new DOMMatrix().rotate((-Math.atan2(matrix.b, matrix.a) * 180) / Math.PI);
    return { name: text.textContent, at: turned.matrixTransform(back), width, height };
  });
  return boxes.slice(1).flatMap(({ name, at, width, height }, i) => {
    const before = boxes[i];
    const isBeside = at.x >= before.at.x + before.width || before.at.x >= at.x + width;
    return isBeside || Math.abs(at.y - before.at.y) >= 0.8 * height ? [] : [name];
  });
})()`;

/** Opens the page with traces in which these are the members of a view. By default there are traces of all of them. */
async function pageOfMembers(
  t: ExecutionContext,
  m: readonly string[],
  { traced = m, ...look }: Look & { readonly traced?: readonly string[] } = {},
): Promise<Page> {
  const view = { e: 'view', g: 'stock', v: '1', k: 1, m, primary: true, prev: null, joined: m, left: [], dom: m[0] };
  const text = traced.map((p, i) => `${JSON.stringify({ t: i + 1, p, ...view })}\n`).join('');
  const files = new Map([['members.jsonl', () => text]]);
  const server = await listenAt({ port: 0, host: '127.0.0.1', names: [] }, { files, open: () => () => undefined });
  t.teardown(server.close);
  const page = await openPage(t, server.url, look);
  await until(page, `document.querySelectorAll(".lane-name").length === ${m.length}`);
  return page;
}

test('the names of ten processes fit on a narrow screen', async (t) => {
  const m = Array.from({ length: 10 }, (_, i) => `checkout-${i}#${i + 1}`);
  for (const width of [390, 1280]) {
    const page = await pageOfMembers(t, m, { width });
    t.deepEqual(await page.evaluate(overprinted), []);
    t.false(await scrollsSideways(page));
  }
});

test('long names that differ only at the end can be told apart, and fit', async (t) => {
  const m = ['x8k20', 'x8k24', 'wwwww'].map((end, i) => `shopping-cart-7f9c4d5b6-${end}#${i + 1}`);
  const page = await pageOfMembers(t, m);
  for (const width of [1280, 390]) {
    await page.setViewportSize({ width, height: 900 });
    await until(page, `document.querySelector("#diagram svg").viewBox.baseVal.width < ${width}`);
    const names = await page.evaluate<string[]>(
      '[...document.querySelectorAll(".lane-name")].map((each) => each.firstChild.data)',
    );
    t.deepEqual(
      names.map((name) => name.slice(-6)),
      ['-x8k20', '-x8k24', '-wwwww'],
    );
    const left =
      '(each) => each.getBoundingClientRect().left - document.querySelector("#diagram").getBoundingClientRect().left';
    t.true(await page.evaluate(`[...document.querySelectorAll(".lane-name")].map(${left}).every((x) => x >= 0)`));
  }
  t.is(await page.innerHTML('.lane-name title'), 'shopping-cart-7f9c4d5b6-x8k20');
});

test('if the traces of some senders are missing, the page names these senders', async (t) => {
  const page = await pageOfMembers(t, ['a#1', 'b#2'], { traced: ['a#1'] });
  t.is(await page.innerText('#untraced'), 'No trace of b#2: what these sent cannot be checked.');
});

test('the departure board fits on a narrow screen, without errors in the browser', async (t) => {
  const board = run(t, 'departure-board', freshDomain(), 'a-node-with-a-long-name');
  await shows(board, /http:\S+/);
  const page = await openPage(t, /http:\S+/.exec(board.output)?.[0] ?? '', { width: 390 });
  await page.waitForSelector('#board tr');
  t.false(await scrollsSideways(page));
});

test('a long list of groups begins with the busiest, scrolls by itself, and can be searched', async (t) => {
  const { look, members } = await living(t);
  const { system } = members[0]!;
  const names = Array.from({ length: 24 }, (_, i) => `shelf-${i + 1}`);
  const shelves = names.map((name) => spawnReplicated(system, (sum: number) => sum, name, { initialState: 0 }));
  await Promise.all(shelves.map((ref) => viewOf(ref, 1)));
  const page = await openPage(t, await look.url);
  await page.waitForSelector('#groups tr:nth-child(25)');
  const busy = setInterval(() => dispatch(shelves[16]!, 1), 5);
  t.teardown(() => clearInterval(busy));
  await until(page, 'document.querySelector("#groups button").textContent === "shelf-17"');
  const height = 'document.querySelector("#groups").closest("section").getBoundingClientRect().height';
  t.true((await page.evaluate<number>(height)) < 500);
  await page.fill('#group-filter', 'ELF-2');
  t.deepEqual(
    await page.locator('#groups button').allInnerTexts(),
    [2, 20, 21, 22, 23, 24].map((i) => `shelf-${i}`),
  );
  t.is(await page.innerText('#groups-note'), '6 of 25');
  t.deepEqual(await faultsOf(page), []);
});
