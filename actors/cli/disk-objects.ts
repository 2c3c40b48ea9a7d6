/** Objects for `nact-groups disk`. Their logs hold results, so the library's own function applies them. */
import { defaultCodec } from '../codec/codec.js';
import type { Packed } from '../common/packing.js';
import { Monitor } from '../objects/monitor.js';
import { commit, receive } from '../objects/replica/apply.js';
import { type Commit, decodeEffect } from '../objects/replica/codec.js';
import { emptyShared, type Shared } from '../objects/replica/records.js';
import type { KeyedContext } from '../sharding/index.js';
import { type Part, partsOf, type ShardState } from '../sharding/shard/state.js';
import { shownRefs } from '../operating/offline.js';
import type { Apply, Functions } from './disk-functions.js';

const codec = defaultCodec(shownRefs);

/** The shards that a group has split off count as its own unless their new group has a state here. */
function* linesOf(given: unknown, width?: number): Iterable<object> {
  const state = given as ShardState;
  if (!state.actors || (state.isWritten && !state.term && !(state.parentEpoch && state.shared)))
    throw new Error('this log holds no objects: leave out --objects');
  for (const part of [...partsOf(state), ...(state.parting?.parts ?? [])].slice(0, width)) yield* linesOfPart(part);
}

function* linesOfPart(part: Part): Iterable<object> {
  const { actors, shared = emptyShared() } = part as Part & { shared?: Shared };
  const monitor = new Monitor(codec);
  for (const [key, data] of actors) yield { event: 'object', key, ...monitor.stored(data as Packed) };
  const keys = { timers: shared.timers.keys(), inbox: shared.inboxes.keys(), failed: [''] };
  for (const box of ['timers', 'inbox', 'failed'] as const)
    for (const { key, name, at, why, message } of [...keys[box]].flatMap((each) => monitor.list(shared, box, each)))
      yield { event: 'kept', box, key, name, at, ...(why && { why }), value: message() };
}

function applyCommit(state: Packed | undefined, encoded: Commit, ctx: KeyedContext): Packed | undefined {
  return commit(codec, state, encoded.map(decodeEffect), ctx);
}

/** What `--objects` puts in the place of a module. */
export const objectFunctions: Functions = {
  apply: receive.bind(undefined, codec) as Apply,
  initial: { layer: { shared: emptyShared, commit: applyCommit, coordinate: () => undefined } },
  linesOf,
};
