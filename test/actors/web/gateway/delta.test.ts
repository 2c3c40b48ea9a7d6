/** Deltas between texts: they give the new text, and are small for small changes. */
import test from 'ava';
import * as fc from 'fast-check';
import { deltaOf } from '../../../../actors/web/gateway/delta.js';
import { secondTier } from '../../../harness/tiers.js';

/** The size of the delta. Throws unless it is right. */
function sizeOfDelta(before: string, after: string): number {
  const pieces = deltaOf(before, after);
  const texts = pieces.map((piece) => (typeof piece === 'string' ? piece : before.slice(...piece)));
  if (texts.join('') !== after) throw new Error('the pieces give another text');
  if (!texts.every((text) => text !== '' && text.isWellFormed())) throw new Error('a piece is empty or splits a pair');
  return JSON.stringify(pieces).length;
}

test('the pieces give the new text, and split no surrogate pair', async (t) => {
  // these pairs share their first or their second half
  const unit = fc.constantFrom('a', 'b', '\0', '\u{1F600}', '\u{1F601}', '\u{1FA00}');
  const part = fc.tuple(fc.string({ unit, maxLength: 40, size: 'max' }), fc.constantFrom(1, 1, 7, 90));
  const order = fc.array(fc.nat(7), { maxLength: 12 });
  const property = fc.property(fc.array(part, { minLength: 8 }), order, order, (parts, first, second) => {
    const texts = parts.map(([text, times]) => text.repeat(times));
    sizeOfDelta(first.map((at) => texts[at]).join(''), second.map((at) => texts[at]).join(''));
  });
  await t.notThrowsAsync(fc.assert(property, { numRuns: 3000 }));
});

const noise = (n: number): number => Math.floor(Math.abs(Math.sin(n + 1)) * 1e9);

const items: Record<string, (n: number) => unknown> = {
  messages: (n) => ({ id: n, from: `user${n % 7}`, text: `😀 ${noise(n).toString(36)}`, isRead: false }),
  'rows that differ only in their ids': (n) => ({ id: n, text: 'lorem ipsum dolor sit amet '.repeat(8) }),
  'long rows that differ only in their ids': (n) => ({ id: n, text: 'lorem ipsum dolor sit amet '.repeat(90) }),
  'equal rows': () => ({ seat: 'free', price: 10 }),
  zeros: () => 0,
  bits: (n) => noise(n) % 2,
  'rare ones': (n) => Number(noise(n) % 300 === 0),
  'very rare ones': (n) => Number(noise(n) % 1500 === 0),
};

const changes: ((list: unknown[], at: number, to: number) => unknown)[] = [
  (list, at) => list.splice(at, 1, 'changed'),
  (list, at) => list.splice(at, 0, { is: 'new' }),
  (list, at) => list.splice(at, 3),
  (list) => list.push({ is: 'last' }) && list.shift(),
  (list, at, to) => list.splice(to, 0, ...list.splice(at, 1)),
  (list, at) => list.push(...list.splice(0, at)),
];

for (const [name, itemOf] of Object.entries(items)) {
  test(`a few changes to 100 kB of ${name} take a few hundred bytes`, async (t) => {
    const length = Math.ceil(100_000 / (JSON.stringify(itemOf(500)).length + 1));
    const list = Array.from({ length }, (_, n) => itemOf(n));
    const before = JSON.stringify({ version: 9, list });
    const step = fc.tuple(fc.constantFrom(...changes), fc.nat(length), fc.nat(length));
    const sizes = (await fc.sample(fc.array(step, { maxLength: 4 }), { seed: 1, numRuns: 100 })).map((steps) => {
      const changed = [...list];
      for (const [change, at, to] of steps) change(changed, at, to);
      return sizeOfDelta(before, JSON.stringify({ version: 10, list: changed }));
    });
    t.true(Math.max(...sizes) < 700, `${Math.max(...sizes)} bytes`);
  });
}

secondTier('megabytes without long matches take no more than their text', (t) => {
  const textOf = (f: (n: number) => unknown): string => Array.from({ length: 2 ** 19 }, (_, n) => f(n)).join('');
  // the Thue-Morse word and its complement collide in polynomial hashes
  const parity = (n: number): number => (n === 0 ? 0 : (n & 1) ^ parity(n >> 1));
  const texts = [
    textOf(() => '0000'),
    textOf((n) => noise(n) % 10_000),
    textOf((n) => (n % 9 === 0 ? 1 : '000')),
    textOf((n) => parity(n % 1024)),
    textOf((n) => 1 - parity(n % 1024)),
  ];
  for (const before of texts) for (const after of texts) t.true(sizeOfDelta(before, after) <= after.length + 4);
});
