/** A burst of a member's multicasts arrives as it was sent, however the library couples it into batches. */
import test from 'ava';
import * as fc from 'fast-check';
import { decodeValue, encodeValue } from '../../../actors/storage/codec/values.js';
import { memberOf } from '../../../actors/groups/host/registry.js';
import { flush, multicast, read, spawnReplicated } from '../../../actors/index.js';
import { appendEntry, BatchHead, headIn, mayFollow } from '../../../actors/groups/messages/batching.js';
import { WaitingRoom } from '../../../actors/groups/queues/waiting.js';
import { testDomain } from '../../../actors/testkit/index.js';
import { must } from '../../../lib/assert.js';
import { behind, frontOf, payloadsOf } from '../../../lib/multicasts/batch.js';
import { secondTier } from '../../harness/tiers.js';

const leading = (): BatchHead => new BatchHead('g', 1, encodeValue('first'), 'total', false);

/** Couples payloads to a head as far as they may follow, and has them wait in the room. Returns those that do. */
function follow(leader: BatchHead, room: WaitingRoom, payloads: readonly Uint8Array[]): Uint8Array[] {
  return payloads.filter((payload, i) => {
    const number = leader.message + 1 + i;
    if (!mayFollow(leader, number, payload.length)) return false;
    room.add(number, appendEntry(leader, payload), 0);
    return true;
  });
}

const large = (fill: number): Uint8Array[] => Array.from({ length: 40 }, () => new Uint8Array(4000).fill(fill));

/** A batch that takes the rest of a slab, with its room. */
function longBatch(fill: number) {
  const [leader, room] = [leading(), new WaitingRoom()];
  const payloads = follow(leader, room, large(fill));
  return { batch: must(leader.batch, 'train'), room, payloads };
}

/** Makes batches until one lies in this memory. False if none does. */
function isUsedAgain(memory: Uint8Array): boolean {
  return Array.from({ length: 40 }, () => longBatch(0xff)).some(({ batch }) => batch.bytes === memory);
}

/** As {@link longBatch}, alone in its slab. */
function loneBatch(fill: number): ReturnType<typeof longBatch> {
  longBatch(0);
  return longBatch(fill);
}

test('messages in a row form a batch, which stands for them while they wait', (t) => {
  const payloads = [0, 1, 3, 126, 127, 128, 129, 300, 4095].map((length, i) => new Uint8Array(length).fill(i));
  const attempts = Array.from({ length: 2 }, () => {
    const [leader, room] = [leading(), new WaitingRoom()];
    const coupled = follow(leader, room, payloads);
    t.deepEqual(
      room.between(1, 100).map(({ payload }) => payload),
      coupled,
    );
    return leader.batch;
  });
  // the end of a slab may cut one of two attempts
  const whole = attempts.find((batch) => batch?.count === payloads.length);
  t.deepEqual(whole && payloadsOf(whole), payloads);
});

test('the memory of a batch is used again when core and room are done, and what they have taken stays', (t) => {
  const { batch, room, payloads } = loneBatch(1);
  const waiting = room.between(1, 100).map(({ payload }) => payload);
  const last = behind(batch, frontOf(batch, Infinity, batch.count - 1));
  room.release(100);
  t.true(isUsedAgain(batch.bytes));
  t.deepEqual(waiting, payloads);
  t.deepEqual(last?.payload, payloads.at(-1));
});

test('the memory of a batch stays while the core has a part of it', (t) => {
  const { batch, room, payloads } = loneBatch(2);
  const rest = behind(batch, frontOf(batch, Infinity, batch.count - 2));
  room.release(100);
  t.false(isUsedAgain(batch.bytes));
  t.deepEqual(rest?.batch && payloadsOf(rest.batch), payloads.slice(-1));
});

test('the memory of a batch stays while its last multicast waits in the room', (t) => {
  const { batch, room, payloads } = loneBatch(3);
  behind(batch, batch);
  room.release(batch.first + batch.count - 2);
  t.false(isUsedAgain(batch.bytes));
  t.deepEqual(room.between(1, 100)[0]?.payload, payloads.at(-1));
});

test('a slab is used again only after the last of its batches', (t) => {
  const room = new WaitingRoom();
  loneBatch(0);
  const batches = [1, 4].map((number) => {
    const leader = new BatchHead('g', number, Uint8Array.of(0), 'total', false);
    follow(leader, room, large(number).slice(0, 2));
    return must(leader.batch, 'train');
  });
  const filler = longBatch(0);
  for (const batch of [...batches, filler.batch]) behind(batch, batch);
  filler.room.release(100);
  const { bytes } = must(batches[1], 'train');
  t.is(batches[0]?.bytes, bytes);
  room.release(3);
  t.false(isUsedAgain(bytes));
  room.release(6);
  t.true(isUsedAgain(bytes));
});

test('a record begins a new slab unless its head fits too', (t) => {
  const { batch } = loneBatch(0);
  const payload = new Uint8Array(batch.bytes.length - batch.end - 2).fill(1);
  t.deepEqual(payloadsOf(appendEntry(leading(), payload)), [payload]);
});

test('a room forgets a batch whose multicasts were dropped, and leaves its memory alone', (t) => {
  const { batch, room } = loneBatch(4);
  behind(batch, batch);
  room.drop(1, 100);
  room.release(100);
  t.false(isUsedAgain(batch.bytes));
});

test('a waiting batch is split once, and not once for each of its multicasts', (t) => {
  const room = new WaitingRoom();
  const records = Uint8Array.from({ length: 300 }, (_, i) => [2, 1, i][i % 3] ?? 0);
  let splits = 0;
  const batch = {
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
  for (let i = 0; i < batch.count; i++) room.add(batch.first + i, batch, 0);
  t.is(room.countBetween(1, 200), batch.count);
  t.is(splits, 1);
});

test('no multicast follows after a gap in the numbers, or behind another batch, or if it is large', (t) => {
  t.false(mayFollow(leading(), 3, 10));
  t.false(mayFollow(leading(), 2, 4096));
  const [leader, other] = [leading(), leading()];
  loneBatch(0);
  appendEntry(leader, new Uint8Array(4000));
  t.true(mayFollow(leader, 3, 10));
  appendEntry(other, encodeValue('between them'));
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

secondTier.serial('bursts of values use the same memory again and again', async (t) => {
  const all = await testDomain({
    spawn: (system) => spawnReplicated(system, (count: number) => count + 1, 'g', { initialState: 0 }),
  });
  t.teardown(() => all.stop());
  const ref = all.node('a').actors;
  const ofBatches = new Set<unknown>();
  for (let burst = 0; burst < 30; burst++) {
    for (let i = 0; i < 200; i++) {
      multicast(ref, 'x'.repeat(1000));
      const leader = headIn(memberOf(ref).host.inbox.events, 'g', 'total', false);
      ofBatches.add(leader?.batch?.bytes);
    }
    await all.until(flush(ref));
  }
  // all bursts together fill 92 slabs
  t.true(ofBatches.size < 12, `${ofBatches.size} slabs of trains`);
});

test('only the last event of the inbox leads, and only multicasts of its own kind', (t) => {
  const leader = leading();
  t.is(headIn([leader], 'g', 'total', false), leader);
  t.is(headIn([leader, { kind: 'flush', group: 'g', token: 1 }], 'g', 'total', false), undefined);
  t.is(headIn([leader], 'h', 'total', false), undefined);
  t.is(headIn([leader], 'g', 'causal', false), undefined);
  t.is(headIn([leader], 'g', 'total', true), undefined);
  t.is(headIn([new BatchHead('g', 1, leader.payload, 'barrier', true)], 'g', 'barrier', true), undefined);
});

secondTier('random bursts to two groups reach every replica, and each receipt has its position', async (t) => {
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
  for (const { to, uniform, messages } of await fc.sample(stretch, { numRuns: 30 })) {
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
