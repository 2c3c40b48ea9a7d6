/** What a visitor of the market does and sees. */
import type { ExecutionContext } from 'ava';
import type { Page } from 'playwright-core';
import { faultsOf, type Look, openPage, scrollsSideways } from '../../actors/operations/inspector/browser.js';
import { patience } from '../../harness/waiting.js';

/** Opens a page in a browser context of its own. */
export async function visit(t: ExecutionContext, url: string, look?: Look): Promise<Page> {
  const page = await openPage(t, url, look);
  // the browser itself reports each refusal, and each request that a kill has cut
  page.removeAllListeners('console').setDefaultTimeout(patience);
  return page;
}

/** Follows a link. */
export const open = (page: Page, name: string) => page.getByRole('link', { name, exact: true }).click();
/** Presses a button. */
export const press = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click();
/** Waits for a text. */
export const sees = (page: Page, text: string) => page.getByText(text, { exact: true }).waitFor();

/** Fills a field of an idle form, and presses Enter. */
export async function submit(page: Page, label: string, text: string): Promise<void> {
  await page.locator('form:not([aria-busy])').getByLabel(label).fill(text);
  await page.keyboard.press('Enter');
}

/** Signs in or up. */
export async function enter(
  page: Page,
  button: string,
  name: string,
  { password = `secret of ${name}`, email = `${name}@example.com` } = {},
): Promise<void> {
  if (!(await page.getByRole('dialog').isVisible())) await press(page, 'Sign in or join');
  await page.getByLabel('Name').fill(name);
  await page.getByLabel('Password').fill(password);
  await page.getByLabel('E-mail').fill(button === 'Sign in' ? '' : email);
  await press(page, button);
}

/** Waits for the last of these lines, and compares all. */
export async function hasLines(t: ExecutionContext, page: Page, lines: string[]): Promise<void> {
  await sees(page, lines.at(-1) ?? '');
  t.deepEqual(await page.getByRole('log').locator('p').allTextContents(), lines);
}

/** The page is accessible, fits its window, and has taken no user's text for markup. */
export async function isSound(t: ExecutionContext, page: Page): Promise<void> {
  t.deepEqual(await faultsOf(page), []);
  t.false(await scrollsSideways(page));
  t.is(await page.locator('img').count(), 0);
}

/** Calls a method past the page's forms. Resolves with the answer's text. */
export async function call(url: string, path: string, argument: unknown, cookie: string): Promise<string> {
  const headers = { 'content-type': 'application/json', cookie };
  return (await fetch(`${url}api/${path}`, { method: 'POST', headers, body: JSON.stringify([argument]) })).text();
}

/** The header that has a page's session. */
export async function cookieOf(page: Page): Promise<string> {
  const [session] = await page.context().cookies();
  return `market=${session?.value ?? ''}`;
}

/** Pages back to the chat's first line, and compares all. */
export async function hasHistory(t: ExecutionContext, page: Page, lines: string[]): Promise<void> {
  const shown = page.getByRole('log').locator('p');
  for (let count = await shown.count(); count < lines.length; count = await shown.count()) {
    await press(page, 'Earlier lines');
    await shown.nth(count).waitFor();
  }
  await hasLines(t, page, lines);
}
