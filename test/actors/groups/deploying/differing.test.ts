/** A changed function without a version is noticed (rules U4 to U6). */
import test, { type ExecutionContext } from 'ava';
import { memberOf } from '../../../../actors/groups/host/registry.js';
import {
  type Context,
  domain,
  environment,
  groupRef,
  read,
  type ReplicatedContext,
  spawnReplicated,
} from '../../../../actors/index.js';
import { repairGroup } from '../../../../actors/groups/admin/repairing.js';
import { Fleet, kinds, type Program, programOf } from './fleet.js';
import { dispatch } from 'nact';
import { SendLog, tagOf } from '../../../../actors/groups/queues/send-log.js';
import { listingOf } from '../../../../actors/groups/member/composing/aligning.js';
import { secondTier, sweep } from '../../../harness/tiers.js';

type Func = (sum: number, n: number, ctx: ReplicatedContext<number>) => number;
const add: Func = (sum, n, ctx) => (ctx.reply('ok'), sum + n);
const double: Func = (sum, n, ctx) => add(sum, 2 * n, ctx);
const changes: Record<string, Func> = {
  'the state': double,
  'the reply': (sum, n, ctx) => (ctx.reply('fine'), sum + n),
  'the sends or timers': (sum, n, ctx) => (ctx.after(1e9, 0), add(sum, n, ctx)),
};

for (const kind of kinds) {
  const program = (f: Func, props = {}): Program => programOf(kind, f, { initialState: 0, ...props });
  for (const [what, changed] of Object.entries(changes)) {
    const error = new RegExp(
      `'points.* in ${what} ${kind === 'keyed' ? "of key 'ann' " : ''}at position \\d+. Suspect a changed function`,
    );

    test(`${kind}: replicas that differ in ${what} halt the rollout within seconds`, async (t) => {
      const fleet = await Fleet.open(t, program(add));
      await fleet.roll(program(changed), 'a');
      await fleet.ask(1);
      await fleet.domain.advance(3000);
      t.regex(fleet.errors.join('\n'), error);
      t.is(fleet.ready(), 'bc');
      await fleet.roll(program(add), 'a');
      t.is(fleet.ready(), 'abc');
    });

    test(`${kind}: a replay that differs in ${what} keeps the old log, and says so once`, async (t) => {
      const fleet = await Fleet.open(t, program(add, { durable: true }), 1);
      await fleet.ask(1, 'a');
      await fleet.domain.advance(300);
      for (let i = 0; i < 2; i++) await fleet.reboot(program(changed, { durable: true }), 'a');
      t.regex(fleet.errors.join('\n'), error);
      t.is(fleet.errors.length, 1);
      t.is(
        fleet.domain
          .disk('a')
          .files()
          .filter((file) => file.endsWith('.aside')).length,
        1,
      );
      t.is(fleet.ready(), 'a');
    });

    test(`${kind}: with a version, a replay that differs in ${what} does not start`, async (t) => {
      const props = { durable: true, version: 1 };
      const fleet = await Fleet.open(t, program(add, props));
      await fleet.ask(1);
      await fleet.domain.advance(300);
      await fleet.reboot(program(changed, props));
      t.regex(fleet.errors.join('\n'), error);
      t.false(fleet.isServing);
      await fleet.reboot(program(add, props));
      t.deepEqual(await fleet.states(), [1, 1, 1]);
    });
  }

  test(`${kind}: replicas may differ on purpose`, async (t) => {
    const byRank: Func = (sum, _n, ctx) => (ctx.reply(ctx.rank), sum);
    const atOne: Func = (sum, _n, ctx) => (ctx.mine && ctx.reply(1), sum);
    const atRandom: Func = (sum, _n, ctx) => add(sum, Math.random(), ctx);
    for (const f of [byRank, atOne, atRandom]) {
      const fleet = await Fleet.open(t, program(f, { durable: true, compare: f !== atRandom }));
      await fleet.ask(1);
      await fleet.domain.advance(5000);
      await fleet.reboot(fleet.program);
      t.deepEqual(fleet.errors, []);
    }
  });

  test(`${kind}: digests repair a replica, and set its state aside`, async (t) => {
    const fleet = await Fleet.open(t, program(add, { digests: 1 }));
    await fleet.roll(program(double, { digests: 1 }), 'a');
    await fleet.ask(1);
    await fleet.domain.advance(5000);
    t.deepEqual(await fleet.states(), [1, 1, 1]);
    t.deepEqual(
      [...domain(fleet.domain.node('a').system).setAside.values()],
      [kind === 'keyed' ? new Map([['ann', 2]]) : 2],
    );
  });

  test(`${kind}: restore converts a stored state, and that is no difference`, async (t) => {
    const fleet = await Fleet.open(t, program(add, { durable: true }), 1);
    await fleet.ask(3, 'a');
    await fleet.roll(program(add, { durable: true, restore: (sum: number) => 100 * sum }), 'a');
    t.deepEqual([await fleet.states(), fleet.errors], [[300], []]);
  });
}

const table = () => ({ rows: new Map(Array.from({ length: 20_000 }, (_, i) => [`k${i}`, { n: i }])) });
const setting =
  (key: string | undefined, n: number) => (state: ReturnType<typeof table>, given: string, ctx: Context) => {
    ctx.reply(0);
    state.rows.set(key ?? given, { n });
    return state;
  };

/** What the replicas know of their differences, with the keys that the log hides. */
function differencesIn({ domain }: Fleet): string {
  const members = domain.nodes.map(({ actors }) => memberOf(actors.all));
  return members
    .flatMap(({ replica }) => [...(replica.comparing.differences?.values() ?? [])].map(({ why }) => why))
    .join();
}

for (const props of [{}, { snapshot: structuredClone }])
  secondTier(
    `the sweep finds one entry of a large state${'snapshot' in props ? ' with a snapshot' : ''}`,
    async (t) => {
      const program = (n: number) =>
        programOf('replicated', setting('k17000', n), { initialStateFunc: table, ...props });
      const fleet = await Fleet.open(t, program(1));
      await fleet.roll(program(2), 'a');
      await fleet.ask('');
      await fleet.domain.until(() => fleet.errors.length > 0, 30_000);
      t.regex(fleet.errors[0] ?? '', /of key ‹hidden›/);
      t.regex(differencesIn(fleet), /of key ‹'rows'.'k17000'›/);
    },
  );

test('a replay compares the entry of a large state that a message names', async (t) => {
  const program = (n: number) =>
    programOf('replicated', setting(undefined, n), { initialStateFunc: table, durable: true });
  const fleet = await Fleet.open(t, program(1), 1);
  await fleet.ask('k9000', 'a');
  await fleet.domain.advance(300);
  // the test kit's log has no level that shows the key
  const wholeLines: unknown[] = [];
  await fleet.reboot((system) => {
    const spawned = program(2)(system);
    const { log } = memberOf(spawned.all);
    const error = log.error.bind(log);
    log.error = (line: unknown) => (wholeLines.push(line), error(line as string));
    return spawned;
  }, 'a');
  t.regex(fleet.errors[0] ?? '', /of key ‹hidden›/);
  t.regex(String(wholeLines[0]), /of key ‹'rows'.'k9000'›/);
});

for (const [keep, losers, state] of [
  [undefined, ['a'], 1],
  ['a', ['b', 'c'], 2],
] as const)
  test(`a repair keeps the state of ${keep ?? 'most'}`, async (t) => {
    const props = { initialState: 0, durable: true };
    const fleet = await Fleet.open(t, programOf('replicated', add, props));
    await fleet.roll(programOf('replicated', double, props), 'a');
    await fleet.ask(1);
    await fleet.domain.advance(3000);
    t.deepEqual(await fleet.domain.until(repairGroup(memberOf(fleet.domain.node('b').actors.all), keep)), losers);
    await fleet.domain.advance(5000);
    t.deepEqual([await fleet.states(), fleet.ready()], [[state, state, state], 'abc']);
    for (const name of losers)
      t.true(
        fleet.domain
          .disk(name)
          .files()
          .some((file) => file.endsWith('.aside')),
      );
  });

/** Each message causes these sends to 'books'. */
function paying(...types: string[]): Program {
  return (system) => {
    // with a notice, the system state begins in another view
    const onView = (_sum: number, _view: unknown, ctx: ReplicatedContext<number>) =>
      void (types.length > 1 && ctx.after(1e9, -1));
    const books = groupRef<string>(system, 'books');
    const f: Func = (sum, id, ctx) => {
      if (id < 0) throw new Error('no payment');
      for (const type of types) ctx.send(books, `${type} ${id}`);
      return add(sum, 1, ctx);
    };
    const all = spawnReplicated(system, (ids: string[], id: string) => [...ids, id], 'books', {
      initialState: [],
      durable: true,
    });
    return { ...programOf('replicated', f, { initialState: 0, durable: true, onView })(system), all };
  };
}

for (const [before, after] of sweep(
  [
    ['book', 'notice book'],
    ['book', 'book notice'],
    ['notice book', 'book'],
    ['book', 'book!'],
  ] as const,
  [['notice book', 'book']],
))
  for (const way of ['deploy', 'replay'])
    test(`a ${way} from '${before}' to '${after}' books each payment once`, async (t) => {
      const fleet = await Fleet.open(t, paying(...before.split(' ')));
      let id = 0;
      for (const name of 'cbac') {
        for (let i = 0; i < 5; i++) {
          // the replicas have yet to agree on this one while the next sends
          dispatch(fleet.domain.node('b').actors.one, -1);
          await fleet.ask(id++);
        }
        await (way === 'deploy'
          ? fleet.roll(paying(...after.split(' ')), name)
          : fleet.reboot(paying(...after.split(' '))));
      }
      const books = (await fleet.domain.until(read(fleet.domain.node('a').actors.all, (all) => all))) as string[];
      const booked = books.flatMap((line) => (line.startsWith('book') ? Number(line.split(' ')[1]) : []));
      t.deepEqual(booked, [...Array(id).keys()]);
      t.is(new Set(books).size, books.length);
    });

secondTier(
  'equal states raise no alarm, also after an object was wide, or with a cache that a snapshot leaves out',
  async (t) => {
    type State = { readonly lists: [Record<number, number>]; cache?: number };
    const f = (state: State, count: number, ctx: Context): State => {
      for (let i = 0; i < 5000; i++)
        if (i < count) state.lists[0][i] = i;
        else Reflect.deleteProperty(state.lists[0], i);
      ctx.reply(0);
      return state;
    };
    const cached = {
      snapshot: ({ lists }: State) => structuredClone({ lists }),
      restore: (state: State) => ({ ...state, cache: Math.random() }),
    };
    for (const props of [{}, cached]) {
      const fleet = await Fleet.open(
        t,
        programOf('replicated', f, { initialState: { lists: [{}] }, durable: true, version: 1, ...props }),
      );
      for (const count of [5000, 1, 2]) {
        await fleet.ask(count);
        await fleet.roll(fleet.program, 'c');
      }
      await fleet.reboot(fleet.program);
      t.deepEqual(fleet.errors, []);
    }
  },
);

test('a replay notices a function that no longer throws', async (t) => {
  const program = (f: Func) => programOf('replicated', f, { initialState: 0, durable: true });
  const fleet = await Fleet.open(
    t,
    program(() => JSON.parse('') as number),
    1,
  );
  await t.throwsAsync(fleet.ask(0, 'a'));
  await fleet.domain.advance(300);
  await fleet.reboot(program(add), 'a');
  t.regex(fleet.errors.join('\n'), /replay differs from the log in whether the function threw/);
});

test('a replay compares digests, although the actor never had a pause', async (t) => {
  const program = (f: Func) => programOf('replicated', f, { initialState: 0, durable: true, digest: String });
  const fleet = await Fleet.open(t, program(add), 1);
  for (let i = 0; i < 50; i++) {
    await fleet.ask(1, 'a');
    await fleet.domain.advance(30);
  }
  await fleet.reboot(program(double), 'a');
  t.regex(fleet.errors.join('\n'), /replay differs from the log in the state/);
});

test('a deploy that only adds a digest raises no alarm', async (t) => {
  const program = (props = {}) =>
    programOf('replicated', add, { initialState: 0, durable: true, version: 1, ...props });
  const fleet = await Fleet.open(t, program());
  await fleet.roll(program({ digest: String }), 'a');
  await fleet.ask(1);
  await fleet.domain.advance(3000);
  await t.throwsAsync(fleet.domain.until(repairGroup(memberOf(fleet.domain.node('a').actors.all))), {
    message: /only some/,
  });
  await fleet.reboot(fleet.program);
  t.deepEqual([fleet.errors, fleet.ready()], [[], 'abc']);
});

/** A fleet in which node a has another state than b and c. */
async function split(t: ExecutionContext, stateOf: (n: number) => unknown, props = {}) {
  const program = (n: number) =>
    programOf('replicated', (_: unknown, _m: unknown, ctx: Context) => (ctx.reply(0), stateOf(n)), {
      initialState: 0,
      ...props,
    });
  const fleet = await Fleet.open(t, program(1));
  await fleet.roll(program(2), 'a');
  await fleet.ask(0);
  const repair = (keep?: string) => repairGroup(memberOf(fleet.domain.node('a').actors.all), keep);
  return { fleet, repair };
}

test('the sweep looks into a large map with keys of type bigint', async (t) => {
  const { fleet } = await split(t, (n) => new Map(Array.from({ length: 500 }, (_, i) => [BigInt(i), i === 7 ? n : 0])));
  await fleet.domain.advance(5000);
  t.regex(differencesIn(fleet), /of key ‹'7n'›/);
});

test('a repair looks into a large set of objects', async (t) => {
  const { fleet, repair } = await split(t, (n) => new Set(Array.from({ length: 500 }, (_, i) => [i === 7 ? n : 0])));
  t.deepEqual(await fleet.domain.until(repair()), ['a']);
});

test('of two repairs at once the first counts, and both end', async (t) => {
  const { fleet, repair } = await split(t, Number);
  const [first] = await fleet.domain.until(Promise.allSettled([repair('a'), repair()]));
  await fleet.domain.advance(5000);
  t.deepEqual([first, await fleet.states()], [{ status: 'fulfilled', value: ['b', 'c'] }, [2, 2, 2]]);
});

test('a repair keeps no state whose digest throws, but replaces one', async (t) => {
  const { fleet, repair } = await split(t, Number, {
    digest: (n: number) => JSON.parse(n === 1 ? '' : '""') as string,
  });
  await t.throwsAsync(fleet.domain.until(repair()), { message: /throws at the state to keep/ });
  t.deepEqual(await fleet.states(), [1, 1, 2]);
  t.deepEqual(await fleet.domain.until(repair('a')), ['b', 'c']);
});

test('a replay leaves out a message whose reply could not be sent, as the first time', async (t) => {
  const f: Func = (sum, n, ctx) => (ctx.reply(n === 1 ? 'ok' : String), sum + n);
  const fleet = await Fleet.open(t, programOf('replicated', f, { initialState: 0, durable: true, version: 1 }));
  await t.throwsAsync(fleet.ask(10), { message: /cannot be sent/ });
  await fleet.ask(1);
  await fleet.reboot(fleet.program);
  t.deepEqual(await fleet.states(), [1, 1, 1]);
});

test('a repair replaces nothing if the node to keep is gone', async (t) => {
  const { fleet, repair } = await split(t, Number);
  await t.throwsAsync(fleet.domain.until(repair('d')), { message: /d has no replica/ });
  t.deepEqual(await fleet.states(), [1, 1, 2]);
});

for (const way of ['deploy', 'replay'])
  test(`a ${way} sends nothing to a new target for messages that are settled`, async (t) => {
    const program =
      (...targets: string[]): Program =>
      (system) => {
        const props = { initialState: 0, durable: true };
        const f: Func = (sum, n, ctx) => {
          for (const target of targets) ctx.send(groupRef<number>(system, target), n);
          return add(sum, n, ctx);
        };
        spawnReplicated(system, add, 'books', props);
        return { ...programOf('replicated', f, props)(system), all: spawnReplicated(system, add, 'fees', props) };
      };
    const fleet = await Fleet.open(t, program('books'));
    if (way === 'deploy') await fleet.roll(program('books', 'fees'), 'c');
    await fleet.ask(100);
    await fleet.domain.advance(3000);
    await (way === 'deploy' ? fleet.roll(fleet.program, 'ab') : fleet.reboot(program('books', 'fees')));
    await fleet.ask(1);
    await fleet.domain.advance(3000);
    t.is(await fleet.domain.until(read(fleet.domain.node('a').actors.all, Number)), 1);
  });

test('a relay that alone throws drops no send of the others while its supervisor decides', async (t) => {
  let spawned = 0;
  const fleet = await Fleet.open(t, (system) => {
    const isFirst = spawned++ === 0;
    const all = spawnReplicated(system, add, 'books', { initialState: 0 });
    const f: Func = (sum, n, ctx) => {
      if (isFirst && n === 100) throw new Error('only here');
      ctx.send(all, n);
      return add(sum, n, ctx);
    };
    const onCrash = (_message: unknown, _error: unknown, { resume }: { resume: unknown }) =>
      new Promise((resolve) => environment(system).after(500, () => resolve(resume)));
    return { ...programOf('replicated', f, { initialState: 0, onCrash })(system), all };
  });
  const { all, one } = fleet.domain.node('b').actors;
  await fleet.ask(1);
  await fleet.domain.advance(5);
  dispatch(one, 100);
  await fleet.domain.advance(5000);
  t.is(await fleet.domain.until(read(all, Number)), 101);
});

test('a replay whose system state begins in an earlier view does not repeat an unconfirmed send', async (t) => {
  const fleet = await Fleet.open(t, paying('book'), 1);
  await fleet.domain.join('b');
  await fleet.domain.advance(2000);
  await fleet.domain.leave('b');
  const books = () => memberOf(fleet.domain.node('a').actors.all).replica.state as string[];
  await fleet.ask(0, 'a');
  while (books().length === 0) await fleet.domain.advance(1);
  await fleet.domain.advance(5);
  await fleet.reboot(paying('book', 'notice'), 'a');
  t.deepEqual(books(), ['book 0']);
});

/** What 'books' gets for some messages, if the only old replica is the relay, and dies after its first batch. */
async function bookedAcrossCrash(t: ExecutionContext, before: string[], after: string[]): Promise<string[]> {
  const sending =
    (lines: string[]): Program =>
    (system) => {
      const books = groupRef<string>(system, 'books');
      const f: Func = (sum, n, ctx) => {
        for (const line of lines) ctx.send(books, line);
        return add(sum, n, ctx);
      };
      return programOf('replicated', f, { initialState: 0 })(system);
    };
  const fleet = await Fleet.open(t, sending(before));
  await fleet.roll(sending(after), 'bc');
  await fleet.ask(1);
  await fleet.domain.advance(1000);
  const booked: string[] = [];
  spawnReplicated(fleet.domain.node('b').system, (_count: number, line: string) => booked.push(line), 'books', {
    initialState: 0,
  });
  await fleet.domain.until(() => booked.length > 0);
  fleet.domain.crash('a');
  await fleet.domain.advance(20_000);
  return booked;
}

test('a target gets the sends of one message from one function', async (t) => {
  t.deepEqual(await bookedAcrossCrash(t, ['book', 'audit'], ['notice', 'book!']), ['book', 'audit']);
});

secondTier('a message with very many sends has each taken once', async (t) => {
  const lines = Array.from({ length: 40_000 }, (_, i) => `book ${i}`);
  // some of them have the hash of a line
  const notices = Array.from({ length: 20 }, (_, i) => `notice ${i}`);
  const booked = await bookedAcrossCrash(t, lines, [...notices, ...lines]);
  t.deepEqual([booked.length, booked.filter((line, i) => line !== lines[i]).length], [lines.length, 0]);
});

test('a batch or a listing of sends ends between two messages, unless one fills it', (t) => {
  const log = new SendLog('f', 0);
  for (const cause of [1, 1, 2, 2, 2, 3]) log.append(new Uint8Array(100), tagOf(cause, 7));
  t.deepEqual(
    [150, 250, 350, 450, 550, 650].map((bytes) => log.after(0, 6, bytes).count),
    [1, 2, 2, 2, 5, 6],
  );
  t.deepEqual(
    [1, 3, 5].map((most) => listingOf({ epoch: 'f' }, ['books', log], 0, 3, most)[0]),
    [2, 2, 5],
  );
});

test('a setAside that rejects stops neither the repair nor the process', async (t) => {
  let calls = 0;
  const props = { initialState: 0, digests: 1, setAside: () => Promise.reject(new Error(`call ${++calls}`)) };
  const fleet = await Fleet.open(t, programOf('replicated', add, props));
  await fleet.roll(programOf('replicated', double, props), 'a');
  await fleet.ask(1);
  await fleet.domain.advance(5000);
  t.deepEqual([await fleet.states(), calls], [[1, 1, 1], 1]);
});
