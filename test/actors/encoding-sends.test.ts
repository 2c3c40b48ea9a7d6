/** Whatever a user's code does while a message is encoded, the node and its other groups go on. */
import test from 'ava';
import {
  type Codec,
  GroupFull,
  groupRef,
  memoryHub,
  multicast,
  NotEncodable,
  read,
  spawnReplicated,
} from '../../actors/index.js';
import { patient, system, viewOf } from '../harness/systems.js';

const append = (log: readonly unknown[], message: unknown): readonly unknown[] => [...log, message];
const giving = (result: unknown): Codec => ({
  name: 'odd',
  encode: () => result as Uint8Array,
  decode: (bytes) => [...bytes],
});

test("a codec's result that is no bytes is refused, and harms no other group", async (t) => {
  const node = system(t, memoryHub(), 'a', patient);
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

test('a codec may give its bytes as a list', async (t) => {
  const node = system(t, memoryHub(), 'a', patient);
  const ref = spawnReplicated(node, append, 'g', { initialState: [], codec: giving([1, 2]) });
  multicast(ref, 'anything');
  t.deepEqual(await read(ref, (log) => log), [[1, 2]]);
});

test('a message whose getter fills the queue is refused', async (t) => {
  const node = system(t, memoryHub(), 'a', { ...patient, limits: { queueLengthMax: 10 } });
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
