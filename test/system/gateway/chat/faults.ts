/** What may befall the tabs and the servers of a chat. Each function resolves when the chat works again. */
import type { ExecutionContext } from 'ava';
import { eventually } from '../../../harness/waiting.js';
import { inAll, type Tab } from '../chromium.js';
import type { Chat, Role } from './chat.js';

/** How a page goes, and how it comes back if it can. */
const departures: Record<string, { go(tab: Tab): unknown; back?(tab: Tab): unknown }> = {
  leaves: { go: (tab) => tab.leaveBy("location.assign('/away')"), back: goBack },
  freezes: { go: (tab) => tab.setState('frozen'), back: (tab) => tab.setState('active') },
  closes: { go: (tab) => tab.close() },
  crashes: { go: (tab) => tab.crash() },
};

async function goBack(tab: Tab): Promise<void> {
  await tab.until('document.title', 'Away');
  tab.leaveBy('history.back()');
  await tab.until('notes.heard.length > 0');
}

/** One rider, or all carriers at once, go in each way. Resolves with the number of pages back from the cache. */
export async function loseTabs(t: ExecutionContext, chat: Chat, role: Role): Promise<number> {
  const restored = new Set<Tab>();
  for (const [name, departure] of Object.entries(departures)) {
    const chosen = (await chat.thatDo(role)).slice(0, role === 'ride' ? 1 : 2);
    const gone = [...chat.tabs].filter(([tab]) => chosen.includes(tab));
    const since = performance.now();
    for (const tab of chosen) chat.tabs.delete(tab);
    await Promise.all(chosen.map((tab) => departure.go(tab)));
    await chat.talk();
    const live = millisSince(since);
    await chat.arePresent();
    t.log(`${role}, ${name}: all are live after ${live}, and the entry is gone after ${millisSince(since)}`);
    if (!departure.back) continue;
    for (const [tab, user] of gone) {
      await departure.back(tab);
      chat.tabs.set(tab, user);
    }
    await chat.arePresent();
    for (const tab of chosen) if (await tab.evaluate('isRestored')) restored.add(tab);
  }
  return restored.size;
}

/** Kills or stops the gateway of a tab. A further page knows only that gateway, so its entry must go. */
async function loseServer(t: ExecutionContext, chat: Chat, role: Role, signal: 'SIGKILL' | 'SIGSTOP'): Promise<void> {
  const [tab] = await chat.thatDo(role);
  let port = 0;
  await eventually(async () => (port = Number(await tab.evaluate('client.status.get().server'))) > 0, 'a live tab');
  const bound = await chat.open(`http://bound.test:${port}/?user=bound`);
  await chat.arePresent('bound');
  const since = performance.now();
  if (signal === 'SIGKILL') await chat.servers.stop(port, signal);
  else chat.servers.signal(port, signal);
  // nginx keeps sending every third try to a frozen server, so the last of many calls may take long
  const calls = chat.say();
  await chat.reach(await Promise.race(calls));
  const live = millisSince(since);
  await chat.arePresent();
  t.log(`${role}, ${signal}: all are live after ${live}, and the entry is gone after ${millisSince(since)}`);
  if (signal === 'SIGKILL') await chat.startServer(port);
  else chat.servers.signal(port, 'SIGCONT');
  await chat.arePresent('bound');
  // an EventSource does not notice silence, so it may go on only now
  await chat.reach(Math.max(...(await Promise.all(calls))), ...chat.guests, bound);
  await bound.close();
  await chat.arePresent();
}

/** These faults and then a deploy, while a carrier and a rider call and read streaming methods all the time. */
export async function loseServers(
  t: ExecutionContext,
  chat: Chat,
  faults: readonly (readonly [Role, 'SIGKILL' | 'SIGSTOP'])[],
): Promise<void> {
  const [carrier] = await chat.thatDo('carry');
  const [rider] = await chat.thatDo('ride');
  const busy = [...new Set([carrier, rider])];
  await chat.addGuest('source');
  for (const tab of busy) await tab.evaluate("repeat(recite), others.set('reciting')");
  await rider.evaluate('repeat(() => say().then(() => new Promise((resolve) => setTimeout(resolve, 100))))');
  for (const [role, signal] of faults) await loseServer(t, chat, role, signal);
  await chat.deploy();
  await Promise.all(busy.map((tab) => tab.evaluate('finish()')));
  await chat.arePresent();
  const idle = [...chat.tabs.keys()].filter((tab) => !busy.includes(tab));
  await inAll(idle, "others.get().filter(({ value }) => value === 'reciting').length", busy.length);

  const all = await chat.check();
  const said = all.flatMap((notes) => notes.said).sort((a, b) => a - b);
  t.deepEqual(
    said,
    said.map((_, index) => index + 1),
    'each call has counted once',
  );
  const poems = all.flatMap((notes) => notes.poems);
  const having = (kind: string): number => poems.filter(({ items }) => items.some((item) => item.kind === kind)).length;
  const gaps = all.flatMap(({ heard }) => heard).filter(({ kind }) => kind === 'gap');
  t.true(having('gap') < poems.length);
  t.log(`${said.length} events with ${gaps.length} gaps in all tabs`);
  t.log(`${poems.length} streamed calls, ${having('restart')} with a restart, ${having('gap')} with a gap`);
}

function millisSince(since: number): string {
  return `${Math.round(performance.now() - since)} ms`;
}
