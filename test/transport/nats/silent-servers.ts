/** Tests of when a node leaves a NATS server that says nothing, and when it stays. */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import test, { type ExecutionContext } from 'ava';
import { openProxy } from '../../harness/proxy.js';
import { stageOf } from '../../harness/stage.js';
import { eventually } from '../../harness/waiting.js';
import { exchange, openPair } from './pair.js';
import { startNats } from './server.js';

/** Opens a port that is no NATS server, and does this with each connection. */
async function openPort(t: ExecutionContext, accept: (socket: Socket) => void): Promise<[Server, string]> {
  const port = createServer(accept).listen(0, '127.0.0.1');
  t.teardown(() => void port.close());
  await once(port, 'listening');
  return [port, `127.0.0.1:${(port.address() as AddressInfo).port}`];
}

test('a node keeps a silent server for 5 s while no other answers', async (t) => {
  const server = await startNats(stageOf(t));
  const [broken, address] = await openPort(t, (socket) => socket.destroy());
  const [a, b] = await openPair(t, { servers: [server.address, address] }, { servers: server.address });
  server.signal('SIGSTOP');
  await once(broken, 'connection');
  server.signal('SIGCONT');
  await exchange(t, [a, b]);
  t.is(a.transport.statistics()['serversLost'], 0);
  server.signal('SIGSTOP');
  await eventually(() => a.errors.length > 0, 'the loss of the server');
  server.signal('SIGCONT');
  t.regex(a.errors.join(), /silent for 5 s/);
});

const denying = 'authorization { users: [{ user: u, password: p, permissions: { publish: { deny: ">" } } }] }';
for (const [what, config] of Object.entries({
  'denies its subjects': `${denying}\nno_auth_user: u`,
  'takes only small messages': 'max_payload: 100',
})) {
  test(`a node does not leave a silent server for one that ${what}`, async (t) => {
    const stage = stageOf(t);
    const [server, other] = [await startNats(stage), await startNats(stage, config)];
    const [a] = await openPair(t, { servers: [server.address, other.address] }, { servers: server.address });
    server.signal('SIGSTOP');
    await eventually(() => a.errors.length > 0, 'the loss of the server');
    server.signal('SIGCONT');
    t.regex(a.errors.join(), /silent for 5 s/);
  });
}

for (const [what, millisPerByte, count] of [
  ['sends', 0.01, 6],
  ['gets', 0.05, 1],
] as const) {
  test(`a node keeps a server whose answers wait behind what the node ${what} over a slow link`, async (t) => {
    const { address } = await startNats(stageOf(t));
    const ways = await Promise.all([1, 2].map(() => openProxy(t, address, (bytes) => bytes * millisPerByte)));
    const [far, near] = await openPair(t, { servers: ways.map((way) => way.address) }, { servers: address });
    const [from, to] = what === 'sends' ? [far, near] : [near, far];
    for (let i = 0; i < count; i++) from.transport.multicast(new Uint8Array(60_000));
    await eventually(() => to.datagrams.length === count || far.errors.length > 0, 'all multicasts');
    t.deepEqual(far.errors, []);
  });
}

test('a server that never answers does not keep a node from trying another one again', async (t) => {
  const stage = stageOf(t);
  const [first, second] = [await startNats(stage), await startNats(stage)];
  const [mute, address] = await openPort(t, (socket) => socket.on('error', () => undefined));
  const [broken, target] = await openPort(t, (socket) => socket.destroy());
  const way = await openProxy(t, target);
  const [a] = await openPair(t, { servers: [first.address, way.address, address] }, { servers: first.address });
  first.signal('SIGSTOP');
  await Promise.all([once(mute, 'connection'), once(broken, 'connection')]);
  way.target = second.address;
  await eventually(() => a.errors.length > 0, 'the loss of the server');
  first.signal('SIGCONT');
  t.regex(a.errors.join(), new RegExp(`silent, while ${way.address} answers`));
});
