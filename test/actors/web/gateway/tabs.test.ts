/** The seats and rides of a browser's tabs, in virtual time. test/system/gateway has them in a real browser. */
// @alone because it replaces globals
import { mock } from 'node:test';
import { setImmediate as settle } from 'node:timers/promises';
import test from 'ava';
import { Attempt } from '../../../../actors/web/client/attempt.js';
import { connect } from '../../../../actors/web/client/connect.js';
import { Gateways } from '../../../../actors/web/client/gateways.js';
import { Line } from '../../../../actors/web/client/line.js';
import { bodyOfRide, carrierOf } from '../../../../actors/web/client/rides.js';
import { Tabs } from '../../../../actors/web/client/tabs.js';
import type { ClientStatus, Live } from '../../../../actors/web/client/types.js';

const url = 'http://tabs.test/api';
const never = new AbortController().signal;
const channels = new Set<Channel>();
let posted = 0;
/** The requests so far. The test answers them. */
let requests: { query: URLSearchParams; signal: AbortSignal; answer: (response: Response) => void }[] = [];

/** A `BroadcastChannel` whose messages have all arrived after `settle`. */
class Channel extends EventTarget {
  onmessage?: (message: { data: unknown }) => void;

  constructor(readonly name: string) {
    super();
    channels.add(this);
  }

  postMessage(value: unknown): void {
    posted += 1;
    for (const other of channels) {
      if (other === this || other.name !== this.name) continue;
      const data = structuredClone(value);
      queueMicrotask(() => channels.has(other) && other.onmessage?.({ data }));
    }
  }

  close(): void {
    channels.delete(this);
  }
}

test.beforeEach(() => {
  channels.clear();
  posted = 0;
  requests = [];
  mock.timers.enable({ apis: ['setTimeout', 'Date'], now: 1e9 });
  // evenly spread, and the same in each run
  let drawn = 0;
  mock.method(Math, 'random', () => (++drawn * Math.SQRT2) % 1);
  mock.method(performance, 'now', () => Date.now());
  const fetch = (target: string, { signal }: { signal: AbortSignal }) =>
    new Promise((answer) => requests.push({ query: new URL(target).searchParams, signal, answer }));
  Object.assign(globalThis, { BroadcastChannel: Channel, document: {}, fetch });
});
test.afterEach.always(() => mock.reset());

async function pass(millis: number): Promise<void> {
  await settle();
  for (let passed = 0; passed < millis; passed += 25) {
    mock.timers.tick(25);
    await settle();
  }
}

/** Tabs that take seats for an hour, and have streams with these addresses. */
async function seated(...addresses: (string | undefined)[]): Promise<Tabs[]> {
  const all: Tabs[] = [];
  for (const address of addresses) {
    const tabs = new Tabs(url);
    tabs.leaseMillis = 3_600_000;
    await Promise.all([tabs.choose(never), pass(25)]);
    tabs.announce(address);
    all.push(tabs);
  }
  return all;
}

/** The status of a new client that watches something. */
function watching(): Live<ClientStatus> {
  const client = connect(url) as unknown as { stock: { watch(next: () => void): void }; status: Live<ClientStatus> };
  client.stock.watch(() => undefined);
  return client.status;
}

test.serial('of a hundred tabs that claim at once two get seats, with a few messages for each tab', async (t) => {
  const all = Array.from({ length: 100 }, () => new Tabs(url));
  const choices = all.map(async (tabs) => {
    const via = await tabs.choose(never);
    tabs.announce('address');
    return via;
  });
  await pass(50);
  t.is((await Promise.all(choices)).filter((via) => via === undefined).length, 2);
  t.true(posted < 1500, `${posted} messages`);
});

test.serial('a tab finds its carrier without a timer, which a hidden tab gets late', async (t) => {
  await seated('one', 'two');
  t.is(await Promise.race([new Tabs(url).choose(never), settle('nothing')]), 'one');
});

test.serial('a rider learns at once that its carrier has gone', async (t) => {
  const [one] = await seated('one', 'two');
  const rider = new Tabs(url);
  await Promise.all([rider.choose(never), pass(25)]);
  t.plan(1);
  rider.onLoss = () => t.pass();
  one?.close();
  await settle();
});

test.serial('a rider without timers leaves a crashed carrier and takes a seat, as the others speak', async (t) => {
  const [one, two] = (await seated('one', 'two')) as [Tabs, Tabs];
  watching();
  await pass(100);
  requests[0]?.answer(new Response(null, { status: 204 }));
  one.announce('one', Date.now() + 1000);
  await settle();
  [...channels][0]?.close();
  let now = Date.now();
  mock.method(Date, 'now', () => now);
  for (let second = 0; second < 4; second++) {
    now += 1000;
    two.announce('renewed');
    await settle();
  }
  t.true(requests[1]?.query.has('carry'));
});

test.serial('no tab rides to another gateway of the host', async (t) => {
  await seated('one', 'two');
  const [via] = await Promise.all([new Tabs(`${url}-2`).choose(never), pass(25)]);
  t.is(via, undefined);
});

test.serial('after a ride has failed, a tab tries the other carrier', async (t) => {
  await seated('one', 'two');
  watching();
  await pass(100);
  requests[0]?.answer(new Response(null, { status: 503 }));
  await pass(1000);
  t.deepEqual(
    requests.map(({ query }) => query.get('via')),
    ['one', 'two'],
  );
});

test.serial(
  'a tab takes the seat of a crashed one that has not expired, as after the clock was set back',
  async (t) => {
    await seated('one', 'two');
    const [crashing] = channels;
    watching();
    await pass(100);
    crashing?.close();
    requests[0]?.answer(new Response(null, { status: 503 }));
    await pass(1000);
    t.true(requests[1]?.query.has('carry'));
  },
);

test.serial('a tab that waits long for a carrier does not say that it is live', async (t) => {
  const carriers = await seated('one', 'two');
  const status = watching();
  await pass(100);
  requests[0]?.answer(new Response(null, { status: 204 }));
  new Channel(requests[0]?.query.get('ride') as string).postMessage('event: hello\ndata: {"beat":1000}\n\n');
  await pass(100);
  t.is(status.get()?.state, 'live');
  for (const tabs of carriers.toReversed()) tabs.announce();
  await pass(3000);
  t.is(status.get()?.state, 'reconnecting');
});

test.serial('a page that may not have a channel has a stream of its own', async (t) => {
  mock.method(globalThis, 'BroadcastChannel', function refuse() {
    throw new DOMException('The operation is insecure.', 'SecurityError');
  });
  watching();
  await pass(100);
  t.deepEqual(
    requests.map(({ query }) => [...query.keys()]),
    [['v', 'page']],
  );
});

test.serial('a carrier dismisses riders that go or are silent, once, and keeps no channel of theirs', async (t) => {
  const dismissed: string[] = [];
  const carry = carrierOf(never, (id) => dismissed.push(id));
  const going = new AbortController();
  bodyOfRide('goes', going.signal);
  bodyOfRide('stays', never);
  const beat = (text: string | null): Promise<void> => {
    for (const id of ['goes', 'stays', 'silent']) carry(id, text);
    return pass(1000);
  };
  await beat(':\n\n');
  going.abort();
  await settle();
  t.deepEqual(dismissed, ['goes']);
  for (let second = 0; second < 10; second++) await beat(':\n\n');
  t.deepEqual(dismissed, ['goes', 'silent']);
  await beat(null);
  t.is(channels.size, 1);
});

test.serial('a carrier answers each ping, with one request at a time that ends with its stream', async (t) => {
  watching();
  await pass(100);
  const { readable, writable } = new TextEncoderStream();
  const stream = writable.getWriter();
  requests[0]?.answer(new Response(readable, { headers: { 'content-type': 'text/event-stream' } }));
  await stream.write('event: hello\ndata: {"beat":1000,"address":"own"}\n\n');
  for (let pings = 0; pings < 2; pings++) {
    await stream.write('event: ping\ndata: {}\n\n');
    await pass(100);
  }
  const pongs = (): string[] =>
    requests
      .filter(({ query }) => query.has('end'))
      .map(({ query, signal }) => `${query.get('via') ?? ''} ${signal.aborted}`);
  t.deepEqual(pongs(), ['own true', 'own false']);
  await stream.close();
  await pass(100);
  t.deepEqual(pongs(), ['own true', 'own true']);
});

test.serial('a tab that watches nothing any more counts as a rider no longer', async (t) => {
  await seated('one', 'two');
  const gateways = new Gateways([url], {});
  const ignore = (): void => undefined;
  const line = new Line(gateways, () => Promise.resolve(), ignore);
  const attempt = new Attempt([]);
  void line.read(attempt, { request: () => new Promise(ignore), greet: ignore, take: ignore });
  await pass(100);
  t.regex(gateways.riding?.via ?? '', /^(one|two)$/);
  attempt.end();
  line.close();
  t.is(gateways.riding, undefined);
});

for (const [who, via, silences, isPatient] of [
  ['a rider', 'one', 0, false],
  ['a rider whose short tries have failed', 'one', 5, true],
  ['a client with a stream of its own', undefined, 0, true],
] as const) {
  test.serial(`while it suspects a freeze, a late answer makes ${who} ${isPatient ? '' : 'not '}patient`, async (t) => {
    const gateways = new Gateways([url], {});
    gateways.riding = { via, signal: never };
    gateways.suspect();
    // quick answers in between must not make it forget
    for (const [index, millis] of [3000, 0, 1500, 0, 1500].entries()) {
      const attempt = new Attempt([]);
      gateways.expect(attempt, index === 0 ? silences : 0);
      const answer = gateways.fetch({ path: 'late', headers: {} }, {}, attempt.signal);
      await pass(millis);
      requests.findLast(({ query }) => !query.has('failed'))?.answer(new Response(null, { status: 204 }));
      await answer;
    }
    const next = new Attempt([]);
    gateways.expect(next, 0);
    await pass(2000);
    t.is(next.isOver, !isPatient);
  });
}
