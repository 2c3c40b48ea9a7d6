/**
 * Makes nact's functions on a member's actor act on the group. All members share these functions, since a node may have
 * thousands.
 */
import { Nobody } from 'nact';
import { isRepeating, warnIfRepeated } from '../host/callbacks/calls.js';
import type { LocalMember } from '../host/local-member.js';
import type { NactActor, NactParent } from '../host/nact/nact-internals.js';
import { memberOf } from '../host/registry.js';
import { holdMessage, mustWait } from '../messages/backpressure.js';
import { send } from '../messages/sending.js';
import { GroupFull, GroupWedged } from '../errors/errors.js';
import { noteDrop } from './answering/flushes.js';
import { beginLeave, requestLeave } from './lifecycle/lifecycle.js';
import { resetMember } from './lifecycle/supervision.js';

/** Replaces the functions of a member's actor. The member must be registered. */
export function patchActor(actor: NactActor): void {
  actor.dispatch = dispatch;
  actor.stop = stop;
  actor.reset = reset;
}

/** The actors of a node whose `stop` makes the members below them leave. It is an extension of the node. */
class WrappedAncestors extends WeakSet<NactParent> {}

/**
 * Makes the member leave its group when an actor above it stops. nact never stops descendants: its `stop` looks for
 * children in a way that finds none. Without this a dead member would stay in its group and acknowledge for ever.
 */
export function wrapAncestors({ host, life: { ancestors } }: LocalMember): void {
  const wrapped = host.extensions.get(WrappedAncestors);
  for (const ancestor of ancestors) {
    if (wrapped.has(ancestor)) continue;
    wrapped.add(ancestor);
    const stop = ancestor.stop.bind(ancestor);
    ancestor.stop = () => {
      for (const below of [...host.members.values(), ...host.members.successors.values()]) {
        if (below.life.ancestors.includes(ancestor)) beginLeave(below);
      }
      stop();
    };
  }
}

function stop(this: NactActor): void {
  const member = memberOf(this.reference);
  if (member.life.blame === undefined) requestLeave(member);
  else beginLeave(member, member.life.blame);
}

function reset(this: NactActor): void {
  void resetMember(memberOf(this.reference));
}

/**
 * nact's `dispatch`. It returns nothing, so the caller cannot learn that a message was dropped because the queue is
 * full, or because the member is wedged and refuses. The log and the next `flush` report it instead.
 */
function dispatch(this: NactActor, message: unknown, sender: unknown): void {
  const member = memberOf(this.reference);
  if (isRepeating(member)) return;
  warnIfRepeated(member.group);
  try {
    if (mustWait(member)) holdDispatch(member, message, sender);
    else sendDispatch(member, message, sender);
  } catch (error) {
    if (!(error instanceof GroupFull) && !(error instanceof GroupWedged)) throw error;
    noteDropped(member, error);
  }
}

function sendDispatch(member: LocalMember, message: unknown, sender: unknown): void {
  const number = send(member, message, member.settings.order, false, true);
  if (sender !== undefined && !(sender instanceof Nobody)) member.outbox.senders.set(number, sender);
}

function holdDispatch(member: LocalMember, message: unknown, sender: unknown): void {
  const go = (copy: unknown) => sendDispatch(member, copy, sender);
  holdMessage(member, message, { order: member.settings.order, isDispatch: true }, go, (error) =>
    noteDropped(member, error),
  );
}

function noteDropped(member: LocalMember, { message }: Error): void {
  member.dropped += 1;
  noteDrop(member, `a dispatch was dropped: ${message}`);
  // logs only when the count has doubled, so that a program that sends too much does not fill its log
  if ((member.dropped & (member.dropped - 1)) !== 0) return;
  const why = `${member.dropped} dispatched so far dropped: ${message}`;
  member.log.error(why);
  const { subject, status } = member.stream;
  subject.next({ kind: 'status', status, why });
}
