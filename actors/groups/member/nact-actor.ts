/**
 * Overrides `dispatch`, `stop` and `reset` of a member's nact actor, so that they act on the group. All members share
 * the same three functions, since a node may have thousands of members.
 */
import type { LocalMember } from '../host/local-member.js';
import type { NactActor, NactParent } from '../host/nact/nact-internals.js';
import { memberOf } from '../host/registry.js';
import { beginLeave, requestLeave } from './lifecycle/lifecycle.js';
import { resetMember } from './lifecycle/supervision.js';
import { dispatchMessage } from './pipeline/pipeline.js';

/** Replaces the functions of a member's actor. The member must be registered. */
export function patchActor(actor: NactActor): void {
  actor.dispatch = dispatch;
  actor.stop = stop;
  actor.reset = reset;
}

/** The actors of a node whose `stop` makes the members below them leave. Kept in `host.extensions`. */
class WrappedAncestors extends WeakSet<NactParent> {}

/**
 * Makes the member leave its group when an actor above it stops. nact never stops descendants: its `stop` looks for
 * children in a way that finds none. Without this a dead member would stay in its group and acknowledge for ever.
 */
export function wrapAncestors({ host, life }: LocalMember): void {
  const wrapped = host.extensions.get(WrappedAncestors);
  for (const ancestor of life.ancestors) {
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

function dispatch(this: NactActor, message: unknown, sender: unknown): void {
  dispatchMessage(memberOf(this.reference), message, sender);
}
