/** Computes the fingerprint of a whole state, in slices that do not block the event loop. */
import { isSettled } from '../../../../lib/member-phase.js';
import { hashOfText, mixed, printsOf } from '../../../storage/codec/fingerprint.js';
import { contentOf } from '../../../storage/codec/snapshot.js';
import { servedTablets } from '../../../storage/store/keeping/stored-state.js';
import type { Summary } from '../../../storage/store/volume.js';
import type { LocalMember } from '../../host/local-member.js';
import { Budget, nextRound } from '../../host/runtime/run-loop.js';
import { allComparedIn, isOpaque } from './recording.js';

/**
 * The fingerprint of the present state. The actor must wait for it, unless it is taken of the user's `snapshot`.
 * Rejects if `digest` or `snapshot` throws, or if the member leaves.
 */
export async function printOfWhole(member: LocalMember): Promise<number> {
  const { behavior, replica, host } = member;
  const { scheduler } = host.runtime;
  const value = isOpaque(member) ? behavior.snapshot?.(replica.state) : allComparedIn(member);
  const tablets = host.shards.routes.has(member.group) ? servedTablets(replica.state) : [];
  const summaries: Summary[] = [];
  for (const data of tablets) {
    const frozen = host.shards.tablets.open(data).freeze();
    summaries.push(await frozen.summary().finally(() => frozen.close()));
  }
  const pieces = (isOpaque(member) ? contentOf(value) : undefined) ?? [value, ...summaries].values();
  let [sum, budget] = [0, new Budget(scheduler)];
  for await (const piece of { [Symbol.asyncIterator]: () => pieces as AsyncIterator<unknown> }) {
    for (const [path, hash] of printsOf(piece, undefined, [], true)) {
      sum = (sum + mixed(hashOfText(path.join()), hash)) | 0;
      if (!budget.spend()) continue;
      await nextRound(scheduler);
      if (!isSettled(member)) throw new Error('the member leaves');
      budget = new Budget(scheduler);
    }
  }
  return 2 * sum;
}
