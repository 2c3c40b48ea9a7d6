/** DRAIN judges the last gauge of a process, however old it is. */
import test from 'ava';
import { check } from '../../../../actors/operations/checker/check.js';
import type { Traced } from '../../../../lib/trace/format.js';
import { goodOptions, goodTrace } from './good.js';

const a = 'a#1';

test('a gauge from before the last event still counts, and the report says that it is old', (t) => {
  const sizes = { unstable: 1, unstableBytes: 0, queued: 0, reorder: 0, reassembly: 0, rss: 0, lagMs: 0 };
  const records: Traced[] = [...goodTrace(), { e: 'gauge', ...sizes, t: 99, p: a }];
  const sentences = (): string[] => check(records, goodOptions).violations.map(({ sentence }) => sentence);
  t.deepEqual(sentences(), [`${a} is idle with unstable 1`]);
  records.push({ e: 'stable', g: 'chat', id: 'a#1:7', t: 100, p: a });
  t.regex(sentences().join(), /unstable 1, by a gauge from before its last event/);
});
