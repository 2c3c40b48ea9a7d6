/** Paged receipts and votes of format 8, for a kept directory: `node dist/test/actors/storage/disk/kept/main.js receipts-8`. */
import { hostOf } from '../../../../../actors/groups/host/registry.js';
import { snapshotSoon } from '../../../../../actors/groups/member/compaction/snapshots.js';
import { testDomain } from '../../../../../actors/testkit/index.js';
import { callCount, spawnTickets } from '../../../objects/stored/paged.js';
import { copyDisks } from './voters.js';

/** The options of its nodes. */
export const groups = { directory: 'receipts' };
/** The number of its calls. */
export const keptCount = callCount + 300;

/** Writes the directory `receipts`, of three killed nodes. It has pages in snapshots and in messages. */
export async function writeReceipts(folder: string): Promise<void> {
  const domain = await testDomain({ groups, spawn: (system) => spawnTickets(system) });
  const { drawAll } = domain.node('a').actors;
  await domain.until(drawAll());
  await domain.advance(500);
  await domain.until(drawAll(callCount, keptCount - 100));
  for (const { system } of domain.nodes) for (const member of hostOf(system).members.values()) snapshotSoon(member);
  await domain.advance(200);
  await domain.until(drawAll(keptCount - 100, keptCount));
  copyDisks(domain, folder);
}
