/** While a replica waits for the rows of one message, it fetches those of the next ones, so that they share one wait. */
import type { ShardName } from '../../../lib/shard-names.js';
import { isPromise } from '../../groups/host/callbacks/calls.js';
import { deliveryOfCall, memberOfCall } from '../../groups/member/calling/context.js';
import { messagesAfter } from '../../groups/member/calling/peeking.js';
import type { Context } from '../../groups/types/context.js';
import { shardOf } from '../keys.js';
import type { Settings } from '../settings.js';
import { isKeyed, partAt, type ShardState } from './state.js';
import { storeOf } from './store.js';

const ignore = (): undefined => undefined;

/** The read-ahead for one node's groups of the same actors. */
export class LookAhead {
  /** By the first shard of a group: the positions that the last look has covered. */
  readonly #seen = new Map<number, { readonly after: number; readonly last: number }>();

  constructor(private readonly settings: Settings) {}

  /** Call it when the message of this call has to wait. */
  look(state: ShardState, ctx: Pick<Context, 'self'>, { shard, shards }: ShardName): void {
    const current = deliveryOfCall(ctx);
    const seen = this.#seen.get(shard);
    if (!current || (seen && current.position > seen.after && current.position <= seen.last)) return;
    const messages = messagesAfter(memberOfCall(ctx), current);
    this.#seen.set(shard, { after: current.position, last: current.position + messages.length });
    for (const [key, message, , term, , committedAt = 0] of messages.filter(isKeyed)) {
      const isCommit = term !== undefined;
      const part = partAt(state, isCommit ? committedAt : shardOf(key, shards) - shard);
      const loading = part && storeOf(this.settings, part)?.load({ key, message, isCommit }, ignore);
      // the message's own load meets the same failure
      if (isPromise(loading)) loading.catch(ignore);
    }
  }
}
