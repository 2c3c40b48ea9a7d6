/** Calls that take long, in `allow` or in a method that streams. Their user is an instance of a class. */
import { EventEmitter, once } from 'node:events';
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import test, { type ExecutionContext } from 'ava';
import { z } from 'zod';
import { connect } from '../../../../actors/web/client/index.js';
import { expose, gateway } from '../../../../actors/web/gateway/index.js';
import { defineObject, spawnObjects, type User } from '../../../../actors/objects/index.js';
import { secondTier } from '../../../harness/tiers.js';
import { eventually } from '../../../harness/waiting.js';
import { ask, begin, headOf, Reading, responsesAt, written } from './asking.js';
import { listening, startSite } from './site.js';

class Account {
  readonly #name = 'ann';

  get id(): string {
    return this.#name;
  }

  greeting(): string {
    return `hello ${this.#name}`;
  }
}

async function startDesks(
  t: ExecutionContext,
  allow: (user: User, key: string) => boolean | Promise<boolean>,
  callsMax?: number,
) {
  const gate = new EventEmitter();
  const desk = defineObject({
    state: () => 0,
    methods: {
      add: (ctx, amount?: number) => (ctx.state += amount ?? 1),
      async *answer(ctx) {
        yield 'first';
        await once(gate, 'open');
        yield 'second';
        ctx.state += 1;
        return ctx.user;
      },
    },
  });
  const [{ system }] = await startSite(t);
  const desks = spawnObjects(system, desk, 'desks', { shards: 1, timeLimit: 120_000 });
  const exposed = expose(desks, {
    allow,
    watch: (sum, user) => `${(user as Account).greeting()} ${sum}`,
    methods: { add: { input: [z.number().optional()] }, answer: { input: [] } },
  });
  const api = gateway(system, { authenticate: () => new Account(), expose: { desks: exposed }, limits: { callsMax } });
  const server = createServer(api);
  const url = `${await listening(t, server)}/api`;
  const client = connect<typeof api>(url);
  t.teardown(client.close);
  return { gate, server, url, client };
}

/** An `allow` whose first answer for each key waits for the test. */
function heldAllow() {
  const waiting = new Map<string, (isAllowed: boolean) => void>();
  const allow = (_: User, key: string) =>
    waiting.has(key) || new Promise<boolean>((resolve) => waiting.set(key, resolve));
  return { waiting, allow };
}

test('a streamed answer resumes after its connection has broken', async (t) => {
  const { gate, server, client } = await startDesks(t, (user) => user instanceof Account);
  const call = client.desks.of('k').answer();
  const words: string[] = [];
  for await (const item of call) {
    if (words.push(item.kind === 'value' ? item.value : item.kind) > 1) continue;
    server.closeAllConnections();
    gate.emit('open');
  }
  t.deepEqual([...words, await call], ['first', 'second', { id: 'ann' }]);
  t.is(await client.desks.of('k').read(), 'hello ann 1');
});

secondTier('an allow that hangs keeps no client, and its call is not made twice', async (t) => {
  const { waiting, allow } = heldAllow();
  const { client } = await startDesks(t, allow);
  const called = client.desks.of('called');
  t.deepEqual(await Promise.all([client.desks.of('read').read(), called.add(5)]), ['hello ann 0', 5]);
  waiting.get('called')!(true);
  t.is(await called.add(0), 5);
});

secondTier('a call whose client has left while allow hangs gives its room back, and is not made later', async (t) => {
  const { waiting, allow } = heldAllow();
  const { url } = await startDesks(t, (user, key) => key === 'quick' || allow(user, key), 1);
  const { socket } = written(t, url, `${headOf('POST /api/desks/add?key-in-body&v=2', 'content-length: 7')}["k",5]`);
  await eventually(() => waiting.has('k'), 'allow');
  socket.destroy();
  await eventually(async () => (await ask(`${url}/desks?key=quick`)).outcome === '200' || sleep(200, false), 'room');
  waiting.get('k')!(true);
  t.is((await ask(`${url}/desks/add?key=k`, { body: '[0]' })).text, '0');
});

test('no answer begins before its body has been read, not even one that may ride', async (t) => {
  const { waiting, allow } = heldAllow();
  const { url } = await startDesks(t, (user, key) => key === 'quick' || allow(user, key));
  const carrier = new Reading(await begin(`${url}/watch?v=2&carry=1`, { body: '["desks/quick"]' }));
  await carrier.untilValues(1);
  const { address } = JSON.parse(carrier.events[0]!.data!) as { address: string };
  const { socket } = written(
    t,
    url,
    headOf(`POST /api/desks/add?key=k&v=2&via=${address}&ride=r`, 'content-length: 4'),
  );
  await eventually(() => waiting.has('k'), 'allow');
  await sleep(1000);
  t.is(socket.bytesRead, 0);
  socket.write('[50]');
  waiting.get('k')!(true);
  await eventually(async () => (await ask(`${url}/desks?key=k`)).text === '"hello ann 50"', 'the whole amount');
});

test('a late refusal does not wait for the body, and ends the connection', async (t) => {
  const { waiting, allow } = heldAllow();
  const { url } = await startDesks(t, allow);
  const { heard } = written(t, url, headOf('POST /api/desks/add?key=k&v=2', 'content-length: 1000000000'));
  await eventually(() => waiting.has('k'), 'allow');
  waiting.get('k')!(false);
  t.regex(await heard, /connection: close.*"forbidden"/is);
});

test('a call that a middleware has answered is not made without its arguments', async (t) => {
  const { waiting, allow } = heldAllow();
  const { server, url } = await startDesks(t, allow);
  const responses = responsesAt(server);
  const { socket } = written(t, url, headOf('POST /api/desks/add?key=k', 'content-length: 3'));
  await eventually(() => waiting.has('k'), 'allow');
  await once(responses[0]!.writeHead(503).end(), 'close');
  socket.write('[5]');
  await once(responses[0]!.req, 'end');
  waiting.get('k')!(true);
  t.is((await ask(`${url}/desks/add?key=k`, { body: '[0]' })).text, '0');
});
