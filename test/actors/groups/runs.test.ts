/** What happens in the middle of a burst has the same effect as it has on a single message. */
import test, { type ExecutionContext } from 'ava';
import { dispatch, query, stop, type Ref } from 'nact';
import type { Observable } from 'rxjs';
import {
  deliveries,
  events,
  leave,
  memoryHub,
  multicast,
  read,
  spawnReplicated,
  status,
  views,
  type GroupFunc,
  type GroupRef,
  type ReplicatedProps,
} from '../../../actors/index.js';
import { memberOf } from '../../../actors/groups/host/registry.js';
import { rememberingLogger, system, viewOf } from '../../harness/systems.js';

type Log = readonly number[];
type Props = ReplicatedProps<Log, number>;

/** By `middle` the library has long taken the function for synchronous. */
const burst = Array.from({ length: 300 }, (_, i) => i + 1);
const middle = 200;
const withoutMiddle = burst.filter((n) => n !== middle);
const append = (log: Log, n: number): Log => [...log, n];

interface Pair {
  readonly refs: readonly [GroupRef<number, Log>, GroupRef<number, Log>];
  readonly systems: readonly Ref<unknown>[];
  readonly lines: readonly string[];
}

async function pair(t: ExecutionContext, f: GroupFunc<Log, number>, props: Props = {}): Promise<Pair> {
  const hub = memoryHub();
  const { logger, lines } = rememberingLogger();
  const systems = ['a', 'b'].map((name) => system(t, hub, name, { logger }));
  const refs = systems.map((each) => spawnReplicated(each, f, 'g', { initialState: [], ...props }));
  await Promise.all(refs.map((ref) => viewOf(ref, 2)));
  return { refs: refs as unknown as Pair['refs'], systems, lines };
}

/** The first member sends the burst. Resolves with the state of each. */
async function statesAfterBurst({ refs }: Pair): Promise<Log[]> {
  await Promise.all(burst.map((n) => multicast(refs[0], n)).map(({ delivered }) => delivered));
  return Promise.all(refs.map((ref) => read(ref, (log) => log, { linearizable: true })));
}

test('each call has a context of its own, and the member keeps count', async (t) => {
  const contexts: Parameters<GroupFunc<Log, number>>[2][] = [];
  const members = await pair(t, (log, n, ctx) => (contexts.push(ctx), append(log, n)));
  for (const n of burst) dispatch(members.refs[0], n);
  await read(members.refs[0], (log) => log);
  t.like(memberOf(members.refs[0]).replica, { position: burst.length, time: contexts.at(-1)?.time });
  await read(members.refs[1], (log) => log, { linearizable: true });
  for (const name of ['a', 'b'])
    t.deepEqual(
      contexts.filter(({ me }) => me.name === name).map(({ position, from, mine }) => [position, from.name, mine]),
      burst.map((n) => [n, 'a', name === 'a']),
    );
  t.is(new Set(contexts.map((ctx) => ctx.random())).size, burst.length);
  t.deepEqual(
    members.refs.map((ref) => memberOf(ref).host.incarnation.core?.groups.get('g')?.backlog.bytes),
    [0, 0],
  );
});

test('a function that throws loses that message alone', async (t) => {
  const members = await pair(t, (log, n) => {
    if (n === middle) throw new Error('no');
    return append(log, n);
  });
  t.deepEqual(await statesAfterBurst(members), [withoutMiddle, withoutMiddle]);
});

for (const [what, thrown] of Object.entries({ 'an error': new Error('no'), 'no text': Object.create(null) as Error })) {
  test(`a message that cannot be decoded is left out alone, if the codec throws ${what}`, async (t) => {
    const codec = {
      name: 'text',
      encode: (value: unknown) => Buffer.from(JSON.stringify(value)),
      decode(bytes: Uint8Array): unknown {
        const value: unknown = JSON.parse(Buffer.from(bytes).toString());
        if (value === middle) throw thrown;
        return value;
      },
    };
    t.deepEqual(await statesAfterBurst(await pair(t, append, { codec })), [withoutMiddle, withoutMiddle]);
  });
}

test('a function that returns nothing keeps the state', async (t) => {
  const members = await pair(t, (log, n) => (n === middle ? (undefined as never) : append(log, n)));
  t.deepEqual(await statesAfterBurst(members), [withoutMiddle, withoutMiddle]);
});

test('the next message waits for a function that returns a promise for once', async (t) => {
  const later = (log: Log, n: number) => new Promise<Log>((resolve) => setTimeout(resolve, 5, append(log, n)));
  const members = await pair(t, (log, n) => (n === middle ? later(log, n) : append(log, n)));
  t.deepEqual(await statesAfterBurst(members), [burst, burst]);
});

test('a subscriber gets every delivery from the call on in which it has subscribed', async (t) => {
  const seen: unknown[] = [];
  const members: Pair = await pair(t, (log, n, { mine }) => {
    if (mine && n === middle) deliveries(members.refs[0]).subscribe(({ message }) => seen.push(message));
    return append(log, n);
  });
  await statesAfterBurst(members);
  t.deepEqual(seen, burst.slice(middle - 1));
});

test('only subscribers of deliveries and of all events make the member report each delivery', async (t) => {
  const [ref] = (await pair(t, append)).refs;
  const { stream } = memberOf(ref);
  const subscriptions = [views(ref), status(ref), deliveries(ref), events(ref)].map((each: Observable<unknown>) =>
    each.subscribe(),
  );
  t.is(stream.readers, 2);
  for (const subscription of subscriptions) subscription.unsubscribe();
  t.is(stream.readers, 0);
});

test('events without messages bring views and status, and cost the member no report of deliveries', async (t) => {
  const members = await pair(t, append);
  const [ref] = members.refs;
  const kinds = new Set<string>();
  events(ref, { messages: false }).subscribe(({ kind }) => kinds.add(kind));
  t.is(memberOf(ref).stream.readers, 0);
  deliveries(ref).subscribe();
  await statesAfterBurst(members);
  stop(members.systems[1] as Ref<unknown>);
  await viewOf(ref, 1);
  await leave(ref);
  t.deepEqual([...kinds].sort(), ['status', 'view']);
});

test('a function that stops its system is not called again', async (t) => {
  const calls = { before: 0, after: 0 };
  const members: Pair = await pair(t, (log, n, { me }) => {
    if (me.name !== 'b') return append(log, n);
    calls[memberOf(members.refs[1]).phase.kind === 'gone' ? 'after' : 'before'] += 1;
    if (n === middle) stop(members.systems[1] as Ref<unknown>);
    return append(log, n);
  });
  for (const n of burst) dispatch(members.refs[0], n);
  await memberOf(members.refs[1]).life.left.promise;
  t.true(calls.before >= middle);
  t.is(calls.after, 0);
});

test('the replicas are compared at every position that the user has chosen', async (t) => {
  const lengths: number[] = [];
  const digest = (log: Log) => (lengths.push(log.length), String(log.length));
  // the comparison in the background would call `digest` too, at a time of its own
  await statesAfterBurst(await pair(t, append, { digests: 70, digest, compare: false }));
  t.deepEqual(new Set(lengths), new Set([70, 140, 210, 280]));
  t.is(lengths.length, 2 * 4);
});

test('a query in the middle gets its reply', async (t) => {
  const { refs } = await pair(t, (log, n, ctx) => (ctx.reply(n), append(log, n)));
  for (const n of burst) dispatch(refs[0], n);
  t.is(await query(refs[0], () => 7, 5000), 7);
});

test('byte arrays of a burst stay as they were sent, and a detached one is refused without a trace', async (t) => {
  const hub = memoryHub();
  const keep = (all: Uint8Array[], bytes: Uint8Array) => (all.push(bytes), all);
  const refs = ['a', 'b'].map((name) => spawnReplicated(system(t, hub, name), keep, 'g', { initialState: [] }));
  await Promise.all(refs.map((ref) => viewOf(ref, 2)));
  const [a] = refs as [(typeof refs)[number]];
  const detached = new Uint8Array(1);
  structuredClone(detached, { transfer: [detached.buffer] });
  const sent = [...burst, ...burst, 4094, 4095, 40_000, 70_000, 1].map((n) => new Uint8Array(n).map((_, i) => n + i));
  for (const bytes of sent) {
    dispatch(a, bytes);
    if (bytes.length === middle) t.throws(() => dispatch(a, detached));
  }
  await read(a, () => undefined);
  for (const ref of refs) t.deepEqual(await read(ref, (all) => all, { linearizable: true }), sent);
});

test('events and read name a wrong option, and events still serves as a callback of map', async (t) => {
  const { refs } = await pair(t, append);
  const [ref] = refs;
  t.throws(() => events(ref, { messages: 'false' as never }), { message: /messages must be true or false/ });
  t.throws(() => events(ref, { message: false } as never), { message: /message/ });
  const wrong = read(ref, () => 0, { lease: 'false' as never });
  await t.throwsAsync(wrong, { message: /lease must be true or false, not 'false'/ });
  t.is(refs.map(events as (ref: unknown) => unknown).length, 2);
});
