/** A burst of a member's multicasts arrives as it was sent, however the library couples it into trains. */
import test from 'ava';
import fc from 'fast-check';
import { encodeValue } from '../../actors/codec/values.js';
import { multicast, read, spawnReplicated } from '../../actors/index.js';
import { couple, Leader, leaderIn } from '../../actors/messages/trains.js';
import { WaitingRoom } from '../../actors/queues/waiting.js';
import { testDomain } from '../../actors/testkit/index.js';
import { payloadsOf } from '../../lib/multicasts/train.js';

const leading = (): Leader => new Leader('g', 1, encodeValue('first'), 'total', false);

test('messages that are encoded in a row form a train, which stands for them while they wait', (t) => {
  const lengths = [0, 1, 3, 125, 126, 127, 128, 300, 4094];
  const attempts = Array.from({ length: 2 }, () => {
    const [leader, room] = [leading(), new WaitingRoom()];
    const payloads = lengths.map((length, i) => {
      const payload = encodeValue(i % 2 === 0 ? new Uint8Array(length).fill(i) : 'x'.repeat(length));
      room.add(i + 2, couple(leader, i + 2, payload) ?? payload, 0);
      return payload;
    });
    t.deepEqual(
      room.between(1, 100).map(({ payload }) => payload),
      payloads,
    );
    return { train: leader.train, payloads };
  });
  // the end of a slab may cut one of two attempts
  const whole = attempts.find(({ train }) => train?.count === lengths.length);
  t.deepEqual(whole?.train && payloadsOf(whole.train), whole?.payloads ?? []);
});

test('a waiting train is split once, and not once for each of its multicasts', (t) => {
  const room = new WaitingRoom();
  const records = Uint8Array.from({ length: 300 }, (_, i) => [2, 1, i][i % 3] ?? 0);
  let splits = 0;
  const train = {
    first: 2,
    start: 0,
    end: records.length,
    count: 100,
    get bytes() {
      splits += 1;
      return records;
    },
  };
  for (let i = 0; i < train.count; i++) room.add(train.first + i, train, 0);
  t.is(room.countBetween(1, 200), train.count);
  t.is(splits, 1);
});

test('no multicast follows after a gap in the numbers, or from other memory, or if it is large', (t) => {
  t.is(couple(leading(), 3, encodeValue('late')), undefined);
  t.is(couple(leading(), 2, Uint8Array.of(1, 2)), undefined);
  t.is(couple(leading(), 2, encodeValue(new Uint8Array(4095))), undefined);
  const leader = leading();
  t.truthy(couple(leader, 2, encodeValue('second')));
  encodeValue('a reply between them');
  t.is(couple(leader, 3, encodeValue('third')), undefined);
});

test('the same bytes join a train only once, since their record has room for one order', (t) => {
  const [total, fifo] = [leading(), new Leader('g', 3, encodeValue('first'), 'fifo', false)];
  const bytes = encodeValue('twice');
  t.truthy(couple(total, 2, bytes));
  t.is(couple(fifo, 4, bytes), undefined);
});

test('only the last event of the inbox leads, and only multicasts of its own kind', (t) => {
  const leader = leading();
  t.is(leaderIn([leader], 'g', 'total', false), leader);
  t.is(leaderIn([leader, { kind: 'flush', group: 'g', token: 1 }], 'g', 'total', false), undefined);
  t.is(leaderIn([leader], 'h', 'total', false), undefined);
  t.is(leaderIn([leader], 'g', 'causal', false), undefined);
  t.is(leaderIn([leader], 'g', 'total', true), undefined);
  t.is(leaderIn([new Leader('g', 1, leader.payload, 'barrier', true)], 'g', 'barrier', true), undefined);
});

test('random bursts to two groups reach every replica, and each receipt has its position', async (t) => {
  const append = (log: readonly unknown[], message: unknown) => [...log, message];
  const all = await testDomain({
    spawn: (system) => ['g', 'h'].map((name) => spawnReplicated(system, append, name, { initialState: [] })),
  });
  t.teardown(() => all.stop());
  const message = fc.oneof(fc.nat(), fc.string({ maxLength: 200 }), fc.uint8Array({ maxLength: 5000, size: 'max' }));
  const stretch = fc.record({
    to: fc.nat(1),
    uniform: fc.boolean(),
    messages: fc.array(message, { maxLength: 40, size: 'max' }),
  });
  const sent: unknown[][] = [[], []];
  const refOf = (name: string, to: number) => all.node(name).actors[to] ?? t.fail('no such group');
  for (const { to, uniform, messages } of fc.sample(stretch, 30)) {
    const receipts = messages.map((each) => multicast(refOf('b', to), each, { uniform }));
    sent[to]?.push(...messages);
    if (!uniform) continue;
    const positions = await all.until(Promise.all(receipts.map(({ delivered }) => delivered)));
    t.true(positions.every((position, i) => i === 0 || position === (positions[i - 1] ?? 0) + 1));
  }
  await all.expectConverged();
  for (const name of ['a', 'b', 'c'])
    for (const to of [0, 1]) t.deepEqual(await all.until(read(refOf(name, to), (log) => log)), sent[to]);
});
