/** Tests that Jest runs as CommonJS. jest.test.ts starts it. */
const { createSocket } = require('node:dgram');
const { once } = require('node:events');
const { mkdtempSync, rmSync, writeFileSync } = require('node:fs');
const { tmpdir } = require('node:os');
const path = require('node:path');
const { promisify } = require('node:util');
const { dispatch, start } = require('nact');
const {
  InvalidOption,
  groups,
  leaveDomain,
  multicast,
  read,
  ready,
  spawnReplicated,
  udpMulticast,
} = require('nact-groups');
const { SessionStore } = require('nact-groups/express-session');
const { spawnSharded } = require('nact-groups/sharding');
const { testDomain } = require('nact-groups/testkit');
const { jobs, lock, sharedMap } = require('nact-groups/toolkit');
const { firstValueFrom } = require('rxjs');
const manifest = require('nact-groups/package.json');

const directory = mkdtempSync(path.join(tmpdir(), 'nact-groups-jest-'));
afterAll(() => rmSync(directory, { recursive: true }));
afterEach(() => jest.useRealTimers());

const doNotFake = ['setImmediate', 'nextTick', 'queueMicrotask'];
const options = (name) => ({ domain: `jest-${process.pid}-${name}`, detector: { timeout: 20_000, discovery: 100 } });
const spawnList = (system, more) =>
  spawnReplicated(system, (all, one) => [...all, one], 'list', { initialState: [], ...more });

test('every export loads, and all share their classes', () => {
  for (const key of Object.keys(manifest.exports)) expect(require(path.posix.join('nact-groups', key))).not.toEqual({});
  expect(() => new SessionStore(5)).toThrow(InvalidOption);
});

test('a stack names the files and lines of the library', () => {
  let stack;
  try {
    new SessionStore(5);
  } catch (error) {
    ({ stack } = error);
  }
  expect(stack).toMatch(/new SessionStore \(.*dist\/package\/actors\/web\/adapters\/express-session\.js:\d+:\d+\)/);
});

test('values of both realms reach another node, and come back from the disk', async () => {
  const value = {
    map: new Map([[1n, new Set([new Date(5)])]]),
    bytes: new Uint8Array(70_000),
    floats: new Float64Array(2),
    view: new DataView(new ArrayBuffer(3)),
    buffer: new Float64Array(1).buffer,
  };
  const startNode = (name) => start(groups({ ...options('values'), name, directory }));
  const [a, b] = [startNode('a'), startNode('b')];
  const first = spawnList(a, { durable: true });
  for (const each of [value, structuredClone(value), Buffer.from('tea')]) await multicast(first, each).durable;
  const expected = [value, value, Buffer.from('tea')];
  expect(await read(spawnList(b, { durable: true }), (all) => all)).toEqual(expected);
  for (const system of [b, a]) await leaveDomain(system);
  const again = startNode('a');
  expect(await read(spawnList(again, { durable: true }), (all) => all)).toEqual(expected);
  await leaveDomain(again);
});

test("the library knows the errors of Node.js in Jest's realm", async () => {
  const taken = createSocket('udp4').bind(0, '127.0.0.1');
  await once(taken, 'listening');
  const transport = udpMulticast({ unicastPort: taken.address().port });
  const system = start(groups({ ...options('taken'), transport, insecure: true }));
  const error = await ready(system).catch((thrown) => thrown);
  await leaveDomain(system);
  taken.close();
  expect(error.message).toMatch(/choose another unicastPort/);
});

test('tools and adapters work', async () => {
  const system = start(groups(options('tools')));
  expect(await lock(system, 'door').run(() => sharedMap(system, 'visits').increment('tea'))).toBe(1);
  expect(await jobs(system, 'double', (n) => 2 * n).add(4).done).toBe(8);
  const module = path.join(directory, 'job.cjs');
  writeFileSync(module, 'module.exports = (map) => map.set(2n, new Date(5));');
  expect([...(await jobs(system, 'apart', module).add(new Map()).done)]).toEqual([[2n, new Date(5)]]);
  const store = new SessionStore(options('store'));
  await promisify(store.set).call(store, 'id', { cookie: {}, user: 'ann' });
  expect(await promisify(store.get).call(store, 'id')).toMatchObject({ user: 'ann' });
  await Promise.all([store.close(), leaveDomain(system)]);
});

test('sharded actors work, and come back from the disk', async () => {
  const own = mkdtempSync(path.join(tmpdir(), 'nact-groups-jest-'));
  const startCarts = () => {
    const system = start(groups({ ...options('carts'), directory: own }));
    const keep = (all, one) => [...all, one];
    return { system, carts: spawnSharded(system, keep, 'carts', { initialState: [], shards: 2, durable: true }) };
  };
  const first = startCarts();
  await multicast(first.carts.of('ann'), new Set([1n])).delivered;
  expect(await read(first.carts.of('ann'), (all) => all)).toEqual([new Set([1n])]);
  await leaveDomain(first.system);
  const { system, carts } = startCarts();
  dispatch(carts.of('ann'), structuredClone(new Date(5)));
  expect(await read(carts.of('ann'), (all) => all)).toEqual([new Set([1n]), new Date(5)]);
  expect(() => carts.of(5)).toThrow(InvalidOption);
  await leaveDomain(system);
  rmSync(own, { recursive: true });
});

test('the test kit works, also beside fake timers', async () => {
  jest.useFakeTimers({ doNotFake });
  const domain = await testDomain({ spawn: (system) => spawnList(system) });
  dispatch(domain.node('b').actors, new Date(5));
  await domain.advance(100);
  domain.crash('a');
  await domain.join('d');
  await domain.expectConverged();
  expect(await domain.until(read(domain.node('d').actors, (all) => all))).toEqual([new Date(5)]);
  domain.stop();
});

test('a map with shards works in the test kit', async () => {
  const domain = await testDomain({ nodes: 2, spawn: (system) => sharedMap(system, 'visits', { shards: 2 }) });
  await domain.until(domain.node('a').actors.set('tea', new Date(5), { ttl: 1000 }));
  expect(await domain.until(domain.node('b').actors.get('tea'))).toEqual(new Date(5));
  domain.stop();
});

test('the test kit refuses fake timers that stop its actors', async () => {
  jest.useFakeTimers();
  await expect(testDomain({ spawn: spawnList })).rejects.toThrow(/fake timers .* doNotFake/);
});

test('a node outlasts fake timers, and its entries expire by their date', async () => {
  const system = start(groups(options('fake')));
  jest.useFakeTimers({ doNotFake });
  const map = sharedMap(system, 'codes');
  await map.set('ann', 1, { ttl: 3_600_000 });
  const change = firstValueFrom(map.changes);
  jest.advanceTimersByTime(3_700_000);
  await change;
  expect(map.get('ann')).toBeUndefined();
  jest.useRealTimers();
  await leaveDomain(system);
});
