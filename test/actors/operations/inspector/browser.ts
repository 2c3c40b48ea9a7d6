/** Debian's Chromium for tests of the page. Without it these tests are skipped, with a message. */
import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ExecutionContext } from 'ava';
import { chromium, type Browser, type LaunchOptions, type Page } from 'playwright-core';
import { eventually } from '../../../harness/waiting.js';

/** The browser that users have. */
export const wholeChromium = '/usr/bin/chromium';
/** The same engine without the browser's own windows and services, which cost more than the page. */
const shell = '/usr/bin/chromium-headless-shell';
const executablePath = existsSync(shell) ? shell : wholeChromium;

/** Why there is no browser, or null. */
export function whyNoBrowser(): string | null {
  return existsSync(executablePath)
    ? null
    : `${executablePath} is not installed (Debian: apt-get install chromium-headless-shell)`;
}

/** Why there is no {@link wholeChromium}, or null. */
export function whyNoWholeBrowser(): string | null {
  return existsSync(wholeChromium) ? null : `${wholeChromium} is not installed (Debian: apt-get install chromium)`;
}

let launch: LaunchOptions = { executablePath };

/** Makes this file's pages open in {@link wholeChromium}, without the flags by which Playwright spares them. */
export function useWholeBrowser(): void {
  const ignoreDefaultArgs = [
    '--disable-back-forward-cache',
    '--disable-background-timer-throttling',
    '--disable-backgrounding-occluded-windows',
    '--disable-ipc-flooding-protection',
    '--disable-renderer-backgrounding',
  ];
  launch = { executablePath: wholeChromium, ignoreDefaultArgs };
}

let browser: Promise<Browser> | undefined;
/** Empty tabs of tests that have passed. A new tab costs a process. */
const spare: Page[] = [];

/** Closes the browser if one was started. */
export async function closeBrowser(): Promise<void> {
  await (await browser)?.close();
}

/** The look of a page. */
export interface Look {
  readonly width?: number;
  readonly dark?: boolean;
  /** Redraws ten times a second. Default: once, as for users who prefer less motion. */
  readonly lively?: boolean;
  /**
   * Opens the page as another tab of this page's browser, so that they share connections. Default: a browser of its
   * own.
   */
  readonly beside?: Page;
}

/**
 * Opens a page at this address. At the end of the test the page must have had no error, no message on its console, and
 * no request to any other server.
 */
export async function openPage(
  t: ExecutionContext,
  url: string,
  { width = 1280, dark = false, lively = false, beside }: Look = {},
): Promise<Page> {
  // root has no sandbox; the browser opens only the page under test
  const args = ['--no-sandbox', '--disable-gpu', '--disable-dev-shm-usage'];
  // names for the tests' own servers
  browser ??= chromium.launch({ ...launch, args: [...args, '--host-resolver-rules=MAP *.test 127.0.0.1'] });
  const page = beside
    ? await beside.context().newPage()
    : (spare.pop() ?? (await (await (await browser).newContext()).newPage()));
  // this browser paints all tabs, also those that a user would not see
  await page.setViewportSize({ width, height: beside ? 50 : 900 });
  await page.emulateMedia({ colorScheme: dark ? 'dark' : 'light', reducedMotion: lively ? 'no-preference' : 'reduce' });
  const wrong: string[] = [];
  const [root = ''] = url.split('#');
  page.on('console', (message) => {
    // the browser itself reports the end of a stream
    const isOfStream =
      message.location().url.startsWith(`${root}events`) || /^WebSocket connection to /.test(message.text());
    // and a refusal, which the page puts into words
    if (!isOfStream && message.location().url !== `${root}ask`) wrong.push(`console: ${message.text()}`);
  });
  page.on('pageerror', (error) => wrong.push(`error: ${error.message}`));
  page.on('request', (request) => {
    if (!request.url().startsWith(root)) wrong.push(`request to ${request.url()}`);
  });
  t.teardown(async () => {
    page.removeAllListeners('request');
    await (beside || !t.passed || page.isClosed() ? page.close() : putAside(page));
    if (wrong.length > 0) throw new Error(wrong.join('\n'));
  });
  page.setDefaultTimeout(15_000);
  await page.goto(url);
  return page;
}

async function putAside(page: Page): Promise<void> {
  await page.goto('about:blank');
  await page.mouse.move(0, 0);
  spare.push(page.removeAllListeners('console').removeAllListeners('pageerror'));
}

/**
 * Resolves when an expression is true in the page. It is evaluated from outside, as the page's policy allows no script
 * from a text.
 */
export function until(page: Page, expression: string): Promise<void> {
  // each look costs the browser time, so it pauses after one in vain
  return eventually(async () => (await page.evaluate<boolean>(expression)) || sleep(50, false), expression);
}

/** True if the page can be scrolled sideways. */
export function scrollsSideways(page: Page): Promise<boolean> {
  return page.evaluate('document.documentElement.scrollWidth > innerWidth');
}

/**
 * Problems of the page for people who cannot see or point: controls without a name, and text with too little contrast
 * to its background (WCAG 2.2, 1.4.3: 4.5 to 1).
 */
export function faultsOf(page: Page): Promise<string[]> {
  return page.evaluate(audit);
}

/** Runs within the page, which has types of its own. */
const audit = `(() => {
  const faults = [];
  const visible = (element) => element.checkVisibility({ visibilityProperty: true });
  const nameOf = (element) => {
    const by = element.getAttribute('aria-labelledby');
    const label = element.labels?.[0]?.textContent ?? '';
    return (by ? document.getElementById(by)?.textContent ?? '' : '') || element.getAttribute('aria-label') || label || element.textContent;
  };
  for (const element of document.querySelectorAll('button, select, input, a, [tabindex], [role=region]')) {
    if (visible(element) && nameOf(element).trim() === '') faults.push('no name: ' + element.outerHTML.slice(0, 80));
  }
  const ids = [...document.querySelectorAll('[id]')].map(({ id }) => id);
  for (const id of ids) if (ids.indexOf(id) !== ids.lastIndexOf(id)) faults.push('twice: #' + id);
  for (const attribute of ['for', 'aria-labelledby', 'aria-describedby']) {
    for (const element of document.querySelectorAll('[' + attribute + ']')) {
      if (!document.getElementById(element.getAttribute(attribute))) faults.push(attribute + ' leads nowhere');
    }
  }
  const channels = (colour) => (colour.match(/[\\d.]+/g) ?? []).map(Number);
  const over = ([r, g, b, a = 1], below) => [r, g, b].map((value, i) => value * a + below[i] * (1 - a));
  const behind = (element) => {
    const layers = [];
    for (let at = element; at; at = at.parentElement) layers.unshift(channels(getComputedStyle(at).backgroundColor));
    return layers.reduce((below, layer) => over(layer, below), [255, 255, 255]);
  };
  const light = (rgb) => {
    const [r, g, b] = rgb.map((value) => (value / 255 <= 0.04045 ? value / 255 / 12.92 : ((value / 255 + 0.055) / 1.055) ** 2.4));
    return 0.2126 * r + 0.7152 * g + 0.0722 * b;
  };
  const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  const seen = new Set();
  for (let text = walker.nextNode(); text; text = walker.nextNode()) {
    const element = text.parentElement;
    if (seen.has(element) || text.data.trim() === '' || !visible(element) || element.closest('title, noscript, .skip')) continue;
    seen.add(element);
    const style = getComputedStyle(element);
    const below = behind(element);
    const colour = over(channels(element instanceof SVGElement ? style.fill : style.color), below);
    const [most, least] = [light(colour), light(below)].sort((a, b) => b - a);
    const contrast = (most + 0.05) / (least + 0.05);
    if (contrast < 4.5) faults.push('contrast ' + contrast.toFixed(2) + ': ' + text.data.trim().slice(0, 40));
  }
  return faults;
})()`;
