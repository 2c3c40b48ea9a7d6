/**
 * The *output commit*: a member applies a message early, but some results must not reach the outside world before the
 * group cannot lose that message any more. They wait, and this file releases them when the core (the protocol in lib/)
 * reports progress. A *receipt* is what `multicast` returns.
 *
 *   result                                   waits until its cause is     waits in
 *   a receipt's `stable`                     at every member              queues/receipts.ts
 *   a receipt's `durable`                    on every member's disk       queues/receipts.ts
 *   a read under a lease                     on every member's disk       held-reads.ts
 *   `ctx.send` to another group              on every member's disk       the relay (composing/relay.ts)
 *   `ctx.send` to an ordinary actor          on every member's disk       composing/actor-sends.ts
 *
 * Only a durable group has disks to wait for. In any other group a send to another group waits until every member has
 * its cause, and reads and sends to ordinary actors do not wait here.
 *
 * A durable group's replies to `ask` wait for the disks too, but in the core, which sends them: see `answerClient` in
 * lib/requests/serving.ts. The core also decides when a `flush()` is done, and flushes.ts tells the caller. A reply to
 * nact's `query` waits for nothing.
 */
import { NotAMember } from '../../errors/errors.js';
import { failUnconfirmed, noteDurable, noteStable } from '../../queues/receipts.js';
import type { LocalMember } from '../../host/local-member.js';
import type { HistoryPoint } from '../../host/replica/replica.js';
import { tellUpTo } from '../composing/actor-sends.js';
import { noteSynced } from '../composing/relay.js';
import { failHeldReads, releaseReads } from './held-reads.js';

/** Called when every member has received this member's multicasts up to this number. */
export function releaseStable({ multicasts, stream }: LocalMember, number: number): void {
  if (number <= multicasts.stable) return;
  noteStable(multicasts, number);
  if (stream.readers > 0) stream.subject.next({ kind: 'stable', id: `${multicasts.node}:${number}` });
}

/** Every member has the group's history up to this point on disk. */
export function releaseDurable(member: LocalMember, point: HistoryPoint): void {
  releaseReads(member, point);
  noteDurable(member.multicasts, point.position);
  noteSynced(member, point.position);
  tellUpTo(member, point.position);
}

/** Called after a graceful leave. Dispatches the waiting sends to ordinary actors, since no other replica will. */
export function releaseAtLeave(member: LocalMember): void {
  tellUpTo(member, Infinity);
}

/** The membership is over, so the member will never hear whether its last results are on all disks. */
export function failHeldOutput(member: LocalMember, why: string): void {
  failUnconfirmed(member.multicasts, why);
  failHeldReads(member, new NotAMember(member.group, why));
}
