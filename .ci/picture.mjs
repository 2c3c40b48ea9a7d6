/**
 * Makes docs/inspector.svg: the inspector's own diagram of a simulated domain. Needs Debian's
 * chromium-headless-shell. Run `npm run build` first.
 */
import { writeFileSync } from 'node:fs';
import { dispatch } from 'nact';
import { spawnReplicated } from 'nact-groups';
import { testDomain } from 'nact-groups/testkit';
import { chromium } from 'playwright-core';
import { listenAt } from '../dist/actors/inspector/server.js';

const text = (await playedTrace()).map((record) => `${JSON.stringify(record)}\n`).join('');
const files = new Map([['trace.jsonl', () => text]]);
const server = await listenAt({ port: 0, host: '127.0.0.1', names: [] }, { files, open: () => () => undefined });
const browser = await chromium.launch({ executablePath: '/usr/bin/chromium-headless-shell', args: ['--no-sandbox'] });
const page = await browser.newPage({ viewport: { width: 1000, height: 900 } });
await page.goto(server.url);
await page.waitForSelector('#diagram .multicast');
writeFileSync('docs/inspector.svg', `${await page.evaluate(picture())}\n`);
await browser.close();
server.close();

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
