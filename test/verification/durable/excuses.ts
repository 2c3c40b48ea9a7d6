/** The losses and waits that `durable` accepts. */
import type { Excuses } from '../excusing/tally.js';

export const excuses = {
  /** Only writes that were confirmed after the missing disk was last in step with all others. */
  forced: 'An operator forces the domain on',
  disks: 'The disks of a durable group',
  /** Only the messages in the damaged records: see last-sync.ts. */
  lastSync: 'the disk also damages the writes that a log has synced last',
  quorum: 'half of the present nodes have crashed',
  givenUpDisk: 'A disk that an operator has given up starts first',
} as const satisfies Excuses;
