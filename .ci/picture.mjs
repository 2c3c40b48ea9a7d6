/**
 * Makes docs/inspector.svg, the inspector's own diagram of a simulated domain, and docs/inspector.png, its page for a small
 * shop. Needs Debian's chromium-headless-shell. Run `npm run build` first.
 */
import { writeFileSync } from 'node:fs';
import { dispatch, start } from 'nact';
import { groups, inspector, leaveDomain, memory, memoryHub, spawnReplicated } from '../dist/actors/index.js';
import { defineObject, spawnObjects } from '../dist/actors/objects/index.js';
import { testDomain } from '../dist/actors/testkit/index.js';
import { jobs, sharedMap } from '../dist/actors/toolkit/index.js';
import { chromium } from 'playwright-core';
import { listenAt } from '../dist/actors/operations/inspector/server.js';

const text = (await playedTrace()).map((record) => `${JSON.stringify(record)}\n`).join('');
const files = new Map([['trace.jsonl', () => text]]);
const server = await listenAt({ port: 0, host: '127.0.0.1', names: [] }, { files, open: () => () => undefined });
const browser = await chromium.launch({ executablePath: '/usr/bin/chromium-headless-shell', args: ['--no-sandbox'] });
const page = await browser.newPage({ viewport: { width: 1000, height: 900 } });
await page.goto(server.url);
await page.waitForSelector('#diagram .multicast');
writeFileSync('docs/inspector.svg', `${await page.evaluate(picture())}\n`);
server.close();
const shop = await openShop();
await page.goto(await shop.look.privateUrl);
await page.waitForSelector('#health :text("keeps failing")');
await page.waitForSelector('#data .rows td');
const { y, height } = await page.locator('#data').boundingBox();
await page.screenshot({ path: 'docs/inspector.png', clip: { x: 0, y: 0, width: 1000, height: y + height + 12 } });
await browser.close();
await leaveDomain(shop.system);

/** A node with orders, of which one cannot send its receipt, and with a map and a queue. */
async function openShop() {
  const look = inspector({ showObjects: true });
  const system = start(groups({ domain: 'shop', name: 'ada', transport: memory(memoryHub()) }), look);
  const order = defineObject({
    state: () => ({}),
    methods: {
      place(ctx, buyer, article, cents) {
        ctx.state = { buyer, article, cents, isPaid: cents < 5000 };
        ctx.send(this).mail();
      },
      mail({ state }) {
        if (state.buyer === 'cy') throw new Error('no address');
      },
    },
  });
  const [orders] = ['orders', 'returns'].map((name) => spawnObjects(system, order, name, { replicas: 1 }));
  await Promise.all([sharedMap(system, 'carts').ready(), jobs(system, 'mails', () => undefined).ready()]);
  await orders.of('1001').place('ann', 'Green teapot', 2500);
  await orders.of('1002').place('bob', 'Road bike', 48_000);
  await orders.of('1003').place('cy', 'Chess set', 3000);
  return { system, look };
}

/** The trace of a domain in which four members talk, one crashes and another one joins. It begins when all four are there. */
async function playedTrace() {
  const domain = await testDomain({
    nodes: ['ada', 'bob', 'cy', 'dora'],
    network: { delay: [10, 60] },
    spawn: (system) => spawnReplicated(system, (sum, n) => sum + n, 'stock', { initialState: 0 }),
  });
  const talk = async (names, times) => {
    for (let i = 0; i < times; i++) {
      dispatch(domain.node(names[i % names.length]).actors, 1);
      await domain.advance(170);
    }
  };
  await domain.expectConverged();
  const from = domain.trace.length;
  await talk(['ada', 'cy', 'bob', 'dora'], 7);
  domain.crash('dora');
  await talk(['bob', 'ada', 'cy'], 8);
  await domain.join('eve');
  await talk(['eve', 'bob', 'ada', 'cy'], 7);
  await domain.expectConverged();
  const views = domain.trace.slice(0, from).filter(({ e }) => e === 'view');
  const began = domain.trace[from].t - 60e6;
  const trace = [...views.slice(-8).map((view) => ({ ...view, t: began })), ...domain.trace.slice(from)];
  domain.stop();
  return trace;
}

/** A script for the page. It returns the diagram, with those of the page's styles that the diagram uses. */
function picture() {
  return `(() => {
    const diagram = document.querySelector('#diagram svg');
    const isUsed = ({ selectorText }) => selectorText === ':root' || (selectorText !== '*' && diagram.querySelector(selectorText));
    const textOf = (rule) => {
      if (rule instanceof CSSMediaRule) {
        const within = [...rule.cssRules].map(textOf).join('');
        return rule.conditionText.includes('dark') ? '@media ' + rule.conditionText + '{' + within + '}' : '';
      }
      return rule instanceof CSSStyleRule && isUsed(rule) ? rule.cssText : '';
    };
    const rules = [...document.styleSheets].flatMap(({ cssRules }) => [...cssRules].map(textOf)).join('');
    const style = document.createElementNS(diagram.namespaceURI, 'style');
    style.textContent = rules + 'svg{background:var(--card);font-family:system-ui,sans-serif}';
    diagram.prepend(style);
    diagram.removeAttribute('aria-hidden');
    return new XMLSerializer().serializeToString(diagram);
  })()`;
}
