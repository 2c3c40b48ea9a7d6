/** A message of the library splits a batch into two runs of the waiting room. */
import test from 'ava';
import { appendEntry, BatchHead } from '../../../actors/groups/messages/batching.js';
import { WaitingRoom } from '../../../actors/groups/queues/waiting.js';
import { must } from '../../../lib/assert.js';

for (const isEarly of [false, true]) {
  test(`a batch is freed once, if its first run leaves ${isEarly ? 'before' : 'after'} its second comes`, (t) => {
    const room = new WaitingRoom();
    const payload = new Uint8Array(100);
    const head = new BatchHead('g', 1, payload, 'total', true);
    room.add(2, appendEntry(head, payload), 0);
    const batch = must(head.batch, 'batch');
    const { kept } = batch.slab;
    appendEntry(head, payload);
    if (isEarly) room.release(2);
    room.add(4, appendEntry(head, payload), 0);
    batch.loan.isEnded = true;
    room.release(3);
    t.is(batch.slab.kept, kept);
    room.release(4);
    t.is(batch.slab.kept, kept - 1);
    batch.release();
    t.is(batch.slab.kept, kept - 1);
  });
}
