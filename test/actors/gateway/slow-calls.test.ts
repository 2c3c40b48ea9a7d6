/** Calls that take long, in `allow` or in a method that streams. Their user is an instance of a class. */
import { EventEmitter, once } from 'node:events';
import { createServer } from 'node:http';
import test, { type ExecutionContext } from 'ava';
import { z } from 'zod';
import { connect } from '../../../actors/client/index.js';
import { expose, gateway } from '../../../actors/gateway/index.js';
import { defineObject, spawnObjects, type User } from '../../../actors/objects/index.js';
import { eventually } from '../../harness/waiting.js';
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

async function startDesks(t: ExecutionContext, allow: (user: User, key: string) => boolean | Promise<boolean>) {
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
  const api = gateway(system, { authenticate: () => new Account(), expose: { desks: exposed } });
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

test('an allow that hangs keeps no client, and its call is not made later', async (t) => {
  const { waiting, allow } = heldAllow();
  const { url } = await startDesks(t, allow);
  const streams = [
    new Reading(await begin(`${url}/desks?key=read&v=2`)),
    new Reading(await begin(`${url}/desks/add?key-in-body&v=2`, { body: '["called",5]' })),
  ];
  for (const stream of streams) {
    await stream.untilEnd();
    t.like(JSON.parse(stream.events.at(-1)!.data!), { code: 'unavailable', mayHaveTakenEffect: false });
  }
  waiting.get('called')!(true);
  t.is((await ask(`${url}/desks/add?key=called`, { body: '[0]' })).text, '0');
});

test('a retry, and a call whose body is still on its way, get no early answer', async (t) => {
  const { waiting, allow } = heldAllow();
  const { server, url } = await startDesks(t, (user, key) => key === 'quick' || allow(user, key));
  const responses = responsesAt(server);
  written(t, url, headOf('POST /api/desks/add?key=quick&v=2', 'content-length: 3'));
  written(t, url, headOf('POST /api/desks/add?key=retry&v=2&call-by=headers', 'content-length: 0'));
  await eventually(() => waiting.has('retry') && responses.length === 2, 'both requests');
  await begin(`${url}/desks?key=later&v=2`);
  t.false(responses.slice(0, 2).some((each) => each.headersSent && each.statusCode === 200));
});

test('a late refusal does not wait for the body, and ends the connection', async (t) => {
  const { waiting, allow } = heldAllow();
  const { url } = await startDesks(t, allow);
  const { socket, heard } = written(t, url, headOf('POST /api/desks/add?key=k&v=2', 'content-length: 1000000000'));
  await eventually(() => socket.bytesRead > 0, 'the head');
  waiting.get('k')!(false);
  t.regex(await heard, /connection: close.*event: problem\ndata: [^\n]*"forbidden"/is);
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
