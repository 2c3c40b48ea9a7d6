/** A burst of a member's multicasts arrives as it was sent, however the library couples it into trains. */
import test from 'ava';
import fc from 'fast-check';
import { decodeValue, encodeValue } from '../../actors/codec/values.js';
import { memberOf } from '../../actors/host/registry.js';
import { flush, multicast, read, spawnReplicated } from '../../actors/index.js';
import { couple, Leader, leaderIn, mayFollow } from '../../actors/messages/trains.js';
import { WaitingRoom } from '../../actors/queues/waiting.js';
import { testDomain } from '../../actors/testkit/index.js';
import { must } from '../../lib/assert.js';
import { behind, frontOf, payloadsOf } from '../../lib/multicasts/train.js';

const leading = (): Leader => new Leader('g', 1, encodeValue('first'), 'total', false);

/** Couples payloads to a leader as far as they may follow, and has them wait in the room. Returns those that do. */
function follow(leader: Leader, room: WaitingRoom, payloads: readonly Uint8Array[]): Uint8Array[] {
  return payloads.filter((payload, i) => {
    const number = leader.message + 1 + i;
    if (!mayFollow(leader, number, payload.length)) return false;
    room.addFollower(number, couple(leader, payload), 0);
    return true;
  });
}

const large = (fill: number): Uint8Array[] => Array.from({ length: 40 }, () => new Uint8Array(4000).fill(fill));

/** A train that takes the rest of a slab, with its room. */
function longTrain(fill: number) {
  const [leader, room] = [leading(), new WaitingRoom()];
  const payloads = follow(leader, room, large(fill));
  return { train: must(leader.train, 'train'), room, payloads };
}

/** Makes trains until one lies in this memory. False if none does. */
function isUsedAgain(memory: Uint8Array): boolean {
  return Array.from({ length: 40 }, () => longTrain(0xff)).some(({ train }) => train.bytes === memory);
}

/** As {@link longTrain}, alone in its slab. */
function loneTrain(fill: number): ReturnType<typeof longTrain> {
  longTrain(0);
  return longTrain(fill);
}

test('messages in a row form a train, which stands for them while they wait', (t) => {
  const payloads = [0, 1, 3, 126, 127, 128, 129, 300, 4095].map((length, i) => new Uint8Array(length).fill(i));
  const attempts = Array.from({ length: 2 }, () => {
    const [leader, room] = [leading(), new WaitingRoom()];
    const coupled = follow(leader, room, payloads);
    t.deepEqual(
      room.between(1, 100).map(({ payload }) => payload),
      coupled,
    );
    return leader.train;
  });
  // the end of a slab may cut one of two attempts
  const whole = attempts.find((train) => train?.count === payloads.length);
  t.deepEqual(whole && payloadsOf(whole), payloads);
});

test('the memory of a train is used again when core and room are done, and what they have taken stays', (t) => {
  const { train, room, payloads } = loneTrain(1);
  const waiting = room.between(1, 100).map(({ payload }) => payload);
  const last = behind(train, frontOf(train, Infinity, train.count - 1));
  room.release(100);
  t.true(isUsedAgain(train.bytes));
  t.deepEqual(waiting, payloads);
  t.deepEqual(last?.payload, payloads.at(-1));
});

test('the memory of a train stays while the core has a part of it', (t) => {
  const { train, room, payloads } = loneTrain(2);
  const rest = behind(train, frontOf(train, Infinity, train.count - 2));
  room.release(100);
  t.false(isUsedAgain(train.bytes));
  t.deepEqual(rest?.train && payloadsOf(rest.train), payloads.slice(-1));
});

test('the memory of a train stays while its last multicast waits in the room', (t) => {
  const { train, room, payloads } = loneTrain(3);
  behind(train, train);
  room.release(train.first + train.count - 2);
  t.false(isUsedAgain(train.bytes));
  t.deepEqual(room.between(1, 100)[0]?.payload, payloads.at(-1));
});

test('a slab is used again only after the last of its trains', (t) => {
  const room = new WaitingRoom();
  loneTrain(0);
  const trains = [1, 4].map((number) => {
    const leader = new Leader('g', number, Uint8Array.of(0), 'total', false);
    follow(leader, room, large(number).slice(0, 2));
    return must(leader.train, 'train');
  });
  const filler = longTrain(0);
  for (const train of [...trains, filler.train]) behind(train, train);
  filler.room.release(100);
  const { bytes } = must(trains[1], 'train');
  t.is(trains[0]?.bytes, bytes);
  room.release(3);
  t.false(isUsedAgain(bytes));
  room.release(6);
  t.true(isUsedAgain(bytes));
});

test('a record begins a new slab unless its head fits too', (t) => {
  const { train } = loneTrain(0);
  const payload = new Uint8Array(train.bytes.length - train.end - 2).fill(1);
  t.deepEqual(payloadsOf(couple(leading(), payload)), [payload]);
});

test('a room forgets a train whose multicasts were dropped, and leaves its memory alone', (t) => {
  const { train, room } = loneTrain(4);
  behind(train, train);
  room.drop(1, 100);
  room.release(100);
  t.false(isUsedAgain(train.bytes));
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
    release: () => undefined,
    get bytes() {
      splits += 1;
      return records;
    },
  };
  for (let i = 0; i < train.count; i++) room.add(train.first + i, train, 0);
  t.is(room.countBetween(1, 200), train.count);
  t.is(splits, 1);
});

test('no multicast follows after a gap in the numbers, or behind another train, or if it is large', (t) => {
  t.false(mayFollow(leading(), 3, 10));
  t.false(mayFollow(leading(), 2, 4096));
  const [leader, other] = [leading(), leading()];
  loneTrain(0);
  couple(leader, new Uint8Array(4000));
  t.true(mayFollow(leader, 3, 10));
  couple(other, encodeValue('between them'));
  t.false(mayFollow(leader, 3, 10));
});

test("the bytes that a user's codec returns stay the codec's", async (t) => {
  const returned: Uint8Array[] = [];
  const codec = {
    name: 'keeping',
    encode: (message: unknown) => must(returned[returned.push(encodeValue(message)) - 1], 'bytes'),
    decode: (bytes: Uint8Array) => decodeValue(bytes),
  };
  const all = await testDomain({
    spawn: (system) => spawnReplicated(system, (count: number) => count + 1, 'g', { initialState: 0, codec }),
  });
  t.teardown(() => all.stop());
  const words = ['one', 'two', 'three', 'four'];
  for (const word of words) multicast(all.node('a').actors, word);
  t.deepEqual(
    returned.slice(-words.length).map((bytes) => decodeValue(bytes)),
    words,
  );
});

test.serial('bursts of values use the same memory again and again', async (t) => {
  const all = await testDomain({
    spawn: (system) => spawnReplicated(system, (count: number) => count + 1, 'g', { initialState: 0 }),
  });
  t.teardown(() => all.stop());
  const ref = all.node('a').actors;
  const ofTrains = new Set<unknown>();
  for (let burst = 0; burst < 30; burst++) {
    for (let i = 0; i < 200; i++) {
      multicast(ref, 'x'.repeat(1000));
      const leader = leaderIn(memberOf(ref).host.inbox, 'g', 'total', false);
      ofTrains.add(leader?.train?.bytes);
    }
    await all.until(flush(ref));
  }
  // all bursts together fill 92 slabs
  t.true(ofTrains.size < 12, `${ofTrains.size} slabs of trains`);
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
