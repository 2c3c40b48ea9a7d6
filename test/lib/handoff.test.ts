/** The last member of a group that leaves hands its state over to a member that has just come or is coming. */
import test from 'ava';
import { step } from '../../lib/node/node.js';
import { secondTier } from '../harness/tiers.js';
import {
  act,
  actorOf,
  at,
  createNetwork,
  grouped,
  isQuiet,
  join,
  multicast,
  run,
  runUntil,
  start,
  type Network,
} from './network.js';

function alone(net: Network): void {
  start(net, 'a');
  join(net, 'a');
  runUntil(net, () => actorOf(at(net, 'a')).status === 'active', 'a is in');
  multicast(net, 'a', 'kept');
  runUntil(net, () => actorOf(at(net, 'a')).stable === 1, 'it is stable');
  run(net, 500);
}

const stateOf = (net: Network, name: string): string => JSON.stringify(actorOf(at(net, name)).state);

test('a process leaves its state to its successor, whenever the two meet', (t) => {
  for (let millis = -240; millis <= 200; millis += 1) {
    const net = createNetwork();
    alone(net);
    if (millis >= 0) {
      start(net, 'b');
      join(net, 'b');
      run(net, millis);
    }
    act(net, at(net, 'a'), { kind: 'leave-domain' });
    if (millis < 0) {
      // within the time in which it would have heard of whoever was there
      run(net, -millis);
      start(net, 'b');
      join(net, 'b');
    }
    runUntil(net, () => actorOf(at(net, 'b')).status === 'active', `b is in, ${millis} ms apart`, 1000);
    runUntil(net, () => at(net, 'a').told.some(({ kind }) => kind === 'left'), `a is out, ${millis} ms apart`, 1000);
    t.regex(stateOf(net, 'b'), /kept/, `${millis} ms apart`);
  }
});

test('a leaver stays until a member that joins at that moment has the state', (t) => {
  const net = createNetwork();
  alone(net);
  start(net, 'b');
  runUntil(net, () => at(net, 'b').node.domain !== null, 'b is in the domain');
  run(net, 2000);
  step(at(net, 'a').node, { kind: 'leave-group', group: 'g' }, net.now);
  join(net, 'b');
  runUntil(net, () => actorOf(at(net, 'a')).status === 'left', 'a is out');
  t.regex(stateOf(net, 'b'), /kept/);
});

secondTier('members that all leave at once hand their state to one that comes right after', (t) => {
  const names = ['a', 'b', 'c'];
  for (const apart of [0, 1, 2, 3, 5, 10, 30]) {
    for (let millis = 0; millis <= 45; millis += 3) {
      const net = grouped(names);
      multicast(net, 'a', 'kept');
      runUntil(net, () => isQuiet(net), 'it is stable');
      run(net, 500);
      for (const name of names) {
        if (name !== 'a') run(net, apart);
        act(net, at(net, name), { kind: 'leave-domain' });
      }
      // within the heartbeat in which they would have heard of whoever was there
      run(net, millis);
      start(net, 'd');
      join(net, 'd');
      const what = `${apart} ms apart, the new one ${millis} ms later`;
      runUntil(net, () => actorOf(at(net, 'd')).status === 'active', `d is in, ${what}`);
      t.regex(stateOf(net, 'd'), /kept/, what);
    }
  }
});

test('the last member leaves soon if nobody comes', (t) => {
  const net = createNetwork();
  alone(net);
  const from = net.now;
  act(net, at(net, 'a'), { kind: 'leave-domain' });
  runUntil(net, () => at(net, 'a').told.some(({ kind }) => kind === 'left'), 'a is out');
  t.true(net.now - from <= 6 * (net.options.heartbeat ?? 0));
});

secondTier('members that leave one after the other hand their state to a joiner', (t) => {
  for (const names of [
    ['a', 'b'],
    ['a', 'b', 'c'],
  ]) {
    for (let millis = -60; millis <= 45; millis += 3) {
      const net = grouped(names);
      multicast(net, 'a', 'kept');
      run(net, 500);
      const enter = (): void => {
        start(net, 'd');
        join(net, 'd');
      };
      if (millis < 0) {
        enter();
        run(net, -millis);
      }
      for (const name of names) {
        act(net, at(net, name), { kind: 'leave-domain' });
        run(net, 1);
      }
      if (millis >= 0) {
        run(net, millis);
        enter();
      }
      const isOut = (name: string) => at(net, name).told.some(({ kind }) => kind === 'left');
      runUntil(net, () => actorOf(at(net, 'd')).status === 'active', `d is in, ${millis} ms apart`);
      runUntil(net, () => names.every(isOut), `the others are out, ${millis} ms apart`);
      t.regex(stateOf(net, 'd'), /kept/, `${names.length} leave, ${millis} ms apart`);
    }
  }
});

test('members whose leaves wait for one configuration change hand their state to a joiner of that change', (t) => {
  const net = grouped(['x', 'a', 'b']);
  multicast(net, 'a', 'kept');
  act(net, at(net, 'x'), { kind: 'leave-group', group: 'g' });
  run(net, 500);
  for (const name of ['a', 'b']) act(net, at(net, name), { kind: 'leave-group', group: 'g' });
  // the proposer is busy with another configuration change when the requests come
  join(net, 'x', 'other');
  act(net, at(net, 'x'), { kind: 'tick' });
  join(net, 'x');
  run(net, 1000);
  t.regex(stateOf(net, 'x'), /kept/);
});
