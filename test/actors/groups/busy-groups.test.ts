/** However many groups have a backlog, the event loop goes on, so that the node can send its signs of life. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import test, { type ExecutionContext } from 'ava';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { memoryHub, multicast, spawnReplicated } from '../../../actors/index.js';
import { system, viewOf } from '../../harness/systems.js';
import { secondTier } from '../../harness/tiers.js';

/**
 * The most work in one round of the event loop, in milliseconds. The node's clock stalls but for that work, so the
 * machine's speed does not matter.
 */
async function longestRound(
  t: ExecutionContext,
  groups: number,
  millisOf: (n: number) => number,
  messages = 1500,
): Promise<number> {
  const node = system(t, memoryHub(), 'a');
  let [work, applied] = [0, 0];
  const apply = (state: number, n: number): number => {
    work += millisOf(n);
    applied += 1;
    return state + 1;
  };
  const refs = Array.from({ length: groups }, (_, i) => spawnReplicated(node, apply, `g${i}`, { initialState: 0 }));
  await Promise.all(refs.map((ref) => viewOf(ref, 1)));
  const { runtime } = hostOf(node);
  const from = runtime.now();
  runtime.now = runtime.scheduler.clock = () => from + work;
  for (const ref of refs) for (let n = 0; n < messages; n++) multicast(ref, n);
  let longest = 0;
  while (applied < groups * messages) {
    const before = work;
    await nextTurn();
    longest = Math.max(longest, work - before);
  }
  runtime.now = runtime.scheduler.clock = () => performance.now() + work;
  return longest;
}

const sometimesSlow = (n: number): number => (n % 150 === 149 ? 1.5 : 0);

test.serial('a member with a backlog lets the event loop go on', async (t) => {
  const longest = await longestRound(t, 1, () => 0.1);
  t.true(longest <= 20, `${longest} ms`);
});

test.serial('members whose function is sometimes slow share one budget', async (t) => {
  const longest = await longestRound(t, 10, sometimesSlow);
  t.true(longest <= 20, `${longest} ms`);
});

secondTier.serial('hundreds of members with a backlog hold the event loop for much less than a timeout', async (t) => {
  const longest = await longestRound(t, 300, () => 0.005);
  t.true(longest <= 20, `${longest} ms`);
});

secondTier.serial('so do they if each call takes a fifth of a millisecond', async (t) => {
  const longest = await longestRound(t, 300, () => 0.2, 100);
  t.true(longest <= 20, `${longest} ms`);
});

secondTier.serial('so do they if quick and slow calls take turns', async (t) => {
  const longest = await longestRound(t, 300, (n) => (n % 2 === 0 ? 0.002 : 0.4), 100);
  t.true(longest <= 20, `${longest} ms`);
});

test.serial('a quiet group does not wait for the backlogs of the others', async (t) => {
  const node = system(t, memoryHub(), 'a');
  let work = 0;
  const apply = (state: number): number => ((work += 0.1), state + 1);
  const refs = Array.from({ length: 21 }, (_, i) => spawnReplicated(node, apply, `g${i}`, { initialState: 0 }));
  await Promise.all(refs.map((ref) => viewOf(ref, 1)));
  hostOf(node).runtime.scheduler.clock = () => work;
  const sent = refs.map((ref, i) => Array.from({ length: i < 20 ? 500 : 1 }, () => multicast(ref, 1)));
  await sent[20]?.[0]?.delivered;
  t.true(work <= 40, `${work} ms of 1000`);
});
