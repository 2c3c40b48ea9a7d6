/** The part of a kept directory that needs format 3: timers, an outbox and counters, in snapshots and in messages. */
import type { Ref } from 'nact';
import { explain, type GroupRef, multicast, read, spawnReplicated } from '../../../../../actors/index.js';
import { testDomain } from '../../../../../actors/testkit/index.js';
import { apply, type Note } from '../desk.js';
import { copyDisks } from './voters.js';

/** A durable actor that keeps texts. */
export type Desk = GroupRef<Note, readonly string[]>;

const century = 100 * 365 * 86_400_000;
const snapshotEvery = 40;

/** Spawns a {@link Desk}. */
export function spawnDesk(system: Ref<unknown>, name: string): Desk {
  return spawnReplicated(system, apply, name, { initialState: [], durable: true, snapshotEvery });
}

/**
 * Writes the directory `composing`. The desk has timers, and sends to an absent archive: those that begin with 'early'
 * are in its snapshot, and 'late' ones only follow from its messages. Ledger and diary have its last sends, but it has
 * died before it learnt that. The diary's counter is in a snapshot, and the ledger's follows from its messages.
 */
export async function writeComposing(folder: string): Promise<void> {
  const domain = await testDomain({
    groups: { directory: 'composing' },
    spawn: (system, name) => (name === 'a' ? ['desk'] : ['ledger', 'diary']).map((group) => spawnDesk(system, group)),
  });
  const [desk] = domain.node('a').actors as [Desk];
  const [ledger, diary] = domain.node('b').actors as [Desk, Desk];
  const put = (ref: Desk, note: Note) => domain.until(multicast(ref, note).durable);
  const fill = async (ref: Desk): Promise<void> => {
    for (let i = 0; i < snapshotEvery; i++) await put(ref, { text: '' });
  };
  for (const when of ['early', 'late']) {
    for (const [what, after] of Object.entries({ brief: 10, soon: 900_000, far: century, cancelled: 900_000 }))
      await put(desk, { text: `${when} ${what}`, after });
    await put(desk, { text: `${when} filed`, to: 'archive', cancel: `${when} cancelled` });
    await put(desk, { text: `${when} booked`, to: 'ledger' });
    await domain.advance(100);
    if (when === 'early') await fill(desk);
  }
  for (const to of ['ledger', 'diary']) multicast(desk, { text: 'last', to });
  const hasLast = (ref: Desk) => domain.until(read(ref, (texts) => texts.includes('last')));
  while (!(await hasLast(ledger)) || !(await hasLast(diary))) await domain.advance(0.1);
  if (explain(desk).sends?.length !== 3) throw new Error('the desk has learnt that its last sends have arrived');
  domain.crash('a');
  await fill(diary);
  await put(ledger, { text: '' });
  copyDisks(domain, folder);
}
