/** The log of a packed group: one snapshot, in the last view of its first shard. */
import { must } from '../../../lib/assert.js';
import { orderAfter } from '../../../lib/durable/cursor.js';
import { type SnapshotChunk, stateEncoder } from '../../storage/codec/snapshot.js';
import type { LocalMember } from '../../groups/host/local-member.js';
import { withHeads } from '../../groups/member/transfer/head.js';
import { recordBytes } from '../backup/rebasing.js';
import { isStored, tabletsIn } from '../../storage/store/keeping/stored-state.js';
import type { Replayed } from './replaying.js';

/** The snapshot of a member, with its version and its system state. */
export async function* chunksOf(member: LocalMember): AsyncIterable<SnapshotChunk> {
  const encoder = withHeads(member, stateEncoder(member.replica.state, member.host.refs));
  for (;;) {
    const next = await encoder.next();
    yield next;
    if (next.last) return;
  }
}

/** The records of the log. */
export async function* logOf({ member, cursor, state, systemState }: Replayed): AsyncIterable<readonly Uint8Array[]> {
  const { codec, time, rules } = cursor;
  const view = must(cursor.view, 'the view of a replayed log');
  // a machine may have the first shard's own log, beside those of the other shards. That must differ, and win (rule P4)
  const order = orderAfter(cursor.order, systemState.width, 1);
  const position = Math.max(view.position, cursor.position - 1);
  const within = { view, position, time, order };
  yield [recordBytes({ kind: 'start', codec, served: [], within, rules })];
  const volumes = tabletsIn(state).flatMap(({ base, version }) =>
    base ? { ...base, base: base.version, version } : [],
  );
  if (isStored(state)) yield [recordBytes({ kind: 'volumes', volumes })];
  for await (const { chunk, last } of chunksOf(member)) yield [recordBytes({ kind: 'chunk', last }, chunk)];
}
