/** Socket.IO servers that start, that share a process, and that have a parser of their own. */
import v8 from 'node:v8';
import { EventEmitter } from 'node:events';
import test, { type ExecutionContext } from 'ava';
import type { ServerOptions } from 'socket.io';
import { createAdapter } from '../../../../actors/web/adapters/socket-io/index.js';
import { leaveDomain, memory, memoryHub, NotAMember } from '../../../../actors/index.js';
import { patient, rememberingLogger, system } from '../../../harness/systems.js';
import { eventually, freshDomain, patience } from '../../../harness/waiting.js';
import { listen, lose, msgpack, Roamer, settle, type Site, siteOn, socketOf } from './socket-io-stage.js';

async function clientOf(t: ExecutionContext, { url }: Site, parser?: object): Promise<Roamer> {
  const roamer = new Roamer(t, parser && { parser });
  await roamer.visit(url);
  return roamer;
}

test('a client of a server that has just started misses nothing', async (t) => {
  let isSlow = false;
  const hub = memoryHub(() => (isSlow ? { kind: 'delay', millis: 30 } : { kind: 'pass' }));
  const old = await siteOn(t, hub, 'a', {});
  isSlow = true;
  const young = await listen(t, { adapter: createAdapter(system(t, hub, 'b')) });
  young.io.of(/^\/team-\d+$/);
  const clients = await Promise.all([clientOf(t, young), clientOf(t, { ...young, url: `${young.url}/team-1` })]);
  old.io.socketsJoin('kitchen');
  old.io.to('kitchen').emit('news', 1);
  old.io.of('/team-1').emit('news', 2);
  t.is((await old.io.fetchSockets()).length, 1);
  await Promise.all([settle(old), settle(old, '/team-1')]);
  t.deepEqual([clients[0].news, clients[1].news], [[1], [2]]);
});

test('ready works before the first server, and rejects if the node ends first', async (t) => {
  const hub = memoryHub();
  const other = await siteOn(t, hub, 'a', {});
  const adapter = createAdapter(system(t, hub, 'b'));
  await adapter.ready();
  t.deepEqual(await other.io.serverSideEmitWithAck('who'), [], 'nobody waits for a server that is not there yet');
  const { io } = await listen(t, { adapter });
  io.on('who', (ack: (name: string) => void) => ack('b'));
  t.deepEqual(await other.io.serverSideEmitWithAck('who'), ['b']);

  const lonely = system(t, memoryHub(), 'c', { voters: 2 });
  const never = createAdapter(lonely);
  const site = await listen(t, { adapter: never });
  const failures = [t.throwsAsync(never.ready(), { instanceOf: NotAMember }), t.throwsAsync(clientOf(t, site))];
  await leaveDomain(lonely);
  await Promise.all(failures);
});

for (const way of ['the same options', 'one system', 'one class'] as const) {
  test(`servers of one process act as one, also with others: ${way}`, async (t) => {
    const hub = memoryHub();
    const options = { ...patient, domain: freshDomain(), transport: memory(hub), logger: rememberingLogger().logger };
    const where = way === 'one system' ? system(t, hub, 'near', options) : options;
    const shared = createAdapter(where, { timeout: patience });
    const near = () =>
      listen(t, { adapter: way === 'one class' ? shared : createAdapter(where, { timeout: patience }) });
    const [a, b] = [await near(), await near()];
    const far = await listen(t, { adapter: createAdapter(system(t, hub, 'far', options), { timeout: patience }) });
    const sites = [a, b, far];
    const clients = await Promise.all(sites.map((site) => clientOf(t, site)));
    for (const [i, { io }] of sites.entries()) io.on('who', (ack: (index: number) => void) => ack(i));
    for (const [i, { io }] of sites.entries()) {
      io.emit('news', i);
      t.deepEqual(await io.timeout(patience).emitWithAck('echo', i), [i, i, i]);
      t.is((await io.fetchSockets()).length, 3);
      t.deepEqual((await io.serverSideEmitWithAck('who')).sort(), [0, 1, 2].toSpliced(i, 1));
      t.is(await io.sockets.adapter.serverCount(), 3);
    }
    for (const { news } of clients) t.deepEqual(news, [0, 1, 2]);
    a.io.on('last', () => void a.io.close());
    b.io.on('last', (ack: (index: number) => void) => ack(1));
    t.deepEqual(await far.io.serverSideEmitWithAck('last'), [1], 'a question does not wait for a server that closes');
    t.deepEqual(await far.io.serverSideEmitWithAck('who'), [1]);
    t.deepEqual(await b.io.serverSideEmitWithAck('who'), [2]);
    await eventually(async () => (await far.io.sockets.adapter.serverCount()) === 2, 'the new count');
  });
}

/** A parser with one frame for each packet. */
function parserOf(write: (packet: unknown) => unknown, read: (frame: never) => unknown): object {
  class Encoder {
    encode = (packet: unknown): unknown[] => [write(packet)];
  }
  class Decoder extends EventEmitter {
    add = (frame: never): boolean => this.emit('decoded', read(frame));
    destroy = (): void => undefined;
  }
  return { Encoder, Decoder };
}

class Price {
  readonly since = new Date(7);
}

const cycle: Record<string, unknown> = {};
cycle['self'] = cycle;
const common = [
  { at: new Date(0), best: Infinity, none: undefined },
  new Price(),
  Buffer.from('tea'),
  Uint8Array.of(1),
];
const cloning = parserOf(v8.serialize, v8.deserialize);
/** Its two directions differ, so a server cannot read what it writes. */
const [down, up] = [
  parserOf((packet) => Buffer.concat([Buffer.of(0), v8.serialize(packet)]), v8.deserialize),
  parserOf(v8.serialize, (frame: Buffer) => v8.deserialize(frame.subarray(1))),
];

for (const [name, parser, clientParser, values] of [
  ['msgpack', msgpack, msgpack, [...common, NaN, Float32Array.of(1, 2).subarray(1), new Map([[1, 2]])]],
  ['structured clones', cloning, cloning, [...common, 5n, new Map([[1, new Set([2n])]]), /tea/u, cycle]],
  ['two directions', down, up, [common[0], 5n, new Map([[1, 2]])]],
] as const) {
  test(`a custom parser gives the same values on every server: ${name}`, async (t) => {
    const hub = memoryHub();
    const options = { parser, connectionStateRecovery: {} } as Partial<ServerOptions>;
    const [a, b] = [await siteOn(t, hub, 'a', options), await siteOn(t, hub, 'b', options)];
    const [near, far, away] = [
      await clientOf(t, a, clientParser),
      await clientOf(t, b, clientParser),
      await clientOf(t, a, clientParser),
    ];
    a.io.emit('news', 'first');
    await settle(a);
    await lose(a, away);
    for (const value of values) {
      a.io.emit('news', value);
      const [one, other] = (await a.io.timeout(patience).emitWithAck('echo', value)) as unknown[];
      t.deepEqual(other, one);
    }
    t.true(await away.visit(b.url));
    t.is(near.news.length, values.length + 1);
    t.deepEqual(far.news, near.news);
    t.deepEqual(away.news, near.news);

    socketOf(b, far).data = common[0];
    t.deepEqual((await a.io.in(far.id).fetchSockets())[0]?.data, common[0]);
    b.io.on('back', (value: unknown, ack: (value: unknown) => void) => ack(value));
    t.deepEqual(await a.io.serverSideEmitWithAck('back', common[0]), [common[0]]);
  });
}
