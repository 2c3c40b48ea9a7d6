/** Trace files can be read in any form in which people save them. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import test from 'ava';
import { readTexts, readTraces } from '../../../../actors/operations/cli/trace-files.js';
import { savedAs } from '../../../harness/saved-text.js';

const records = [
  { t: 1, p: 'Łódź#1', e: 'suspect', who: 'b#2' },
  { t: 2, p: 'Łódź#1', e: 'suspect', who: 'c#3' },
] as const;

test('a trace gives the same records in any supported form; another encoding is refused with the place', (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'trace-files-'));
  t.teardown(() => rmSync(folder, { recursive: true }));
  const file = path.join(folder, 'a.jsonl');
  const text = `${records.map((record) => JSON.stringify(record)).join('\n')}\n`;
  for (const [how, bytes] of Object.entries(savedAs(text))) {
    writeFileSync(file, bytes);
    t.deepEqual(readTraces([file]).records, records, how);
    t.false(readTexts([file]).texts[0]?.text.includes('\r'), how);
  }
  writeFileSync(file, Buffer.from(text.replaceAll('Łódź', 'Orl\u00ed'), 'latin1'));
  t.throws(() => readTraces([file]), { message: /a\.jsonl:1: the byte ed is not UTF-8/ });
});
