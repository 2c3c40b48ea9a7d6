/** Whatever a user's code does while a message is encoded, the node and its other groups go on. */
import test from 'ava';
import {
  ask,
  type Codec,
  GroupFull,
  type GroupRef,
  groupRef,
  memoryHub,
  multicast,
  NotEncodable,
  read,
  spawnReplicated,
} from '../../../actors/index.js';
import { system, viewOf } from '../../harness/systems.js';
import { patience, within } from '../../harness/waiting.js';

type Texts = GroupRef<{ text: string }, readonly string[]>;

const append = (log: readonly unknown[], message: unknown): readonly unknown[] => [...log, message];
const giving = (result: unknown): Codec => ({
  name: 'odd',
  encode: () => result as Uint8Array,
  decode: (bytes) => [...bytes],
});

test("a codec's result that is no bytes is refused, and harms no other group", async (t) => {
  const node = system(t, memoryHub(), 'a');
  const sound = spawnReplicated(node, append, 'sound', { initialState: [] });
  const results = { ArrayBuffer: new ArrayBuffer(4), String: 'text', Undefined: undefined, Promise: Promise.resolve() };
  for (const [kind, result] of Object.entries(results)) {
    const codec = giving(result);
    const message = new RegExp(`'odd' gave no bytes, but a value of type ${kind}: return a Uint8Array`);
    for (const ref of [
      spawnReplicated(node, append, kind, { initialState: [], codec }),
      groupRef(node, 'far', { codec }),
    ])
      t.throws(() => multicast(ref, 1), { instanceOf: NotEncodable, message });
    multicast(sound, kind);
  }
  t.deepEqual(await read(sound, (log) => log), Object.keys(results));
});

test("a codec's list of anything but bytes is refused", (t) => {
  const node = system(t, memoryHub(), 'a');
  for (const [result, item] of [
    [[Buffer.from('head'), Buffer.from('body')], 0],
    [[5, 'tea'], 1],
    [[-129], 0],
    [Uint16Array.of(1, 255, 256), 2],
    [Float64Array.of(1.5), 0],
    [BigInt64Array.of(1n), 0],
  ] as const) {
    const message = new RegExp(`'odd' gave a list whose item ${item} is no byte`);
    t.throws(() => multicast(groupRef(node, 'g', { codec: giving(result) }), 1), { instanceOf: NotEncodable, message });
  }
});

test('a codec may give its bytes as a list', async (t) => {
  const node = system(t, memoryHub(), 'a');
  const proxy = new Proxy(Uint8Array.of(1, 255), { get: (bytes, key) => Reflect.get(bytes, key) as unknown });
  for (const [i, result] of [[1, 255], Int8Array.of(1, -1), Uint16Array.of(1, 255), proxy].entries()) {
    const ref = spawnReplicated(node, append, `g${i}`, { initialState: [], codec: giving(result) });
    multicast(ref, 'anything');
    t.deepEqual(await read(ref, (log) => log), [[1, 255]]);
  }
});

test('an ask whose getter sends a request and asks too: each gets its own end', async (t) => {
  const node = system(t, memoryHub(), 'a');
  const [main, audit] = ['main', 'audit'].map((name) =>
    spawnReplicated(
      node,
      (log: readonly string[], { text }: { text: string }, ctx) => {
        ctx.reply(text);
        return [...log, text];
      },
      name,
      { initialState: [] },
    ),
  ) as [Texts, Texts];
  await Promise.all([viewOf(main, 1), viewOf(audit, 1)]);
  const replyTo = async (ref: Texts, message: { text: string }) =>
    (await ask(ref, message, { replies: 'one', timeout: patience }))[0]?.value;
  let inner: Promise<[unknown, unknown]> | undefined;
  const outer = replyTo(main, {
    get text() {
      inner ??= Promise.all([
        multicast(groupRef(node, 'audit'), { text: 'request' }).delivered,
        replyTo(audit, { text: 'inner' }),
      ]);
      return 'outer';
    },
  });
  t.is(await within(patience, 'the outer reply', outer), 'outer');
  t.is((await inner)?.[1], 'inner');
  t.deepEqual(await read(audit, (log) => [...log].sort()), ['inner', 'request']);
});

test('a message whose getter fills the queue is refused', async (t) => {
  const node = system(t, memoryHub(), 'a', { limits: { queueLengthMax: 10 } });
  const ref = spawnReplicated(node, append, 'g', { initialState: [] });
  await viewOf(ref, 1);
  const numbers = Array.from({ length: 10 }, (_, i) => i);
  const filling = {
    get last() {
      return numbers.map((n) => multicast(ref, n)).length;
    },
  };
  t.throws(() => multicast(ref, filling), { instanceOf: GroupFull });
  t.deepEqual(await read(ref, (log) => log), numbers);
});
