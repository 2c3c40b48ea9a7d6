/**
 * Chromium as its users have it, driven over its DevTools pipe. Playwright would not do: it makes each tab believe that it
 * is in front, so none is throttled or frozen, and it loses a page that returns from the back/forward cache.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { Readable, Writable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ExecutionContext } from 'ava';
import { wholeChromium } from '../../actors/operations/inspector/browser.js';
import { endWithThisProcess, kill } from '../../harness/stage.js';
import { eventually, patience, within } from '../../harness/waiting.js';

/** None changes how pages are treated. Root has no sandbox, and only the tests' own servers have names. */
const flags = [
  '--headless',
  '--remote-debugging-pipe',
  '--no-sandbox',
  '--disable-gpu',
  '--window-size=500,300',
  '--no-first-run',
  '--no-proxy-server',
  '--disable-background-networking',
  '--disable-component-update',
  '--host-resolver-rules=MAP *.test 127.0.0.1, MAP localhost 127.0.0.1, MAP * ~NOTFOUND',
];

/** With this flag a tab counts as long hidden after a second, not after minutes. Its chained timers then fire once a minute. */
export const longHidden = '--enable-features=IntensiveWakeUpThrottling:grace_period_seconds/1';

type Send = <Result>(method: string, params?: object, sessionId?: string) => Promise<Result>;

interface Answer {
  readonly id: number;
  readonly result: unknown;
  readonly error?: { message: string };
}

/** Opens a tab in front of the others. It does not wait for the page. */
export type OpenTab = (url: string) => Promise<Tab>;

/** Starts a browser with a new profile, until the test ends. */
export function startChromium(t: ExecutionContext, ...more: readonly string[]): OpenTab {
  const profile = mkdtempSync(path.join(tmpdir(), 'nact-groups-chromium-'));
  const child = spawn(wholeChromium, [...flags, ...more, `--user-data-dir=${profile}`, 'about:blank'], {
    stdio: ['ignore', 'ignore', 'ignore', 'pipe', 'pipe'],
    env: { ...process.env, TMPDIR: profile, XDG_CONFIG_HOME: profile, XDG_CACHE_HOME: profile },
    detached: true,
  });
  const exited = once(child, 'exit');
  endWithThisProcess(() => kill(child, true));
  t.teardown(async () => {
    kill(child, true);
    await exited;
    rmSync(profile, { recursive: true, force: true, maxRetries: 10 });
  });
  const send = senderOver(child.stdio[3] as Writable, child.stdio[4] as Readable);
  return async (url) => {
    const { targetId } = await send<{ targetId: string }>('Target.createTarget', { url });
    const { sessionId } = await send<{ sessionId: string }>('Target.attachToTarget', { targetId, flatten: true });
    return new Tab(url, (method, params) => send(method, params, sessionId));
  };
}

/** Each message is JSON, and ends with a zero byte. */
function senderOver(input: Writable, output: Readable): Send {
  const waiting = new Map<number, (answer: Answer) => void>();
  let sent = 0;
  let rest = '';
  // the kill resets the pipes
  for (const pipe of [input, output]) pipe.on('error', () => undefined);
  output.setEncoding('utf8').on('data', (text: string) => {
    const messages = (rest + text).split('\0');
    rest = messages.pop() as string;
    for (const answer of messages.map((each) => JSON.parse(each) as Answer)) {
      waiting.get(answer.id)?.(answer);
      waiting.delete(answer.id);
    }
  });
  return async (method, params, sessionId) => {
    const id = ++sent;
    input.write(`${JSON.stringify({ id, method, params, sessionId })}\0`);
    const { result, error } = await new Promise<Answer>((resolve) => waiting.set(id, resolve));
    if (error) throw new Error(`${method}: ${error.message}`);
    return result as never;
  };
}

/** One tab, through all its pages. */
export class Tab {
  constructor(
    private readonly url: string,
    private readonly send: Send,
  ) {}

  /** The awaited value of an expression. It counts as the user's act, or Back would skip the page. */
  async evaluate<Value>(expression: string): Promise<Value> {
    const params = { expression, awaitPromise: true, returnByValue: true, userGesture: true };
    type Outcome = { result: { value: Value }; exceptionDetails?: { exception: { description: string } } };
    const outcome = await within(patience, expression, this.send<Outcome>('Runtime.evaluate', params));
    if (outcome.exceptionDetails) throw new Error(outcome.exceptionDetails.exception.description);
    return outcome.result.value;
  }

  /** Resolves when an expression has this value. It may throw meanwhile, as while the page loads. */
  async until(expression: string, wanted: unknown = true): Promise<void> {
    let last: unknown;
    const holds = async (): Promise<boolean> => {
      last = await this.evaluate(expression).catch(String);
      return last === wanted || sleep(50, false);
    };
    await eventually(holds, () => `${expression} is ${String(last)}, not ${String(wanted)}, in ${this.url}`);
  }

  /** Leaves the page by a statement, whose answer may be lost with the page. */
  leaveBy(statement: string): void {
    void this.send('Runtime.evaluate', { expression: statement, userGesture: true }).catch(() => undefined);
  }

  /** As the browser does with a tab that has long been hidden. */
  async setState(state: 'frozen' | 'active'): Promise<void> {
    await this.send('Page.setWebLifecycleState', { state });
  }

  /** Ends the page's process, so that the page cannot say goodbye. */
  crash(): void {
    void this.send('Page.crash').catch(() => undefined);
  }

  async close(): Promise<void> {
    await this.send('Page.close');
  }
}

/** Resolves when an expression has had this value in each tab. */
export async function inAll(tabs: Iterable<Tab>, expression: string, wanted: unknown = true): Promise<void> {
  for (const tab of tabs) await tab.until(expression, wanted);
}
