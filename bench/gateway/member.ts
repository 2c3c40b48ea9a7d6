/** The process with all clients of one system. */
import { connect, emitted } from '../../actors/web/client/index.js';
import { millis } from '../clock.js';
import { loadClient } from '../peers/channel.js';
import { assignmentOf } from '../processes.js';
import { serve } from '../remote.js';
import { audit, Caller } from '../shards/counters/load.js';
import { loopback } from '../sockets.js';
import type { Api } from './node.js';
import { type Post, thinCaller, thinWatcher } from './thin.js';
import { type ClientsAssignment, load, watchedKey, type Watchers } from './work.js';

/** The part of Socket.IO's client that is used here. */
interface SocketIo {
  io(url: string, options: object): { on(event: string, f: (value?: { count: number }) => void): void };
}

/** What a watcher has seen, and when last. */
interface Watcher {
  count: number;
  at: number;
  /** The name of its first gateway. */
  server?: string | undefined;
  /** Makes a call with its client. */
  call?: () => Promise<unknown>;
}

const { system, ports, modules } = assignmentOf<ClientsAssignment>();
const socketIo = system === 'socket.io' ? await loadClient<SocketIo>(modules, 'socket.io-client') : undefined;
/** So many watchers connect at a time. */
const openingLanes = 64;
const watchers: Watcher[] = [];
/** The last change, the watchers that lack it, and what happens when none does. */
const change = { count: 0, lacking: 0, done: (): void => undefined };
let method: 'set' | 'emit' = 'set';
const posts: Record<number, Post[]> = {};

const portOf = (n: number): number => ports[n % ports.length] as number;
const urlOf = (port: number): string => `http://${loopback}:${port}/api`;

/** A user's connection to a server. */
function postOf(user: number, port: number): Post {
  return ((posts[port] ??= [])[user] ??= thinCaller(port, `user-${user}`));
}

// a key keeps to one server, since bare servers share nothing; that is its coordinator only by chance
const serverOf = (key: string): number => Buffer.from(key).reduce((sum, byte) => sum + byte);
const caller = new Caller((key, user) => postOf(user, portOf(serverOf(key)))('add', key, 1), load.keys);

/** Adds a watcher. Resolves when it is live. */
function addWatcher({ client, hasOwnKey, isLarge }: Watchers): Promise<void> {
  const watcher: Watcher = { count: -1, at: NaN };
  const n = watchers.push(watcher);
  const [port, user, key] = [portOf(n), `user-${n}`, hasOwnKey ? `own-${n}` : watchedKey];
  return new Promise((resolve) => {
    const show = (count: number): void => {
      if (count <= watcher.count) throw new Error(`a watcher has got ${count} after ${watcher.count}`);
      if (watcher.count < 0) resolve();
      else if (count === change.count && --change.lacking === 0) change.done();
      [watcher.count, watcher.at] = [count, millis()];
    };
    if (client === 'thin') return thinWatcher(system, port, user, key, show);
    if (socketIo) {
      const options = { transports: ['websocket'], forceNew: true, auth: { key, user } };
      const socket = socketIo.io(`http://${loopback}:${port}`, options);
      for (const event of ['connect', 'value']) socket.on(event, (value) => show(value?.count ?? 0));
      return;
    }
    const urls = (client === 'roaming' ? ports : [port]).map(urlOf);
    const own = connect<Api>(urls, { headers: { authorization: user } });
    watcher.call = () => own.counters.of(user).add(1);
    own.status.subscribe((status) => (watcher.server ??= status?.server));
    if (client !== 'listening')
      return void own[isLarge ? 'pages' : 'counters'].of(key).watch(({ count }) => show(count));
    method = 'emit';
    emitted(own.counters.of(key), (item) => show(item.kind === 'event' ? item.event.count : 0));
  });
}

/** Changes the watched key by `set`. Resolves when the call is answered, and all watchers have the change. */
async function spread(set: (count: number) => Promise<number>): Promise<void> {
  [change.count, change.lacking] = [change.count + 1, watchers.length];
  const seen = watchers.length > 0 && new Promise<void>((resolve) => (change.done = resolve));
  await Promise.all([seen, set(change.count)]);
}

const lastOf = (some: readonly Watcher[]): number => some.reduce((last, { at }) => Math.max(last, at), 0);

const served = {
  /** Calls for so long. Resolves with the calls a second. Rejects unless each call has counted once. */
  async call(length: number): Promise<number> {
    const from = millis();
    const { count } = await caller.run(length, load.users);
    const rate = (1000 * count) / (millis() - from);
    audit(system, [caller.ledger]);
    return rate;
  },

  /** Adds watchers until there are so many. */
  async watch(wanted: Watchers): Promise<void> {
    const lane = async (): Promise<void> => {
      while (watchers.length < wanted.count) await addWatcher(wanted);
    };
    await Promise.all(Array.from({ length: openingLanes }, lane));
  },

  /** Makes a change at this port, or at each server in turn. Resolves with the milliseconds until all have it. */
  async change(port: number | null): Promise<number> {
    const from = millis();
    await spread((count) => postOf(0, port ?? portOf(count))(method, watchedKey, count));
    return lastOf(watchers) - from;
  },

  /**
   * Makes a change after a gateway's death. Resolves with the number of its watchers, and when the last had that.
   * The first `callers` of them also make a call, whose answer counts too.
   */
  async recover(dead: Record<'pid' | 'port' | 'callers', number>): Promise<{ count: number; at: number }> {
    const urls = ports.filter((port) => port !== dead.port).map(urlOf);
    const writer = connect<Api>(urls, { headers: { authorization: 'writer' } });
    const orphans = watchers.filter(({ server }) => server === String(dead.pid));
    const calls = orphans.slice(0, dead.callers).map(async ({ call }) => (await call?.(), millis()));
    await spread((count) => writer.counters.of(watchedKey).set(count));
    return { count: orphans.length, at: Math.max(lastOf(orphans), ...(await Promise.all(calls))) };
  },
};

/** The functions that such a process serves. */
export type ClientsNode = typeof served;

serve(served);
