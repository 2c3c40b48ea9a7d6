/** Multicasts that reach the core in batches arrive as if each had come alone. */
import test from 'ava';
import * as fc from 'fast-check';
import { gauge } from '../../../lib/inspection/inspect.js';
import { inBatches } from '../../harness/batches.js';
import {
  act,
  actorOf,
  at,
  crash,
  grouped,
  isQuiet,
  multicast,
  multicastEvent,
  run,
  runUntil,
  texts,
  type Multicast,
  type Network,
} from '../network.js';

const narrow = { datagramBytesMax: 1500, windowBytes: 8000 };

/** Multicasts these texts in one batch. Returns the number of events that the core got. */
function burst(net: Network, name: string, lines: readonly string[], how: Multicast = {}): number {
  const member = at(net, name);
  const events = inBatches(lines.map((line) => multicastEvent(member, line, how)));
  act(net, member, ...events);
  return events.length;
}

function numbered(sizes: readonly number[]): string[] {
  return sizes.map((size, i) => `${i}.`.repeat(size).slice(0, size));
}

test('batches of any sizes arrive whole and in order, within the limit of a datagram', async (t) => {
  const sizes = fc.array(fc.oneof(fc.nat(130), fc.integer({ min: 1300, max: 1500 }), fc.nat(5000)), { maxLength: 40 });
  const order = fc.constantFrom('fifo' as const, 'causal' as const, 'total' as const);
  await fc.assert(
    fc.property(sizes, fc.record({ order, uniform: fc.boolean() }), (lengths, how) => {
      const net = grouped(['a', 'b'], narrow);
      net.rule = ({ by, bytes }) => {
        if (by !== 'stream') t.true(bytes.length <= narrow.datagramBytesMax);
        return 'pass';
      };
      burst(net, 'b', numbered(lengths), how);
      runUntil(net, () => isQuiet(net), 'all is stable');
      for (const name of ['a', 'b']) t.deepEqual(texts(actorOf(at(net, name))), numbered(lengths));
      t.is(actorOf(at(net, 'b')).stable, lengths.length);
    }),
    { numRuns: 40 },
  );
});

test('the rest of a batch counts as queued, and goes out once in the next view', (t) => {
  const net = grouped(['a', 'b', 'c'], narrow);
  const lines = numbered(Array.from({ length: 200 }, () => 100));
  crash(net, 'c');
  t.is(burst(net, 'b', lines), 1);
  const { accepted } = actorOf(at(net, 'b'));
  t.true(accepted > 1 && accepted < lines.length, `${accepted}`);
  t.is(gauge(at(net, 'b').node).queued, lines.length - accepted);
  runUntil(net, () => isQuiet(net) && actorOf(at(net, 'a')).views.at(-1)?.members.length === 2, 'a view without c');
  for (const name of ['a', 'b']) t.deepEqual(texts(actorOf(at(net, name))), lines);
});

test('a batch behind a fragmented head follows what its sender has delivered meanwhile', (t) => {
  const net = grouped(['a', 'b', 'c'], narrow);
  const leader = 'x'.repeat(20_000);
  const causeBytes = Buffer.from('cause');
  net.rule = ({ to, bytes }) => (to === 'at-c' && Buffer.from(bytes).includes(causeBytes) ? 'drop' : 'pass');
  burst(net, 'b', [leader, 'effect'], { order: 'causal' });
  multicast(net, 'a', 'cause', { order: 'causal' });
  const small = (name: string) => texts(actorOf(at(net, name))).filter((text) => text !== leader);
  runUntil(net, () => small('b').length === 2, 'b has sent all');
  run(net, 20);
  t.deepEqual(small('b'), ['cause', 'effect']);
  t.deepEqual(texts(actorOf(at(net, 'c'))), [leader]);
  net.rule = () => 'pass';
  runUntil(net, () => isQuiet(net), 'all is stable');
  t.deepEqual(small('c'), ['cause', 'effect']);
});

test('a batch with more records than a frame can count is split', (t) => {
  const net = grouped(['a', 'b'], { datagramBytesMax: 400_000, queueLengthMax: 100_000, trace: false });
  const count = 70_000;
  burst(net, 'a', new Array<string>(count).fill(''));
  runUntil(net, () => isQuiet(net), 'all is stable');
  t.is(actorOf(at(net, 'b')).deliveries.length, count);
});

test('a point-to-point message waits for the whole batch before it', (t) => {
  const net = grouped(['a', 'b'], narrow);
  const lines = numbered(Array.from({ length: 200 }, () => 100));
  const [a, b] = [at(net, 'a'), at(net, 'b')];
  burst(net, 'a', lines);
  act(net, a, { kind: 'remote', to: b.node.self, payload: Uint8Array.of(1) });
  runUntil(net, () => b.told.some(({ kind }) => kind === 'remote'), 'b has the letter');
  t.is(actorOf(b).deliveries.length, lines.length);
});
