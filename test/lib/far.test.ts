/** Sites far apart: nobody repeats what is under way, the window sets the pace, and no living node is excluded. */
import test from 'ava';
import { echoesInVainMax } from '../../lib/limits.js';
import { type Network, act, actorOf, at, crash, multicast, release, run, runUntil, start, texts } from './network.js';
import { add, apart, drain, pour, total } from './sites.js';

const mebibyte = 1024 ** 2;
const trio = ['a', 'b', 'c'];

/** Has b send some windows. Returns the round trips for each window, and all bytes for each byte of payload. */
function flow(net: Network, windows: number, delay: number): { roundTrips: number; bytes: number } {
  const payload = windows * at(net, 'b').node.options.windowBytes;
  const before = total(net, 'bytesOut');
  for (const name of trio) actorOf(at(net, name)).state = null;
  pour(net, ['b'], payload);
  return { roundTrips: drain(net) / (2 * delay) / windows, bytes: (total(net, 'bytesOut') - before) / payload };
}

for (const delay of [50, 150, 300]) {
  test(`${delay} ms apart with losses, a window takes less than two round trips and is sent once`, (t) => {
    const net = apart(trio, { delay, loss: 0.01 }, { windowBytes: mebibyte });
    const { roundTrips, bytes } = flow(net, 12, delay);
    t.true(roundTrips < 2, `${roundTrips} round trips`);
    t.true(bytes < 1.1, `${bytes} bytes for each`);
    t.is(total(net, 'datagramBytesMax'), 3 * 60_000);
    run(net, 20_000);
    t.is(total(net, 'suspicions'), 0);
  });
}

test('far apart, a window of 8 MiB is kept behind its gaps', (t) => {
  const net = apart(trio, { delay: 150, loss: 0.01 }, { windowBytes: 8 * mebibyte });
  const { bytes } = flow(net, 4, 150);
  t.true(bytes < 1.1, `${bytes} bytes for each`);
});

test('nodes notice that a path has become long, and short again', (t) => {
  const path = { delay: 0, loss: 0 };
  const net = apart(trio, path);
  t.is(total(net, 'roundTripMillis'), 0);
  path.delay = 150;
  multicast(net, 'b', 'late');
  runUntil(net, () => trio.every((name) => at(net, name).node.distances.longest > 250), 'all are far');
  path.delay = 0;
  runUntil(net, () => total(net, 'roundTripMillis') === 0, 'all are near');
});

test('a node stops asking one that gives no echoes', (t) => {
  const net = apart(['a'], { delay: 50, loss: 0 });
  let questions = 0;
  net.rule = ({ from, holds }) => {
    if (!holds.includes('echo')) return 'pass';
    if (from === 'at-a') questions++;
    return 'drop';
  };
  add(net, 'b');
  run(net, 20_000);
  t.is(questions, echoesInVainMax);
});

test('a far connection that stalls for three round trips causes no suspicion and no repetition', (t) => {
  const net = apart(trio, { delay: 300, loss: 0 });
  net.rule = ({ from, to }) => (from === 'at-c' && to === 'at-a' ? 'hold' : 'pass');
  multicast(net, 'c', 'held up');
  run(net, 2100);
  net.rule = () => 'pass';
  release(net);
  drain(net);
  t.deepEqual([total(net, 'suspicions'), total(net, 'framesResent')], [0, 0]);
});

test('a far member gets from the others what the sender cannot bring it', (t) => {
  const net = apart(trio, { delay: 150, loss: 0 });
  const isOfGroup = (kind: string): boolean => kind === 'data' || kind === 'row';
  net.rule = ({ from, to, holds }) => (from === 'at-a' && to === 'at-c' && holds.some(isOfGroup) ? 'drop' : 'pass');
  multicast(net, 'a', 'by way of b');
  run(net, 3000);
  t.deepEqual(texts(actorOf(at(net, 'c'))), ['by way of b']);
});

test('parts of a packet keep a far node from suspicion, but not for ever', (t) => {
  const net = apart(trio, { delay: 150, loss: 0 });
  net.rule = ({ from }) => (from === 'at-a' ? 'drop' : 'pass');
  const suspicionsAfter = (seconds: number): number => {
    for (let i = 0; i < seconds; i++) {
      for (const name of ['b', 'c']) act(net, at(net, name), { kind: 'arriving', from: 'at-a' });
      run(net, 1000);
    }
    return at(net, 'b').node.suspicions;
  };
  t.is(suspicionsAfter(10), 0);
  t.is(suspicionsAfter(15), 1);
});

test('a slow probe shows that a new node is far, before its first echo', (t) => {
  const net = apart(['a'], { delay: 300, loss: 0 });
  const a = at(net, 'a');
  start(net, 'b');
  runUntil(net, () => a.node.domain?.nodes.length === 2, 'b is in');
  net.rule = () => 'drop';
  run(net, 600);
  act(net, a, { kind: 'probed', to: 'at-b', found: 'somebody' });
  run(net, 1500);
  t.is(a.node.suspicions, 0);
});

test('a far site does not delay the suspicion of a near node', (t) => {
  const net = apart(['a1', 'a2', 'b'], { delay: 300, loss: 0 });
  net.rule = ({ from }) => (from === 'at-a2' ? 'drop' : 'pass');
  run(net, 1100);
  t.is(at(net, 'a1').node.suspicions, 1);
});

test('the first far node is not excluded while it connects to the others', (t) => {
  const net = apart(['a1', 'a2', 'a3', 'a4'], { delay: 300, loss: 0 });
  const connectedAt = net.now + 4000;
  net.rule = ({ from, to }) => {
    const ends = [from, to];
    return net.now < connectedAt && ends.includes('at-b') && !ends.includes('at-a1') ? 'drop' : 'pass';
  };
  add(net, 'b');
  run(net, 10_000);
  t.is(at(net, 'a1').node.domain?.nodes.length, 5);
});

test('nodes that know of far ones give a newcomer the time to connect', (t) => {
  const net = apart(['a', 'b'], { delay: 300, loss: 0 });
  const connectedAt = net.now + 6000;
  net.rule = ({ from, to }) => (net.now < connectedAt && from === 'at-c' && to === 'at-b' ? 'drop' : 'pass');
  add(net, 'c');
  run(net, 6000);
  t.is(total(net, 'suspicions'), 0);
});

test('far apart, a flush fetches a frame once', (t) => {
  const net = apart(trio, { delay: 300, loss: 0 });
  let fetched = 0;
  net.rule = ({ to, holds }) => {
    if (holds.includes('fetched')) fetched++;
    return to === 'at-a' && holds.includes('data') ? 'drop' : 'pass';
  };
  multicast(net, 'c', 'x'.repeat(5000));
  crash(net, 'c');
  drain(net);
  t.is(actorOf(at(net, 'a')).deliveries.length, 1);
  t.is(fetched, 1);
});

test('a state goes to a far joiner once, though its stream starts slowly', (t) => {
  const net = apart(['a'], { delay: 300, loss: 0 });
  actorOf(at(net, 'a')).state = ['x'.repeat(mebibyte / 2)];
  net.network.rules.add(({ kind }) => (kind === 'stream' ? { kind: 'delay', millis: 3000 } : undefined));
  add(net, 'b');
  t.true(total(net, 'bytesOut') < 0.6 * mebibyte, `${total(net, 'bytesOut')} bytes`);
});

test('D15: parts of a packet show no state, so they make no death count', (t) => {
  const net = apart(['a', 'b'], { delay: 15, loss: 0 }, { quorum: 'verified-deaths' });
  const [a, b] = [at(net, 'a'), at(net, 'b')];
  net.rule = ({ from }) => (from === 'at-a' ? 'drop' : 'pass');
  for (let i = 0; i < 4; i++) {
    run(net, 500);
    act(net, b, { kind: 'arriving', from: 'at-a' });
  }
  act(net, b, { kind: 'death', who: a.node.self });
  t.deepEqual([...b.node.membership.deaths.confirmed], []);
});

test('E9: a far node whose multicasts wait behind nothing is suspected after three timeouts and a stall', (t) => {
  const net = apart(trio, { delay: 150, loss: 0 });
  net.rule = ({ from, by }) => (from === 'at-c' && by === 'multicast' ? 'drop' : 'pass');
  run(net, 4500);
  t.is(at(net, 'a').node.suspicions, 1);
});
