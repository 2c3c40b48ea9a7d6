/** One instance of Paxos: an acceptor keeps its promises and votes, and a ballot has one value. */
import test from 'ava';
import type { NodeId } from '../../../lib/ids.js';
import {
  accept,
  createInstance,
  firstBallot,
  mayProposeAtOnce,
  nextBallot,
  preempt,
  promise,
  valueToCarry,
} from '../../../lib/membership/consensus.js';
import type { Vote } from '../../../lib/membership/consensus.js';
import type { ConfigChange } from '../../../lib/membership/configuration.js';

const configChange = (name: string): ConfigChange => ({
  number: 2,
  changes: [{ kind: 'leave', node: `${name}#1` as NodeId }],
});
const vote = (round: number, rank: number, name: string): Vote => ({
  ballot: { round, rank },
  configChange: configChange(name),
});

test('an acceptor takes round 0 without a promise, and refuses it after one', (t) => {
  const instance = createInstance(2);
  t.true(accept(instance, { ballot: firstBallot, configChange: configChange('a') }));
  t.true(promise(instance, { round: 1, rank: 1 }));
  t.false(accept(instance, { ballot: firstBallot, configChange: configChange('b') }));
  t.deepEqual(instance.acceptor.accepted?.configChange, configChange('a'));
});

test('the oldest node does not propose in round 0 after a promise or a proposal', (t) => {
  const promised = createInstance(2);
  promise(promised, { round: 1, rank: 1 });
  t.false(mayProposeAtOnce(promised));
  const proposed = createInstance(2);
  t.true(mayProposeAtOnce(proposed));
  accept(proposed, { ballot: firstBallot, configChange: configChange('a') });
  t.false(mayProposeAtOnce(proposed));
});

test('an acceptor refuses everything below its promise', (t) => {
  const instance = createInstance(2);
  promise(instance, { round: 2, rank: 1 });
  t.false(promise(instance, { round: 1, rank: 3 }));
  t.false(promise(instance, { round: 2, rank: 0 }));
  t.true(promise(instance, { round: 2, rank: 1 }));
  t.true(accept(instance, vote(2, 1, 'a')));
  t.true(accept(instance, vote(3, 0, 'b')));
  t.false(promise(instance, { round: 2, rank: 2 }));
});

test('a proposer carries on the value of the highest ballot', (t) => {
  const promises = new Map<NodeId, Vote | null>([
    ['a#1' as NodeId, vote(1, 2, 'low')],
    ['b#1' as NodeId, null],
    ['c#1' as NodeId, vote(2, 1, 'high')],
    ['d#1' as NodeId, vote(2, 0, 'middle')],
  ]);
  t.deepEqual(valueToCarry(promises), configChange('high'));
  t.is(valueToCarry(new Map([['a#1' as NodeId, null]])), null);
});

test('a proposer never uses a ballot twice', (t) => {
  const instance = createInstance(2);
  const first = nextBallot(instance, 1);
  promise(instance, first);
  t.true(nextBallot(instance, 1).round > first.round);
  instance.proposer = { kind: 'preparing', ballot: first, promises: new Map() };
  t.true(preempt(instance, { round: 7, rank: 0 }));
  t.deepEqual({ ...instance }.proposer, { kind: 'idle' });
  t.is(nextBallot(instance, 1).round, 8);
});
