/** The requests by which a stream rides on another. test/system/gateway tries them in browsers. */
import test, { type ExecutionContext } from 'ava';
import { presence } from '../../../../actors/web/client/index.js';
import { presentMillis } from '../../../../actors/web/gateway/streams/lease.js';
import { lingerMillis } from '../../../../actors/web/gateway/streams/subscriber.js';
import { secondTier } from '../../../harness/tiers.js';
import { eventually } from '../../../harness/waiting.js';
import { ask, type Asked, begin, outcomeOf, Reading } from './asking.js';
import { startChat } from './chat.js';
import { startSite } from './site.js';

const presentPath = 'rooms:presence:1.%5B%22idle%22%5D/k';

/** Ann's stream at one gateway, and bob's requests at another. */
async function startCarrier(t: ExecutionContext) {
  const { url, servers, clientOf } = await startChat(t, 2, { subscriptionsMax: 1, streamMillis: 3_600_000 });
  const carrier = new Reading(await begin(`${url}/watch?v=2&carry=1`, { body: '["rooms/private"]' }));
  await carrier.untilValues(1);
  const { address } = JSON.parse(carrier.events[0]!.data!) as { address: string };
  const via = `${servers[1]!.url}/watch?v=2&via=${address}`;
  const post = (query: string, asked: Asked = {}) =>
    outcomeOf(via + query, { user: 'bob', body: '["rooms/k"]', ...asked });
  const textOf = (ride: string): string =>
    carrier.events.flatMap(({ id, data }) => (id === ride ? String(JSON.parse(data!)) : [])).join('');
  let rides = 0;
  /** Resolves with the ride's id when it has brought this text. A gateway may refuse while the other is slow. */
  const ride = async (path: string, text: string): Promise<string> => {
    await eventually(
      async () => (await post(`&ride=${++rides}&page=${rides}`, { body: `["${path}"]` })) === '204',
      'a ride',
    );
    await eventually(() => textOf(String(rides)).includes(text), text);
    return String(rides);
  };
  const countOf = (name: string): number => carrier.events.filter(({ event }) => event === name).length;
  return { via, post, ride, textOf, countOf, clientOf };
}

test("a ride has its own user's rights and limits, and gives its room back", async (t) => {
  const { post, ride, textOf } = await startCarrier(t);
  t.is(await post(`&end=${await ride('rooms/private', '"forbidden"')}`), '204');
  const first = await ride('rooms/k', '"value"');
  const second = await ride('rooms/k', '"too-many"');
  await post(`&end=${first}`);
  await eventually(() => textOf(first).endsWith('null') && textOf(second).includes('"value"'), 'room for the second');
});

secondTier('a ride with a presence stays while its carrier answers pings, and ends with it if not', async (t) => {
  const { post, ride, textOf, countOf, clientOf } = await startCarrier(t);
  const present = await ride(presentPath, 'BOB');
  let listed = 0;
  presence(clientOf('cy').rooms.of('k'), 'idle').subscribe((others) => (listed = others?.length ?? listed));
  let answeredAt = performance.now();
  for (const until = answeredAt + presentMillis; performance.now() < until;) {
    const pings = countOf('ping');
    answeredAt = performance.now();
    await post('&end=none');
    await eventually(() => countOf('ping') > pings, 'a ping');
  }
  t.deepEqual([countOf('renew'), textOf(present).includes('renew'), listed], [0, false, 1]);
  await eventually(() => countOf('renew') === 1, 'the end of the carrier');
  await eventually(() => listed === 0, 'the end of the entry');
  // a stall of the machine only makes this time longer
  const lingered = performance.now() - answeredAt - presentMillis;
  t.true(lingered > 2 * lingerMillis.usual, `${lingered} ms: a rider gets as long to come back as any renewed page`);
});

test('no stranger, other site or link sends a stream to a carrier', async (t) => {
  const { via, post, textOf } = await startCarrier(t);
  t.is(await post('&ride=r', { user: null }), '401 unauthenticated');
  t.is(await post('&ride=r', { headers: { origin: 'https://other.example' } }), '403 other-site');
  for (const query of ['', '&ride=', '&ride=r%0Adata:1', `&ride=${'r'.repeat(65)}`, '&ride=r&page=%20', '&end=%ff'])
    t.is(await post(query), '400 bad-request', query);
  t.is(await post('0&ride=r'), '503 unavailable');
  const linked = await begin(`${via}&ride=r&watch=rooms/k`, { user: 'bob' });
  t.deepEqual([linked.statusCode, textOf('r')], [200, '']);
});

test('a streamed answer rides if it can, comes directly if not, and gives its room back', async (t) => {
  const [{ url }] = await startSite(t, { limits: { callsMax: 1, heartbeatMillis: 20 } });
  const carrier = new Reading(await begin(`${url}/watch?v=2&carry=1`, { body: '["total"]' }));
  await carrier.untilValues(1);
  const { address } = JSON.parse(carrier.events[0]!.data!) as { address: string };
  const call = async (via: string): Promise<string> => {
    const { text } = await ask(`${url}/lists/wait?key=k&v=2&via=${via}&ride=r`, { body: '[200]' });
    await eventually(async () => (await outcomeOf(`${url}/total`)) === '200', 'room for a read');
    return text;
  };
  t.regex(await call('gone'), /hello.*result/s);
  t.is(await call(address), '');
  await eventually(() => carrier.events.some(({ data }) => data!.includes('event: result')), 'the result');
});
