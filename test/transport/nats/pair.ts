/** Two nodes over NATS, and what tests do with them. */
import type { ExecutionContext } from 'ava';
import { nats, type NatsOptions } from '../../../actors/nats.js';
import { eventually } from '../../harness/waiting.js';
import { nodes } from '../compliance.js';
import { ringOf, under } from '../keyed.js';
import { pattern, same, type Listener } from '../listener.js';

/** Opens two nodes under one key, and waits until they reach each other. */
export async function openPair(
  t: ExecutionContext,
  first: NatsOptions,
  second = first,
  domain = 'pair',
): Promise<[Listener, Listener]> {
  const [a] = await nodes(t, under(ringOf('a'), nats(first)), 1, domain);
  const [b] = await nodes(t, under(ringOf('a'), nats(second)), 1, domain);
  await reaching(a, b);
  return [a, b];
}

/** Waits until one node answers the probe of another. */
export function reaching(from: Listener, to: Listener): Promise<void> {
  return eventually(async () => (await from.transport.probe(to.address)) === 'somebody', 'an answer to a probe');
}

/** Sends the largest multicast and unicast and a long message each way, and compares what arrives. */
export async function exchange(t: ExecutionContext, [a, b]: readonly [Listener, Listener]): Promise<void> {
  const [datagram, message] = [pattern(60_000, 1), pattern(100_000, 2)];
  for (const [from, to] of [
    [a, b],
    [b, a],
  ] as const) {
    await reaching(from, to);
    to.datagrams.length = to.messages.length = 0;
    from.transport.multicast(datagram);
    from.transport.unicast(to.address, datagram);
    from.transport.stream(to.address, message);
    await eventually(() => to.datagrams.length === 2 && to.messages.length === 1, 'two datagrams and a message');
    t.true(to.datagrams.every(({ bytes }) => same(bytes, datagram)) && same(to.messages[0]?.bytes, message));
  }
}
