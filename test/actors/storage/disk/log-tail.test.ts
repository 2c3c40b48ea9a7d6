/** The end of a log uses its memory again, but never while a record waits in it. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import test from 'ava';
import { frameBytes, isIntact, lengthAt, seedOf } from '../../../../actors/storage/disk/format.js';
import { LogTail } from '../../../../actors/storage/disk/log-tail.js';
import { systemFiles } from '../../../../actors/storage/disk/system-files.js';

const salt = 7;

for (const meanwhile of [0, 1, 100]) {
  test(`all records reach the file if ${meanwhile} are appended during a long write`, async (t) => {
    const folder = mkdtempSync(path.join(tmpdir(), 'nact-groups-tail-'));
    t.teardown(() => rmSync(folder, { recursive: true }));
    const file = systemFiles.open(path.join(folder, 'log'), 'create');
    t.teardown(() => file.close());
    const tail = new LogTail(salt, 0);
    const appended: number[] = [];
    const append = (count: number): void => {
      for (let i = 0; i < count; i++) {
        tail.append(new Uint8Array(10_000).fill(appended.length), undefined);
        appended.push(appended.length);
      }
    };

    append(100);
    const writing = tail.writeTo(file);
    append(meanwhile);
    await writing;
    append(2);
    await tail.writeTo(file);

    const bytes = readFileSync(path.join(folder, 'log'));
    const found: number[] = [];
    for (let at = 0; isIntact(bytes, at, seedOf(salt, at)); at += lengthAt(bytes, at))
      found.push(bytes.readUInt8(at + frameBytes));
    t.deepEqual(found, appended);
  });
}
