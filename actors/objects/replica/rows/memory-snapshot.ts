/** What a joiner gets of rows in memory. A row is never changed, so only the maps and lists that hold rows are copied. */
import type { ShardLayer } from '../../../sharding/layer.js';
import type { ReceiptTable } from '../records/receipts.js';
import type { Shared } from '../records/shard.js';

type Capture = Parameters<NonNullable<ShardLayer<unknown>['snapshot']>>[1];

/** No later write changes the result. It arrives as an equal `Shared`. */
export function snapshotOfShared(shared: Shared, capture: Capture): object {
  const { inboxes, timers, failed, named, sessions, memos, journals, stragglers, receipts, items, events } = shared;
  return {
    ...shared,
    inboxes: capture(inboxes, capture),
    timers: capture(timers, capture),
    failed: capture(failed),
    sessions: capture(sessions, (session) => ({ ...session, answers: capture(session.answers) })),
    memos: capture(memos),
    events: { ...events, last: [...events.last] },
    ...(named && { named: capture(named, capture) }),
    ...(journals && { journals: capture(journals, (journal) => ({ ...journal, entries: capture(journal.entries) })) }),
    ...(stragglers && { stragglers: capture(stragglers) }),
    ...(shared.locks && { locks: capture(shared.locks) }),
    ...(shared.decisions && { decisions: capture(shared.decisions) }),
    ...(receipts && { receipts: snapshotOfReceipts(receipts, capture) }),
    ...(items && { items: items.map(({ keys, values }) => ({ keys: [...keys], values: [...values] })) }),
  };
}

function snapshotOfReceipts(receipts: ReceiptTable, capture: Capture): object {
  const { clients } = receipts;
  const byUser = capture(receipts.byUser, (account) => ({ ...account, calls: capture(account.calls) }));
  if (!clients) return { ...receipts, byUser };
  const records = capture(clients.records, (record) => ({ ...record, held: capture(record.held) }));
  return { ...receipts, byUser, clients: { records, authors: capture(clients.authors) } };
}
