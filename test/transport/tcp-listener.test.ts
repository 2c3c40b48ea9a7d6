/** Connections that say nothing, say too little or are too many keep nobody out for long, and do not fill the log. */
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import test, { type ExecutionContext } from 'ava';
import { guestsMax, nodesMax, strangersMax } from '../../lib/limits.js';
import { domainTag } from '../../transport/addresses.js';
import { Listener, listen } from '../../transport/connections/listener.js';
import { encodeHandshake, streamsMagic } from '../../transport/connections/handshake.js';
import { tcpMedium } from '../../transport/connections/medium.js';
import { createReporter } from '../../transport/reporter.js';
import { secondTier } from '../harness/tiers.js';

const tag = domainTag('d');
const patience = 20_000;

/** A connection, and whether it has ended. */
interface Visitor {
  readonly socket: Socket;
  isOver: boolean;
}

interface House {
  readonly listener: Listener;
  readonly identified: string[];
  readonly lines: string[];
  readonly visit: () => Promise<Visitor>;
}

async function house(t: ExecutionContext): Promise<House> {
  const server = createServer();
  await listen(server, '127.0.0.1', 0);
  const { port } = server.address() as AddressInfo;
  const identified: string[] = [];
  const lines: string[] = [];
  const reporter = createReporter(({ message }) => void lines.push(message));
  const listener = new Listener(
    {
      server,
      medium: tcpMedium(undefined),
      address: `127.0.0.1:${port}`,
      reporter,
      keyring: undefined,
      tag,
      magic: streamsMagic,
    },
    {
      identified: (_socket, address) => void identified.push(address),
    },
  );
  const visitors: Socket[] = [];
  t.teardown(() => {
    reporter.close();
    return listener.close(visitors, () => true);
  });
  return {
    listener,
    identified,
    lines,
    visit: () =>
      new Promise((resolve) => {
        const socket = connect(port, '127.0.0.1');
        const visitor = { socket, isOver: false };
        visitors.push(socket);
        socket.on('error', () => undefined);
        socket.on('close', () => (visitor.isOver = true));
        socket.resume();
        socket.once('connect', () => resolve(visitor));
      }),
  };
}

async function until(holds: () => boolean, what: string): Promise<void> {
  const end = performance.now() + patience;
  while (!holds()) {
    if (performance.now() > end) throw new Error(`not within ${patience} ms: ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
}

test.serial('a node closes its oldest silent connections, and admits a peer that sends a handshake', async (t) => {
  const { listener, identified, lines, visit } = await house(t);
  const silent: Visitor[] = [];
  for (let i = 0; i < strangersMax + 100; i++) silent.push(await visit());
  await until(() => silent.filter(({ isOver }) => isOver).length >= 100, 'the oldest are hung up on');
  t.true(silent.slice(0, 100).every(({ isOver }) => isOver));
  t.true(listener.sockets.size <= strangersMax);
  const { socket } = await visit();
  socket.write(encodeHandshake(tag, '127.0.0.1:4000'));
  await until(() => identified.length === 1, 'who greets is let in');
  t.true(lines.length <= 2, lines.join('\n'));
});

test.serial('a node closes a connection whose handshake is too slow or incomplete', async (t) => {
  const { listener, identified, visit } = await house(t);
  const [slow, half] = [await visit(), await visit()];
  const handshake = encodeHandshake(tag, '127.0.0.1:4000');
  half.socket.write(handshake.subarray(0, handshake.length - 1));
  // a byte every second takes longer than there is
  let at = 0;
  const timer = setInterval(() => slow.socket.write(handshake.subarray(at, ++at)), 1000);
  t.teardown(() => clearInterval(timer));
  await until(() => slow.isOver && half.isOver, 'both are hung up on');
  t.deepEqual(identified, []);
  t.is(listener.sockets.size, 0);
});

secondTier.serial('a node admits as many peers as a domain may have nodes, and more when some have gone', async (t) => {
  const { listener, identified, lines, visit } = await house(t);
  const guests: Visitor[] = [];
  t.true(guestsMax >= nodesMax);
  for (let i = 0; i < guestsMax; i++) {
    const guest = await visit();
    guest.socket.write(encodeHandshake(tag, `127.0.0.1:${4000 + i}`));
    guests.push(guest);
    if (i % 100 === 99) await until(() => identified.length > i, 'they are in');
  }
  await until(() => identified.length === guestsMax, 'all are in');
  const isIn = ({ isOver }: Visitor) => !isOver;
  t.true(guests.every(isIn));
  for (let i = 0; i < strangersMax; i++) await visit();
  await until(() => listener.sockets.size === guestsMax + strangersMax, 'strangers have room of their own');
  const late: Visitor[] = [];
  for (let i = 0; i < 50; i++) {
    const guest = await visit();
    guest.socket.write(encodeHandshake(tag, `127.0.0.1:${4000 + i}`));
    late.push(guest);
  }
  await until(() => late.every(({ isOver }) => isOver), 'the others are hung up on');
  t.is(identified.length, guestsMax);
  t.true(guests.every(isIn));
  const told = () => lines.filter((line) => line.includes(`there are ${guestsMax} connections already`)).length;
  await until(() => told() > 0, 'the log says why');
  t.true(told() <= 2, lines.join('\n'));
  const before = listener.sockets.size;
  guests[0]?.socket.destroy();
  await until(() => listener.sockets.size < before, 'one is gone');
  const { socket } = await visit();
  socket.write(encodeHandshake(tag, '127.0.0.1:9999'));
  await until(() => identified.at(-1) === '127.0.0.1:9999', 'another is let in');
});
