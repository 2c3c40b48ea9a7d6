/** The events of the demo: made up, or from a file in any form in which people save it. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { airportOf, delayOf, readInput } from '../../../../actors/operations/cli/demo-input.js';
import { savedAs } from '../../../harness/saved-text.js';

function fileOf(t: ExecutionContext, name: string, bytes: Uint8Array): string {
  const folder = mkdtempSync(path.join(tmpdir(), 'demo-input-'));
  t.teardown(() => rmSync(folder, { recursive: true }));
  const file = path.join(folder, name);
  writeFileSync(file, bytes);
  return file;
}

const flights = [
  { origin: 'Łódź', delay: 5 },
  { origin: 'SFO', delay: -2 },
];

test('made-up flights are the same in every process', (t) => {
  const { file, records } = readInput(null);
  t.is(file, null);
  t.is(JSON.stringify(readInput(null).records), JSON.stringify(records));
  t.true(new Set(records.map(airportOf)).size > 20);
  const late = records.filter((record) => delayOf(record) > 0).length / records.length;
  t.true(late > 0.2 && late < 0.8, `${late} of the flights are late`);
});

test('a file gives the same events however it was saved', (t) => {
  const lines = `${flights.map((flight) => JSON.stringify(flight)).join('\n')}\n`;
  for (const [how, bytes] of Object.entries(savedAs(lines))) {
    t.deepEqual(readInput(fileOf(t, 'flights.jsonl', bytes)).records, flights, how);
  }
  for (const [how, bytes] of Object.entries(savedAs(`${JSON.stringify(flights, null, 2)}\n`))) {
    t.deepEqual(readInput(fileOf(t, 'flights.JSON', bytes)).records, flights, how);
  }
});

test('a file in another encoding is refused with its name, the line and the remedy', (t) => {
  const bytes = Buffer.from('{"origin":"SFO"}\n{"origin":"Orl\u00ed"}\n', 'latin1');
  t.throws(() => readInput(fileOf(t, 'flights.jsonl', bytes)), {
    message: /flights\.jsonl:2: the byte ed is not UTF-8: save it as UTF-8/,
  });
});

test('a delay that is written as text counts as a number', (t) => {
  t.deepEqual(
    [{ delay: '66' }, { delay: ' -5' }, { delay: 7 }, { delay: 'n/a' }, { delay: '' }, {}].map(delayOf),
    [66, -5, 7, 0, 0, 0],
  );
});
