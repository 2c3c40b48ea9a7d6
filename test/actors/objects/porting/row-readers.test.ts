/** The readers of plain rows. */
import test from 'ava';
import { layoutOf, type RowFlags } from '../../../../actors/operations/cli/row-layout.js';
import { rowsOf } from '../../../../actors/operations/cli/row-reader.js';
import type { Row } from '../../../../actors/operations/cli/rows.js';
import { inChunks, savedAs } from '../../../harness/saved-text.js';

function rowsFrom(given: string | Buffer, size = Infinity, flags: RowFlags = { keyColumn: 'id' }): AsyncIterable<Row> {
  const bytes = Buffer.from(given);
  return rowsOf(inChunks(bytes, size), 'file', layoutOf(bytes, 'file', flags), flags);
}

/** Reads in pieces of so many bytes. */
async function rowsIn(given: string | Buffer, size?: number, flags?: RowFlags): Promise<Row[]> {
  return await Array.fromAsync(rowsFrom(given, size, flags));
}

/** The key and the likeliest value of each other field. */
function valuesOf(rows: readonly Row[]): unknown[][] {
  return rows.map(({ key, fields }) => [key, ...fields.flatMap(({ isKey, readings }) => (isKey ? [] : [readings[0]]))]);
}

test('plain rows read the same however they are saved, separated and cut into pieces', async (t) => {
  const rows = [
    { id: '007', name: 'Köln 😀' },
    { id: '2', name: 'a,;"}\\' },
  ];
  const table = (by: string): string => `id${by}name\n007${by}Köln 😀\n${by}\n2${by}"a,;""}\\"\n`;
  const texts = [
    ...[',', ';', '\t', '|', ', '].map(table),
    `sep=:\n${table(':')}`.replace('\n:\n', '\n'),
    'id,name,,\n007,Köln 😀,,\n2,"a,;""}\\",,,\n',
    ...[JSON.stringify(rows), JSON.stringify(rows, null, 2)].map((text) => `${text}\n`),
    ...[0, 1].map((indent) => rows.map((row) => `${JSON.stringify(row, null, indent)}\n`).join('')),
  ];
  for (const text of texts)
    for (const [how, bytes] of Object.entries(savedAs(text)))
      for (const size of [1, Infinity])
        t.deepEqual(valuesOf(await rowsIn(bytes, size)), rows.map(Object.values), `${how}: ${text}`);
});

test('a quoted line break stays as it is, and counts as one line', async (t) => {
  const rows = await rowsIn('id,text\r\na,"1\r\n2\n3"\r\n\r\nb,\r\nc,""', 1);
  t.deepEqual(valuesOf(rows), [
    ['a', '1\r\n2\n3'],
    ['b', null],
    ['c', ''],
  ]);
  t.deepEqual(
    rows.map(({ line }) => line),
    [2, 6, 7],
  );
});

test('plain JSON keeps the digits of large integers, and names that begin with $', async (t) => {
  const text = '{"id":9007199254740993,"a":{"$Date":"9007199254740993","$$b":[-9007199254740993,0.1234567890123456]}}';
  t.deepEqual(valuesOf(await rowsIn(text)), [
    ['9007199254740993', { $Date: '9007199254740993', $$b: [-9007199254740993n, 0.1234567890123456] }],
  ]);
});

test('an array gives each row before it ends', async (t) => {
  const rows: Row[] = [];
  await t.throwsAsync(async () => {
    for await (const row of rowsFrom('[{"id":1},{"id":2},{"id"')) rows.push(row);
  });
  t.deepEqual(valuesOf(rows), [['1'], ['2']]);
});

test('--skip-column leaves out columns, even nameless and repeated ones', async (t) => {
  const flags = { keyColumn: 'id', skipColumn: ['', 'x'] };
  for (const text of [',id,x,x,a\n0,k,1,2,3', '{"id":"k","x":1,"a":"3"}'])
    t.deepEqual(valuesOf(await rowsIn(text, Infinity, flags)), [['k', '3']]);
});

test('a wrong file of plain rows is refused with its line, its column and the way on', async (t) => {
  for (const [text, message] of [
    [Buffer.from('id,a\r\n1,x\r\n2,K\xf6ln\r\n', 'latin1'), /:3: the byte f6 is not UTF-8.*CSV UTF-8/],
    [Buffer.from('504b03041400', 'hex'), /:1: .*spreadsheet.*save the sheet/],
    [Buffer.from('d0cf11e0a1b1', 'hex'), /:1: .*spreadsheet.*save the sheet/],
    ['ID,a\n1,2', /:1: there is no column "id", but "ID", "a"/],
    ['id,a,a\n1,2,3', /:1: column 3: column 2 is "a" too: rename/],
    ['id,,a\n1,2,3', /:2: column 2: it has no name/],
    ['id,a,b\n1,2', /:2: column "b": the row has 2 cells/],
    ['id,a\n1,2,5', /:2: column 3: .*in quotes/],
    ['id,a\n1,2\nid,a', /:3: the header comes again/],
    ['id,a\n1,"x\ny"\n2,"z\n3,4', /:4: column "a": its quote is never closed/],
    ['id,a\n1,5" disk\n2,x\n', /:2: column "a": .*each quote in it twice/],
    ['id,a\n,1', /:2: column "id": the key is empty/],
    ['id,a\n1.23457E+15,1', /:2: column "id": a spreadsheet has rounded/],
    ['[{"id":1},{"id":1.5}]', /:1: row 2, column "id": the key is 1.5/],
    ['[{"id":1},\n{"id":2}', /:2: the array has no closing/],
    ['[{"id":1}\n{"id":2}]', /:2: it has .* in place of , or \]/],
    ['[[1,2]]', /:1: .*write objects/],
    ['{"id":1}\n{"id":2\n{"id":3}', /:2: the row is cut off/],
    ['[{\n"id":1,\n"a":1,\n}]', /:4: it is not JSON/],
    ['{"id":1,"a":1,"a":2}', /:1: .*"a" twice/],
    ['{"data":[{"id":1}]}', /:1: the row has no "id".*jq/],
  ] as const)
    for (const size of [1, Infinity]) await t.throwsAsync(rowsIn(text, size), { message });
});

test('a header that only begins like that of an export is read as plain rows, or refused with the way on', async (t) => {
  const plain = await rowsIn('\ufeff"key";"version""";"a"\r\n"k";0;"x"\r\n', Infinity, { keyColumn: 'key' });
  t.deepEqual(valuesOf(plain), [['k', '0', 'x']]);
  await t.throwsAsync(rowsIn('key;version,a;b\nk;0;x\n', Infinity, {}), {
    message: /:1: there is no column "version", but "key", "version,a", "b": .*give --key-column key/,
  });
  const mixed = '\ufeff"key";"version",a\r\n"k";0;x\r\n';
  await t.throwsAsync(rowsIn(mixed, Infinity, { keyColumn: 'key' }), { message: /^file:1: / });
});

test('a wrong version in an untouched export gets a remedy that works', async (t) => {
  const text = '\ufeff"key","version","a"\r\n"k",0,2\r\n"j",,3\r\n';
  await t.throwsAsync(rowsIn(text, Infinity, {}), { message: /:3: .*mend it, or give --skip-column version/ });
  t.is((await rowsIn(text, Infinity, { skipColumn: ['version'] })).length, 2);
});

test('an export that was saved again keeps its separator, although a head has many commas', async (t) => {
  const [row] = await rowsIn('key;version;a,b,c,d\nk;0;x\n', Infinity, {});
  t.like(row, { key: 'k', version: 0, fields: [{ name: 'a,b,c,d' }] });
});
