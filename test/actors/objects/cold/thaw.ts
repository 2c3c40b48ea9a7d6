/** Shows stored rows in the form that rows in memory have, for checks that look inside a replica. */
import { defaultCodec } from '../../../../actors/storage/codec/codec.js';
import { noRefs } from '../../../../actors/storage/codec/wire-format.js';
import { emptyShared, type Shared } from '../../../../actors/objects/replica/records/shard.js';
import { copyRows } from '../../../../actors/objects/replica/rows/copying.js';
import { MemoryRows } from '../../../../actors/objects/replica/rows/memory.js';
import { isStored } from '../../../../actors/objects/replica/stored/data.js';
import { prefixes } from '../../../../actors/objects/replica/stored/layout.js';
import { TabletStore } from '../../../../actors/objects/replica/stored/store.js';
import { Tablets } from '../../../../actors/storage/store/tablets/tablets.js';
import type { Cold } from './rows.js';

/** A copy of rows in either form, with all optional tables. It throws if it needs a row in a volume. */
export function copyOfRows(shared: object): Shared {
  const receipts = { bytes: 0, byUser: new Map(), clients: { records: new Map(), authors: new Map() } };
  const copy = { ...emptyShared(), named: new Map(), journals: new Map(), stragglers: new Map(), receipts };
  const rows = new TabletStore(defaultCodec(noRefs), new Tablets()).rowsOf(shared);
  Array.from(copyRows(rows, new MemoryRows(copy)));
  return copy;
}

/** A copy of stored rows as `Shared`. Any other `ctx.shared` stays as it is. */
export function thawed(shared: unknown): Shared | undefined {
  if (!shared || !isStored(shared)) return shared as Shared | undefined;
  // opening a tablet may replace entries of its changes, and the replica would take that for a reader's change
  const copy = copyOfRows({ ...shared, $tablet: { ...shared.$tablet, changes: new Map(shared.$tablet.changes) } });
  const { unused } = shared as Partial<Cold>;
  if (unused?.has('journals')) delete copy.journals;
  if (unused?.has('clients')) delete copy.receipts?.clients;
  if (unused?.has('accounts')) delete copy.receipts;
  return copy;
}

/** The same for a shard with its states. */
export function thawedShard(shard: unknown): unknown {
  const { shared } = (shard ?? {}) as { shared?: object };
  if (!shared || !isStored(shared)) return shard;
  const states = [...shared.$tablet.changes].filter(([key, [value]]) => key[0] === prefixes.states && value !== null);
  const actors = new Map(states.map(([key, [value]]) => [key.slice(1), value]));
  return { ...(shard as object), shared: thawed(shared), actors };
}
