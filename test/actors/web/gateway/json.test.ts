/** The JSON of results and views: its text, and what it reports. */
import test from 'ava';
import * as fc from 'fast-check';
import { jsonOf } from '../../../../actors/web/gateway/json.js';
import { load, needing } from '../../../system/processes/release.js';

class Box {
  constructor(readonly content: unknown) {}
}

const { value: values } = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.jsonValue(),
    fc.anything({
      maxDepth: 2,
      withBigInt: true,
      withBoxedValues: true,
      withDate: true,
      withMap: true,
      withSet: true,
      withNullPrototype: true,
      withSparseArray: true,
      withTypedArray: true,
    }),
    fc
      .uint8Array()
      .chain((bytes) => fc.constantFrom<unknown>(Buffer.from(bytes), bytes.buffer, new DataView(bytes.buffer))),
    fc.constantFrom<unknown>(Symbol('s'), String, new Date(NaN), new Error('e')),
    fc.array(tie('value'), { maxLength: 2 }),
    fc.record({ field: tie('value') }),
    tie('value').map((each) => new Box(each)),
    fc
      .tuple(tie('value'), fc.nat(3))
      .map(([each, at]) => Object.defineProperty([{}, [], new Date(0), () => 0][at], 'toJSON', { value: () => each })),
  ),
}));

/** A bigint in a box, for one, has no JSON. */
function outcomeOf(write: () => string): string {
  try {
    return write();
  } catch (error) {
    return String(error);
  }
}

needing(test.serial, '0.4.0')('the text is that of release 0.4.0', async (t) => {
  t.timeout(300_000);
  const released = await load<{ jsonOf: typeof jsonOf }>('0.4.0', 'gateway/output.js');
  const isSame = (value: unknown): boolean =>
    [undefined, String].every(
      (report) => outcomeOf(() => jsonOf(value, report)) === outcomeOf(() => released.jsonOf(value)),
    );
  await t.notThrowsAsync(fc.assert(fc.property(values, isSame), { numRuns: 3000 }));
});

test('the first value that JSON changes is reported with its field', (t) => {
  const cases: [value: unknown, ...reports: string[]][] = [
    [NaN, 'NaN'],
    [[1, -Infinity], '-Infinity'],
    [{ lot: { price: NaN, weight: Infinity } }, 'NaN in the field "price"'],
    [{ ids: [[{ n: [1] }, -(2 ** 53)]] }, 'an integer beyond 2^53 in the field "ids"'],
    [{ at: new Date(NaN) }, 'an invalid Date in the field "at"'],
    [{ prices: new Map([['tea', Infinity]]) }, 'Infinity in the field "prices"'],
    [new Box(Float32Array.of(NaN)), 'NaN in the field "content"'],
    [{ ['\n'.repeat(99)]: NaN }, `NaN in the field "${String.raw`\n`.repeat(60)}"`],
    [[2 ** 53 - 1, 0.1, -0, null, undefined, new Date(0), 2n ** 70n]],
  ];
  for (const [value, ...expected] of cases) {
    const reports: string[] = [];
    jsonOf(value, (what) => reports.push(what));
    t.deepEqual(reports, expected);
  }
});

test('a cycle and a promise have no JSON', (t) => {
  const cycle: unknown[] = [];
  cycle.push(cycle, cycle);
  t.throws(() => jsonOf(cycle), { message: /circular/ });
  t.throws(() => jsonOf({ late: Promise.reject(new Error('no')) }), { message: /promise has no JSON/ });
});
