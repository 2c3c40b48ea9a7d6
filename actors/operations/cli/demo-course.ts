/** The course of the demo: hands out events, kills the coordinator, adds a process, and enters lost events again. */
import { setTimeout as sleep } from 'node:timers/promises';
import { fork } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import type { BoardReport, DemoNotices } from './demo-node.js';
import { type Demo, DemoProcess, number } from './demo-state.js';

/** Portions of events that a process has at a time. With so many it never waits for the next. */
const portionsMax = 4;
/** Most events in a portion. */
const portionLengthMax = 500;
/** Least number of portions. So even a short stream has events before the kill, after it, and for the late joiner. */
const portionsMin = 24;
/** Share of the stream that is kept back until the late joiner can send too. */
const keptShare = 1 / 8;
/** Time between two polls of the processes, in milliseconds. */
const pollMillis = 5;

/** The boards of the living processes. */
export type Boards = readonly (BoardReport & { readonly name: string })[];

/** The main act. Resolves with the boards once all events are acknowledged. */
export async function enterAll(demo: Demo, names: readonly string[]): Promise<Boards> {
  const { total, children } = demo;
  await gather(demo, names);
  const { applied, digest } = await (children[0] as DemoProcess).call('clear');
  const found = `found the board of an earlier run: ${number(applied)} events, digest ${digest}; a new one begins`;
  if (applied > 0) demo.say(found, { event: 'found', applied, digest });
  demo.act = 'entering';
  await until(demo, () => demo.stableCount >= total / 3);
  await killCoordinator(demo);
  await until(demo, () => demo.stableCount >= (2 * total) / 3);
  const name = String.fromCharCode(97 + children.length);
  demo.say(`two thirds through: ${name} joins`, { event: 'join', name });
  await gather(demo, [name]);
  await until(demo, () => demo.stableCount === total, 0);
  return boardsOf(demo);
}

/** Starts processes, and waits until all that live are in the group. */
export async function gather(demo: Demo, names: readonly string[]): Promise<void> {
  for (const name of names) addChild(demo, name);
  await until(demo, () => demo.living.every(({ view }, _, all) => view.length >= all.length));
}

/** Asks all living processes for their boards. */
export function boardsOf(demo: Demo): Promise<Boards> {
  return Promise.all(demo.living.map(async (child) => ({ name: child.name, ...(await child.call('report')) })));
}

/** Waits for a result. In the main act it hands out events meanwhile, apart from the share that is `kept`. */
async function until<T>(demo: Demo, look: () => T | undefined, kept = keptShare): Promise<T> {
  for (; demo.act !== 'over'; await sleep(pollMillis)) {
    if (demo.act === 'entering') for (const child of demo.living.reverse()) feed(demo, child, kept);
    const result = look();
    if (result) return result;
  }
  throw new Error('the demo is over');
}

function addChild(demo: Demo, name: string): void {
  const file = fileURLToPath(new URL('./demo-node.js', import.meta.url));
  const args = [demo.directory, name, demo.input.file ?? '', String(demo.total)];
  const child = new DemoProcess(name, fork(file, args, { env: demo.env, stdio: ['ignore', 'pipe', 'pipe', 'ipc'] }));
  demo.children.push(child);
  for (const output of [child.process.stdout, child.process.stderr]) {
    createInterface({ input: output as Readable }).on('line', demo.log);
  }
  child.notices.on('view', (view) => takeView(demo, child, view));
  child.notices.on('failure', (message) => demo.failure.reject(new Error(`${name}: ${message}`)));
  child.notices.on('transferred', ({ bytes, applied, ms }) => {
    const text = `  ${name} has the state: ${number(applied)} events, ${number(bytes)} bytes, ${Math.round(ms)} ms after its start`;
    if (demo.act === 'entering') demo.say(text, { event: 'transferred', name, bytes, applied, ms });
  });
  child.process.on('exit', (code, signal) => {
    const how = signal ?? `status ${code ?? 'unknown'}`;
    if (child.alive) demo.failure.reject(new Error(`process ${name} ended by itself (${how})`));
    child.alive = false;
  });
}

function takeView({ act, seenViews, from, killed, say }: Demo, child: DemoProcess, view: DemoNotices['view'][0]): void {
  child.view = view.members;
  child.viewId = Number(view.id);
  if (act === 'restarting' || act === 'over' || seenViews.has(view.id)) return;
  seenViews.add(view.id);
  const ms = Math.round(performance.now() - from);
  const isAfterKill = killed && !view.members.includes(killed.name);
  const after = isAfterKill ? `, ${Math.round(performance.now() - killed.at)} ms after the kill` : '';
  say(
    `view ${view.id}: ${view.members.join(' ')}  (${view.cause})  at ${number(view.applied)} events, ${(ms / 1000).toFixed(1)} s${after}`,
    { event: 'view', ...view, ms },
  );
}

/** Gives a member more events as earlier ones are acknowledged. */
function feed(demo: Demo, child: DemoProcess, kept: number): void {
  const end = Math.floor(demo.total * (1 - kept));
  while (child.view.length > 0 && child.open.size < portionsMax && (demo.again.length > 0 || demo.next < end)) {
    const length = Math.min(portionLengthMax, Math.ceil(demo.total / portionsMin), end - demo.next);
    enter(demo, child, demo.again.shift() ?? Array.from({ length }, () => demo.next++)).catch(demo.failure.reject);
  }
}

async function enter(demo: Demo, child: DemoProcess, ids: readonly number[]): Promise<void> {
  child.open.add(ids);
  const { failed, view } = await child.call('send', ids);
  child.open.delete(ids);
  demo.stableCount += ids.length - failed.length;
  // a slow machine can cause a wrong exclusion: the member rejoins by itself, and its events are treated like those
  // of a dead one
  if (failed.length > 0) await enterAgain(demo, child, failed, ({ viewId }) => viewId > view);
}

async function killCoordinator(demo: Demo): Promise<void> {
  const victim = await until(demo, () => demo.children.find(({ name, view }) => name === view[0]));
  const { name } = victim;
  const ids = [...victim.open].flat();
  demo.killed = { name, at: performance.now() };
  const event = { event: 'kill', name, unacknowledged: ids.length };
  demo.say(`a third through: the coordinator ${name} is killed with SIGKILL`, event);
  await victim.kill();
  await enterAgain(demo, victim, ids, ({ view, viewId }) => viewId > victim.viewId && !view.includes(name));
  demo.killed = undefined;
}

/**
 * Asks a survivor in a later view which of these events have arrived, and enters the others again. No more can arrive
 * there, and an event on its board is on all boards.
 */
async function enterAgain(
  demo: Demo,
  { name }: DemoProcess,
  ids: readonly number[],
  isLater: (survivor: DemoProcess) => boolean,
): Promise<void> {
  const survivor = await until(demo, () => demo.living.findLast((each) => each.name !== name && isLater(each)));
  const missing = await survivor.call('missing', ids);
  const made = ids.length - missing.length;
  demo.say(
    `  ${name} had ${number(ids.length)} events without a receipt: ${number(made)} are on the board, ` +
      `${number(missing.length)} are not and are entered again`,
    { event: 'unacknowledged', name, count: ids.length, onBoard: made, ids },
  );
  demo.stableCount += made;
  demo.again.push(missing);
}
