/** Over a lossless transport nobody repeats what waits in a sender's queue, and what is really lost still comes. */
import test from 'ava';
import { queuedFrameWait } from '../../lib/limits.js';
import { type Network, actorOf, at, multicast, release, run, texts } from './network.js';
import { apart, drain, pour, total } from './sites.js';

const trio = (delay = 0): Network => apart(['a', 'b', 'c'], { delay, loss: 0 }, { isLossless: true });
const textsAtC = (net: Network): unknown => texts(actorOf(at(net, 'c')));

for (const [where, delay] of [
  ['near', 0],
  ['far', 12],
] as const) {
  test(`nobody repeats a frame that waits in the queue of a ${where} sender`, (t) => {
    const net = trio(delay);
    net.rule = ({ from, to }) => (from === 'at-a' && to === 'at-c' ? 'hold' : 'pass');
    multicast(net, 'a', 'queued');
    run(net, queuedFrameWait);
    net.rule = () => 'pass';
    release(net);
    drain(net);
    t.deepEqual(textsAtC(net), ['queued']);
    t.is(total(net, 'framesResent'), 0);
  });
}

test('a lossless transport gets a frame from the others if its sender stays silent', (t) => {
  const net = trio();
  net.rule = ({ from, to }) => (from === 'at-a' && to === 'at-c' ? 'drop' : 'pass');
  multicast(net, 'a', 'by way of b');
  run(net, queuedFrameWait + 20);
  t.deepEqual(textsAtC(net), ['by way of b']);
});

test('a lossless transport repairs at once a gap that the sender shows', (t) => {
  const net = trio();
  net.rule = ({ from, to }) => (from === 'at-a' && to === 'at-c' ? 'drop' : 'pass');
  multicast(net, 'a', 'lost');
  run(net, 20);
  net.rule = () => 'pass';
  multicast(net, 'a', 'next');
  run(net, 10);
  t.deepEqual(textsAtC(net), ['lost', 'next']);
});

test('late answers do not make the datagrams of a lossless transport small', (t) => {
  const net = trio();
  net.rule = ({ to, holds }) =>
    to === 'at-c' && (holds.includes('data') || holds.includes('piece')) ? 'hold' : 'pass';
  pour(net, ['a'], 4000);
  run(net, 600);
  t.true(total(net, 'framesResent') > 4);
  t.is(total(net, 'datagramBytesMax'), 3 * 60_000);
});
