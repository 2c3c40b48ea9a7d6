/**
 * A process for the tests of leases: `lease-node DOMAIN NAME FOLDER [DIST]` has a replicated register, and answers orders
 * over IPC. With DIST it runs that release. Without, it also has a map and a session store.
 */
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { start } from 'nact';
import { SessionStore } from '../../../actors/web/adapters/express-session.js';
import * as present from '../../../actors/index.js';
import { sharedMap } from '../../../actors/toolkit/index.js';
import { rememberingLogger } from '../../harness/systems.js';
import { eventually } from '../../harness/waiting.js';

/** What the test asks for. */
export type Order =
  /** Waits for a view of the register with so many members. */
  | { readonly kind: 'view'; readonly members: number }
  /** Writes everywhere. With `isEnd` it ends the session, as a logout does. */
  | { readonly kind: 'write'; readonly value: number; readonly isEnd?: boolean }
  /** `register`: reads only that. */
  | { readonly kind: 'read' | 'register' | 'lease' }
  /** Stops the process while it has a lease. The first thing that it does after SIGCONT is to read. */
  | { readonly kind: 'freeze'; readonly isSleep: boolean };

/** What reads under a lease have said; `refused` where one has failed. */
export interface Readings {
  readonly hasLease: boolean;
  readonly register: unknown;
  readonly map: unknown;
  readonly isLoggedIn: unknown;
}

const [domain = '', name = '', folder = '', dist] = process.argv.slice(2);
const library = dist
  ? ((await import(pathToFileURL(path.join(dist, 'actors/index.js')).href)) as typeof present)
  : present;

/** The milliseconds that the monotonic clock has missed. */
let slept = 0;
const realNow = performance.now.bind(performance);
performance.now = () => realNow() - slept;

const { logger } = rememberingLogger();
const system = start(library.groups({ domain, name, logger, trace: path.join(folder, `${name}.jsonl`) }));
const register = library.spawnReplicated(system, (_: number, value: number) => value, 'register', { initialState: 0 });
const tools = dist ? undefined : { map: sharedMap<number>(system, 'map'), store: new SessionStore(system) };
let members = 0;
library.views(register).subscribe({ next: (view) => (members = view.members.length), error: () => undefined });

const hasLease = (): boolean => library.environment(system).hasLease();
const readRegister = () => library.read(register, (value) => value, { lease: true });

async function readAll(): Promise<Readings> {
  const { map, store } = tools!;
  const had = hasLease();
  const reads = [
    readRegister(),
    map.latest('k').then((entry) => entry?.value),
    promisify(store.get.bind(store))('session').then(Boolean),
  ];
  const [inRegister, inMap, isLoggedIn] = await Promise.all(reads.map((read) => read.catch(() => 'refused')));
  return { hasLease: had, register: inRegister, map: inMap, isLoggedIn };
}

async function write(value: number, isEnd = false): Promise<void> {
  await library.multicast(register, value, { uniform: true }).delivered;
  if (!tools) return;
  const { map, store } = tools;
  await map.set('k', value);
  if (isEnd) await promisify(store.destroy.bind(store))('session');
  else await promisify(store.set.bind(store))('session', { cookie: { originalMaxAge: null } });
}

async function freeze(isSleep: boolean): Promise<Readings> {
  await eventually(hasLease, 'a lease');
  const from = realNow();
  process.kill(process.pid, 'SIGSTOP');
  if (isSleep) slept += realNow() - from;
  return readAll();
}

async function obey(order: Order): Promise<unknown> {
  switch (order.kind) {
    case 'view':
      await eventually(() => members === order.members, `a view of ${order.members}`);
      return Promise.all([tools?.map.ready(), tools?.store.ready()]);
    case 'write':
      return write(order.value, order.isEnd);
    case 'read':
      return readAll();
    case 'register':
      return readRegister();
    case 'lease':
      return hasLease();
    case 'freeze':
      return freeze(order.isSleep);
  }
}

process.on('message', (order: Order) => {
  obey(order).then(
    (result) => process.send?.({ result }),
    (error: unknown) => process.send?.({ error: String(error) }),
  );
});
process.send?.({});
