/**
 * A member keeps the messages that it accepted and that no other node can have seen. If its node begins a new
 * incarnation, or the member joins again, it sends them once, in order, before any later message. It never sends a
 * message again that others may have seen.
 */
import test, { type ExecutionContext } from 'ava';
import { dispatch, spawn, type Ref } from 'nact';
import {
  domain,
  flush,
  groupRef,
  leave,
  multicast,
  MulticastFailed,
  read,
  spawnReplicated,
  status,
  type Earlier,
  type GroupRef,
  type Receipt,
  type ReplicatedProps,
} from '../../../actors/index.js';
import { forEachSeed, testDomain, type TestDomain, type TestDomainOptions } from '../../../actors/testkit/index.js';
import { secondTier } from '../../harness/tiers.js';

interface Entry {
  readonly by: string;
  n: number;
  readonly replyTo?: Ref<string>;
}
type Log = readonly string[];
type Group = GroupRef<Entry, Log>;
type World = TestDomain<Group>;

const append = (log: Log, { by, n, replyTo }: Entry, ctx: { readonly rank: number }): Log => {
  if (replyTo && ctx.rank === 0) dispatch(replyTo, `${by}${n}`);
  return [...log, `${by}${n}`];
};

function world(
  props: ReplicatedProps<Log, Entry> = {},
  options: Partial<TestDomainOptions<Group>> = {},
): Promise<World> {
  const members = (system: Ref<unknown>): Group =>
    spawnReplicated(system, append, 'g', { initialState: [], whileWedged: 'queue', ...props });
  return testDomain({ spawn: members, ...options });
}

const group = (all: World, name: string): Group => all.node(name).actors;
const logOf = (all: World, name: string): Promise<Log> => all.until(read(group(all, name), (log) => log));
const lines = (all: World, part: string): string[] => all.log.filter((line) => line.includes(part));

/** Cuts c off, has it lose one multicast that others may have seen, and waits until it knows. */
async function cutOff(all: World): Promise<Receipt> {
  all.partition(['a', 'b'], ['c']);
  const uncertain = multicast(group(all, 'c'), { by: 'lost', n: 0 });
  await all.until(uncertain.accepted);
  await all.until(() => {
    let now = '';
    status(group(all, 'c'))
      .subscribe((value) => (now = value))
      .unsubscribe();
    return now === 'wedged';
  });
  return uncertain;
}

async function failsAsUncertain(t: ExecutionContext, all: World, { stable }: Receipt): Promise<void> {
  const error = await t.throwsAsync(all.until(stable), { instanceOf: MulticastFailed });
  t.true(error?.mayHaveBeenDelivered);
}

test('an excluded member sends its waiting messages in its next incarnation, and repeats no others', async (t) => {
  const all = await world();
  const c = group(all, 'c');
  // so often that their keys are in the group's table
  for (let n = 0; n < 20; n++) dispatch(c, { by: 'c', n });
  await all.until(flush(c));
  const former = all.node('c').id;
  const uncertain = await cutOff(all);
  const message: Entry = { by: 'c', n: 20 };
  const first = multicast(c, message);
  message.n = 666;
  const reading = read(c, (log) => log.length, { linearizable: true });
  for (let n = 21; n < 30; n++) dispatch(c, { by: 'c', n });
  const last = multicast(c, { by: 'c', n: 30 });
  t.is(first.id.slice(0, former.length), former);
  dispatch(group(all, 'a'), { by: 'a', n: 0 });
  await all.advance(3000);
  all.heal();
  await all.until(() => all.node('c').id !== former);
  dispatch(c, { by: 'c', n: 31 });
  await failsAsUncertain(t, all, uncertain);
  await all.until(Promise.all([first.accepted, first.delivered, first.stable, last.stable]));
  t.is(first.id.slice(0, all.node('c').id.length), all.node('c').id);
  // 20 of before, a's, and its own first
  t.true((await all.until(reading)) >= 22);
  await all.expectConverged();
  const own = Array.from({ length: 32 }, (_, n) => `c${n}`);
  t.deepEqual(await logOf(all, 'b'), [...own.slice(0, 20), 'a0', ...own.slice(20)]);
  t.is(lines(all, "info 11 multicasts of 'g' were not sent: they follow").length, 1);
  t.is(
    lines(all, "warn 1 multicasts of 'g' may or may not be delivered by the others, and are not sent again").length,
    1,
  );
  all.stop();
});

test('a ref in a waiting message leads to the actor in its new incarnation', async (t) => {
  const all = await world();
  const answers: string[] = [];
  const listener = spawn(all.node('c').system, (_: unknown, answer: string) => void answers.push(answer), 'listener');
  await cutOff(all);
  dispatch(group(all, 'c'), { by: 'c', n: 1, replyTo: listener });
  await all.advance(3000);
  all.heal();
  await all.until(() => answers.length > 0);
  t.deepEqual(answers, ['c1']);
  all.stop();
});

test('waiting messages survive when an operator forces a group on, which starts a new table of structures', async (t) => {
  const all = await world();
  const c = group(all, 'c');
  for (let n = 0; n < 20; n++) dispatch(c, { by: 'c', n });
  await logOf(all, 'c');
  all.crash('a');
  all.crash('b');
  await all.advance(3000);
  const waits = [20, 21].map((n) => multicast(c, { by: 'c', n }));
  await all.until(domain(all.node('c').system).forceOn(['c']));
  await all.until(Promise.all(waits.map(({ stable }) => stable)));
  t.deepEqual(
    await logOf(all, 'c'),
    Array.from({ length: 22 }, (_, n) => `c${n}`),
  );
  all.stop();
});

test("the library hands waiting messages to a member's restore instead of sending them", async (t) => {
  const told: Earlier<Log, Entry>[] = [];
  const restore = (log: Log, earlier: Earlier<Log, Entry>): Log => {
    told.push(earlier);
    return log;
  };
  const all = await world({ restore });
  const uncertain = await cutOff(all);
  const waits = multicast(group(all, 'c'), { by: 'c', n: 1 });
  told.length = 0;
  await all.advance(3000);
  all.heal();
  await failsAsUncertain(t, all, uncertain);
  const error = await t.throwsAsync(all.until(waits.stable), { instanceOf: MulticastFailed });
  t.false(error?.mayHaveBeenDelivered);
  await all.expectConverged();
  t.deepEqual(told, [{ previous: [], unsent: [{ by: 'c', n: 1 }], uncertain: [{ by: 'lost', n: 0 }] }]);
  t.deepEqual(await logOf(all, 'c'), []);
  all.stop();
});

test('a member with a restore loses no dispatch when its group is bootstrapped anew', async (t) => {
  let calls = 0;
  const restore = (log: Log): Log => {
    calls += 1;
    return log;
  };
  const all = await world({ restore });
  const c = group(all, 'c');
  all.crash('a');
  all.crash('b');
  await all.advance(3000);
  calls = 0;
  dispatch(c, { by: 'c', n: 1 });
  const failing = multicast(c, { by: 'c', n: 2 });
  await all.until(domain(all.node('c').system).forceOn(['c']));
  await t.throwsAsync(all.until(failing.stable), { instanceOf: MulticastFailed });
  await all.until(multicast(c, { by: 'c', n: 3 }).stable);
  t.deepEqual([...(await logOf(all, 'c'))].sort(), ['c1', 'c3']);
  t.is(calls, 0);
  all.stop();
});

test("a joiner's read finds what the joiner dispatched in an earlier incarnation, with a restore too", async (t) => {
  const restore = (log: Log): Log => log;
  const all = await testDomain({
    nodes: ['y'],
    groups: { voters: 2 },
    spawn: (system, name) =>
      name === 'y' ? undefined : spawnReplicated(system, append, 'g', { initialState: [], restore }),
  });
  all.partition(['y']);
  const { actors, id: former } = await all.join('x');
  const ref = actors as Group;
  dispatch(ref, { by: 'x', n: 1 });
  const reading = read(ref, (log) => log);
  await all.advance(1000);
  all.heal();
  t.deepEqual(await all.until(reading), ['x1']);
  t.not(all.node('x').id, former);
  all.stop();
});

test('a node that does not rejoin reports how many messages it has not sent, and why', async (t) => {
  const all = await world({}, { groups: { rejoin: false } });
  await cutOff(all);
  const waits = [1, 2].map((n) => multicast(group(all, 'c'), { by: 'c', n }));
  await all.advance(3000);
  all.heal();
  for (const { stable } of waits) {
    const error = await t.throwsAsync(all.until(stable), { instanceOf: MulticastFailed });
    t.false(error?.mayHaveBeenDelivered);
  }
  t.is(lines(all, "warn 2 multicasts of 'g' were never sent: ").length, 1);
  t.deepEqual(await logOf(all, 'a'), []);
  all.stop();
});

/** With the larger state, more chunks are to come than are under way before the joiner's actor has taken one. */
const bulky = (entries: number) => ({
  initialState: Array.from({ length: entries }, (_, i) => `${i} `.repeat(3000)),
  immutable: true,
});

for (const [stage, entries] of [
  ['joining', 100],
  ['transferring', 100],
  ['transferring', 1000],
] as const) {
  for (const how of ['is reset', 'leaves', 'leaves with its node'] as const) {
    test(`a message is sent even if its member ${how} while it is ${stage}, with a state of ${entries} entries`, async (t) => {
      const sent: Receipt[] = [];
      const all = await testDomain({
        nodes: 1,
        spawn: (system, name) => {
          const ref = spawnReplicated(system, append, 'g', bulky(entries));
          if (name === 'a') return { ref, fall: () => undefined };
          for (const n of [1, 2]) sent.push(multicast(ref, { by: name, n }));
          // nact's own way to have an actor reset from outside: a sibling throws, and its supervisor says so
          const fault = (): never => {
            throw new Error('falls');
          };
          const sibling = spawn(system, fault, 'sibling', { onCrash: (_message, _error, ctx) => ctx.resetAll });
          return { ref, fall: () => dispatch(sibling, 'fall') };
        },
      });
      const { actors } = await all.join('b');
      let now = '';
      status(actors.ref).subscribe((value) => (now = value));
      await all.until(() => now === stage);
      if (how === 'is reset') {
        actors.fall();
        sent.push(multicast(actors.ref, { by: 'b', n: 3 }));
      } else if (how === 'leaves') await all.until(leave(actors.ref));
      else await all.leave('b');
      await all.until(Promise.all(sent.map(({ stable }) => stable)));
      const log = await all.until(read(all.node('a').actors.ref, (whole) => whole.slice(entries)));
      t.deepEqual(log, how === 'is reset' ? ['b1', 'b2', 'b3'] : ['b1', 'b2']);
      all.stop();
    });
  }
}

test('a node sends in its next incarnation the requests of a groupRef that no member received', async (t) => {
  const answers: string[] = [];
  const all = await testDomain({
    nodes: ['a', 'b'],
    spawn: (system, name): Group =>
      name === 'x' ? groupRef<Entry, Log>(system, 'g') : spawnReplicated(system, append, 'g', { initialState: [] }),
  });
  all.partition(['a', 'b']);
  // it bootstraps a domain of its own, without such a group
  const { actors: outside, system } = await all.join('x');
  const former = all.node('x').id;
  const listener = spawn(system, (_: unknown, answer: string) => void answers.push(answer), 'listener');
  dispatch(outside, { by: 'x', n: 1 });
  const receipt = multicast(outside, { by: 'x', n: 2, replyTo: listener });
  await all.advance(1000);
  all.heal();
  await all.until(receipt.stable);
  t.not(all.node('x').id, former);
  t.true(receipt.id.startsWith(`${all.node('x').id}:`));
  await all.until(() => answers.length > 0);
  t.deepEqual(answers, ['x2']);
  await all.expectConverged();
  t.deepEqual(await logOf(all, 'b'), ['x1', 'x2']);
  all.stop();
});

secondTier('each multicast is delivered once and in order, or reported as uncertain, whatever fails', async (t) => {
  let [carried, uncertain] = [0, 0];
  await forEachSeed(25, async (seed) => {
    const all = await world({}, { seed, network: { loss: 0.02, delay: [0.1, 5] } });
    const sent = new Map<string, Receipt>();
    const names = ['a', 'b', 'c'];
    let count = 0;
    const say = (name: string, times: number): void => {
      for (let i = 0; i < times; i++) {
        count += 1;
        sent.set(`${name}${count}`, multicast(group(all, name), { by: name, n: count }));
      }
    };
    for (let round = 0; round < 3; round++) {
      const off = names[(seed + round) % 3] as string;
      for (const name of names) say(name, 5);
      if ((seed + round) % 2 === 0)
        all.partition(
          [off],
          names.filter((name) => name !== off),
        );
      else all.pause(off);
      for (let step = 0; step < 4; step++) {
        // one that stalls says nothing before it goes on
        for (const name of names) if (!all.node(name).isPaused) say(name, 3);
        await all.advance([50, 300, 700, 1500][(seed + step) % 4] as number);
      }
      if (all.node(off).isPaused) {
        say(off, 4);
        all.resume(off);
      } else all.heal();
      say(off, 2);
      await all.advance(200 * (seed % 3));
    }
    await all.expectConverged();
    const log = await logOf(all, 'a');
    t.is(new Set(log).size, log.length, `seed ${seed}: nothing twice`);
    for (const name of names) {
      const own = log.filter((entry) => entry.startsWith(name)).map((entry) => Number(entry.slice(1)));
      t.deepEqual(
        own,
        own.toSorted((x, y) => x - y),
        `seed ${seed}: in the order of ${name}`,
      );
    }
    for (const [entry, { stable }] of sent) {
      const failure = await all.until(
        stable.then(
          () => undefined,
          (error: unknown) => error as MulticastFailed,
        ),
      );
      if (failure) uncertain += 1;
      if (failure) t.true(failure.mayHaveBeenDelivered, `seed ${seed}: ${entry}`);
      else t.true(log.includes(entry), `seed ${seed}: ${entry}`);
    }
    carried += lines(all, 'they follow in').length;
    all.stop();
  });
  t.log(`${carried} times something was carried over, ${uncertain} multicasts were uncertain`);
  t.true(carried > 0 && uncertain > 0);
});
