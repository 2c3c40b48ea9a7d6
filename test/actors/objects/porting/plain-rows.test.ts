// @alone because it listens to the standard error of its process
/** Plain rows on their way into a type, and the warnings of `export` and `import`, in virtual time. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import test, { type ExecutionContext } from 'ava';
import * as v from 'valibot';
import { z } from 'zod';
import { type ExportFlags, exportObjects } from '../../../../actors/operations/cli/object-export.js';
import { importObjects } from '../../../../actors/operations/cli/object-import.js';
import { recordIn, versionedIn } from '../../../../actors/operations/cli/object-lines.js';
import type { CommandContext } from '../../../../actors/operations/cli/operating.js';
import { collection, defineObject, spawnObjects } from '../../../../actors/objects/index.js';
import { encodeShown } from '../../../../actors/groups/admin/values.js';
import { jsonOf } from '../../../../actors/groups/admin/json.js';
import { stageOf } from '../../../harness/stage.js';
import { askingAt } from '../../groups/admin/asking.js';
import { domainOf } from '../scripted.js';

/** The standard error while it works. */
async function warningsOf(work: () => Promise<unknown>): Promise<string> {
  const write = process.stderr.write.bind(process.stderr);
  let said = '';
  process.stderr.write = (text) => Boolean((said += String(text)));
  await work().finally(() => (process.stderr.write = write));
  return said;
}

/** A type with this definition. `bring` imports a text, and gives the warnings. */
async function typeWith(t: ExecutionContext, definition: object) {
  const type = defineObject({ state: () => ({}), methods: { get: (ctx) => ctx.state }, ...definition });
  const domain = await domainOf(t, {
    nodes: ['a'],
    spawn: (system) => spawnObjects(system, type, 'items', { shards: 1 }),
  });
  await domain.expectConverged();
  const [ask, file] = [askingAt(domain, 'a'), join(stageOf(t).folder, 'file')];
  const run = (flags: object): Promise<string> => {
    const context = { ask, say: () => Promise.resolve(), flags: { overwrite: true, ...flags } };
    return warningsOf(() => importObjects(context as unknown as CommandContext, 'items', file));
  };
  function bring(text: string, flags: object = { keyColumn: 'id' }): Promise<string> {
    writeFileSync(file, text);
    return run(flags);
  }
  async function stored(): Promise<Record<string, unknown>> {
    const { groups } = await ask('items', 'shards.list', null);
    const { objects } = await ask(groups[0]?.group ?? '', 'objects.page', { shard: 0 });
    return Object.fromEntries(objects.map(({ key, state }) => [key, versionedIn(state!)[1]]));
  }
  return { bring, stored, run, file, ask };
}

function exported(file: string, states: Record<string, unknown>, flags: ExportFlags): Promise<string> {
  const objects = Object.entries(states).map(([key, state]) => ({
    ...recordIn(jsonOf({ key, version: 0, state })),
    revision: '',
  }));
  const source = Readable.from([() => Promise.resolve({ objects, next: null, failed: 0 })]);
  return warningsOf(() => exportObjects(source, 'items', file, flags));
}

const coercing = z.object({
  name: z.string().default('none'),
  price: z.coerce.number().default(7),
  stock: z.coerce.number().nullable().optional(),
  isNew: z.coerce.boolean().optional(),
  at: z.coerce.date().optional(),
  serial: z.coerce.bigint().optional(),
  tags: z.array(z.string()).optional(),
});
const blank = { name: 'none', price: 7 };

test.serial('plain rows get the present version, in each format', async (t) => {
  const upgrade = (): never => t.fail('a plain row is upgraded');
  const { bring, stored } = await typeWith(t, { schema: coercing, version: 2, upgrade });
  t.is(await bring('id,name,price,tags\n007,007,1.5,"[""a""]"\n'), '');
  await bring('{"id":2,"serial":9007199254740993}\n');
  await bring('[\n {\n  "id": "c",\n  "price": "3"\n }\n]');
  t.deepEqual(await stored(), {
    '007': { name: '007', price: 1.5, tags: ['a'] },
    2: { ...blank, serial: 9007199254740993n },
    c: { ...blank, price: 3 },
  });
});

test.serial('a cell is stored as what it says, whatever JavaScript would make of it', async (t) => {
  const { bring, stored } = await typeWith(t, { schema: coercing });
  await bring('id,name,price,stock,isNew\na,,,,\nb,"","","",false\nc,[1], ,0,t\n');
  t.regex(await bring('id;price;at;isNew\nd;1.234,5;2024-01-02 10:00:00;FALSCH\n'), /file:2: column "at".*UTC/);
  await bring('id;price;name\ne;1.234;1.234\n', { keyColumn: 'id', decimal: 'comma' });
  await bring('id,name,stock\nf,,\\N\n', { keyColumn: 'id', null: '\\N' });
  t.deepEqual(await stored(), {
    a: { ...blank, stock: null },
    b: { name: '', price: 7, stock: null, isNew: false },
    c: { name: '[1]', price: 7, stock: 0, isNew: true },
    d: { ...blank, price: 1234.5, at: new Date('2024-01-02T10:00:00Z'), isNew: false },
    e: { name: '1.234', price: 1234 },
    f: { name: '', price: 7, stock: null },
  });
});

test.serial('a value that would be stored wrong stops the import, with its line and column', async (t) => {
  const { bring, stored } = await typeWith(t, { schema: coercing });
  for (const [column, cell, why] of [
    ['price', 'much', 'expected number'],
    ['price', '9007199254740993', 'bigint'],
    ['price', '0x10', 'decimal'],
    ['price', '1.234', '--decimal'],
    ['price', '1,234', '--decimal'],
    ['price', 'NULL', '--null'],
    ['isNew', 'maybe', 'true or false'],
    ['at', '01/02/2024', '2030-01-31'],
    ['at', '2024-02-31', '2030-01-31'],
    ['tags', '[1]', 'tags\\[0\\]'],
    ['other', 'x', '--skip-column'],
  ] as const)
    await t.throwsAsync(bring(`id;${column}\n\nb;${cell}\n`), {
      message: new RegExp(`file:3: column "${column}": .*${why}.*nothing was imported`),
    });
  await t.throwsAsync(bring('{"id":1}\n{"id":2,"price":null}'), { message: /file:2: column "price".*nullable/ });
  await t.throwsAsync(bring('{"key":"a","state":{"price":""}}', {}), { message: /file:1: .*price.*0/ });
  await t.throwsAsync(bring('id,name\na,x\na,y'), { message: /file:3: line 2 has the key "a" too/ });
  t.deepEqual(await stored(), {});
});

test.serial('CSV needs a schema that coerces, and a value where it has no default', async (t) => {
  const strict = await typeWith(t, { schema: z.object({ n: z.number() }) });
  await t.throwsAsync(strict.bring('id,n\na,1'), { message: /file:2: column "n".*z\.coerce\.number/ });
  const needy = await typeWith(t, { schema: z.object({ n: z.coerce.number() }) });
  await t.throwsAsync(needy.bring('id,n\na,'), { message: /file:2: column "n".*empty.*default/ });
  const bare = await typeWith(t, { state: () => ({ n: 0, name: '' }) });
  await t.throwsAsync(bare.bring('id,n,name\na,1,x'), { message: /file:2: column "n".*schema that coerces/ });
});

test.serial('NULL becomes empty text only with a warning, if the file tells them apart', async (t) => {
  const { bring, stored } = await typeWith(t, { schema: z.object({ text: z.coerce.string() }) });
  t.is(await bring('id,text\na,'), '');
  t.regex(await bring('id,text\na,\nb,""'), /file:2: column "text".*nullable/);
  t.regex(await bring('id,text\nc,NULL'), /file:2: column "text".*--null/);
  t.deepEqual(await stored(), { a: { text: '' }, b: { text: '' }, c: { text: 'NULL' } });
});

test.serial('a check of plain rows ends, even if the type undoes each mend', async (t) => {
  const schema = z.object({ is: z.preprocess(() => true, z.boolean()) });
  await t.notThrowsAsync((await typeWith(t, { schema })).bring('id,is\na,false'));
});

test.serial('the key column is a field only where the type has that field', async (t) => {
  for (const [definition, state] of [
    [{ schema: z.object({ id: z.coerce.number(), name: z.string() }) }, { id: 1, name: 'x' }],
    [{ schema: z.strictObject({ name: z.string() }) }, { name: 'x' }],
    [{ schema: v.strictObject({ name: v.string() }) }, { name: 'x' }],
    [{ state: () => ({ id: '', name: '' }) }, { id: '1', name: 'x' }],
    [{ state: () => ({ name: '' }) }, { name: 'x' }],
  ] as const) {
    const { bring, stored } = await typeWith(t, definition);
    t.is(await bring('id,name\n1,x'), '');
    t.deepEqual(await stored(), { 1: state });
  }
});

test.serial('plain rows without --key-column get an error that shows the flag', async (t) => {
  const { bring } = await typeWith(t, {});
  for (const text of ['id,n\n1,2', '{"id":1}', '[{"id":1}]', '{\n"id":1\n}', '{"key":"a","n":1}', 'key,version\na,1.2'])
    await t.throwsAsync(bring(text, {}), { message: /--key-column/ });
  await t.throwsAsync(bring('{"key":"a","version":0,"state":{}}', { keyColumn: 'key' }), {
    message: /leave out --key-column/,
  });
});

test.serial('without a schema, states of another shape are imported with one warning', async (t) => {
  const { bring, stored } = await typeWith(t, { state: () => ({ sum: 0, note: null }), defaults: { note: null } });
  const lineOf = (state: unknown, key = 'a'): string => `${JSON.stringify({ key, state })}\n`;
  t.is(await bring(lineOf({ sum: 1, note: 'x', more: 1 }) + lineOf({ sum: 2 }, 'b'), {}), '');
  for (const [state, why] of [
    [{ sum: '1' }, 'sum is text'],
    [{ total: 1 }, 'sum is missing'],
    ['{"sum":1}', 'JSON text'],
  ] as const) {
    const warning = new RegExp(`^warning: \\S*file:1: .*${why}.*schema.*\n$`);
    t.regex(await bring(lineOf(state) + lineOf(state, 'b'), {}), warning);
    t.deepEqual(Object.keys(await stored()), ['a', 'b']);
  }
  t.regex(await bring('{"id":1,"sum":"1"}'), /^warning: .*sum is text/);
});

test.serial('the CSV of export comes back as it was', async (t) => {
  const first = { key: '', text: '', n: 0, big: 0n, is: false, at: new Date(0), deep: {}, none: null };
  const schema = z.object({
    ...{ key: z.string(), text: z.string(), n: z.number(), big: z.bigint(), is: z.boolean(), at: z.date() },
    ...{ deep: z.unknown(), none: z.null() },
  });
  const states = {
    '007': { ...first, text: "'=1;=2,-3\r\n'@", n: 0.1 + 0.2, big: 10n ** 20n, deep: { a: new Set([';=']) } },
    b: { ...first, key: '[1]', text: 'true', n: -1.234, big: 5n, is: true },
  };
  for (const [definition, separator, flags] of [
    [{ schema }, 'comma', { keyColumn: 'key' }],
    [{ state: () => first }, 'semicolon', {}],
  ] as const) {
    const { run, stored, file } = await typeWith(t, definition);
    await exported(file, states, { format: 'csv', separator });
    t.is(await run(flags), '');
    t.deepEqual(await stored(), states);
  }
  const counters = await typeWith(t, { state: () => 0 });
  await exported(counters.file, { a: 5 }, { format: 'csv' });
  await counters.run({});
  t.deepEqual(await counters.stored(), { a: 5 });
  await t.throwsAsync(counters.bring('key,version,state\na,3,5', {}), { message: /version 3.*JSON Lines/ });
});

test.serial('export warns of a misleading ending, and of a cell that a spreadsheet would cut', async (t) => {
  const at = join.bind(undefined, stageOf(t).folder);
  t.regex(await exported(at('a.XLSX'), { a: 1 }, { format: 'jsonl' }), /JSON Lines.*\.csv/);
  t.regex(await exported(at('a.csv'), { a: 1 }, { format: 'jsonl' }), /JSON Lines/);
  t.is(await exported(at('a.jsonl'), { a: 1 }, { format: 'jsonl' }), '');
  t.is(await exported(at('a.csv'), { a: { text: 'x"'.repeat(16_383) } }, { format: 'csv' }), '');
  const long = { text: 'x'.repeat(32_768) };
  t.regex(await exported(at('a.csv'), { a: long, b: long }, { format: 'csv' }), /^warning: .*"text".*"a".*32,767.*\n$/);
});

test.serial('the fields that a schema has dropped come back from an export, if the user says so', async (t) => {
  const schema = z.object({ name: z.string().default('') });
  const { bring, stored } = await typeWith(t, { schema, collections: { notes: collection({ schema }) } });
  const state = { name: 'Ann', fax: '123' };
  const withRow = { key: 'b', version: 0, state: {}, collections: { notes: [{ key: 1, version: 0, value: state }] } };
  for (const line of [{ key: 'a', version: 0, state }, withRow]) {
    await t.throwsAsync(bring(JSON.stringify(line), {}), { message: /\.fax is ‹'123'› .*give --keep-unknown/ });
    await bring(JSON.stringify(line), { keepUnknown: true });
  }
  t.deepEqual(await stored(), { a: state, b: { name: '' } });
  const wrong = JSON.stringify({ key: 'c', version: 0, state: { name: 1, fax: '123' } });
  await t.throwsAsync(bring(wrong, { keepUnknown: true }), { message: /state\.name is ‹1› \([^)]*\); nothing was/ });
});

test.serial('1.234 needs --decimal in a file that has decimal commas, whatever its separator', async (t) => {
  const plain = await typeWith(t, { schema: coercing });
  const saved = await typeWith(t, { schema: z.object({ price: z.number() }) });
  for (const [{ bring, stored }, text, flags] of [
    [plain, 'id\tprice\na\t1.234\nb\t12,5', { keyColumn: 'id' }],
    [plain, 'id,price\na,1.234\nb,"1.234,50"', { keyColumn: 'id' }],
    [saved, 'key\tversion\tprice\na\t0\t1.234\nb\t0\t1.234,50', {}],
    [saved, 'key;version;price\na;0;1.234', {}],
  ] as const) {
    await t.throwsAsync(bring(text, flags), { message: /file:2: column "price": .*give --decimal.*nothing was/ });
    t.is(await bring(text, { ...flags, decimal: 'comma' }), '');
    t.like(await stored(), { a: { price: 1234 } });
  }
  t.is(await plain.bring('id,price,name\na,1.234,"1,5"'), '');
  t.is(await plain.bring('id,price,name\nb,"1,5",1.234'), '');
  t.like(await plain.stored(), { a: { price: 1.234 }, b: { price: 1.5 } });
  await t.throwsAsync(plain.bring('id;price\na;1.5', { keyColumn: 'id', decimal: 'comma' }), {
    message: /1\.5 has another decimal mark than --decimal/,
  });
});

test.serial('the check gives a row as its schema has made it, since the writer may lack that schema', async (t) => {
  const { ask } = await typeWith(t, { schema: coercing });
  const fields = [encodeShown({ name: 'price', readings: ['5'] })];
  const { states } = await ask('items', 'objects.check', { parts: [], rows: [{ key: 'a', origin: 'csv', fields }] });
  t.deepEqual(states?.map(versionedIn), [[0, { name: 'none', price: 5 }]]);
});

test.serial('an untouched export tells text from other values, whatever the type would prefer', async (t) => {
  const values = [0.1 + 0.2, String(0.1 + 0.2), 5, '5', -Infinity, true, 'true'];
  const states = Object.fromEntries(values.map((value, at) => [`k${at}`, { value }]));
  const schema = z.object({ value: z.union([z.string(), z.number(), z.boolean(), z.literal(-Infinity)]) });
  for (const definition of [{ schema }, { state: () => ({ value: '' }) }, { state: () => ({ value: 0 }) }])
    for (const separator of ['comma', 'semicolon'] as const) {
      const { run, stored, file } = await typeWith(t, definition);
      await exported(file, states, { format: 'csv', separator });
      await run({});
      t.deepEqual(await stored(), states);
    }
  const { bring, stored } = await typeWith(t, { state: () => ({ big: 0n, n: 0 }) });
  await bring(`\ufeff"key","version","big","n"\r\n"a",0,"'100000000000000000000","Infinity"\r\n`, {});
  t.deepEqual(await stored(), { a: { big: 10n ** 20n, n: Infinity } }, 'quotes around such numbers');
});

test.serial('an empty cell of an export gets one warning if it may be null or a missing field', async (t) => {
  const warning = /^warning: .*file:2: column "most": .*JSON Lines \(2 objects in all\)\n$/;
  for (const [definition, said] of [
    [{ schema: z.object({ most: z.number().nullable().default(5) }) }, warning],
    [{ state: () => ({ most: 5 }), defaults: { most: 5 } }, warning],
    [{}, warning],
    [{ schema: z.object({ most: z.number().nullable() }) }, /^$/],
    [{ schema: z.object({ most: z.number().default(5) }) }, /^$/],
  ] as const) {
    const { run, file } = await typeWith(t, definition);
    await exported(file, { a: {}, b: { most: null } }, { format: 'csv' });
    t.regex(await run({}), said);
  }
});

test.serial('an export loses its apostrophes with any key column, and quotes alone make no export', async (t) => {
  const { bring, run, stored, file } = await typeWith(t, {
    schema: z.looseObject({}),
    version: 1,
    upgrade: () => ({}),
  });
  await exported(file, { a: { sku: '007', phone: '+49 1' } }, { format: 'csv' });
  await t.throwsAsync(run({ keyColumn: 'sku' }), { message: /version 0.*--skip-column version/ });
  await run({ keyColumn: 'sku', skipColumn: ['key', 'version'] });
  await bring('\ufeff"key","version","n"\r\n"b","1.2","3"\r\n', { keyColumn: 'key' });
  await bring(`\ufeff"key","row","version","n"\r\n"a","'08",1,3\r\n`, { keyColumn: 'row' });
  t.deepEqual(await stored(), {
    '007': { sku: '007', phone: '+49 1' },
    b: { key: 'b', version: '1.2', n: '3' },
    '08': { key: 'a', row: '08', n: 3 },
  });
});

test.serial('the text format of a database is refused where it differs from CSV, or gets a warning', async (t) => {
  const { bring } = await typeWith(t, { schema: coercing });
  const flags = { keyColumn: 'id', null: '\\N' };
  for (const cell of ['one\\ntwo', '"quoted"'])
    await t.throwsAsync(bring(`id\tname\na\t${cell}`, flags), { message: /file:2: column "name": .*FORMAT csv/ });
  t.is(await bring('id\tname\tstock\na\tx\t\\N', flags), '');
  t.is(await bring('id,name\na,"C:\\new"', flags), '');
  t.is(await bring('id\tname\tx\na\tx\t\\n', { ...flags, skipColumn: ['x'] }), '');
  t.regex(await bring('id\tname\na\tone\\ntwo'), /^warning: .*file:2: column "name": .*FORMAT csv.*\n$/);
});

test.serial('a number that a spreadsheet has rounded is refused as a key, and gets a warning elsewhere', async (t) => {
  const { bring } = await typeWith(t, { schema: coercing });
  await t.throwsAsync(bring('id,name\n1E+15,x'), { message: /rounded the key/ });
  const warning = /^warning: .*file:2: column "name": .*rounded.*\n$/;
  t.regex(await bring('id,name\na,4.00638E+12\nb,1E+15'), warning);
  t.regex(await bring('key,version,name\na,0,4.00638E+12', {}), warning);
});

test.serial('a number in JSON keeps its digits, and counts as a time only if milliseconds make sense', async (t) => {
  const schema = coercing.extend({ name: z.coerce.string().default('') });
  const { bring } = await typeWith(t, { schema });
  for (const [field, message] of [
    ['"name":12345678901234567890.50', /file:1: .*in quotes/],
    ['"price":12345678901234567890.50', /file:1: .*in quotes/],
    ['"name":12345678901234.567891', /column "name": .*in quotes/],
    ['"at":1700000000000000', /column "at": .*2030-01-31/],
    ['"at":20240102103000', /column "at": .*2030-01-31/],
  ] as const)
    await t.throwsAsync(bring(`{"id":1,${field}}`), { message });
  t.is(await bring('{"id":1,"name":9007199254740991,"at":1700000000000}\n{"id":2,"name":1.5}'), '');
});

test.serial('a fallback of the schema does not swallow a decimal comma, and a key like NULL is named', async (t) => {
  const { bring, stored } = await typeWith(t, { schema: z.object({ n: z.coerce.number().catch(0) }) });
  await bring('id;n\na;1,5\nb;much');
  t.deepEqual(await stored(), { a: { n: 1.5 }, b: { n: 0 } });
  await t.throwsAsync(bring('id;n\na;1,234'), { message: /give --decimal/ });
  t.regex(await bring('id,n\n\\N,1'), /file:2: column "id": .*--null/);
});
