/** What an operator sends to a node and gets back, and the files that it imports. */
import { deepStrictEqual, ok } from 'node:assert/strict';
import { AdminServer } from '../../../actors/groups/admin/admin-server.js';
import { NoValue } from '../../../actors/operations/json-reading.js';
import { PartialMessage } from '../../../actors/groups/admin/encryption.js';
import { entryIn, lineOf } from '../../../actors/operations/cli/entry-lines.js';
import { PartMaker } from '../../../actors/operations/cli/import-parts.js';
import { lineOfObject, recordIn } from '../../../actors/operations/cli/object-lines.js';
import { layoutOf, type RowFlags } from '../../../actors/operations/cli/row-layout.js';
import { rowsOf } from '../../../actors/operations/cli/row-reader.js';
import { linesOf } from '../../../actors/operations/cli/text-lines.js';
import { LineFault } from '../../../lib/user-text.js';
import { adminRpc, isOfOperator, type Said } from '../../../lib/inspection/admin-rpc.js';
import { drawShare } from '../../../transport/encryption/key-agreement.js';
import { Malformed, Reader, Writer } from '../../../lib/wire/bytes.js';
import type { Target } from './fuzz.js';
import { decodeRows, encodeRows } from '../../../actors/groups/admin/backup/row-pages.js';

function bytesOf(...all: readonly Said[]): Uint8Array {
  const w = new Writer();
  for (const said of all) adminRpc.write(w, { proof: 0, session: 0, said });
  return w.take();
}

const adminRpcs: Target = {
  name: 'errands',
  shows: "an operator's messages without the key of their session, of which a node carries out none",
  bytesMax: 512,
  words: [],
  seeds() {
    const [share, bytes] = [drawShare().bytes, new Uint8Array(20)];
    const part = (at: number) => ({ number: 0, has: 0, length: 40, at, bytes });
    return [
      bytesOf(
        { kind: 'hello', name: 'op', metadata: '{}', share },
        { kind: 'call', ...part(0) },
        { kind: 'call', ...part(20) },
      ),
      bytesOf(
        { kind: 'welcome', share },
        { kind: 'reply', ...part(0) },
        { kind: 'refused', why: 'no' },
        { kind: 'bye' },
      ),
    ];
  },
  run(input) {
    const serve = (): never => {
      throw new Error('a request was served');
    };
    const adminServer = new AdminServer({
      runtime: { after: () => ({}) },
      requestBytesMax: 256,
      objection: () => null,
      serve,
    });
    const answer = new PartialMessage();
    try {
      for (const r = new Reader(input); r.left > 0;) {
        const { session, said } = adminRpc.read(r);
        if (isOfOperator(said)) adminServer.take({ source: 9, address: 'there', session, send: bytesOf }, said);
        else if (said.kind === 'reply') ok((answer.take(said)?.length ?? 0) <= input.length);
      }
    } catch (error) {
      if (!(error instanceof Malformed)) throw error;
    }
  },
};

const lines = [
  '{"key":"a","value":{"$Map":[[{"$bigint":"1"},{"$Date":"2030-01-31T12:00:00.000Z"}]]},"expiresAt":1900000000000}',
  '{"key":"é\\n","value":[-0,1e21,{"$$a":{"$Buffer":"aGk="}},{"$Set":[{"$undefined":true}]},{"$ref":["nobody"]}]}',
].join('\r\n');

const imports: Target = {
  name: 'imports',
  shows: 'files for map import: a line is refused with a cause, or its export reads as the same',
  bytesMax: 1024,
  words: ['"$number":', '"NaN"', '9007199254740993', '"__proto__":', '\\ud800', 'null'].map((word) => [
    ...Buffer.from(word),
  ]),
  seeds: () => [Buffer.from(lines), Buffer.from(`\ufeff${lines}`, 'utf16le')],
  async run(input) {
    try {
      for await (const [, text] of linesOf([input], 'file')) {
        const line = lineOf(entryIn(text));
        deepStrictEqual(lineOf(entryIn(line)), line);
      }
    } catch (error) {
      if (!(error instanceof LineFault || error instanceof NoValue)) throw error;
    }
  },
};

const objectLines = [
  '{"key":"a","version":1,"state":{"$Set":[1]},"collections":{"$$c":[{"key":[1,"b"],"value":2}]},"more":true}',
  '{"key":"a","collections":{"d":[{"key":{"$Date":"2030-01-31T12:00:00Z"},"version":0,"value":null}]}}',
  '{"key":"b","timers":[{"name":"n","at":"2030-01-31T12:00:00Z","every":5,"call":["f",1]}],"sends":[["g"]]}',
].join('\n');

const objectImports: Target = {
  ...imports,
  name: 'object-imports',
  shows: 'files for import: a line is refused with a cause, or the export of its parts reads as the same',
  seeds: () => [Buffer.from(objectLines)],
  async run(input) {
    const maker = new PartMaker('file', 800, { sends: 'deliver' });
    try {
      for await (const [number, text] of linesOf([input], 'file'))
        for (const line of maker.take(number, text).map(({ part }) => lineOfObject(part)))
          deepStrictEqual(lineOfObject(recordIn(line)), line);
      maker.end();
    } catch (error) {
      if (!(error instanceof LineFault)) throw error;
    }
  },
};

const plainRows: Target = {
  name: 'plain-rows',
  shows: 'plain rows for import: a file is refused with a cause, or reads the same in two pieces',
  bytesMax: 512,
  words: ['sep=;\n', '""', '\r\n', '9007199254740993', '1.234,5', '\\"'].map((word) => [...Buffer.from(word)]),
  seeds: () =>
    [
      'key,a,b\r\n007,"x\r\n""é""",\r\n\r\n2,"[1]","1,5"',
      '[\n {"key": 9007199254740993, "a": ["}\\""]},\n {"key": "é"}\n]',
      '\ufeff"key";"version";"a"\r\n"\'1";0;1,5\r\n',
    ].flatMap((text) => [Buffer.from(text), Buffer.from(`\ufeff${text}`, 'utf16le')]),
  async run(input) {
    const read = async (cut: number, flags: RowFlags): Promise<unknown> => {
      try {
        const chunks = [input.subarray(0, cut), input.subarray(cut)];
        return await Array.fromAsync(rowsOf(chunks, 'file', layoutOf(Buffer.from(input), 'file', flags), flags));
      } catch (error) {
        if (!(error instanceof LineFault)) throw error;
        return 'refused';
      }
    };
    for (const flags of [{ keyColumn: 'key' }, {}])
      deepStrictEqual(await read(input.length >> 1, flags), await read(0, flags));
  },
};

const rowPages: Target = {
  name: 'row-pages',
  shows: "a backup's rows: a page is refused, or its rows are written and read as the same",
  bytesMax: 256,
  words: [],
  seeds: () => [
    encodeRows([
      ['a', 1.5],
      ['€', Uint8Array.of(1, 2)],
    ]),
  ],
  run(input) {
    try {
      const rows = decodeRows(input);
      deepStrictEqual(decodeRows(encodeRows(rows)), rows);
    } catch (error) {
      if (!(error instanceof Malformed)) throw error;
    }
  },
};

/** All five. */
export const operatingTargets: readonly Target[] = [adminRpcs, imports, objectImports, plainRows, rowPages];
