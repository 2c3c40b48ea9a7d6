/** The donor's side of a prefetch: serves snapshots of this node's rows to nodes that are about to join their groups. */
import { must } from '../../../lib/assert.js';
import type { NodeId } from '../../../lib/ids.js';
import { mayEnter } from '../../groups/host/callbacks/authorizing.js';
import { descentOf, hasRowsToLend } from '../../groups/member/durable/row-transfer.js';
import type { LocalShard } from '../node/local-shard.js';
import { historyOf, type Sharding } from '../node/sharding.js';
import type { ShardState } from '../shard/state.js';
import { Loan } from './loan.js';
import { answerAt, type Brake, isPresent, type Offer } from './questions.js';

/**
 * Answers a group's name with the offer of a snapshot, or with null if the asker should just join. A new snapshot
 * replaces the asker's last one of that group.
 */
export function lendRows(sharding: Sharding): void {
  const { host, shards, settings, rounds } = sharding;
  const loans = new Map<Loan, LocalShard>();
  const stop = answerAt<string | Brake>(host, settings.name, (question, from: NodeId): Offer | null => {
    const group = typeof question === 'string' ? question : question.group;
    const shard = shards.find((each) => each.group === group);
    const node = host.incarnation.domain?.nodes.find(({ id }) => id === from);
    if (!shard?.member || !historyOf(shard) || !node) throw new Error('it has no replica just now');
    const { id, name, address, metadata } = node;
    if (!hasRowsToLend(shard.member) || !mayEnter(host, { id, name, address, metadata }, group)) return null;
    if (typeof question !== 'string') {
      shard.brake.request(question.millis, host.runtime.now());
      return null;
    }
    for (const [earlier, of] of loans) if (of === shard && earlier.borrower === from) earlier.close();
    const { state, viewInfo } = shard.member.replica;
    const descent = descentOf(shard.member, must(viewInfo, 'the view of a holder'));
    const loan = new Loan(host, shard, state as ShardState, from, descent);
    const forget = (): void => void loans.delete(loan);
    loans.set(loan, shard);
    loan.returned.then(forget, forget);
    return loan.offer;
  });
  rounds.subscribe({
    next() {
      for (const [loan, shard] of loans) if (!isPresent(host, loan.borrower) || !shard.member) loan.close();
    },
    complete() {
      stop();
      for (const loan of loans.keys()) loan.close();
    },
  });
}
