/** The files of `map export` and `map import`. */
import test from 'ava';
import type { EntryRow } from '../../../../actors/groups/admin/requests.js';
import { decodeShown, encodeShown, ShownRef } from '../../../../actors/groups/admin/values.js';
import { entryIn, lineOf } from '../../../../actors/operations/cli/entry-lines.js';
import { linesOf } from '../../../../actors/operations/cli/text-lines.js';
import { inChunks, savedAs } from '../../../harness/saved-text.js';

/** The lines of a file that arrives in chunks of this size. */
async function linesIn(bytes: Uint8Array, size: number): Promise<(readonly [number, string])[]> {
  const lines = await Array.fromAsync(linesOf(inChunks(bytes, size), 'f'));
  return lines.filter(([, text]) => text.trim() !== '');
}

test('import: every value comes back from its line, which is safe for a terminal', (t) => {
  const values = [
    ...[undefined, null, true, 0, -0, NaN, -Infinity, 5e-324, 2 ** 53, 2 ** 64, 1e21, 0.1 + 0.2, -(2n ** 70n)],
    ...['', '\0a', '\x1b[31m\x9b\r\n\u2028\u202e\ufeff', '"12345678901234567890\\', '𝄞', '{"a":1,"a":2}'],
    ...[new Date(0), new Date(8.64e15), new Date(-1e14), Buffer.from('tea'), Uint8Array.of(1), Float64Array.of(-0)],
    ...[BigInt64Array.of(-1n), new ArrayBuffer(2), new DataView(new ArrayBuffer(1)), new ShownRef(['group', 'g'])],
    ...[new Map([[{ a: 1 }, new Set([undefined])]]), { $Date: 1, $$: { $: [] }, a: { a: undefined }, toJSON: 1 }],
    Array.from({ length: 99 }).reduce((inner) => new Map([[1, inner]]), 0),
  ];
  for (const value of values) {
    const row: EntryRow = ['\x9bk\n', encodeShown(value), 1_900_000_000_000.5];
    const line = lineOf(row);
    t.notRegex(line, /[\p{Cc}\u2028\u202e]/u);
    const [key, bytes, expiresAt] = entryIn(line);
    t.deepEqual([key, decodeShown(bytes), expiresAt], [row[0], value, row[2]]);
  }
});

test('import: a file gives the same lines however it was saved, and wherever its chunks end', async (t) => {
  const text = '{"key":"č\u0a0d"}\n\n𝄞\u0d0a\nlast\n';
  const files = {
    ...savedAs(text),
    unended: Buffer.from(text.trimEnd()),
    joined: Buffer.from(text.replace('last', '\ufefflast')),
  };
  for (const [how, bytes] of Object.entries(files)) {
    const whole = await linesIn(bytes, Infinity);
    t.deepEqual(
      whole.map(([, line]) => line.trim()),
      ['{"key":"č\u0a0d"}', '𝄞\u0d0a', 'last'],
      how,
    );
    for (const size of [1, 2, 3, 5]) t.deepEqual(await linesIn(bytes, size), whole, `${how} by ${size}`);
  }
  t.deepEqual(await linesIn(Buffer.from('a\r\n\rb'), 1), [
    [1, 'a'],
    [3, 'b'],
  ]);
  t.deepEqual(await linesIn(Buffer.of(), 1), []);
});

test('import: bytes that are no text are refused with their line', async (t) => {
  const refusals = [
    [Buffer.from('{}\r\n{}\r\n{"key":"café"}\n', 'latin1'), /^f:3: the byte e9 is not UTF-8/],
    [Buffer.from('{}\n{}\n{"key":"é').subarray(0, -1), /^f:3: it is cut off within a character/],
    [Buffer.from('\ufeff{}\n{}', 'utf16le').subarray(0, -1), /^f:2: it is cut off/],
    [Buffer.concat([Buffer.from('{}\r€🛫'), Buffer.of(0xe2, 0x82, 0x41)]), /^f:2: the byte e2 is not UTF-8/],
    [Buffer.concat([Buffer.from('{}\r🛫'), Buffer.of(0x80)]), /^f:2: the byte 80 is not UTF-8/],
    [Buffer.concat([Buffer.from('{}\ré'), Buffer.of(0x80)]), /^f:2: the byte 80 is not UTF-8/],
    [Buffer.from('{}\n', 'utf16le'), /^f:1: it is UTF-16 without a byte order mark/],
    [Buffer.from('1f8b08000000', 'hex'), /^f:1: it is compressed with gzip/],
  ] as const;
  for (const [bytes, message] of refusals)
    for (const size of [1, 1000]) await t.throwsAsync(linesIn(bytes, size), { message });
});

test('import: a line that could only be read wrongly is refused with the cause', (t) => {
  const value = (json: string) => `{"key":"k","value":${json}}`;
  const refusals = {
    'key;value': /looks like CSV/,
    '[{"key":"k","value":1}]': /JSON array/,
    '{': /several lines/,
    '{"key":"k","val': /cut off/,
    '{"key":"k","value":': /cut off/,
    '{"key":"k","value":1},': /ends with a comma/,
    '{"key":"k","value":1}{"key":"l","value":1}': /not JSON/,
    '{"key":1,"value":1}': /key has to be a string/,
    '{"key":"\\ud800","value":1}': /half a surrogate/,
    '{"key":"k"}': /no "value"/,
    '{"key":"k","value":1,"ttl":5}': /the field "ttl"/,
    '{"key":"k","value":1,"value":2}': /"value" twice/,
    '{"key":"k","value":1,"expiresAt":1900000000}': /not seconds/,
    '{"key":"k","value":1,"expiresAt":"2030-01-31T12:00:00"}': /with its zone/,
    [value('[9007199254740993]')]: /9007199254740993 would become 9007199254740992: .*\$bigint/,
    [value('1e999')]: /out of range/,
    [value('1e-999')]: /out of range/,
    [value('{"$oid":"1"}')]: /write "\$\$oid"/,
    [value('{"$Date":"2030-02-30T00:00:00Z"}')]: /\$Date takes/,
    [value('{"$Buffer":"a b"}')]: /takes base64/,
    [value('{"$Int16Array":"AA=="}')]: /multiple of 2/,
    [value('{"__proto__":{}}')]: /cannot hold it/,
    [value(`${'['.repeat(5000)}${']'.repeat(5000)}`)]: /more levels/,
  };
  for (const [line, message] of Object.entries(refusals)) t.throws(() => entryIn(line), { message }, line.slice(0, 80));
  for (const time of [
    '2030-01-31T13:00+01:00',
    '2030-01-31 12:00:00Z',
    '2030-01-31 06:30:00-0530',
    '2030-01-31 14:00+02',
  ])
    t.is(entryIn(` { "value": 1, "key": "k", "expiresAt": "${time}" }\t`)[2], Date.UTC(2030, 0, 31, 12));
});
