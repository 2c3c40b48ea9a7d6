/** A sender uses the memory of its packets again. What it has delivered to itself must not change by that. */
import test from 'ava';
import { start } from 'nact';
import { groups, leaveDomain, multicast, read, spawnMember, type Codec } from '../../../actors/index.js';
import { freshDomain } from '../../harness/waiting.js';

const asTheyAre: Codec = { name: 'bytes', encode: (message) => message as Uint8Array, decode: (bytes) => bytes };
const sizes = [10, 5000, 4094, 4095, 4096, 10, 200_000, 30_000, 30_000, 30_000, 100];

for (const props of [{}, { codec: asTheyAre }]) {
  test(`own messages of all sizes stay as they were sent, with ${props.codec ? "the user's" : 'our'} codec`, async (t) => {
    const system = start(groups({ domain: freshDomain(), detector: { discovery: 50 } }));
    t.teardown(() => leaveDomain(system));
    const keep = (all: Uint8Array[], message: Uint8Array) => [...all, message];
    const ref = spawnMember(system, keep, 'kept', { initialState: [], ...props });
    const expected: Buffer[] = [];
    for (let round = 0; round < 10; round++) {
      const messages = sizes.map((size, i) => new Uint8Array(size).fill(1 + expected.length + i));
      expected.push(...messages.map((message) => Buffer.from(message)));
      await Promise.all(messages.map((message) => multicast(ref, message).delivered));
      for (const message of messages) message.fill(0);
    }
    const kept = await read(ref, (all) => all);
    t.is(kept.length, expected.length);
    t.is(
      kept.findIndex((message, i) => !expected[i]?.equals(message)),
      -1,
    );
  });
}
