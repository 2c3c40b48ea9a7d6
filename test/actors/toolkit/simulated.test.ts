/** All tools at once in the test kit. `npm run verify -- toolkit` is the long form. */
import test from 'ava';
import { checkers, violationsIn } from './faults/checkers.js';
import { type Fact, only } from './faults/facts.js';
import { shortCourse, simulate } from './faults/simulated.js';

const played = simulate(1, shortCourse);

test('the tools keep their promises under a partition, a kill and a stall', async (t) => {
  t.deepEqual(violationsIn(await played), []);
});

test('the processes of that run take locks again that they have kept', async (t) => {
  // a hold lasts over a millisecond, so the group's next grant would skip fences
  const holds = only(await played, 'granted').filter(({ lock }) => lock === 'kept');
  t.true(holds.some(({ node, fence }, at) => holds[at - 1]?.node === node && holds[at - 1]?.fence === fence - 1));
});

/** A promise, and a change to the facts of one kind that breaks it. */
const forgeries: readonly (readonly [keyof typeof checkers, Fact['kind'], object])[] = [
  ['FENCE', 'granted', { fence: 1 }],
  ['LOCK', 'ended', { at: Infinity }],
  ['LOCK', 'granted', { asked: Infinity }],
  ['WRITE', 'final', { set: [] }],
  ['DONE', 'returned', { isSuccess: false }],
  ['ONCE', 'returned', { isSuccess: true }],
  ['LIMIT', 'took', { allowed: true }],
  ['TTL', 'changed', { after: 'another change' }],
  ['TTL', 'changed', { age: 0 }],
  ['TOPIC', 'heard', { after: 'another message' }],
];

test('each checker finds the facts of one process false once they are changed', async (t) => {
  const facts = await played;
  for (const [promise, kind, change] of forgeries) {
    const forged = facts.map((fact) =>
      fact.kind === kind && fact.node.startsWith('c#') ? { ...fact, ...change } : fact,
    );
    const [violation] = checkers[promise](forged);
    t.truthy(violation, `${promise} by ${kind}`);
  }
});
