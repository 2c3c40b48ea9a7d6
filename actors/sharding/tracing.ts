/** Writes what keyed actors do to the protocol trace, for the checker's properties KEY-HISTORY and KEY-KEPT. */
import { createHash } from 'node:crypto';
import { must } from '../../lib/assert.js';
import type { Host } from '../groups/host/host.js';
import type { LocalMember } from '../groups/host/local-member.js';
import { placeOf } from '../groups/member/composing/tracing.js';
import { memberOfCall } from '../groups/member/calling/context.js';
import { servedTablets } from '../storage/store/keeping/stored-state.js';
import type { ReplicatedFunc } from '../groups/types/composing.js';
import { endOf, type History } from './history.js';
import { shardOf } from './keys.js';
import {
  type KeyedMessage,
  type Part,
  partAt,
  type Parting,
  partsOf,
  type ShardCommand,
  type ShardState,
} from './shard/state.js';

type ShardFunc = ReplicatedFunc<ShardState, KeyedMessage | ShardCommand>;

/** A group's function that notes each message for a key that it holds. Without a trace, the function itself. */
export function traced({ incarnation }: Host, f: ShardFunc): ShardFunc {
  if (!incarnation.trace) return f;
  return (state, message, ctx) => {
    const [first, command, read, term, , committedAt = 0] = Array.isArray(message)
      ? (message as readonly unknown[])
      : [];
    const key = first === null && command === 'read' ? read : first;
    if (typeof key === 'string') {
      const member = memberOfCall(ctx);
      const { shard, shards } = must(member.host.shards.routes.get(member.group), 'the route of a shard').address;
      const offset = term === undefined ? shardOf(key, shards) - shard : Number(committedAt);
      const other = offset > 0 && { s: shard + offset };
      if (partAt(state, offset))
        member.host.incarnation.trace?.record({ e: 'keyed', ...placeOf(member), k: hashOf(key), ...other });
    }
    return f(state, message, ctx);
  };
}

/** A key may be a secret. */
function hashOf(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 16);
}

/** The keys of a shard on disk are not in memory, so the number of its writes stands for them. */
function hashOfKeys(parts: readonly Part[]): string {
  return hashOf(
    JSON.stringify(parts.map((part) => servedTablets({ shared: part.shared })[0]?.version ?? [...part.actors.keys()])),
  );
}

/** Notes that a replica has split shards off for the group `to`. */
export function traceSplit(member: LocalMember, to: string, { epoch, parts }: Parting): void {
  member.host.incarnation.trace?.record({ e: 'split', ...placeOf(member), to, f: epoch, h: hashOfKeys(parts) });
}

/** Notes that a replica begins with what another group has split off. */
export function traceSplitOff(member: LocalMember, state: ShardState): void {
  const { parentEpoch: f = '', parentPosition: n = 0 } = state;
  member.host.incarnation.trace?.record({ e: 'split-off', ...placeOf(member), f, n, h: hashOfKeys(partsOf(state)) });
}

/** Notes that this node offers its state for a shard that was given up. */
export function traceGivenUp({ incarnation }: Host, group: string, history: History): void {
  incarnation.trace?.record({ e: 'given-up', g: group, f: endOf(history)[0] });
}
