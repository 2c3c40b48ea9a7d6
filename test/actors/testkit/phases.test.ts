/** Real members go through their phases in the simulator, on the run loop of production. */
import test from 'ava';
import { dispatch } from 'nact';
import { memberOf } from '../../../actors/groups/host/registry.js';
import {
  events,
  type GroupRef,
  leave,
  multicast,
  read,
  spawnMember,
  spawnReplicated,
  status,
} from '../../../actors/index.js';
import { beginRefetch } from '../../../actors/groups/member/lifecycle/lifecycle.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { secondTier } from '../../harness/tiers.js';

const add = (sum: number, n: number): number => sum + n;
const counter = (system: Parameters<typeof spawnReplicated>[0]) =>
  spawnReplicated(system, add, 'g', { initialState: 0 });

/** The phases of a member from now on. */
function phasesOf(ref: GroupRef<never>): string[] {
  const member = memberOf(ref);
  let { phase } = member;
  const seen: string[] = [phase.kind];
  Object.defineProperty(member, 'phase', {
    get: () => phase,
    set(next: typeof phase) {
      if (next.kind !== phase.kind) seen.push(next.kind);
      phase = next;
    },
  });
  return seen;
}

test('a member joins, is excluded, comes back and leaves', async (t) => {
  const domain = await testDomain({ nodes: 2, spawn: counter });
  const { actors } = domain.start('c');
  const phases = phasesOf(actors);
  await domain.expectConverged();
  domain.partition(['c']);
  dispatch(domain.node('a').actors, 5);
  await domain.advance(5000);
  domain.heal();
  await domain.expectConverged();
  t.is(await read(actors, (sum) => sum), 5);
  await domain.until(leave(actors));
  t.deepEqual(phases, ['transferring', 'active', 'transferring', 'active', 'leaving', 'gone']);
  domain.stop();
});

test('a member of the smaller component merges when the partition heals', async (t) => {
  const domain = await testDomain({
    spawn: (system) => spawnReplicated(system, add, 'g', { initialState: 0, whenCut: 'both', merge: add }),
  });
  const { actors } = domain.node('c');
  const phases = phasesOf(actors);
  domain.partition(['c']);
  await domain.advance(5000);
  dispatch(actors, 5);
  await domain.advance(100);
  domain.heal();
  await domain.expectConverged();
  t.is(await read(domain.node('a').actors, (sum) => sum), 5);
  t.deepEqual(phases.slice(-2), ['merging', 'active']);
  domain.stop();
});

test('a plain member answers reads after it has stepped out and joined again', async (t) => {
  const domain = await testDomain({ spawn: (system) => spawnMember(system, add, 'g', { initialState: 7 }) });
  const { actors } = domain.node('c');
  const phases = phasesOf(actors);
  beginRefetch(memberOf(actors));
  t.is(await domain.until(read(actors, (sum) => sum)), 7);
  t.deepEqual(phases, ['active', 'rejoining', 'waiting', 'transferring', 'active']);
  domain.stop();
});

test("a leave from a subscriber of the status 'joining' ends a member that was about to join again", async (t) => {
  const domain = await testDomain({ spawn: counter });
  const { actors } = domain.node('c');
  const left = new Promise((resolve) => status(actors).subscribe((now) => now === 'joining' && resolve(leave(actors))));
  beginRefetch(memberOf(actors));
  await domain.until(left);
  await domain.expectConverged();
  t.is(memberOf(domain.node('a').actors).stream.view?.members.length, 2);
  domain.stop();
});

secondTier(
  'the seed cuts turns short, and no simulated time passes while a member works off its backlog',
  async (t) => {
    const cutsOf = async (seed: number): Promise<number[]> => {
      const cuts: number[] = [];
      let isSameTurn = false;
      const noting = (count: number): number => {
        if (!isSameTurn) cuts.push(count);
        if (!isSameTurn) setImmediate(() => (isSameTurn = false));
        isSameTurn = true;
        return count + 1;
      };
      const spawn: typeof counter = (system) => spawnReplicated(system, noting, 'g', { initialState: 0 });
      const domain = await testDomain({ nodes: 1, seed, spawn });
      domain.simulation.preemption = 1 / 16;
      for (let n = 0; n < 20_000; n++) dispatch(domain.node('a').actors, n);
      await domain.advance(0);
      t.is(memberOf(domain.node('a').actors).replica.state, 20_000);
      domain.stop();
      return cuts;
    };
    const cuts = await cutsOf(1);
    t.true(cuts.length > 16);
    t.deepEqual(await cutsOf(1), cuts);
    t.notDeepEqual(await cutsOf(2), cuts);
  },
);

test("idle rounds of the event loop between a test's steps do not change the run of a seed", async (t) => {
  const traceOf = async (pause: () => Promise<unknown>): Promise<string> => {
    const domain = await testDomain({ seed: 7, spawn: counter });
    for (let round = 0; round < 5; round++) {
      const receipts = domain.nodes.map(({ actors }) => multicast(actors, round));
      await domain.until(receipts[0]!.delivered);
      await pause();
    }
    domain.stop();
    return JSON.stringify(domain.trace);
  };
  t.is(await traceOf(() => new Promise(setImmediate)), await traceOf(() => Promise.resolve()));
});

test('a member that a subscriber spawns while its node is excluded joins with the next incarnation', async (t) => {
  let release = (): void => undefined;
  const blocked = new Promise<void>((resolve) => (release = resolve));
  const slowAtC = (name: string) => async (sum: number, n: number) => {
    if (name === 'c') await blocked;
    return sum + n;
  };
  const domain = await testDomain({
    spawn: (system, name) => spawnReplicated(system, slowAtC(name), 'g', { initialState: 0 }),
  });
  const { system, actors } = domain.node('c');
  let late: GroupRef<number, number> | undefined;
  // the actor is blocked, so it tells of the stable multicast only at the end of the incarnation
  events(actors).subscribe(({ kind }) => {
    if (kind === 'stable') late ??= spawnReplicated(system, add, 'late', { initialState: 3 });
  });
  dispatch(domain.node('a').actors, 1);
  await domain.advance(100);
  dispatch(actors, 2);
  await domain.advance(500);
  domain.pause('c');
  await domain.advance(5000);
  t.is(late, undefined);
  domain.resume('c');
  await domain.until(() => late !== undefined);
  release();
  t.is(await domain.until(read(late!, (sum) => sum)), 3);
  domain.stop();
});
