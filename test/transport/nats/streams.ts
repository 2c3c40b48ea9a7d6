/** Tests of the two ends of streams, with signals and ticks in a chosen order. */
import test from 'ava';
import { PacketKind } from '../../../transport/nats/signals.js';
import { silentTicksMax } from '../../../transport/waiting.js';
import { NatsStreams } from '../../../transport/nats/streams.js';

test('an incoming stream that fell silent in an earlier break does not break a stream that is just opening', (t) => {
  const ignore = (): void => undefined;
  let [number, downs] = [0, 0];
  let tick: (weight: number) => void = ignore;
  const streams = new NatsStreams(
    { nextNumber: () => ++number, send: ignore, ask: ignore },
    { stream: ignore, streamDown: () => void (downs += 1) },
    (each) => {
      tick = each;
      return setTimeout(ignore);
    },
  );
  t.teardown(() => streams.lost('the test is over'));
  const empty = { offset: 0, bytes: new Uint8Array(0) };
  streams.take({ kind: PacketKind.open, number: 1, ...empty }, 'peer');
  streams.write('peer', Uint8Array.of(1));
  streams.take({ kind: PacketKind.taken, number, ...empty }, 'peer');
  streams.bounced(number);
  tick(silentTicksMax);
  streams.write('peer', Uint8Array.of(2));
  tick(1);
  t.is(downs, 1);
  tick(silentTicksMax);
  t.is(downs, 2, 'the new stream finds out by itself that nobody answers');
});
