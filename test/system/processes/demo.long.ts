/** The demo on a small input, with a killed process, a late joiner and equal digests. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import test from 'ava';
import { runCli } from '../../harness/commands.js';
import type { Event } from '../../harness/event-process.js';

test.serial('the demo ends with equal digests and no missing event, for any JSON lines', async (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'nact-groups-'));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  const input = path.join(folder, 'events.jsonl');
  const values = Array.from({ length: 200 }, (_, i) =>
    i % 50 === 0 ? [i, 'no flight'] : { origin: `A${i % 7}`, delay: i - 100, note: 'é'.repeat(i % 20) },
  );
  writeFileSync(input, values.map((value) => `${JSON.stringify(value)}\n`).join(''));
  const { code, stdout, stderr } = await runCli(
    'demo',
    '--nodes',
    '3',
    '--input',
    input,
    '--events',
    '20000',
    '--json',
  );
  t.is(code, 0, stdout + stderr);
  const events = stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as Event);
  const of = (event: string) => events.filter((line) => line.event === event);
  t.is(of('kill').length, 1);
  t.is(of('join').length, 1);
  t.is(of('unacknowledged').length >= 1, true);
  t.true(of('view').some(({ cause }) => cause === `failed: ${of('kill')[0]?.['name'] as string}`));
  // who gives the state says nothing of it
  const late = of('view').filter(({ applied }) => Number(applied) > 0);
  t.true(of('transferred').length > 0);
  for (const { name } of of('transferred')) {
    t.true(
      late.some(({ cause }) => String(cause).includes(`joined: ${String(name)}`)),
      String(name),
    );
  }
  t.is(of('digest').length, 3);
  t.is(new Set(of('digest').map(({ digest }) => digest)).size, 1);
  t.true(of('digest').every(({ applied }) => applied === 20_000));
  t.deepEqual(
    of('back').map(({ digest }) => digest),
    of('digest').map(({ digest }) => digest),
  );
  t.like(events.at(-1), { event: 'end' });
  t.like(of('end')[0], { ok: true });
});

for (const events of [30, 500, 1001]) {
  test.serial(`the demo kills a process and adds a late joiner with ${events} events too`, async (t) => {
    const { code, stdout, stderr } = await runCli('demo', '--nodes', '3', '--events', String(events), '--json');
    t.is(code, 0, stdout + stderr);
    const told = stdout
      .trim()
      .split('\n')
      .map((line) => (JSON.parse(line) as Event).event);
    for (const event of ['kill', 'join', 'transferred']) t.true(told.includes(event), event);
  });
}
