/**
 * Supervision as in nact, for single items: `onCrash` sees the one message at which the function threw, not the batch
 * in which it came.
 *
 * - `resume` goes on with the next message.
 * - `reset` makes a replicated actor fetch the state anew, because with its initial state alone it would differ from
 *   the others. Only the last member of a group begins again with the initial state.
 * - `stop` leaves the group.
 *
 * A plain actor without an `onCrash` stops, as in nact. nact prints the reason to standard output; here it is in the
 * log. A replicated actor without an `onCrash` goes on with the next message. Its function throws at every replica
 * alike, so otherwise all replicas would stop and the state would be lost.
 *
 * Nothing is undone. If the function changed its state before it threw, it did so at every replica, so the replicas
 * stay equal. If only one replica threw, it finds out and fetches the state anew (repairing/omissions.ts).
 */
import { hasState } from '../../../../lib/member-phase.js';
import { summaryOf } from '../../../storage/codec/thrown.js';
import type { Taken } from '../../queues/mailbox.js';
import { isPromise } from '../../host/callbacks/calls.js';
import type { LocalMember } from '../../host/local-member.js';
import { installState } from '../../host/member-phase.js';
import type { NactActor, NactRef } from '../../host/nact/nact-internals.js';
import { purgesFirst } from '../../host/node-parts/shard-route.js';
import { memberOf } from '../../host/registry.js';
import { waitingMessages } from '../../messages/payload.js';
import { adoptVersion } from '../versions/switching.js';
import { cancelAll } from '../composing/effects.js';
import { faultLine, items, kindCharsMax } from '../calling/fault-log.js';
import { initialState } from '../calling/initial-state.js';
import { beginLeave, beginRefetch } from './lifecycle.js';

/** Called when a user's function threw at an item. Resolves when the supervisor's decision is carried out. */
export async function faulted(member: LocalMember, item: Taken, message: unknown, error: unknown): Promise<void> {
  const { actor } = member;
  const ctx = actor.createSupervisionContext(message, undefined, error);
  Object.defineProperty(ctx, 'mailbox', { get: () => waitingMessages(member), enumerable: true });
  items.set(ctx, item);
  let decision: unknown;
  try {
    decision = await actor.onCrash(message, error, ctx);
  } catch (failure) {
    member.log.error(`onCrash of '${member.group}' threw: ${summaryOf(failure)}; the actor stops`);
    decision = ctx['stop'];
  }
  const { parent } = actor;
  const fault = `${item.kind === 'state' ? 'it has no state' : 'its function threw'}: ${summaryOf(error)}`;
  const siblings = () => [...(parent?.children.values() ?? [])];
  switch (decision) {
    case ctx['stop']:
      beginLeave(member, fault);
      break;
    case ctx['stopAll']:
      beginLeave(member, fault);
      for (const sibling of siblings()) sibling.stop();
      break;
    case ctx['stopAllChildren']:
      for (const child of children(actor)) child.stop();
      break;
    case ctx['reset']:
      await resetMember(member);
      break;
    case ctx['resetAll']:
      for (const sibling of siblings()) sibling.reset();
      break;
    case ctx['resetAllChildren']:
      for (const child of children(actor)) child.reset();
      break;
    case ctx['resume']:
    // no child has thrown, so these two do nothing. nact would throw here
    case ctx['stopChild']:
    case ctx['resetChild']:
      break;
    default:
      // escalate. If the parent then resumes, the member goes on; in nact it would hang
      member.life.blame = fault;
      try {
        await actor.parent?.handleFault(message, undefined, error, actor.reference);
      } finally {
        member.life.blame = undefined;
      }
  }
}

/** The `onCrash` of a replicated actor that has none of its own: the actor keeps its state and goes on. */
export function keepState(message: unknown, error: unknown, ctx: unknown, child?: unknown): unknown {
  const member = memberOf((ctx as { readonly self: object }).self);
  const { stop, stopChild, resume } = ctx as Readonly<Record<string, symbol>>;
  const item = items.get(ctx as object);
  const say = (outcome: string) => {
    const { line, fields } = faultLine(outcome, member.ref, message, error, item);
    // limited, because somebody may send thousands of such messages
    member.host.notes.note('error', `fault ${member.group} ${summaryOf(error).slice(0, kindCharsMax)}`, line, fields);
  };
  if (child) {
    say(`a child stops, as what it threw was escalated: '${(child as NactRef).name}'`);
    return stopChild;
  }
  if (!hasState(member)) {
    // not logged if the donor is about to purge its shard: the donor logs that, and the joiner retries
    if (!summaryOf(error).includes(purgesFirst)) say('an actor without an onCrash stops, as it threw and has no state');
    return stop;
  }
  const isView = item?.kind === 'view';
  if (isView) say(`'${member.group}' goes on with the state that it has, as its onView threw`);
  else say(`a message to '${member.group}' is left out, and its state kept, as its function threw`);
  const why = `its ${isView ? 'onView' : 'function'} threw: ${summaryOf(error)}`;
  member.host.members.incidents.noteSkipped(member.group, why);
  return resume;
}

function children(actor: NactActor): NactActor[] {
  return [...actor.children.values()];
}

/**
 * nact's `reset` of a member: stops its children and starts again from the group's state. Resolves when the member has
 * a state or has begun to fetch it.
 */
export async function resetMember(member: LocalMember): Promise<void> {
  for (const child of children(member.actor)) child.stop();
  const { view } = member.replica;
  const alone = member.settings.kind === 'plain' || (view ? view.members.length === 1 : member.replica.bootstrapper);
  // a durable actor that is alone gets the state from its log
  if (!alone || member.isDurable) return beginRefetch(member);
  try {
    adoptVersion(member);
    const state = initialState(member);
    if (member.replica.systemState?.timers.size)
      member.log.warn(`the timers of '${member.group}' end by its reset; set those again that it still needs`);
    // timers belong to the discarded state. Sends that were made before still arrive
    cancelAll(member);
    // awaits only a promise, so that otherwise the new state is there when the call returns
    installState(member, isPromise(state) ? await state : state);
  } catch (error) {
    member.log.error(`the initial state of '${member.group}' cannot be made: ${summaryOf(error)}; the actor stops`);
    beginLeave(member, `its initial state cannot be made: ${summaryOf(error)}`);
  }
}
