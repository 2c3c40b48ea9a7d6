/** Functions that must not be async return promises that reject. Prints what their callers get. */
import { setTimeout as sleep } from 'node:timers/promises';
import { start } from 'nact';
import {
  groups,
  leaveDomain,
  memory,
  memoryHub,
  multicast,
  read,
  ready,
  spawnReplicated,
} from '../../../actors/index.js';
import { defineObject, spawnObjects } from '../../../actors/objects/index.js';
import { spawnSharded } from '../../../actors/sharding/index.js';

const fail = (what: string): Promise<never> => Promise.reject(new RangeError(`${what} is down`));
const rejecting = (() => fail('a service')) as never;
const transport = memory(memoryHub());
const system = start(groups({ domain: 'callbacks', transport }));
const guarded = start(groups({ domain: 'guarded', transport, authorize: rejecting }));
const state = () => ({ count: 0 });
const methods = {
  add: (ctx: { state: { count: number } }) => ++ctx.state.count,
  mail: () => void fail('mail'),
  charge: () => void fail('the bank'),
  ship: () => void fail('the courier'),
};
const plain = defineObject({ state, methods });
const auditing = (key: string): string => {
  void fail('the audit');
  return key;
};

const stateless = spawnObjects(system, defineObject({ state: rejecting, methods }), 'state', { shards: 1 });
const indexed = defineObject({ state, methods, indexes: { byCount: rejecting } });
const keyed = spawnSharded(system, (count: number) => count, 'keyed', { shards: 1, initialStateFunc: rejecting });
const judges = { deadline: rejecting, digest: rejecting, isEmpty: rejecting, digests: 1 };
const counter = spawnReplicated(system, (count: number) => count + 1, 'counter', { initialState: 0, ...judges });
const calls = {
  replicated: () => multicast(counter, null).stable,
  authorize: () => ready(guarded).then(() => ready(start(groups({ domain: 'guarded', transport })))),
  keyed: () => read(keyed.of('k'), (count) => count),
  state: () => stateless.of('k').add(),
  index: () => spawnObjects(system, indexed, 'index', { shards: 1 }).of('k').add(),
  label: () => spawnObjects(system, plain, 'label', { shards: 1, label: rejecting }).of('k').mail(),
  audit() {
    // outside of a method, what this label leaves behind is the program's own rejection
    process.on('unhandledRejection', () => undefined);
    return spawnObjects(system, plain, 'audit', { shards: 1, label: auditing }).of('k').mail();
  },
};
for (const [name, call] of Object.entries(calls)) {
  const outcome = await call().then(
    () => 'returns',
    () => 'fails',
  );
  console.log(`${name}: ${outcome}`);
}

const order = spawnObjects(system, plain, 'orders', { shards: 1 }).of('k');
await Promise.all([order.mail(), order.charge(), order.ship()]);
await sleep(1);
await Promise.all([system, guarded].map((each) => leaveDomain(each)));
