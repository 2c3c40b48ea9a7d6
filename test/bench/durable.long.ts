/** The benchmark of durable groups. */
import { readdirSync } from 'node:fs';
import test from 'ava';
import { readPlan } from '../../bench/durable/plan.js';
import type { Recovery } from '../../bench/durable/recovery.js';
import { writesTables } from '../../bench/durable/report.js';
import type { Entrant } from '../../bench/durable/systems.js';
import type { Writes } from '../../bench/durable/writes.js';
import { stageOf } from '../harness/stage.js';
import { runBench } from './run.js';

test('durable names a wrong value and what is allowed', (t) => {
  t.throws(() => readPlan(['--systems', 'consul']), { message: /consul: give any of nact-groups, etcd/ });
  t.throws(() => readPlan(['--outstanding', '0']), { message: /0: give a whole number from 1/ });
});

test('the table compares with the fastest other system, and says why one is left out', (t) => {
  const entrants = (['nact-groups', 'etcd', 'redis', 'nats'] as const).map((system): Entrant => ({
    system,
    members: 1,
    version: '',
    confirms: 'synced',
    absence: system === 'nats' ? 'too old' : undefined,
  }));
  const rates = { 'nact-groups': [900, 1000, 5000], etcd: [500], redis: [2000] };
  const tables = writesTables([{ members: 1, bytes: 100, outstanding: 10, rates, writerCpu: {} }], entrants);
  const text = tables.join('\n').replace(/ +/g, ' ');
  t.true(text.includes('| 1 | 100 | 10 | 1,000 | 500 | 2,000 | - | 0.50 x |'), text);
  t.true(text.includes('| nats | 1 | left out: too old |'), text);
});

test('durable measures writes and recovery of real processes, and leaves no files', async (t) => {
  const { folder } = stageOf(t);
  const options =
    '--systems nact-groups --members 2 --sizes 100 --outstanding 10 --rounds 1 --seconds 0.05 --state 2 --messages 500';
  const { code, report, stderr } = await runBench('durable', ...options.split(' '), '--directory', folder);
  t.is(code, 0, stderr);
  const { writes, recoveries } = report as { writes: Writes[]; recoveries: Recovery[] };
  t.true(Number(writes[0]?.rates['nact-groups']?.[0]) > 0);
  t.true(recoveries.some(({ bytes }) => bytes > 2e6));
  t.is(recoveries.at(-1)?.replayed, 500);
  t.deepEqual(readdirSync(folder), []);
});
