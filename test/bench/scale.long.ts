/** The benchmark of many groups runs, and an idle group stays small. */
import test from 'ava';
import type { GroupsRow, MembersRow } from '../../bench/scale/measure.js';
import { runBench } from './run.js';

test('scale measures real processes, and an idle group takes little heap', async (t) => {
  const { code, report, stderr } = await runBench('scale', '--groups', '300', '--members', '0');
  t.is(code, 0, stderr);
  const { groups, members } = report as { groups: GroupsRow[]; members: MembersRow[] };
  t.deepEqual([groups.length, members.length], [1, 0]);
  // with so few groups, a third of this is compiled code
  for (const { heap } of groups) t.true(heap > 1000 && heap < 18_000, `${heap} bytes`);
});
