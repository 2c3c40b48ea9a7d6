/** Replayed handshakes neither keep a processor busy nor keep a node from answering others. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:net';
import test from 'ava';
import { handshakesAtOnceMax, handshakeShares, handshakesPerSecondMax } from '../../lib/limits.js';
import { domainTag, parseAddress } from '../../transport/addresses.js';
import { meshMagic, streamsMagic } from '../../transport/connections/handshake.js';
import { HandshakeBudget } from '../../transport/connections/handshake-budget.js';
import { AcceptingHandshake, ConnectingHandshake } from '../../transport/connections/encrypted-handshake.js';
import { tcp } from '../../transport/tcp/tcp.js';
import { udpMulticast } from '../../transport/udp/udp-multicast.js';
import { secondTier } from '../harness/tiers.js';
import { freshDomain } from './compliance.js';
import { ringOf, under } from './keyed.js';
import { listen } from './listener.js';

function taken(budget: HandshakeBudget, count: number, address: (i: number) => string, now: number): number {
  let result = 0;
  for (let i = 0; i < count; i++) if (budget.take(address(i), now)) result += 1;
  return result;
}

test('the budget limits the handshakes of one address and of all together, and refills every second', (t) => {
  const budget = new HandshakeBudget();
  const one = () => '10.0.0.1';
  const each = (i: number) => `10.0.1.${i % 10}`;
  const many = 10 * handshakesAtOnceMax;
  const share = handshakesAtOnceMax / handshakeShares;
  t.is(taken(budget, many, one, 0), share);
  t.true(budget.take('10.0.0.2', 0), 'others are not kept out');
  t.is(taken(budget, many, each, 0), handshakesAtOnceMax - share - 1);
  t.is(taken(budget, many, one, 1000), handshakesPerSecondMax / handshakeShares);
});

test('a node closes a connection unanswered if its handshake exceeds the budget', (t) => {
  const options = { keyring: ringOf('a'), tag: randomBytes(8), magic: meshMagic, address: '127.0.0.1:1' };
  const { handshakeMessage } = new ConnectingHandshake(options);
  const budget = new HandshakeBudget();
  let answers = 0;
  const bad: string[] = [];
  for (let i = 0; i <= handshakesAtOnceMax / handshakeShares; i++) {
    const result = new AcceptingHandshake(options, () => budget.take('10.0.0.1', 0)).push(handshakeMessage);
    if (result.kind === 'more' && result.answer !== undefined) answers += 1;
    if (result.kind === 'bad') bad.push(result.reason);
  }
  t.is(answers, handshakesAtOnceMax / handshakeShares);
  t.deepEqual(bad, ['too many others greet as well']);
});

/** Says something to a node; resolves with whether it was answered when it has hung up. */
async function connectSync(address: string, bytes: Uint8Array): Promise<boolean> {
  const { host, port } = parseAddress(address);
  const socket = connect({ host, port });
  let isAnswered = false;
  socket.on('error', () => {});
  socket.on('data', () => (isAnswered = true));
  socket.end(bytes);
  await once(socket, 'close');
  return isAnswered;
}

for (const [what, magic, factory] of [
  ['tcp', meshMagic, tcp()],
  ['udp', streamsMagic, udpMulticast()],
] as const) {
  secondTier(
    `${what} under a key: a node answers a replayed handshake no more often than one address may send a handshake`,
    async (t) => {
      const domain = freshDomain();
      const keyring = ringOf('a');
      const { transport } = await listen(under(keyring, factory), domain);
      t.teardown(() => transport.close());
      const { handshakeMessage } = new ConnectingHandshake({
        keyring,
        tag: domainTag(domain),
        magic,
        address: '127.0.0.1:1',
      });
      const share = handshakesAtOnceMax / handshakeShares;
      const before = performance.now();
      let answers = 0;
      for (let i = 0; i < 20; i++) {
        const all = await Promise.all(
          Array.from({ length: 32 }, () => connectSync(transport.address, handshakeMessage)),
        );
        answers += all.filter((isAnswered) => isAnswered).length;
      }
      const seconds = (performance.now() - before) / 1000;
      t.true(answers >= share, `${answers} answers`);
      t.true(answers <= share + 1 + (seconds * handshakesPerSecondMax) / handshakeShares, `${answers} in ${seconds} s`);
    },
  );
}
