/** The calls of one object that a client holds back or repeats take effect in the order in which it has made them. */
import { setTimeout as sleep } from 'node:timers/promises';
import test from 'ava';
import { connect } from '../../../../actors/web/client/index.js';
import { Lanes, type Ticket } from '../../../../actors/web/client/lanes.js';
import { secondTier } from '../../../harness/tiers.js';
import { eventually } from '../../../harness/waiting.js';
import { seen, upTo } from '../../objects/scripted.js';
import { emitted } from '../../../../actors/objects/index.js';
import { startChat } from './chat.js';

const textsOf = (events: unknown[]): string =>
  events.map((each) => (each as { event: { text: string } }).event.text).join();

test('calls that an outage has refused take effect in their order, and other objects do not wait', async (t) => {
  const { hall, hooks, clientOf } = await startChat(t, 2);
  const events = seen(emitted(hall));
  const { rooms } = clientOf('ann');
  await rooms.of('hall').say('0');
  let refused = 0;
  hooks.intercept = ({ url = '' }, response) =>
    url.includes('key=hall') && refused++ < 12 && response.writeHead(503).end();
  const calls = upTo(10).map((n) => rooms.of('hall').say(`${n}`));
  await eventually(() => refused >= 10, 'the refusals');
  calls.push(rooms.of('hall').say('11'));
  await rooms.of('other').say('x');
  await Promise.all(calls);
  await eventually(() => events.length === 12, 'all events');
  t.is(textsOf(events), [0, ...upTo(11)].join());
});

test('a call waits for an earlier one that is overdue, and stays that of its user', async (t) => {
  const { hall, hooks, url, api } = await startChat(t);
  const events = seen(emitted(hall));
  let user = 'ann';
  const client = connect<typeof api>(url, { headers: () => ({ 'x-user': user }) });
  t.teardown(client.close);
  const { say } = client.rooms.of('hall');
  const since = performance.now();
  await say('0');
  let pass: (() => void) | undefined;
  hooks.intercept = (request, response) =>
    !pass && request.url?.includes('/say') && (pass = () => api(request, response));
  const calls = [say('1')];
  await eventually(() => pass !== undefined, 'the first request');
  await sleep(60 + 3 * (performance.now() - since));
  calls.push(say('2'));
  await client.rooms.of('other').read();
  user = 'bob';
  calls.push(say('3'));
  pass!();
  const outcomes = await Promise.allSettled(calls);
  t.like(outcomes, [{ status: 'fulfilled' }, { reason: { code: 'other-user' } }, { status: 'fulfilled' }]);
  await eventually(() => events.length === 3, 'all events');
  t.is(textsOf(events), '0,1,3');
});

/** Calls of one object, and those that have left. */
function lane(overdueMillis: number) {
  const lanes = new Lanes();
  const sent = new Set<Ticket>();
  return {
    sent,
    call(): Ticket {
      const ticket = lanes.enter('hall');
      void Promise.resolve(ticket.turn(overdueMillis)).then(() => sent.add(ticket));
      return ticket;
    },
    /** Answers the oldest, and gives the number of those that were under way. */
    async answer(): Promise<number> {
      await sleep(0);
      const { size } = sent;
      const [oldest] = sent;
      sent.delete(oldest!);
      oldest!.close(true);
      return size;
    },
  };
}

test('no call passes a failed one, and a page that calls once for each answer does not stay behind for ever', async (t) => {
  const calls = lane(Infinity);
  calls.call().fail();
  for (const _ of upTo(7)) calls.call();
  const underWay: number[] = [];
  for (const _ of upTo(30)) {
    underWay.push(await calls.answer());
    calls.call();
  }
  t.deepEqual([new Set(underWay.slice(0, 24)), underWay.at(-1)], [new Set([1]), 8]);
});

test('however many calls have waited for an overdue one, they go one at a time', async (t) => {
  const calls = lane(1);
  calls.call();
  await sleep(5);
  for (const _ of upTo(50)) calls.call();
  const underWay = new Set<number>();
  for (const _ of upTo(51)) underWay.add(await calls.answer());
  t.deepEqual(underWay, new Set([1]));
});

test('a second stall renews the delay, and one slow answer does not', async (t) => {
  const mostUnderWay = async (pauseMillis: number): Promise<number> => {
    const calls = lane(1);
    calls.call().fail();
    for (const _ of upTo(7)) calls.call();
    let most = 0;
    for (const round of upTo(40)) {
      most = Math.max(most, await calls.answer());
      if (round === 20) await sleep(pauseMillis);
      calls.call();
    }
    return most;
  };
  t.deepEqual([await mostUnderWay(1100), await mostUnderWay(10)], [1, 8]);
});

secondTier.serial('a call that has not run outlasts its timeout while the calls before it are answered', async (t) => {
  const { hooks, clientOf, api } = await startChat(t);
  const hall = clientOf('ann', { timeout: 3000 }).rooms.of('hall');
  let requests = 0;
  hooks.intercept = (request, response) => {
    if (!request.url?.includes('/say')) return false;
    if (requests++ === 0) return response.writeHead(503).end();
    return setTimeout(() => api(request, response), 100);
  };
  const first = hall.say('0');
  await eventually(() => requests > 1, 'a repetition');
  await t.notThrowsAsync(Promise.all([first, ...upTo(40).map((n) => hall.say(`${n}`))]));
});
