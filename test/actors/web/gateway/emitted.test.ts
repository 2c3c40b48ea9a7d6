/** Events reach clients once and in order, or a gap says otherwise. */
import { setTimeout as sleep } from 'node:timers/promises';
import test from 'ava';
import { emitted, type GatewayClient, type GatewayError } from '../../../../actors/web/client/index.js';
import { expose } from '../../../../actors/web/gateway/index.js';
import { leaveDomain } from '../../../../actors/index.js';
import { secondTier } from '../../../harness/tiers.js';
import { eventually } from '../../../harness/waiting.js';
import { begin, Reading, responsesAt, watching } from './asking.js';
import { startChat } from './chat.js';
import { type Api, startSite } from './site.js';

/** Resolves with a list that grows, when it has its first item. */
async function heardAt(ref: { '~events': unknown }): Promise<unknown[]> {
  const heard: unknown[] = [];
  emitted(
    ref,
    (item) => heard.push(item.kind === 'event' ? item.event : `(${item.kind})`),
    (error) => heard.push(`(${(error as GatewayError).code})`),
  );
  await eventually(() => heard.length > 0, 'the start');
  return heard;
}

const itemsIn = ({ events }: Reading): string[] =>
  events
    .filter(({ event }) => event === 'emitted')
    .map(({ data }) => (JSON.parse(data!) as { value: { kind: string; event?: string } }).value)
    .map(({ kind, event }) => event?.trim() ?? `(${kind})`);

test('each user gets what the rule gives that user, with its type', async (t) => {
  const { clientOf, hall } = await startChat(t);
  const [ann, bob] = [clientOf('ann'), clientOf('bob')];
  await hall.say('before');
  const heard = await Promise.all([ann.rooms, bob.rooms, bob.whispers].map((each) => heardAt(each.of('hall'))));
  for (const [text, to] of [['psst', 'ann'], ['é\n\n😀'], [''], [''], ['last', 'bob']]) await hall.say(text!, to);
  await eventually(() => heard.flat().length >= 12, 'all events');
  t.deepEqual(heard, [
    ['(start)', 'psst', 'é\n\n😀', '', ''],
    ['(start)', 'é\n\n😀', '', '', 'last'],
    ['(start)', { text: 'last', to: 'bob' }],
  ]);
  void [
    () => emitted(bob.rooms.of('k'), (item): string => (item.kind === 'event' ? item.event : '')),
    () => emitted(bob.whispers.of('k'), (item): string => (item.kind === 'event' ? item.event.text : '')),
    () =>
      emitted(bob.kinds.of('k'), (item): string => (item.kind === 'event' && 'to' in item.event ? item.event.to : '')),
    // @ts-expect-error -- a hidden field
    () => emitted(bob.rooms.of('k'), (item) => void (item.kind === 'event' && item.event.to)),
  ];
});

test('users who see one event differently each get their own', async (t) => {
  const { clientOf, hall } = await startChat(t);
  const heard = await Promise.all(['ann', 'bob'].map((user) => heardAt(clientOf(user).greetings.of('hall'))));
  await hall.say('hello');
  await eventually(() => heard.flat().length >= 4, 'both events');
  t.deepEqual(heard.flat(), ['(start)', 'hello ann', '(start)', 'hello bob']);
});

test('events need their rule and the right to the key, and an async rule shows nothing', async (t) => {
  const { clientOf, hall } = await startChat(t);
  t.deepEqual(await heardAt(clientOf('bob').rooms.of('private')), ['(forbidden)']);
  const heard = await heardAt(clientOf('bob').broken.of('hall'));
  await hall.say('secret');
  await eventually(() => heard.length > 1, 'the failure');
  t.deepEqual(heard, ['(start)', '(failed)']);
  const [{ url, prices }] = await startSite(t);
  const paths = ['lists:events/k', 'lists:presence/k', 'lists:other/k', 'total:events'];
  const stream = await watching(url, paths);
  await eventually(() => stream.problems.length === paths.length, 'the refusals');
  t.deepEqual(new Set(stream.problems), new Set(paths.map((path) => `${path} not-found`)));
  t.throws(() => expose(prices, { events: () => true } as never), { message: /only the result of spawnObjects/ });
});

secondTier('events come once and in order through renewals, cuts and a server that leaves', async (t) => {
  const { clientOf, servers, cut, system } = await startChat(t, 3, { streamMillis: 150 });
  const heard = await Promise.all(['ann', 'bob'].map((user) => heardAt(clientOf(user).rooms.of('hall'))));
  const said = ['(start)'];
  for (let i = 1; i <= 200; i++) {
    await servers[2]!.rooms.of('hall').say(String(i));
    said.push(String(i));
    if (i % 50 === 0) cut();
    if (i === 120) void leaveDomain(system);
    await sleep(5);
  }
  await eventually(() => heard.every((each) => each.at(-1) === '200'), 'the last event');
  t.deepEqual(heard, [said, said]);
});

test('a later listener gets only later events', async (t) => {
  const { clientOf, hall } = await startChat(t);
  const client = clientOf('ann');
  const stop = await new Promise<() => void>((resolve) => {
    const end = emitted(client.rooms.of('hall'), () => resolve(end));
  });
  stop();
  await eventually(() => client.status.get()?.state === 'idle', 'the end of the stream');
  await hall.say('unheard');
  const first = await heardAt(client.rooms.of('hall'));
  await hall.say('one');
  await eventually(() => first.includes('one'), 'the first event');
  const second = await heardAt(client.rooms.of('hall'));
  await hall.say('two');
  await eventually(() => second.length > 1, 'the second event');
  t.deepEqual([first.join(), second.join()], ['(start),one,two', '(start),two']);
});

test('a client that has missed too much gets a gap, but not for events that it may not see', async (t) => {
  const { clientOf, hall, hooks, cut, server } = await startChat(t, 1, { streamMillis: 3_600_000 });
  const heard = await heardAt(clientOf('ann').rooms.of('hall'));
  const flood = async (): Promise<void> => {
    for (let i = 0; i < 30; i++) await hall.say(' '.repeat(100_000), 'bob');
  };
  await flood();
  // two heartbeats, by the gateway's own timers
  for (let i = 0; i < 10; i++) await sleep(250);
  const responses = responsesAt(server);
  cut();
  await eventually(() => responses.length > 0, 'the next stream');
  await hall.say('one');
  await eventually(() => heard.length > 1, 'the first event');
  hooks.intercept = ({ socket }) => socket.destroy();
  cut();
  await hall.say('lost');
  await flood();
  hooks.intercept = () => false;
  await eventually(() => heard.length > 2, 'the gap');
  await hall.say('two');
  await eventually(() => heard.length > 3, 'the next event');
  t.deepEqual(heard, ['(start)', 'one', '(gap)', 'two']);
});

secondTier('a client that does not read takes bounded memory, and then gets a gap', async (t) => {
  const { url, hall, server } = await startChat(t, 1, { streamMillis: 3_600_000 });
  const responses = responsesAt(server);
  const stream = await watching(url, ['rooms:events/hall']);
  await eventually(() => itemsIn(stream).length > 0, 'the start');
  stream.response.pause();
  for (let i = 0; i < 150; i++) await hall.say(String(i).padEnd(100_000));
  t.true(responses[0]!.writableLength < 1_500_000);
  stream.response.resume();
  await eventually(() => stream.events.some(({ data }) => data!.endsWith('"gap"}}')), 'the gap');
  const got = itemsIn(stream).slice(1, -1);
  t.deepEqual(got, Object.keys(got));
});

test('an EventSource resumes by its last id, and any other id gives a gap', async (t) => {
  const { url, hall, rooms } = await startChat(t);
  const open = async (key: string, count: number, id?: string): Promise<Reading> => {
    const headers = id ? { 'last-event-id': id } : {};
    const stream = new Reading(await begin(`${url}/watch?watch=rooms:events/${key}`, { headers }));
    await eventually(() => itemsIn(stream).length >= count, `${count} items`);
    return stream;
  };
  const { id } = (await open('hall', 1)).events[1]!;
  await Promise.all([hall.say('missed'), rooms.of('other').say('elsewhere')]);
  t.deepEqual(itemsIn(await open('hall', 2, id)), ['(start)', 'missed']);
  t.deepEqual(itemsIn(await open('other', 2, id)), ['(start)', '(gap)']);
  const forged = await watching(url, [`rooms:events:${id!}\nevent: renew/hall`]);
  await eventually(() => itemsIn(forged).includes('(gap)'), 'a gap');
  t.deepEqual(itemsIn(forged), ['(start)', '(gap)']);
});

test('a change of the user gives a gap, also if nobody has announced it', async (t) => {
  const { clientOf, cut } = await startChat(t);
  let user = 'ann';
  const heard = await heardAt(clientOf('', { headers: () => ({ 'x-user': user }) }).rooms.of('hall'));
  user = 'bob';
  cut();
  await eventually(() => heard.length > 1, 'the gap');
  t.deepEqual(heard, ['(start)', '(gap)']);
});

test('a rule cannot change the event that other users get', async (t) => {
  const { clientOf, hall } = await startChat(t);
  const heard = [await heardAt(clientOf('ann').marked.of('hall')), await heardAt(clientOf('bob').whispers.of('hall'))];
  await hall.say('tea', 'bob');
  await eventually(() => heard.flat().length >= 4, 'both outcomes');
  t.deepEqual(heard.flat(), ['(start)', '(failed)', '(start)', { text: 'tea', to: 'bob' }]);
  // @ts-expect-error -- no rule for events
  void ((client: GatewayClient<Api>) => emitted(client.lists.of('k'), () => undefined));
  // @ts-expect-error -- nor for a presence
  void ((client: GatewayClient<Api>): unknown => client.lists.of('k')['~presence']);
});
