/** Couples multicasts into batches, as the library does between a member and the core. */
import type { NodeEvent } from '../../lib/events.js';
import { largeMulticastBytes } from '../../lib/limits.js';
import { firstByteOf, writeRecord } from '../../lib/multicasts/record.js';
import type { MulticastBatch } from '../../lib/multicasts/batch.js';
import { Writer } from '../../lib/wire/bytes.js';

type Multicast = Extract<NodeEvent, { kind: 'multicast' }>;

function isPlain(event: NodeEvent | undefined): event is Multicast {
  return event?.kind === 'multicast' && event.order !== 'barrier' && !event.ask && !event.request;
}

function follows({ group, order, uniform, message, batch }: Multicast, next: Multicast): boolean {
  const isAlike = next.group === group && next.order === order && next.uniform === uniform;
  return isAlike && next.message === message + (batch?.count ?? 0) + 1 && next.payload.length < largeMulticastBytes;
}

/** A loan whose memory is overwritten as soon as it has ended. */
function loanOf(bytes: Uint8Array): MulticastBatch['loan'] {
  return {
    set isEnded(_: boolean) {
      bytes.fill(0xff);
    },
  };
}

/** The same events, with each multicast that can follow the one before it in that one's batch. */
export function inBatches(events: readonly NodeEvent[]): NodeEvent[] {
  const coupled: NodeEvent[] = [];
  let records = new Writer(0);
  for (const event of events) {
    const leader = coupled.at(-1);
    if (!isPlain(event) || !isPlain(leader) || !follows(leader, event)) {
      coupled.push(event);
      continue;
    }
    if (!leader.batch) records = new Writer();
    writeRecord(records, firstByteOf(event.order, event.uniform), event.payload);
    const { bytes, length } = records;
    const batch = { bytes, start: 0, end: length, count: event.message - leader.message, loan: loanOf(bytes) };
    coupled[coupled.length - 1] = { ...leader, batch };
  }
  return coupled;
}
