/** Sends and timers where members come, go or fail at an awkward moment, and under small limits. */
import test from 'ava';
import { dispatch, type Ref } from 'nact';
import {
  explain,
  groupRef,
  type LimitOptions,
  multicast,
  read,
  type ReplicatedProps,
  spawnMember,
  spawnReplicated,
  status,
} from '../../../../actors/index.js';
import { forEachSeed, testDomain } from '../../../../actors/testkit/index.js';
import { phrases } from '../../../harness/phrases.js';
import { secondTier, sweep } from '../../../harness/tiers.js';
import { type Ctx, drained, type Got, messagesOf, type Recorder, recorder, started, upTo } from './kit.js';

function source(system: Ref<never>, props?: ReplicatedProps<Got[], unknown>) {
  const target = groupRef(system, 'target');
  return recorder(system, 'source', (message, ctx) => ctx.send(target, message), props);
}

for (const durable of sweep([false, true], [true])) {
  const where = durable ? 'on disk' : 'in memory';
  const groups = durable ? { directory: 'data' } : {};

  test(`a joiner ${where} reacts like the others to a death at its first view`, async (t) => {
    const onView: ReplicatedProps<Got[], unknown>['onView'] = (_got, { left }, ctx) => {
      for (const { name, cause } of left) ctx.after(30_000, `${name} ${cause}`);
    };
    const spawn = (system: Ref<never>) => recorder(system, 'absences', undefined, { onView, durable });
    const domain = await started(t, { groups, spawn: (system, name) => (name === 'd' ? undefined : spawn(system)) });
    const { system } = await domain.join('d');
    domain.pause('c');
    const joiner = spawn(system);
    await domain.advance(10_000);
    domain.crash('c');
    const [first] = domain.trace.filter(
      (record) => record.e === 'view' && record.g === 'absences' && record.p.startsWith('d'),
    );
    t.like(first, { prev: null, left: { length: 1 } });
    await domain.advance(30_000);
    const seen = await messagesOf(domain, joiner);
    t.is(seen.length, 1);
    t.deepEqual(seen, await messagesOf(domain, domain.node('b').actors as typeof joiner));
    await domain.expectConverged();
  });

  secondTier(`a throw at the relay alone loses and doubles no send ${where}`, async (t) => {
    await forEachSeed(6, async (seed) => {
      let hasThrown = false;
      const spawn = (system: Ref<never>, name: string) => {
        const target = recorder(system, 'target', undefined, { durable });
        const act = (n: number, ctx: Ctx) => {
          if (name === 'a' && n === 2 && !hasThrown) throw new Error(`only here, ${String((hasThrown = true))}`);
          ctx.send(target, n);
        };
        return { target, from: recorder(system, 'source', act, { durable }) };
      };
      const domain = await testDomain({ seed, groups, spawn });
      const { from, target } = domain.node('b').actors;
      for (const n of upTo(4)) dispatch(from, n);
      await drained(domain, from);
      t.deepEqual(await messagesOf(domain, target), upTo(4));
      domain.stop();
    });
  });
}

test('a send that stops all members of its target does not stop their successors', async (t) => {
  const seen: unknown[] = [];
  const picky = (state: number, message: unknown): number => {
    seen.push(message);
    if (message === 'bad') throw new Error('it is bad');
    return state;
  };
  const domain = await started(t, { nodes: 2, spawn: (system) => source(system) });
  const { system, actors } = domain.node('b');
  const first = spawnMember(system, picky, 'target', { initialState: 0 });
  for (const message of [1, 'bad', 2]) dispatch(actors, message);
  await domain.until(new Promise((complete) => status(first).subscribe({ complete: () => complete(undefined) })));
  spawnMember(system, picky, 'target', { initialState: 0 });
  await drained(domain, actors);
  t.deepEqual(seen, [1, 'bad', 2]);
});

test('a target whose members all reset at a send gets it once', async (t) => {
  let throws = 0;
  const act = (message: unknown) => {
    if (message === 'bad') throw new Error(`it is bad, ${++throws}`);
  };
  const domain = await started(t, {
    spawn: (system) => ({
      from: source(system),
      target: recorder(system, 'target', act, { onCrash: (_message, _error, ctx) => ctx.reset }),
    }),
  });
  const { from, target } = domain.node('b').actors;
  for (const message of [1, 'bad', 2]) dispatch(from, message);
  await drained(domain, from);
  t.deepEqual([throws, await messagesOf(domain, target)], [3, [2]]);
});

test('a node that leaves at once still gets the sends of its last messages through a chain', async (t) => {
  const spawn = (system: Ref<never>, name: string) => {
    if (name !== 'c') return recorder(system, 'target');
    const send = (to: Ref<unknown>, step: number) =>
      spawnReplicated(system, (count: number, n: unknown, ctx) => (ctx.send(to, n), count + 1), `step${step}`, {
        initialState: 0,
      });
    return upTo(4).reduce(send, groupRef(system, 'target') as Ref<unknown>);
  };
  const domain = await started(t, { spawn });
  for (const n of upTo(3)) dispatch(domain.node('c').actors, n);
  await domain.leave('c');
  t.deepEqual(await messagesOf(domain, domain.node('a').actors as Recorder), upTo(3));
});

const smallLimits: readonly (readonly [LimitOptions, size: number, count: number])[] = [
  [{ messageBytesMax: 2000 }, 100, 300],
  [{ queueBytesMax: 32_768 }, 100, 3000],
  [{ queueBytesMax: 32_768 }, 100_000, 3],
  [{ queueLengthMax: 4 }, 10, 50],
];

for (const [limits, size, count] of smallLimits) {
  secondTier(`${count} sends of ${size} bytes arrive with ${JSON.stringify(limits)}`, async (t) => {
    const domain = await started(t, {
      groups: { limits },
      spawn: (system) => {
        const target = recorder(system, 'target');
        return {
          target,
          from: recorder(system, 'source', (_, ctx) => upTo(count).map(() => ctx.send(target, 'x'.repeat(size)))),
        };
      },
    });
    const { from, target } = domain.node('b').actors;
    await domain.until(multicast(from, 'go').delivered);
    await domain.until(() => explain(from).sends === undefined, 3000);
    t.is(await domain.until(read(target, (got) => got.length)), count);
  });
}

test('a send above the limit of messages waits with its reason, and harms nobody', async (t) => {
  const domain = await started(t, {
    groups: { limits: { messageBytesMax: 10_000 } },
    spawn: (system) => {
      const target = recorder(system, 'target');
      return { target, from: recorder(system, 'source', (size: number, ctx) => ctx.send(target, 'x'.repeat(size))) };
    },
  });
  const { from, target } = domain.node('a').actors;
  for (const size of [1, 20_000]) dispatch(from, size);
  await domain.advance(1000);
  t.regex(
    explain(from).waiting.join(),
    /1 sends wait for 'target': the next needs \d+ bytes: raise limits.messageBytesMax/,
  );
  t.deepEqual(await messagesOf(domain, target), ['x']);
});

test('a relay whose queue is full sends its marker later', async (t) => {
  const domain = await started(t, {
    groups: { limits: { queueLengthMax: 8 } },
    spawn: (system) => {
      const target = recorder(system, 'target');
      const flood = (n: number, ctx: Ctx): void => {
        if (n > 0) ctx.send(target, n);
        while (n === 1 && ctx.rank === 0 && explain(from).queued < 8) multicast(from, 0);
      };
      const from: Recorder = recorder(system, 'source', flood);
      return { target, from };
    },
  });
  const { from, target } = domain.node('b').actors;
  dispatch(from, 1);
  await drained(domain, from);
  t.deepEqual(await messagesOf(domain, target), [1]);
  t.notRegex(domain.log.join(), phrases('a bug'));
});

test('a joiner whose donor dies holds up no send after a throw', async (t) => {
  const donors: string[] = [];
  const domain = await started(t, {
    nodes: 4,
    spawn: (system, node) => {
      if ('cd'.includes(node)) return recorder(system, 'target');
      const pass = (n: number, ctx: Ctx): void => {
        if (n === 0) throw new Error('as told');
        ctx.send(groupRef(system, 'target'), n);
      };
      const snapshot = async function* (got: Got[]) {
        if (donors.push(node) === 2) await new Promise(() => undefined);
        yield got;
      };
      const restore = async (pages: AsyncIterable<unknown>): Promise<Got[]> => {
        const all: Got[] = [];
        for await (const page of pages) all.push(...(page as Got[]));
        return all;
      };
      return recorder(system, 'source', pass, { snapshot: (got) => snapshot([...got]), restore });
    },
  });
  domain.start('e');
  await domain.until(() => donors.length === 2);
  const { actors } = domain.node(donors[1] === 'a' ? 'b' : 'a');
  for (const n of [0, 1]) dispatch(actors, n);
  await domain.advance(100);
  domain.crash(donors[1]!);
  await domain.advance(10_000);
  t.deepEqual(await messagesOf(domain, domain.node('c').actors), [1]);
});
