/** A member or a system that ends leaves its groups gracefully, however it ends. The others exclude a silent one. */
import { setTimeout as sleep } from 'node:timers/promises';
import test from 'ava';
import { dispatch, spawn, stop, type Ref } from 'nact';
import { lastValueFrom } from 'rxjs';
import {
  leave,
  leaveDomain,
  memory,
  memoryHub,
  multicast,
  MulticastFailed,
  NotAMember,
  read,
  ready,
  spawnReplicated,
  status,
  views,
  type GroupRef,
  type TransportFactory,
} from '../../../actors/index.js';
import type { Packet } from '../../../transport/memory.js';
import { append, cuttingHub, first, rememberingLogger, system, viewOf } from '../../harness/systems.js';
import { secondTier } from '../../harness/tiers.js';
import { eventually } from '../../harness/waiting.js';

test.serial('a member leaves its group on leave, and when its actor, an ancestor or the system stops', async (t) => {
  const hub = memoryHub();
  const stays = spawnReplicated(system(t, hub, 'stays'), append, 'g', { initialState: [] });
  await viewOf(stays, 1);
  for (const way of ['leave', 'stop', 'parent', 'grandparent', 'system', 'domain'] as const) {
    const node = system(t, hub, way);
    let stopped: unknown;
    let ref: GroupRef<number, readonly number[]> | undefined;
    const grandparent = spawn(
      node,
      (state: number, _message: string, ctx) => {
        const parent = spawn(
          ctx.self as Ref<never>,
          (inner: number, _m: string, { self }) => {
            ref = spawnReplicated(self as Ref<never>, append, 'g', {
              initialState: [],
              afterStop: (last) => {
                stopped = last;
              },
            });
            return inner;
          },
          'parent',
        );
        dispatch(parent, 'go');
        parents.push(parent);
        return state;
      },
      'grandparent',
    );
    const parents: Ref<never>[] = [];
    dispatch(grandparent, 'go');
    await eventually(() => ref !== undefined, 'the member');
    const member = ref as unknown as GroupRef<number, readonly number[]>;
    await viewOf(stays, 2);
    const number = (await read(stays, (state) => state.length)) + 1;
    dispatch(member, number);
    if (way === 'leave') await leave(member);
    else if (way === 'stop') stop(member);
    else if (way === 'parent') stop(parents[0] as Ref<never>);
    else if (way === 'grandparent') stop(grandparent);
    else if (way === 'system') stop(node);
    else await leaveDomain(node);
    const view = await first(views(stays), ({ left }) => left.some(({ name }) => name === way));
    t.is(view.left[0]?.cause, 'left', way);
    await eventually(() => stopped !== undefined, `afterStop by ${way}`);
    t.is((stopped as number[]).at(-1), number, 'its last multicast was delivered, to itself too');
    t.is(await read(stays, (state) => state.at(-1)), number);
  }
});

test.serial('a member with shutdownAfter leaves after that time without messages, and not earlier', async (t) => {
  const hub = memoryHub();
  const stays = spawnReplicated(system(t, hub, 'stays'), append, 'g', { initialState: [] });
  await viewOf(stays, 1);
  const idle = spawnReplicated(system(t, hub, 'idle'), append, 'g', { initialState: [], shutdownAfter: 1000 });
  await viewOf(stays, 2);
  for (let i = 0; i < 15; i++) {
    multicast(stays, i);
    await sleep(100);
  }
  t.is(await read(idle, (state) => state.length), 15);
  t.deepEqual((await first(views(stays), ({ left }) => left.length > 0)).left[0]?.cause, 'left');
});

test.serial("an actor's name is free as soon as its member is stopped, and the successor has the state", async (t) => {
  const hub = memoryHub();
  const other = spawnReplicated(system(t, hub, 'other'), append, 'g', { initialState: [] });
  const node = system(t, hub, 'a');
  const one = spawnReplicated(node, append, 'g', { initialState: [] });
  await viewOf(other, 2);
  await multicast(one, 1).stable;
  stop(one);
  const two = spawnReplicated(node, append, 'g', { initialState: [] });
  dispatch(two, 2);
  t.deepEqual(await read(two, (state) => state), [1, 2]);
  await viewOf(two, 2);
  t.throws(() => multicast(one, 3));
  t.is(await first(status(one), () => true), 'left');
});

test.serial(
  'a node that nobody hears is excluded, wedges, and comes back as a new incarnation with the state',
  async (t) => {
    let isolated = '';
    const hub = cuttingHub(({ from, to }: Packet) => ({
      kind: isolated !== '' && (from === isolated) !== (to === isolated) ? 'drop' : 'pass',
    }));
    const nodes = [];
    for (const name of ['a', 'b', 'c']) {
      const node = system(t, hub, name);
      await ready(node);
      nodes.push(node);
    }
    const refs = nodes.map((node) => spawnReplicated(node, append, 'g', { initialState: [] }));
    const [a, , c] = refs as [GroupRef<number, readonly number[]>, unknown, GroupRef<number, readonly number[]>];
    await Promise.all(refs.map((ref) => viewOf(ref, 3)));
    await multicast(c, 1).stable;
    isolated = 'memory:3';
    const lost = multicast(c, 666);
    const failing = t.throwsAsync(lost.stable, { instanceOf: MulticastFailed });
    t.is((await viewOf(a, 2)).cause, 'failed: c');
    await first(status(c), (value) => value === 'wedged' || value === 'excluded');
    await multicast(a, 2).stable;
    isolated = '';
    await failing;
    await viewOf(a, 3);
    await multicast(c, 3).stable;
    const states = await Promise.all([a, c].map((ref) => read(ref, (state) => state)));
    t.deepEqual(states[1], states[0]);
    t.deepEqual(states[0], [1, 2, 3]);
  },
);

test.serial('an excluded node with rejoin: false stays out, and says so', async (t) => {
  let isolated = '';
  const hub = cuttingHub(({ from, to }: Packet) => ({
    kind: isolated !== '' && (from === isolated) !== (to === isolated) ? 'drop' : 'pass',
  }));
  const nodes = [];
  for (const name of ['a', 'b', 'c']) {
    const node = system(t, hub, name, { rejoin: false });
    await ready(node);
    nodes.push(node);
  }
  const refs = nodes.map((node) => spawnReplicated(node, append, 'g', { initialState: [] }));
  await Promise.all(refs.map((ref) => viewOf(ref, 3)));
  isolated = 'memory:3';
  await viewOf(refs[0] as GroupRef<number>, 2);
  const ends = lastValueFrom(status(refs[2] as GroupRef<number>));
  isolated = '';
  t.is(await ends, 'excluded');
  await t.throwsAsync(read(refs[2] as GroupRef<never>, (state) => state));
});

test.serial('a successor joins once if its node is excluded while the former member stops', async (t) => {
  let isolated = '';
  const hub = cuttingHub(({ from, to }: Packet) => ({
    kind: isolated !== '' && (from === isolated) !== (to === isolated) ? 'drop' : 'pass',
  }));
  const remembered = rememberingLogger();
  const nodes = [];
  for (const name of ['a', 'b', 'c']) {
    const node = system(t, hub, name, name === 'c' ? { logger: remembered.logger } : {});
    await ready(node);
    nodes.push(node);
  }
  const refs = nodes.map((node) => spawnReplicated(node, append, 'g', { initialState: [] }));
  const [a, , c] = refs as [GroupRef<number, readonly number[]>, unknown, GroupRef<number, readonly number[]>];
  await Promise.all(refs.map((ref) => viewOf(ref, 3)));
  await multicast(c, 1).stable;
  isolated = 'memory:3';
  stop(c);
  const next = spawnReplicated(nodes[2] as Ref<unknown>, append, 'g', { initialState: [] });
  const held = multicast(next, 2);
  t.is((await viewOf(a, 2)).cause, 'failed: c');
  isolated = '';
  await held.stable;
  await viewOf(a, 3);
  await multicast(next, 3).stable;
  t.deepEqual(await read(next, (state) => state), [1, 2, 3]);
  t.deepEqual(await read(a, (state) => state), [1, 2, 3]);
  t.deepEqual(
    remembered.lines.filter((line) => line.startsWith('error')),
    [],
  );
  t.is(remembered.lines.filter((line) => line.includes('starts anew')).length, 1);
});

secondTier.serial('a node leaves within 10 s even if its members cannot send their messages', async (t) => {
  t.timeout(60_000);
  const hub = memoryHub();
  const stays = spawnReplicated(system(t, hub, 'stays'), append, 'slow', { initialState: [] });
  const remembered = rememberingLogger();
  const node = system(t, hub, 'goes', { logger: remembered.logger });
  const stuck = spawnReplicated(node, () => new Promise<number>(() => undefined), 'stuck', { initialState: 0 });
  const slowly = (state: readonly number[], message: number) =>
    new Promise<readonly number[]>((resolve) => setTimeout(resolve, 100, append(state, message)));
  const slow = spawnReplicated(node, slowly, 'slow', { initialState: [] });
  await Promise.all([viewOf(stays, 2), viewOf(stuck, 1)]);
  const one = multicast(stuck, 1);
  multicast(stuck, 2);
  const receipts = Array.from({ length: 260 }, (_, number) => multicast(slow, number));
  const last = receipts.at(-1) as (typeof receipts)[number];
  const early = receipts[0] as (typeof receipts)[number];
  const [failing, stuckFailing] = [last, one].map(({ delivered }) =>
    t.throwsAsync(delivered, { instanceOf: MulticastFailed, message: /before its own member had applied it/ }),
  );
  const reading = t.throwsAsync(
    read(slow, (state) => state, { linearizable: true }),
    { instanceOf: NotAMember },
  );
  await early.delivered;
  const from = performance.now();
  await leaveDomain(node);
  const millis = performance.now() - from;
  t.true(millis > 5000 && millis < 11_000, `it took ${millis} ms`);
  await Promise.all([failing, stuckFailing, reading, one.stable, last.stable, last.accepted]);
  await t.throwsAsync(last.delivered, { instanceOf: MulticastFailed });
  const warnings = remembered.lines.filter((line) => line.startsWith('warn'));
  t.true(warnings.some((line) => /leaves 'stuck' with 1 messages not applied.*one more/.test(line)));
  const [, count] = /leaves 'slow' with (\d+) messages not applied/.exec(warnings.join('\n')) ?? [];
  t.true(Number(count) > 100 && Number(count) < 260, warnings.join('\n'));
  t.is(await read(stays, (state) => state.length), 260, 'the others have all of them');
  t.is(await first(status(stuck), () => true), 'left');
});

test.serial('a node that fails again and again gives up, and says so once', async (t) => {
  const { logger, lines } = rememberingLogger();
  const transport: TransportFactory = async (...args) => ({
    ...(await memory(memoryHub())(...args)),
    multicast() {
      throw new Error('broken');
    },
  });
  await t.throwsAsync(ready(system(t, memoryHub(), 'a', { transport, logger })), { message: /gave up after 5 bugs/ });
  const errors = lines.filter((line) => line.startsWith('error'));
  t.is(errors.filter((line) => /stops for a bug in the protocol: Error: broken/.test(line)).length, 5);
  t.regex(errors.at(-1) ?? '', /^error a#\d+ does not start anew: it gave up after 5 bugs within a minute$/);
  t.is(errors.length, 6);
});
