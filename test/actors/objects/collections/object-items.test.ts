/** The writes that a coordinator has staged, over a replica that has not applied them. */
import test from 'ava';
import { ObjectItems } from '../../../../actors/objects/replica/rows/object-items.js';
import { emptyShared } from '../../../../actors/objects/replica/records/shard.js';
import { MemoryRows } from '../../../../actors/objects/replica/rows/memory.js';

test('a write stays until its own round is confirmed', (t) => {
  const items = new ObjectItems(new MemoryRows(emptyShared()), 'k');
  const confirmFirst = items.stage({ kind: 'items', revision: 'a', writes: [['row', 1]] });
  const confirmSecond = items.stage({ kind: 'items', revision: 'b', writes: [['row', 2]] });
  confirmFirst();
  t.is(items.get('row'), 2);
  confirmSecond();
  t.is(items.get('row'), undefined);
});
