/** A client that comes back gets its id, rooms, data and what it has missed, once and in order, or is not recovered. */
import { setImmediate } from 'node:timers/promises';
import test, { type ExecutionContext } from 'ava';
import type { ServerOptions } from 'socket.io';
import { type AdapterOptions, createAdapter } from '../../../../actors/web/adapters/socket-io/index.js';
import { isWritable, memoryHub } from '../../../../actors/index.js';
import { cuttable, system } from '../../../harness/systems.js';
import { secondTier } from '../../../harness/tiers.js';
import { eventually, patience } from '../../../harness/waiting.js';
import { listen, lose, Roamer, settle, type Site, siteOn, socketOf } from './socket-io-stage.js';

const recovering = { connectionStateRecovery: {} };
const upTo = (length: number): number[] => Array.from({ length }, (_, i) => i);

/** A client that has got the news 0, and so an offset. */
async function arrive(t: ExecutionContext, site: Site, namespace = '/'): Promise<Roamer> {
  const roamer = new Roamer(t);
  await roamer.visit(site.url + namespace);
  socketOf(site, roamer, namespace).emit('news', 0);
  await eventually(() => roamer.news.length === 1, 'the first news');
  return roamer;
}

/** Two servers, and a client of the first. */
async function begin(t: ExecutionContext, options: Partial<ServerOptions> = recovering, limits: AdapterOptions = {}) {
  const hub = memoryHub();
  const start = (name: string): Promise<Site> => siteOn(t, hub, name, options, limits);
  const [a, b] = [await start('a'), await start('b')];
  return { a, b, start, roamer: await arrive(t, a) };
}

for (const place of ['the same server', 'another server', 'a later server', 'the heir of an heir'] as const) {
  test(`a client gets its id, rooms, data and missed events at ${place}`, async (t) => {
    const { a, b, start, roamer } = await begin(t);
    const { id } = roamer;
    const socket = socketOf(a, roamer);
    const data = { user: 7n, since: new Date(5), likes: new Set(['tea']) };
    socket.data = data;
    await socket.join('kitchen');
    roamer.deafen();
    socket.emit('news', 1);
    a.io.local.emit('news', 2);
    await lose(a, roamer);
    a.io.to('kitchen').emit('news', Buffer.of(3));
    await settle(a);
    b.io.to('hall').emit('news', 'another room');
    b.io.except('kitchen').emit('news', 'excepted');
    b.io.of('/other').emit('news', 'another namespace');
    b.io.volatile.emit('news', 'volatile');
    b.io.local.emit('news', 'local elsewhere');
    b.io.to(id).emit('news', 4);
    await settle(b);
    let site = place === 'the same server' ? a : place === 'another server' ? b : await start('c');
    if (place === 'the heir of an heir') await a.io.close();
    b.io.emit('news', 5);
    if (place === 'the heir of an heir') {
      const successor = site;
      site = await start('d');
      await Promise.all([b.io.close(), successor.io.close()]);
    }
    t.true(await roamer.visit(site.url));
    await settle(site);
    t.deepEqual(roamer.news, [0, 1, 2, Buffer.of(3), 4, 5]);
    t.like(socketOf(site, roamer), { id, recovered: true, data, rooms: new Set([id, 'kitchen']) });
  });
}

test('a client gets what was for the rooms that it had at the time', async (t) => {
  const { a, b, roamer } = await begin(t);
  const socket = socketOf(a, roamer);
  await socket.join('old');
  roamer.deafen();
  a.io.to('new').emit('news', 'before its time');
  a.io.to('old').emit('news', 1);
  await socket.leave('old');
  await socket.join('new');
  a.io.to('old').emit('news', 'after its time');
  await lose(a, roamer);
  b.io.to('new').emit('news', 2);
  b.io.in('new').socketsJoin('newer');
  b.io.socketsLeave('new');
  b.io.to('new').emit('news', 'after its time');
  b.io.to('newer').emit('news', 3);
  t.true(await roamer.visit(b.url));
  t.deepEqual(roamer.news, [0, 1, 2, 3]);
  t.deepEqual(socketOf(b, roamer).rooms, new Set([roamer.id, 'newer']));
  await lose(b, roamer);
  b.io.in('newer').disconnectSockets();
  t.false(await roamer.visit(a.url), 'a client that was thrown out while it was away');
});

test('a client may come back before its server has noticed, and be lost again at once', async (t) => {
  const { a, b, roamer } = await begin(t);
  roamer.deafen();
  const { memory } = roamer;
  a.io.emit('news', 1);
  a.io.emit('news', 2);
  t.true(await new Roamer(t).visit(b.url, memory), 'this connection brings the client nothing');
  t.is(a.io.sockets.sockets.size, 0);
  b.io.emit('news', 3);
  t.true(await roamer.visit(a.url));
  t.true(await roamer.visit(b.url));
  t.deepEqual(roamer.news, [0, 1, 2, 3]);
});

test('a session is given out once, in its namespace, and for a true offset', async (t) => {
  const { a, b, roamer } = await begin(t);
  b.io.of('/other');
  await lose(a, roamer);
  const { memory } = roamer;
  t.false(await new Roamer(t).visit(`${b.url}/other`, memory));
  const visits = await Promise.all([a, b].map(({ url }) => new Roamer(t).visit(url, memory).catch(() => false)));
  t.true(visits.includes(true));
  t.is((await a.io.fetchSockets()).filter(({ id }) => id === roamer.id).length, 1);
  for (const offset of ['', 'tea', `${String(memory._lastOffset)}999`, 'x'.repeat(1000)]) {
    const other = await arrive(t, a);
    t.false(await other.visit(b.url, { ...other.memory, _lastOffset: offset }));
  }
});

test('nothing is lost while a middleware decides, and nothing reaches a client that it refuses', async (t) => {
  const { a, b, roamer } = await begin(t, { connectionStateRecovery: { skipMiddlewares: false } });
  b.io.use((_socket, next) => {
    a.io.emit('news', 2);
    void a.io.fetchSockets().then(() => next());
  });
  await lose(a, roamer);
  a.io.emit('news', 1);
  t.true(await roamer.visit(b.url));
  t.deepEqual(roamer.news, [0, 1, 2]);
  await lose(b, roamer);
  b.io.emit('news', 'secret');
  const written: unknown[] = [];
  a.io.engine.on('connection', (conn: NodeJS.EventEmitter) => conn.on('packetCreate', (each) => written.push(each)));
  a.io.use((_socket, next) => next(new Error('banned')));
  await t.throwsAsync(roamer.visit(a.url), { message: 'banned' });
  t.regex(JSON.stringify(written), /banned/);
  t.notRegex(JSON.stringify(written), /secret/);
});

test('a session outlasts its dynamic namespace, also between two servers of one node', async (t) => {
  const adapter = createAdapter(system(t, memoryHub(), 'a'), { timeout: patience });
  const start = () => listen(t, { ...recovering, adapter, cleanupEmptyChildNamespaces: true });
  const [a, b, c] = [await start(), await start(), await start()];
  for (const { io } of [a, b, c]) io.of(/^\/team-\d+$/);
  const roamer = await arrive(t, a, '/team-1');
  await lose(a, roamer, '/team-1');
  b.io.of('/team-1').emit('news', 1);
  await a.io.close();
  b.io.of('/team-1').emit('news', 2);
  t.true(await roamer.visit(`${b.url}/team-1`));
  t.deepEqual(roamer.news, [0, 1, 2]);
});

test('beyond maxBytes a client is not recovered, unless it has missed nothing', async (t) => {
  const { a, b, roamer } = await begin(t, recovering, { maxBytes: 100_000 });
  const [quiet, heavy, slow] = [await arrive(t, a), await arrive(t, a), await arrive(t, a)];
  const flood = (room: string): void => upTo(20).forEach(() => a.io.to(room).emit('news', 'x'.repeat(5000)));
  socketOf(a, heavy).data = 'x'.repeat(30_000);
  await lose(a, roamer);
  flood(roamer.id);
  await Promise.all([lose(a, quiet), lose(a, heavy)]);
  a.io.to(quiet.id).emit('news', 1);
  t.deepEqual(await Promise.all([roamer, quiet, heavy].map((each) => each.visit(b.url))), [false, true, false]);
  t.deepEqual([roamer.news, quiet.news], [[0], [0, 1]]);

  slow.deafen();
  a.io.to(slow.id).emit('news', 'lost on the way');
  flood('nobody');
  t.false(await slow.visit(b.url));
});

test('a client is not recovered if its events are dropped while a middleware decides', async (t) => {
  const { b, roamer } = await begin(t, { connectionStateRecovery: { skipMiddlewares: false } }, { maxBytes: 20_000 });
  b.io.use((socket, next) => {
    if (socket.recovered) upTo(20).forEach(() => b.io.emit('news', 'x'.repeat(1000)));
    next();
  });
  t.false(await roamer.visit(b.url));
  await eventually(() => b.io.sockets.sockets.size === 0, 'the end of the socket with the old id');
});

test('a client that is away for too long is not recovered', async (t) => {
  const { a, b, roamer } = await begin(t, { connectionStateRecovery: { maxDisconnectionDuration: 20 } });
  await lose(a, roamer);
  const lostAt = performance.now();
  await eventually(() => performance.now() - lostAt > 20, 'the end of the session');
  t.false(await roamer.visit(b.url));
});

test.serial('a server that was cut off recovers nobody who may have missed a broadcast', async (t) => {
  const heal: (() => void)[] = [];
  const { hub, cut } = cuttable({ teardown: (end: () => void) => heal.push(end) } as unknown as ExecutionContext);
  const start = async (name: string) => {
    const node = system(t, hub, name, { detector: { heartbeat: 50, discovery: 100, timeout: 1000 } });
    const adapter = createAdapter(node, { timeout: patience });
    await adapter.ready();
    return { node, ...(await listen(t, { ...recovering, adapter })) };
  };
  const [a, , c] = [await start('a'), await start('b'), await start('c')];
  const [during, elsewhere, after, deaf] = [
    await arrive(t, c),
    await arrive(t, c),
    await arrive(t, c),
    await arrive(t, c),
  ];
  await Promise.all([during, after].map((each) => lose(c, each)));
  for (const each of [elsewhere, deaf]) each.deafen();
  cut(c.node);
  await eventually(() => !isWritable(c.node), 'the cut is noticed');
  t.deepEqual(await Promise.all([during.visit(c.url), elsewhere.visit(a.url)]), [false, false]);
  a.io.emit('news', 'missed');
  await a.io.fetchSockets();
  for (const end of heal) end();
  await eventually(async () => (await a.io.fetchSockets()).length === 4, 'the return');
  t.deepEqual([await after.visit(c.url), await deaf.visit(a.url)], [false, false]);
  t.true(await (await arrive(t, c)).visit(a.url));
});

secondTier.serial(
  'clients that roam during a deploy get each broadcast of each server once and in order',
  async (t) => {
    let turn = 0;
    const hub = memoryHub(() => ({ kind: 'delay', millis: (turn++ * 7) % 5 }));
    const sent = new Map<string, number>();
    const start = async (name: string) => ({ name, ...(await siteOn(t, hub, name, recovering)) });
    const sites = [await start('a'), await start('b'), await start('c')];
    const roamers = await Promise.all(upTo(6).map((i) => arrive(t, sites[i % 3] as Site)));
    const ids = roamers.map(({ id }) => id);
    const timer = setInterval(() => {
      for (const { io, name } of sites) io.emit('news', [name, sent.set(name, (sent.get(name) ?? 0) + 1).get(name)]);
    }, 5);
    t.teardown(() => clearInterval(timer));
    const roam = async (roamer: Roamer, i: number): Promise<void> => {
      for (const step of upTo(3)) {
        if ((step + i) % 2 === 0) roamer.drop();
        else roamer.deafen();
        await setImmediate();
        t.true(await roamer.visit((sites[(i + step) % sites.length] as Site).url));
      }
    };
    for (const names of [['d'], ['e', 'f'], ['g']]) {
      for (const name of names) sites.push(await start(name));
      const closing = sites.splice(0, names.length).map(({ io }) => io.close());
      await Promise.all([...closing, ...roamers.map(roam)]);
    }
    clearInterval(timer);
    for (const site of sites) await settle(site);
    for (const [i, { id, news }] of roamers.entries()) {
      t.is(id, ids[i] as string);
      for (const [name, count] of sent) {
        const numbers = (news.slice(1) as [string, number][]).filter(([from]) => from === name).map(([, n]) => n - 1);
        t.deepEqual(numbers, upTo(count));
      }
    }
  },
);

const checking = { connectionStateRecovery: { skipMiddlewares: false } };

for (const place of ['the same server', 'another server', 'an heir'] as const) {
  test(`a client that was refused twice is recovered at ${place}`, async (t) => {
    const { a, b, roamer } = await begin(t, checking);
    let refusals = 0;
    b.io.use((_socket, next) => next(refusals++ < 2 ? new Error('expired') : undefined));
    await lose(a, roamer);
    for (const news of [1, 2]) {
      a.io.emit('news', news);
      await t.throwsAsync(roamer.visit(b.url), { message: 'expired' });
    }
    if (place === 'an heir') await b.io.close();
    a.io.emit('news', 3);
    t.true(await roamer.visit((place === 'the same server' ? b : a).url));
    t.deepEqual(roamer.news, [0, 1, 2, 3]);
  });
}

test('a client is recovered while its last attempt is still in a middleware', async (t) => {
  const { a, b, roamer } = await begin(t, checking);
  const held: (() => void)[] = [];
  b.io.use((_socket, next) => held.push(next) > 1 && next());
  await lose(a, roamer);
  a.io.emit('news', 1);
  void new Roamer(t).visit(b.url, roamer.memory);
  await eventually(() => held.length === 1, 'the first attempt');
  t.true(await roamer.visit(b.url));
  held[0]?.();
  await setImmediate();
  b.io.to(roamer.id).emit('news', 2);
  await settle(b);
  t.deepEqual(roamer.news, [0, 1, 2]);
});

test('a dynamic namespace stays while a client is on its way back, and goes after it', async (t) => {
  const site = await siteOn(t, memoryHub(), 'a', { ...checking, cleanupEmptyChildNamespaces: true });
  const { io, url } = site;
  io.of(/^\/doc-\d+$/).use((socket, next) => {
    if (socket.recovered) for (const other of socket.nsp.sockets.values()) other.disconnect();
    next();
  });
  const roamer = await arrive(t, site, '/doc-1');
  for (const news of [1, 2]) {
    // first its own old socket is the last to leave, then another one
    if (news === 2) await arrive(t, site, '/doc-1');
    roamer.deafen();
    t.true(await roamer.visit(`${url}/doc-1`));
    io.of('/doc-1').emit('news', news);
    await settle(site, '/doc-1');
    t.is(roamer.news.at(-1), news);
  }
  await lose(site, roamer, '/doc-1');
  t.false(io._nsps.has('/doc-1'));
});
