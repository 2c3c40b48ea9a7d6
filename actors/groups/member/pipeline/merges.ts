/**
 * Calls the user's `merge` after a partition has healed. A *carried* state is the last state of one component of the
 * partition, which a member has brought back to the group.
 */
import { must } from '../../../../lib/assert.js';
import type { Delivery } from '../../../../lib/events.js';
import { isGone } from '../../../../lib/member-phase.js';
import { summaryOf } from '../../../storage/codec/thrown.js';
import { call } from '../../host/callbacks/calls.js';
import type { LocalMember } from '../../host/local-member.js';
import { installState } from '../../host/member-phase.js';
import type { CarriedState, Merging } from '../../host/replica/merging.js';
import { contextOf } from '../calling/context.js';
import { commitCall } from '../calling/outcome.js';
import { ancestryOf, noteMerged } from '../merging/ancestry.js';
import { reportLoss, stateOf, unpackCarried } from '../merging/carried.js';
import { contains } from '../merging/contents.js';
import { traceAt } from '../merging/tracing.js';
import { offerInTurn, dropContained } from '../lifecycle/offering.js';
import { markApplied } from './delivering.js';

/**
 * Merges each state of a multicast that the group's state does not contain. Rejects with the first error, after it has
 * tried all. A state at which `merge` throws is not tried again: it would throw each time, at every member.
 */
export async function takeCarried(member: LocalMember, merging: Merging, item: Delivery): Promise<void> {
  const errors: unknown[] = [];
  member.replica.moveTo(item.position);
  for (const other of unpackCarried(item.payload)) {
    if (contains(ancestryOf(member).contents, other.contents)) continue;
    try {
      await mergeOne(member, merging, item, other);
    } catch (error) {
      reportLoss(member, other, `its merge failed: ${summaryOf(error)}`);
      errors.push(error);
    }
    noteMerged(member, other.contents);
    dropContained(member, merging);
  }

  offerInTurn(member, merging);
  if (errors.length > 0) throw errors[0];
  markApplied(member, item);
}

async function mergeOne(member: LocalMember, { merge }: Merging, item: Delivery, other: CarriedState): Promise<void> {
  const { replica, group, log } = member;
  const from = replica.view?.members[item.fromRank];
  const state = await stateOf(member, other);
  if (!from || isGone(member)) return;
  const { id: c, members: m } = other;
  traceAt(member, item.view, item.position, { e: 'merge', c, m });
  const merged = await call(member, merge, replica.state, state, contextOf(member, item, from, item.mine));
  commitCall(member, merged === undefined ? replica.state : merged);
  if (merged === undefined) throw new TypeError('merge returned nothing: return the merged state');
  log.info(`'${group}' has merged the state of the side of ${m.join(', ')}`);
}

/** Bootstraps a group from the latest state that this member has carried over from a partition. */
export async function bootstrapWith(member: LocalMember, merging: Merging): Promise<void> {
  const carried = must(merging.carried.at(-1), 'a carried state');
  installState(member, await stateOf(member, carried));
  noteMerged(member, carried.contents);
}
