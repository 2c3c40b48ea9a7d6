/**
 * The copy of a member that has left a shard in memory as its last (rule Z3). It has begun to leave because others held the
 * shard, and these have gone since. A leave cannot be taken back, so the node's next member goes on with that copy.
 */
import { hasState } from '../../../lib/member/phase.js';
import type { LocalMember } from '../../host/host.js';
import { rememberFormer } from '../../member/bootstrap.js';
import { continues } from '../history.js';
import type { Slot } from '../placement/state.js';
import type { ShardState } from '../shard/state.js';
import type { LocalShard } from './sharding.js';

/** Call it when a member has ended. Only one that was alone is sure to have every confirmed write. */
export function keepLastCopy(shard: LocalShard, member: LocalMember): void {
  const isLast = hasState(member) && member.membership.view?.members.length === 1;
  if (shard.givesWay && isLast && !member.isDurable) {
    rememberFormer(member);
    shard.lastCopy = member.former;
  }
  shard.givesWay = false;
}

/** Drops the copy once the shard has been given up, or has gone on from another state. */
export function reviewLastCopy(shard: LocalShard, { phase, recorded }: Slot): void {
  const history = (shard.lastCopy?.previous as ShardState | undefined)?.history;
  if (!history || phase !== 'begun' || !continues(history, recorded, false)) shard.lastCopy = undefined;
}
