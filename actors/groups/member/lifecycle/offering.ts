/**
 * After a partition heals, a member offers the group the states that it has *carried* over from its component.
 *
 * The states travel in its first multicast, so whatever it sends next takes effect after the merge (X8). The member
 * holds that multicast back until it has the group's state. If the group's state already contains the carried states by
 * then, the multicast stays empty.
 */
import { hasState, isCurrent } from '../../../../lib/member-phase.js';
import type { LocalMember } from '../../host/local-member.js';
import { emitStatus } from '../../host/member-parts/observables.js';
import type { Merging } from '../../host/replica/merging.js';
import { ancestryOf } from '../merging/ancestry.js';
import { contains } from '../merging/contents.js';
import { traceAt } from '../merging/tracing.js';
import { advance } from './lifecycle.js';

/** A member waits one `timeout` for an older member of its component to send the state, plus one per so many chunks. */
const chunksPerTimeout = 64;

/** Drops the states that the group's state contains. */
export function dropContained(member: LocalMember, merging: Merging): void {
  const { viewInfo: view, position: pos } = member.replica;
  const merged = merging.carried.filter(({ contents }) => contains(ancestryOf(member).contents, contents));
  if (view) for (const { id } of merged) traceAt(member, view, pos, { e: 'contained', c: id });
  merging.carried = merging.carried.filter((one) => !merged.includes(one));
}

/** Called after a view and after a merge. Sends the states that the group lacks, if it is this member's turn. */
export function offerInTurn(member: LocalMember, merging: Merging): void {
  const { host, replica, stream } = member;
  const { view } = replica;
  if (!view || !hasState(member)) return;
  dropContained(member, merging);
  const latest = merging.carried.at(-1);
  if (!latest && merging.status) {
    emitStatus(stream, merging.status.status, merging.status.why);
    merging.status = undefined;
  }
  // this view may belong to an incarnation that is over
  if (member.phase.kind !== 'merging' || !isCurrent(member)) return;
  const hasElder = view.members.slice(0, view.rank).some(({ name }) => latest?.members.includes(name));
  const offer = (): void => advance(member, { kind: 'offered' });
  if (!latest || !hasElder) return offer();
  const timeouts = 1 + latest.chunks.length / chunksPerTimeout;
  merging.timer ??= host.runtime.after(timeouts * host.options.timeout, offer);
}
