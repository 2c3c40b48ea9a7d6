/** The records of a log's last sync. After a power loss, damage to them looks like an unfinished write. */
import { decodeHead, decodeSyncedOffset, sharedFormat, syncedOffsetSlots } from '../../../actors/disk/format.js';
import type { TestDisk } from '../../../actors/testkit/index.js';

/** The offset from which a reader takes a bad record for the log's end. Infinite if a shared log has the last records. */
export function lastSyncOf(disk: TestDisk, file: string): number {
  const bytes = Buffer.from(disk.read(file));
  const head = decodeHead(file, bytes);
  if (!head || head.format === sharedFormat) return Infinity;
  const offsets = syncedOffsetSlots.flatMap((slot) => decodeSyncedOffset(bytes, head.salt, slot)?.synced ?? []);
  return offsets.length > 0 ? Math.max(...offsets) : Infinity;
}
