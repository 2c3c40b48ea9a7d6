/** An idle node takes its turn at once. That must neither starve the event loop nor cost a burst its packing. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import test, { type ExecutionContext } from 'ava';
import { hostOf } from '../../../actors/groups/host/registry.js';
import { Budget, RunLoop, type Scheduler } from '../../../actors/groups/host/runtime/run-loop.js';
import { explain, memoryHub, multicast, read, ready, spawnReplicated, deliveries } from '../../../actors/index.js';
import { nextTick } from '../../../lib/partitions/node.js';
import { append, system, viewOf } from '../../harness/systems.js';
import { eventually } from '../../harness/waiting.js';

/** A group of one, whose run loop is idle. */
async function idleMember(t: ExecutionContext, hub = memoryHub()) {
  const node = system(t, hub, 'a');
  const ref = spawnReplicated(node, append, 'list', { initialState: [] });
  await viewOf(ref, 1);
  const host = hostOf(node);
  await eventually(() => host.loop.isIdle, 'the node is idle');
  return { ref, host, node };
}

test.serial('the multicasts of one callback leave in one packet, before the event loop goes on', async (t) => {
  const hub = memoryHub();
  const { ref, host } = await idleMember(t, hub);
  // a member that is alone sends no frames
  const other = spawnReplicated(system(t, hub, 'b'), append, 'list', { initialState: [] });
  await Promise.all([viewOf(ref, 2), viewOf(other, 2)]);
  // a tick that is due would wait for the event loop, so the clock stalls before the next one
  const { runtime } = host;
  let now = 0;
  await eventually(
    () => host.loop.isIdle && (now = runtime.now()) < nextTick(host.incarnation.core!),
    'no tick is due',
  );
  const clock = runtime.now.bind(runtime);
  runtime.now = () => now;
  const before = host.incarnation.core!.packetsOut;
  const sent = nextTurn().then(() => host.incarnation.core!.packetsOut - before);
  for (const number of [1, 2, 3]) multicast(ref, number);
  t.is(host.incarnation.core!.packetsOut, before, 'nothing runs inside the call');
  const packets = await sent;
  runtime.now = clock;
  t.is(packets, 1);
  t.deepEqual(await read(ref, (list) => list), [1, 2, 3]);
});

test.serial('a loop that awaits each delivery lets the event loop go on', async (t) => {
  const { ref } = await idleMember(t);
  let sent = 0;
  const seen = nextTurn().then(() => sent);
  while (sent < 100) await multicast(ref, sent++).delivered;
  t.true((await seen) <= 2);
});

test.serial('the packets of one round share a turn, and a call after that turn waits for no round', (t) => {
  const calls = { inline: [] as (() => void)[], polls: [] as (() => void)[] };
  const scheduler: Scheduler = {
    clock: () => 0,
    inline: (run) => void calls.inline.push(run),
    defer: () => {},
  };
  let steps = 0;
  const loop: RunLoop<never> = new RunLoop(scheduler, {
    // a poll takes its turn as soon as it has returned
    requestPoll: () => void calls.polls.push(() => (loop.poll(), stepsAfter('inline'))),
    guard: (turn) => turn(),
    mustPoll: () => false,
    step: () => void steps++,
    apply: () => {},
  });
  const stepsAfter = (kind: keyof typeof calls): number => (calls[kind].splice(0).forEach((run) => run()), steps);
  for (let packets = 0; packets < 3; packets++) loop.wakeAtPoll();
  t.deepEqual([stepsAfter('inline'), stepsAfter('polls')], [0, 1]);
  loop.wake();
  t.is(stepsAfter('inline'), 2);
  loop.wake();
  t.deepEqual([stepsAfter('inline'), stepsAfter('polls')], [2, 3], 'a further call waits for the poll');
  t.true(loop.isIdle && calls.polls.length === 0);
});

test.serial('news that never ends lets the event loop go on', async (t) => {
  const { host } = await idleMember(t);
  let turns = 0;
  const again = (): void => void (++turns < 1000 && host.loop.beforeSend(again));
  host.loop.beforeSend(again);
  await nextTurn();
  t.true(turns <= 2, `${turns} turns without the event loop`);
  await eventually(() => turns === 1000, 'no flush is lost');
});

test.serial('what a caller flushes before a turn leaves in that turn', async (t) => {
  const { ref, host } = await idleMember(t);
  let delivered = false;
  deliveries(ref).subscribe(() => (delivered = true));
  const isInTime = new Promise((resolve) =>
    host.loop.beforeSend(() => {
      multicast(ref, 1);
      host.loop.beforeSend(() => resolve(delivered));
    }),
  );
  t.true(await isInTime);
});

test.serial('a budget of even items is overdrawn by less than itself, and seldom reads the clock', (t) => {
  for (const millis of [0.0001, 0.002, 0.1, 1, 4]) {
    let [now, readings, items] = [0, 0, 0];
    const budget = new Budget({ clock: () => (readings++, now), inline: () => {}, defer: () => {} }, 10);
    do [now, items] = [now + millis, items + 1];
    while (!budget.spend());
    t.true(now >= 10 && now < 20, `${millis} ms for each: ${now}`);
    t.true(readings <= 7 + items / 32);
  }
});

test.serial('after a stall a node lets the event loop read its sockets before it judges anybody', async (t) => {
  const { ref, host } = await idleMember(t);
  multicast(ref, 1);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 150);
  await new Promise((resolve) => process.nextTick(resolve));
  await nextTurn();
  t.not(host.clock.ticker.behindSince, undefined, 'it is still behind at the end of this round of the loop');
});

test.serial('what an asynchronous function sends is not delivered as a part of its call', async (t) => {
  const { ref, host, node } = await idleMember(t);
  const orders = spawnReplicated(
    node,
    async (count: number, n: number) => {
      await eventually(() => host.loop.isIdle, 'the node is idle');
      // the call is still open when the other member's subscriber runs
      await multicast(ref, n).delivered;
      return count + 1;
    },
    'orders',
    { initialState: 0 },
  );
  const seen = new Promise((resolve) => deliveries(ref).subscribe(() => resolve(read(orders, (count) => count))));
  multicast(orders, 1);
  t.is(await seen, 1);
});

test.serial('code that subscribes to a new member after an await misses none of its views', async (t) => {
  const { node } = await idleMember(t);
  const spawnLater = () => Promise.resolve(spawnReplicated(node, append, 'late', { initialState: [] }));
  const firstView = new Promise((resolve) =>
    setImmediate(() => void spawnLater().then((ref) => resolve(explain(ref).view))),
  );
  t.is(await firstView, null);
});

test.serial('shutdownAfter does not end a member whose message waits behind those of other groups', async (t) => {
  const { node, host } = await idleMember(t);
  const block = (): void => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1100);
  const busy = spawnReplicated(node, (count: number) => (block(), count + 1), 'busy', { initialState: 0 });
  await viewOf(busy, 1);
  const ref = spawnReplicated(node, append, 'brief', { initialState: [], shutdownAfter: 1000 });
  await viewOf(ref, 1);
  await eventually(() => host.loop.isIdle, 'the node is idle');
  multicast(busy, 0);
  await multicast(ref, 1).delivered;
  t.deepEqual(await read(ref, (list) => list), [1]);
  t.notThrows(() => multicast(ref, 2));
});

test.serial('code that subscribes once its node is ready misses no delivery', async (t) => {
  const node = system(t, memoryHub(), 'a');
  const ref = spawnReplicated(node, append, 'list', { initialState: [] });
  const { delivered } = multicast(ref, 1);
  await ready(node);
  const seen: number[] = [];
  deliveries(ref).subscribe(({ message }) => seen.push(message));
  await delivered;
  t.deepEqual(seen, [1]);
});
