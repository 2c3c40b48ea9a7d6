/**
 * Notices: two bits by which members tell each other that one of them holds up the group. The core only carries them.
 * The runtime decides which member steps out (`actors/groups/member/lifecycle/slow-members.ts`, `actors/groups/member/durable/stalls.ts`).
 *
 * A notice travels in the flags of an ack vector, which flow control never blocks. So it may get lost, and it counts
 * only in its own view.
 */
import type { Notice } from '../events.js';
import type { Rank } from '../ids.js';
import { must } from '../assert.js';
import { addSection } from '../links/outbox.js';
import type { Group, ViewState } from '../state/group.js';
import type { Node } from '../state/node.js';
import { toMembers } from './addressing.js';
import { Section } from '../wire/packet.js';
import { ackVectorOf } from './acknowledging.js';
import { pass } from './output.js';

/** The two highest bits of an ack vector's flags hold the place in this list. */
const notices = [undefined, 'disk-stalls', 'disk-works', 'relief'] as const;
const noticeShift = 6;

/** Sends a notice to all members. Only a member whose disk has the present view speaks for that disk. */
export function sendNotice(node: Node, group: Group, notice: Notice): void {
  const state = group.current;
  if (!state || state.size === 1 || (notice === 'disk-works' && !group.durability?.synced[state.rank])) return;
  const ackVector = ackVectorOf(node, group, state, [], notices.indexOf(notice) << noticeShift);
  addSection(node.out, toMembers(node, state.view), Section.ackVector, ackVector);
}

/** Hands the notice in an ack vector's flags to the host. Relief counts only from rank 1, at rank 0. */
export function takeNotice(node: Node, group: Group, state: ViewState, sender: Rank, flags: number): void {
  const notice = notices[flags >>> noticeShift];
  if (notice === undefined || (notice === 'relief' ? sender !== 1 || state.rank !== 0 : !group.durability)) return;
  pass(node, group, { kind: 'notice', notice, from: must(state.view.members[sender], 'sender').node });
}
