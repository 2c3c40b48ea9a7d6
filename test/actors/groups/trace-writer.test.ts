/**
 * The trace on disk. Each incarnation of a node has a file of its own, and no file is overwritten. When flush returns,
 * everything is written. If the disk is full, only the trace ends.
 */
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';
import test, { type ExecutionContext } from 'ava';
import { memoryHub, spawnReplicated } from '../../../actors/index.js';
import { systemRuntime } from '../../../actors/groups/host/runtime/runtime.js';
import { openTrace, type TraceWriter } from '../../../actors/groups/host/incarnation/trace-writer.js';
import { parseTrace } from '../../../actors/operations/checker/parse.js';
import { append, rememberingLogger, system, viewOf } from '../../harness/systems.js';
import { secondTier } from '../../harness/tiers.js';

function freshFolder(t: ExecutionContext): string {
  const folder = mkdtempSync(path.join(tmpdir(), 'nact-groups-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

test('each incarnation of a node writes a file of its own, and flush writes all records', (t) => {
  const folder = freshFolder(t);
  const target = path.join(folder, 'a.jsonl');
  const { logger } = rememberingLogger();
  writeFileSync(target, 'an earlier life\n');
  const traces = ['a#1', 'a#2'].map(
    (p) => openTrace({ trace: target, domain: 'd', logger }, p, systemRuntime(), true) as TraceWriter,
  );
  t.deepEqual(
    traces.map(({ file }) => file),
    [path.join(folder, 'a.2.jsonl'), path.join(folder, 'a.3.jsonl')],
  );
  const [trace] = traces as [TraceWriter, TraceWriter];
  trace.record({ e: 'leave', g: 'g' });
  trace.record({ e: 'left', g: 'g' });
  t.is(readFileSync(trace.file as string, 'utf8'), '');
  trace.flush();
  const lines = readFileSync(trace.file as string, 'utf8')
    .trim()
    .split('\n');
  const records = lines.map((line) => JSON.parse(line) as { t: number; p: string; e: string });
  t.deepEqual(
    records.map(({ p, e }) => [p, e]),
    [
      ['a#1', 'leave'],
      ['a#1', 'left'],
    ],
  );
  t.true((records[0]?.t ?? 0) > 0);
  t.deepEqual(Object.keys(records[0] ?? {}).slice(0, 2), ['t', 'p']);
  t.is(readFileSync(target, 'utf8'), 'an earlier life\n');
  for (const each of traces) each.close();
});

secondTier('a node goes on without its trace if it cannot write to the file any more', async (t) => {
  const file = path.join(freshFolder(t), 'a.jsonl');
  const index = new URL('../../../actors/index.js', import.meta.url).href;
  const script = `
    import { start } from 'nact';
    import { groups, leaveDomain, memory, memoryHub, multicast, read, spawnReplicated } from '${index}';
    const system = start(groups({ domain: 'd', name: 'a', transport: memory(memoryHub()), trace: process.argv[1] }));
    const ref = spawnReplicated(system, (sum, n) => sum + n, 'g', { initialState: 0 });
    for (let i = 0; i < 200; i += 1) await multicast(ref, 1).stable;
    console.log(await read(ref, (sum) => sum));
    await leaveDomain(system);`;
  // 4 or 8 KiB, as shells count
  const limited = ['-c', 'ulimit -f 8 && exec "$0" --input-type=module -e "$1" "$2"', process.execPath, script, file];
  const { stdout, stderr } = await promisify(execFile)('sh', limited);
  t.is(stdout, '200\n');
  t.regex(
    stderr,
    /^\S+ error the trace ends here: \S+a\.jsonl: EFBIG: [^\n]* domain=d node=a#\d+\n\S+ warn the last copy of 'g' .*\n$/,
  );
  t.like(parseTrace(file, readFileSync(file, 'utf8')), { ok: true, torn: true });
});

test('a later incarnation goes on without a trace if its file cannot be opened, but the first does not start', (t) => {
  const { logger, lines } = rememberingLogger();
  const options = { trace: path.join(freshFolder(t), 'none', 'a.jsonl'), domain: 'd', logger };
  t.throws(() => openTrace(options, 'a#1', systemRuntime(), true), { code: 'ENOENT' });
  t.deepEqual(lines, []);
  t.is(openTrace(options, 'a#2', systemRuntime(), false), undefined);
  t.is(lines.length, 1);
  t.regex(lines[0] ?? '', /^error the trace ends here: ENOENT: .*a\.jsonl/);
});

test('a trace function that throws gets no further records', async (t) => {
  const { logger, lines } = rememberingLogger();
  let records = 0;
  const trace = () => {
    records += 1;
    throw new Error('no');
  };
  await viewOf(spawnReplicated(system(t, memoryHub(), 'a', { logger, trace }), append, 'g', { initialState: [] }), 1);
  t.is(records, 1);
  t.deepEqual(
    lines.filter((line) => !line.startsWith('info')),
    ['error the trace ends here: no'],
  );
});
