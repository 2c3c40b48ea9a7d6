/** Clients watch ranges of the listed collections, and get what the rules show. */
import { createServer } from 'node:http';
import test, { type ExecutionContext } from 'ava';
import { z } from 'zod';
import { connect, type GatewayError, watchRange } from '../../../../actors/web/client/index.js';
import { expose, gateway } from '../../../../actors/web/gateway/index.js';
import { collection, defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { eventually } from '../../../harness/waiting.js';
import { userOf } from './asking.js';
import { listening, startSite } from './site.js';

const room = defineObject({
  state: () => 0,
  collections: {
    lines: collection<number, { text: string; to: string }>(),
    days: collection<Date, number>(),
    hidden: collection(),
  },
  methods: {
    say(ctx, text: string, to: string) {
      ctx.collections.lines.set(++ctx.state, { text, to });
      ctx.collections.days.set(new Date(ctx.state), ctx.state);
    },
  },
});

async function startRooms(t: ExecutionContext) {
  const [{ system }] = await startSite(t);
  const rooms = spawnObjects(system, room, 'rooms', { shards: 1 });
  const exposed = {
    rooms: expose(rooms, {
      allow: (_user, key) => key !== 'private',
      collections: {
        lines: { watch: ({ text, to }, user) => to === user.id && text, limitMax: 3 },
        days: { watch: () => true, key: z.coerce.date() },
      },
    }),
    hasty: expose(rooms, {
      allow: () => true,
      collections: { lines: { watch: () => Promise.reject(new Error('down')) as never } },
    }),
    plain: expose(rooms, { allow: () => true, watch: (count) => count }),
  };
  const api = gateway(system, { authenticate: userOf, expose: exposed });
  const server = createServer(api);
  const url = `${await listening(t, server)}/api`;
  const clientOf = (user: string) => {
    const client = connect<typeof api>(url, { headers: { 'x-user': user } });
    t.teardown(client.close);
    return client;
  };
  const hall = rooms.of('a/b');
  for (const [text, to] of ['ann', 'bob', 'ann', 'bob'].entries()) await hall.say(`line ${text}`, to);
  return { rooms, hall, server, clientOf };
}

/** The first page, or the code of the refusal. */
function firstOf(ref: unknown, name: unknown, range: unknown): Promise<unknown> {
  return new Promise((resolve) => {
    watchRange(ref as never, name as never, range as never, resolve, (error) => resolve((error as GatewayError).code));
  });
}

test('each user follows a range as the rule shows it, also through a broken stream', async (t) => {
  const { hall, server, clientOf } = await startRooms(t);
  const ann = clientOf('ann').rooms.of('a/b');
  const range = { reverse: true, limit: 3 };
  const live = watchRange(ann, 'lines', range);
  const rows = (): [number, string][] | undefined => live.get();
  t.is(watchRange(ann, 'lines', { ...range }), live);
  t.teardown(live.subscribe(() => undefined));
  await eventually(() => rows()?.join() === '3,line 2', 'the first page');
  t.is(String(await firstOf(clientOf('bob').rooms.of('a/b'), 'lines', range)), '4,line 3,2,line 1');
  await hall.say('live', 'ann');
  await eventually(() => rows()?.join() === '5,live,3,line 2', 'the next page');
  server.closeAllConnections();
  await hall.say('later', 'ann');
  await eventually(() => rows()?.join() === '6,later,5,live', 'the page of the next stream');
  t.deepEqual(await firstOf(ann, 'days', { after: new Date(5) }), [[new Date(6).toJSON(), 6]]);
  // @ts-expect-error -- it is not listed
  void (() => watchRange(ann, 'hidden'));
});

test('a rule that gives a rejected promise for each row fails the watch, and not the process', async (t) => {
  const { clientOf } = await startRooms(t);
  t.is(await firstOf(clientOf('ann').hasty.of('a/b'), 'lines', {}), 'failed');
});

test('nothing is exposed unless it is listed, allowed and within the limit', async (t) => {
  const { rooms, clientOf } = await startRooms(t);
  const client = clientOf('ann');
  const hall = client.rooms.of('a/b');
  const refusals: [ref: unknown, name: unknown, range: unknown, code: string][] = [
    [hall, 'hidden', {}, 'not-found'],
    [hall, 'constructor', {}, 'not-found'],
    [client.plain.of('a/b'), 'lines', {}, 'not-found'],
    [client.rooms.of('private'), 'lines', {}, 'forbidden'],
    [client.rooms.of('empty'), 'lines', { limit: 4 }, 'too-large'],
    [hall, 'lines', {}, 'too-large'],
    [hall, 'lines', { limit: '9' }, 'invalid'],
    [hall, 'lines', { after: {} }, 'invalid'],
    [hall, 'days', { after: 'never' }, 'invalid'],
    [hall, 'lines', null, 'bad-request'],
  ];
  const codes = await Promise.all(refusals.map(([ref, name, range]) => firstOf(ref, name, range)));
  t.deepEqual(
    codes,
    refusals.map((each) => each[3]),
  );
  for (const collections of [{ lnes: { watch: () => true } }, { lines: {} }, { lines: true }, ['lines']])
    t.throws(() => expose(rooms, { allow: () => true, collections: collections as never }), { name: 'InvalidOption' });
  // @ts-expect-error -- dates need a schema
  void (() => expose(rooms, { allow: () => true, collections: { days: { watch: () => true } } }));
});
