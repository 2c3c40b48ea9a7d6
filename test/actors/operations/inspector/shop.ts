/** A small domain with a map, a queue and a lock, for tests of the inspector's view of data. */
import { request } from 'node:http';
import type { ExecutionContext } from 'ava';
import { start } from 'nact';
import type { Page } from 'playwright-core';
import {
  groups,
  type GroupsOptions,
  inspector,
  type InspectorOptions,
  leaveDomain,
  memory,
  memoryHub,
} from '../../../../actors/index.js';
import { jobs, lock, sharedMap } from '../../../../actors/toolkit/index.js';
import { patient, rememberingLogger } from '../../../harness/systems.js';
import { freshDomain } from '../../../harness/waiting.js';
import { until } from './browser.js';

/** Would run a script, load a picture and end the elements around it, if it were taken as markup. */
export const markup = `</pre></button>"><img src=x onerror="window.ran=1"><script>window.ran=1</script>`;

/** One node with an inspector. Its jobs fail while `mail.isDown`, and a job `'hang'` runs until it is told to stop. */
export async function shop(t: ExecutionContext, options: InspectorOptions = {}, more: Partial<GroupsOptions> = {}) {
  const look = inspector(options);
  const { logger, lines } = rememberingLogger();
  const [domain, hub] = [freshDomain(), memoryHub()];
  const system = start(groups({ domain, name: 'ada', transport: memory(hub), logger, ...patient, ...more }), look);
  t.teardown(() => leaveDomain(system));
  const mail = { isDown: true };
  const carts = sharedMap(system, 'carts', { durable: false });
  const mails = jobs(
    system,
    'mails',
    (data: unknown, { signal }) => {
      if (data === 'hang') return new Promise((resolve) => signal.addEventListener('abort', () => resolve(null)));
      if (mail.isDown) throw new Error(`no mail for ${markup}`, { cause: new Error(`refused by ${markup}`) });
      return 'sent';
    },
    { durable: false },
  );
  const till = lock(system, 'till');
  await Promise.all([carts.set('ada', 'secret tea'), mails.ready(), till.ready()]);
  const [url, privateUrl] = await Promise.all([look.url, look.privateUrl]);
  const token = decodeURIComponent(privateUrl.slice(`${url}#token=`.length));
  const fail = (id: string, data: unknown = id) => mails.add(data, { id, attempts: 1 }).done.catch(() => undefined);
  const logged = () => lines.filter((line) => /^\w+ operator /.test(line));
  return { url, privateUrl, token, look, system, domain, hub, carts, mails, till, mail, fail, lines, logged };
}

/** Posts to `/ask` as a program would. */
export function post(url: string, body: unknown, headers: Record<string, string>, method = 'POST') {
  return new Promise<{ status: number; text: string }>((resolve, reject) => {
    const asked = request(`${url}ask`, { method, headers, agent: false }, (response) => {
      let text = '';
      response.setEncoding('utf8').on('data', (chunk: string) => (text += chunk));
      response.on('end', () => resolve({ status: response.statusCode ?? 0, text }));
    });
    asked.on('error', reject).end(method !== 'POST' ? '' : typeof body === 'string' ? body : JSON.stringify(body));
  });
}

/** Resolves when an element's text has this part. */
export function shows(page: Page, selector: string, text: string): Promise<void> {
  return until(
    page,
    `document.querySelector(${JSON.stringify(selector)})?.innerText.includes(${JSON.stringify(text)})`,
  );
}

/** Presses the button with this text in the panel, or in the question if one is open. */
export function press(page: Page, text: string, within = '#data'): Promise<void> {
  return page.click(`${within} button:text-is(${JSON.stringify(text)})`);
}
