/** The default time zone of a schedule is that of its process, or `repeat` asks for one. */
// @alone because it changes the time zone
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execFileSync } from 'node:child_process';
import test from 'ava';

const timing = new URL('../../../../actors/toolkit/jobs/timing.js', import.meta.url);
/** A worker thread cannot change its zone, so a process does. */
const program = `
  const { timingOf } = await import('${timing.href}');
  for (const tz of process.argv.slice(1)) {
    process.env.TZ = tz;
    try { console.log(timingOf({ cron: '0 3 * * *' }, 0).timeZone); } catch (error) { console.log(/^timeZone.*TZ=/.test(error.message) ? 'asks' : error); }
  }`;

test('each form of TZ gives its zone, or a request for one', (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'zones-'));
  t.teardown(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'london'), 'TZif2\nGMT0BST,M3.5.0/1,M10.5.0\n');
  writeFileSync(join(folder, 'utc'), 'TZif2\nUTC0\n');
  const expected = {
    'Asia/Tokyo': 'Asia/Tokyo',
    ':Europe/Berlin': 'Europe/Berlin',
    'JST-9': 'asks',
    'GMT+3': 'asks',
    '': 'UTC',
    UTC0: 'UTC',
    [`:${join(folder, 'utc')}`]: 'UTC',
    'CET-1CEST,M3.5.0,M10.5.0/3': 'asks',
    'IST-5:30': 'asks',
    [`:${join(folder, 'london')}`]: 'asks',
  };
  const printed = execFileSync(process.execPath, ['--input-type=module', '-e', program, ...Object.keys(expected)]);
  t.deepEqual(String(printed).trim().split('\n'), Object.values(expected));
});
