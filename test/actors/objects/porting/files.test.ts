/** The files of export and import. */
import { readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import test from 'ava';
import { csvOf, type Separator } from '../../../../actors/operations/cli/csv.js';
import { PartMaker } from '../../../../actors/operations/cli/import-parts.js';
import { exportObjects } from '../../../../actors/operations/cli/object-export.js';
import { lineOfObject, recordIn } from '../../../../actors/operations/cli/object-lines.js';
import { linesOf } from '../../../../actors/operations/cli/text-lines.js';
import { savedAs } from '../../../harness/saved-text.js';
import { stageOf } from '../../../harness/stage.js';

async function linesIn(bytes: Buffer): Promise<string[]> {
  const maker = new PartMaker('file', 4000, {});
  const lines = await Array.fromAsync(linesOf([bytes], 'file'));
  const parts = lines.flatMap(([line, text]) => maker.take(line, text));
  maker.end();
  return parts.map(({ part }) => lineOfObject(part));
}

async function tableOf(values: readonly unknown[], separator: Separator = ','): Promise<string> {
  const pages = Readable.from(values.map((value, at) => [[[at], value]]));
  return (await Readable.from(csvOf(pages, { fixed: ['key'], value: 'state' }, separator)).toArray()).join('');
}

const ann = '{"key":"ann","version":0,"state":{"$$Date":"Köln 😀"}}';

test('a file reads the same however an editor has saved it', async (t) => {
  const lines = [ann, '{"key":"","version":1,"state":null,"collections":{"$$a":[{"key":[1],"version":0,"value":2}]}}'];
  for (const [how, bytes] of Object.entries(savedAs(`${lines.join('\n')}\n`)))
    t.deepEqual(await linesIn(bytes), lines, how);
});

test('a wrong line is refused with its number and its cause', async (t) => {
  for (const [text, cause] of [
    [ann, /2.*line 1 has the key "ann" too/],
    ['{"key":7,"state":1}', /2.*its key is 7/],
    ['{"key":"b","value":1}', /2.*the field "value"/],
    ['{"key":"b"}', /2.*no "state"/],
    ['{"key":"b","version":"1","state":1}', /2.*a version is "1"/],
    ['{"key":"b","state":1,"more":true}', /2.*cut off/],
    ['{"key":"b","state":1,"more":true}\n{"key":"c","state":1}', /3.*needs the key "b"/],
    ['{"key":"b","state":1,"sends":[["pay"]]}', /2.*--sends deliver/],
    ['{"key":"b","timers":[{"at":60000,"call":["f"]}]}', /2.*a time with its zone/],
    ['{"key":"b","state":1,"collections":{"a":[{"key":1,"value":1},{"key":1,"value":2}]}}', /2.*row 1 twice/],
    ['{"key":"b","state":{"__proto__":1}}', /2: value.__proto__ cannot/],
    ['"key","version"', /2.*CSV/],
  ] as const)
    await t.throwsAsync(linesIn(Buffer.from(`${ann}\n${text}`)), { message: cause });
});

test('CSV keeps text as text, in cells and in heads', async (t) => {
  const formulas = ['=1+1', '+49 30', '-2', '@SUM(A1)', ' =1', '＝1', "'a", '#N/A'];
  const values = ['007', '1e5', '2024-01-02', '1/2', '(5)', '$5', '.5', 'TRUE', 'MAR1', 'Jan 2, 2024', 'EUR 5'];
  for (const text of [...formulas, ...values])
    t.is(await tableOf([{ [text]: text }]), `\ufeff"key","'${text}"\r\n0,"'${text}"\r\n`);
  for (const space of '\t\r')
    t.is(await tableOf([{ [`${space}=1`]: `${space}=1` }]), `\ufeff"key","'${space}'=1"\r\n0,"'${space}'=1"\r\n`);
  for (const text of ['Köln', '東京', 'two\nlines, too', 'order-17', 'Mary', ''])
    t.is(await tableOf([text]), `\ufeff"key","state"\r\n0,"${text}"\r\n`);
});

test('CSV has no formula for a spreadsheet that expects another separator', async (t) => {
  for (const [own, other] of [
    [',', ';'],
    [';', ','],
  ] as const) {
    const texts = [other, '\t', '\n', '\r'].flatMap((end) =>
      ['=1', '+A1', '-A1', '@A1', ' =1', '"=1', '\0=1'].map((formula) => `a${end}${formula}${other}`),
    );
    const table = await tableOf([...texts, ...texts.map((text) => ({ [text]: [text, '=1'] }))], own);
    for (const cell of table.split(new RegExp(`[${other}\t\r\n]`)))
      t.notRegex(cell.replaceAll('\0', ''), /^[ "]*[=+@-]/);
    const nested = [1, -2, '=1', "a;'=1,'=1", '\\', ...texts];
    const [, line] = (await tableOf([nested], own)).split('\r\n');
    t.deepEqual(JSON.parse(line!.slice(3, -1).replaceAll('""', '"')), nested);
  }
  t.is(await tableOf(["a;=1;'=2; 'b',-3"]), `\ufeff"key","state"\r\n0,"a;'=1;''=2; 'b',-3"\r\n`);
});

test('CSV has a column for each field, and keeps numbers as numbers', async (t) => {
  const values = [{ n: -1.5, key: 5n }, { n: -Infinity, key: 10n ** 20n, at: new Date(0), tags: ['a'] }, true];
  t.deepEqual((await tableOf(values)).split('\r\n'), [
    '\ufeff"key","n","state.key","at","tags","state"',
    '0,-1.5,5,,,',
    `1,'-Infinity,'100000000000000000000,"1970-01-01T00:00:00.000Z","[""a""]",`,
    '2,,,,,true',
    '',
  ]);
  t.is(await tableOf([1.5], ';'), '\ufeff"key";"state"\r\n0;1,5\r\n');
});

test('CSV marks a number as text if a spreadsheet would round it', async (t) => {
  const table = await tableOf([2 ** 53 - 1, 0.1 + 0.2, 5e-324, 999_999_999_999_999, 1e21]);
  t.deepEqual(table.split('\r\n').slice(1, -1), [
    "0,'9007199254740991",
    "1,'0.30000000000000004",
    "2,'5e-324",
    '3,999999999999999',
    '4,1e+21',
  ]);
});

test('an export that fails leaves the old file, or a stream that no import takes', async (t) => {
  const at = join.bind(undefined, stageOf(t).folder);
  const page = { objects: [{ ...recordIn(ann), revision: '' }], next: null, failed: 0 };
  const source = () => Readable.from([() => Promise.resolve(page), () => Promise.reject(new Error('lost'))]);
  writeFileSync(at('file'), 'old');
  await t.throwsAsync(exportObjects(source(), 'people', at('file'), {}), { message: 'lost' });
  t.deepEqual([readdirSync(at()), readFileSync(at('file'), 'utf8')], [['file'], 'old']);
  symlinkSync(at('file'), at('link'));
  await t.throwsAsync(exportObjects(source(), 'people', at('link'), {}), { message: 'lost' });
  await t.throwsAsync(linesIn(readFileSync(at('file'))), { message: /cut off/ });
});
