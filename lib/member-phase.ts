/**
 * The life cycle of a node's member of a group, as a pure state machine: {@link stepMember} takes a phase and an event,
 * and returns the next phase and the effects for the runtime to carry out.
 *
 * ```text
 * waiting ── join ──► transferring ◄──► active            leave, from any phase
 *    ▲          └───► merging ── offered ──┘                │
 *    └── left, healed ── rejoining ◄── refetch, heal        leaving ── end ──► gone
 *
 * active ── give-way ──► leaving (tentative) ── stay ──► active
 * ```
 *
 * Events come from two places. Those of the protocol core and the user are current. Those of the member's actor concern
 * the item that it takes from its mailbox, which may be old, or even of an incarnation that has ended.
 *
 * Invariants, which test/lib/member-phases.test.ts checks in every order of events:
 * - The member asks the core to join only while it is out of the group.
 * - A member that leaves in good order ends only when it is out of the group, so that its successor can join.
 * - A replica that has missed a delivery is not used again before the member has joined anew.
 * - A member that has begun to leave for good never joins again, and ends. One that has only begun a *tentative* leave
 *   ends or stays. Any other becomes `active` once the faults stop.
 */
import { assertNever } from './assert.js';

/**
 * The member's copy of the state. `awaited`: it has not arrived or is not restored yet. `discarded`: it is wrong or of
 * no more use, so the actor drops all deliveries.
 */
export type ReplicaCondition = 'awaited' | 'usable' | 'discarded';

interface At<Kind, Replicas = ReplicaCondition, Behind = number> {
  readonly kind: Kind;
  readonly replica: Replicas;
  /** The number of incarnations by which the actor lags behind its node. Each has left a boundary in the mailbox. */
  readonly behind: Behind;
}

/** Set if the member was `merging` when it lost its place in the group, and so has to merge after the next join. */
interface OwesMerge {
  readonly owesMerge: boolean;
}

/** Set if the member stops for another reason than its user's wish. */
interface Fault {
  readonly fault: string | undefined;
}

/** Where a member stands. It holds its multicasts back while it is `waiting`, `merging` or `rejoining`. */
export type MemberPhase =
  /** Out of the group, until its predecessor on this node has gone, its back-off is over, or its node has most rows. */
  | (At<'waiting'> & OwesMerge)
  /** In the group, without a state that it can use. */
  | At<'transferring', 'awaited' | 'discarded'>
  | At<'active', 'usable'>
  /** In the group after a partition has healed. Its first multicast has to bring the state of its component (X8). */
  | At<'merging'>
  /** On its way out of the group, to join it again. */
  | (At<'rejoining'> & OwesMerge)
  /** On its way out. It applies what the group still delivers, unless its replica is discarded. */
  | (At<'leaving'> & Fault & { readonly isTentative?: true })
  | (At<'gone', ReplicaCondition, 0> & Fault & { readonly error: Error });

/** Events that only say what has become of the replica. They have no effects. */
export type ReplicaEvent =
  | { readonly kind: 'state-installed' }
  /** Another state is about to replace the present one. */
  | { readonly kind: 'state-dropped' }
  /** The member will not get the state that it awaits. */
  | { readonly kind: 'state-failed' }
  /** The actor has come to the boundary between two incarnations. `ownsState`: the state is no group's, and stays. */
  | { readonly kind: 'caught-up'; readonly ownsState: boolean };

/** What happens to a member. */
export type MemberEvent =
  | ReplicaEvent
  /** The member may join. `hasToMerge`: it brings states or open flushes from a component. */
  | { readonly kind: 'join'; readonly ownsState: boolean; readonly hasToMerge: boolean }
  /** A merging member has the group's state, and it is its turn to offer its own. */
  | { readonly kind: 'offered' }
  /** The replica is wrong or too far behind. */
  | { readonly kind: 'refetch' }
  /** The core has ended the group of this component, since the partition has healed. */
  | { readonly kind: 'heal' }
  /** The actor has come to the end of that group, and has saved its state. */
  | { readonly kind: 'healed'; readonly why: string }
  /** The node was excluded and has a new incarnation, which is in no group yet. `waits`: the member needs a `join`. */
  | { readonly kind: 'reincarnate'; readonly hasToMerge: boolean; readonly waits: boolean }
  /**
   * `dropsTransfer`: a state is on its way that the member no longer needs. `isWithNode`: the whole node leaves, and
   * its core leaves all groups by itself.
   */
  | ({ readonly kind: 'leave'; readonly dropsTransfer: boolean; readonly isWithNode: boolean } & Fault)
  /** Others have the state, so the member may go. It stays after all if it may have the last copy (rule Z3). */
  | { readonly kind: 'give-way' }
  /** The core has called that leave off, since the member has become the only one. */
  | { readonly kind: 'stay' }
  /** The actor has come to the core's word that the member is out of the group. */
  | { readonly kind: 'left'; readonly why: string }
  /** The member ends now. With a `fault` it is still in the group, and cannot leave in good order. */
  | ({ readonly kind: 'end'; readonly error: Error; readonly status: 'left' | 'excluded' } & Fault);

/** What the runtime has to do, in this order. An effect may run users' code, and so cause further events. */
export type MemberEffect =
  /** Forget the last membership, and carry its unsent multicasts over. */
  | { readonly kind: 'begin-membership' }
  /** Fail the transfers, flushes and receipts that wait for the membership. */
  | { readonly kind: 'end-membership'; readonly why: string }
  | { readonly kind: 'join-group' }
  /** `abort`: no joiner may wait for this member's state. */
  | { readonly kind: 'leave-group'; readonly abort: boolean; readonly isTentative?: true }
  /** Send the multicasts that were held back, the states to merge first. */
  | { readonly kind: 'send-held' }
  | { readonly kind: 'abandon-transfer' }
  /** Take the actor out of nact's tree. */
  | { readonly kind: 'detach' }
  | { readonly kind: 'report'; readonly status: 'joining' | 'left'; readonly why: string }
  /** Raise `join`, after a back-off if `backsOff` is set. */
  | { readonly kind: 'rejoin'; readonly backsOff: boolean }
  /** Raise `end`. */
  | { readonly kind: 'finish'; readonly why: string }
  /** Stop the actor, reject all that waits for it, and let its successor join. */
  | { readonly kind: 'clean-up'; readonly error: Error; readonly status: 'left' | 'excluded' };

/** The result of a step. */
export interface Stepped {
  readonly phase: MemberPhase;
  readonly effects: readonly MemberEffect[];
}

/** The phase of a member that was just spawned. */
export function firstPhase(hasState: boolean): MemberPhase {
  return { kind: 'waiting', replica: hasState ? 'usable' : 'awaited', behind: 0, owesMerge: false };
}

/** Takes one event. An event that comes too late for the phase changes nothing. */
export function stepMember(phase: MemberPhase, event: MemberEvent): Stepped {
  if (phase.kind === 'gone') return to(phase);
  switch (event.kind) {
    case 'state-installed':
      return to(withReplica(phase, phase.replica === 'discarded' ? 'discarded' : 'usable'));
    case 'state-dropped':
      return to(withoutState(phase));
    case 'state-failed':
      return to(withReplica(phase, 'discarded'));
    case 'caught-up':
      return to(withReplica(phase, renewed(phase, event.ownsState), phase.behind - 1));
    case 'join':
      if (phase.kind !== 'waiting' || phase.behind > 0) return to(phase);
      return to(
        joined(renewed(phase, event.ownsState), 0, phase.owesMerge || event.hasToMerge),
        { kind: 'begin-membership' },
        { kind: 'join-group' },
      );
    case 'offered':
      return phase.kind === 'merging' ? to(joined(phase.replica, phase.behind), { kind: 'send-held' }) : to(phase);
    case 'refetch':
      if (isTentative(phase)) return stepLeave(phase, { ...plainLeave, dropsTransfer: true });
      if (phase.kind === 'waiting' ? phase.behind === 0 : !isJoined({ phase })) return to(phase);
      // the new incarnation gets a new state anyway
      if (phase.behind > 0) return to(withReplica(phase, 'discarded'));
      return to(rejoining(phase, 'discarded'), { kind: 'leave-group', abort: true });
    case 'heal':
      return to(isJoined({ phase }) ? rejoining(phase, phase.replica) : phase);
    case 'healed':
      return stepHealed(withoutState(phase), event.why);
    case 'reincarnate':
      if (phase.kind === 'leaving') return to(phase);
      if (event.waits)
        return to({ kind: 'waiting', replica: phase.replica, behind: phase.behind + 1, owesMerge: event.hasToMerge });
      return to(joined(phase.replica, phase.behind + 1, event.hasToMerge), { kind: 'join-group' });
    case 'leave':
      return stepLeave(phase, event);
    case 'give-way':
      if (phase.kind !== 'active' || phase.behind > 0) return to(phase);
      return to(
        { ...phase, kind: 'leaving', fault: undefined, isTentative: true },
        { kind: 'leave-group', abort: false, isTentative: true },
      );
    case 'stay':
      return to(isTentative(phase) ? joined(phase.replica, phase.behind) : phase);
    case 'left':
      return stepLeft(phase, event.why);
    case 'end':
      return stepEnd(phase, event);
    default:
      return assertNever(event);
  }
}

type Living = Exclude<MemberPhase, { kind: 'gone' }>;

const plainLeave = { kind: 'leave', fault: undefined, dropsTransfer: false, isWithNode: false } as const;

function isTentative(phase: MemberPhase): boolean {
  return phase.kind === 'leaving' && phase.isTentative === true;
}

function stepHealed(phase: Living, why: string): Stepped {
  // a later incarnation has joined already, and a leave has to wait until that one is out
  if (phase.behind > 0) return to(phase);
  if (phase.kind === 'leaving') return to(phase, { kind: 'finish', why: phase.fault ?? 'it has left' });
  if (phase.kind !== 'rejoining') return to(phase);
  return to(
    waiting(phase),
    { kind: 'end-membership', why },
    { kind: 'report', status: 'joining', why },
    { kind: 'rejoin', backsOff: false },
  );
}

function stepLeft(phase: Living, why: string): Stepped {
  // this is about an incarnation that is over
  if (phase.behind > 0) return to(phase);
  if (phase.kind === 'rejoining') {
    const ended = { kind: 'end-membership', why: 'the member has left to fetch the state anew' } as const;
    return to(waiting(phase), ended, { kind: 'rejoin', backsOff: true });
  }
  const reason = faultOf({ phase }) ?? why;
  return to(phase, { kind: 'report', status: 'left', why: reason }, { kind: 'finish', why: reason });
}

function stepLeave(phase: Living, { fault, dropsTransfer, isWithNode }: MemberEvent & { kind: 'leave' }): Stepped {
  const abort = fault !== undefined;
  if (phase.kind === 'leaving' && !phase.isTentative) {
    // the first reason stays
    if (!abort || phase.replica === 'discarded') return to(phase);
    return to(withReplica(phase, 'discarded'), { kind: 'leave-group', abort });
  }
  const discards = abort || dropsTransfer;
  const effects: MemberEffect[] = [];
  if (phase.kind === 'merging') effects.push({ kind: 'send-held' });
  if (discards) effects.push({ kind: 'abandon-transfer' });
  effects.push({ kind: 'detach' });
  if (phase.kind === 'waiting') effects.push({ kind: 'finish', why: 'it was stopped before it joined' });
  // the core may have all chunks already, and would wait for ever to see them on this member's disk
  else if (phase.kind !== 'rejoining' && !isWithNode) effects.push({ kind: 'leave-group', abort: discards });
  const replica = discards ? 'discarded' : phase.replica;
  return { phase: { kind: 'leaving', replica, behind: phase.behind, fault }, effects };
}

function stepEnd(phase: Living, { error, status, fault }: MemberEvent & { kind: 'end' }): Stepped {
  const replica = fault === undefined ? phase.replica : 'discarded';
  const gone: MemberPhase = { kind: 'gone', replica, behind: 0, error, fault: fault ?? faultOf({ phase }) };
  const aborting: MemberEffect[] = fault === undefined ? [] : [{ kind: 'leave-group', abort: true }];
  return to(gone, ...aborting, { kind: 'detach' }, { kind: 'clean-up', error, status });
}

function to(phase: MemberPhase, ...effects: MemberEffect[]): Stepped {
  return { phase, effects };
}

/** The phase of a member that is in its group. */
function joined(replica: ReplicaCondition, behind: number, isMerging = false): Living {
  if (isMerging) return { kind: 'merging', replica, behind };
  return replica === 'usable' ? { kind: 'active', replica, behind } : { kind: 'transferring', replica, behind };
}

function rejoining({ kind, behind }: MemberPhase, replica: ReplicaCondition): MemberPhase {
  return { kind: 'rejoining', replica, behind, owesMerge: kind === 'merging' };
}

function waiting({ replica, owesMerge }: MemberPhase & OwesMerge): MemberPhase {
  return { kind: 'waiting', replica, behind: 0, owesMerge };
}

function withReplica(phase: Living, replica: ReplicaCondition, behind = phase.behind): Living {
  if (phase.kind === 'transferring' || phase.kind === 'active') return joined(replica, behind);
  return { ...phase, replica, behind };
}

function withoutState(phase: Living): Living {
  return phase.replica === 'usable' ? withReplica(phase, 'awaited') : phase;
}

/** The replica at the beginning of a membership. */
function renewed({ kind, replica }: MemberPhase, ownsState: boolean): ReplicaCondition {
  if (kind === 'leaving' && replica === 'discarded') return replica;
  return ownsState && replica === 'usable' ? replica : 'awaited';
}

/** A member, as far as its phase goes. */
interface PhasedMember {
  readonly phase: MemberPhase;
}

/** True if the member has asked to be in its group, and means to stay. */
export function isJoined({ phase: { kind } }: PhasedMember): boolean {
  return kind === 'active' || kind === 'transferring' || kind === 'merging';
}

/** True if a new multicast goes to the core at once. */
export function isSending({ phase: { kind } }: PhasedMember): boolean {
  return kind === 'active' || kind === 'transferring';
}

/** True if the member has a state that it can use. */
export function hasState({ phase }: PhasedMember): boolean {
  return phase.replica === 'usable';
}

/** True if the actor drops what is delivered. */
export function isDiscarding({ phase }: PhasedMember): boolean {
  return phase.replica === 'discarded';
}

/** True if the items that the actor takes belong to the node's present incarnation. */
export function isCurrent({ phase }: PhasedMember): boolean {
  return phase.behind === 0;
}

/** True if the member can speak for its replica: it is in its group now, with a state that it can use. */
export function isSettled(member: PhasedMember): boolean {
  return isJoined(member) && hasState(member) && isCurrent(member);
}

/** True if the member leaves for good, and has not ended yet. */
export function isLeaving({ phase }: PhasedMember): boolean {
  return phase.kind === 'leaving';
}

/** True if the member has ended. */
export function isGone({ phase }: PhasedMember): boolean {
  return phase.kind === 'gone';
}

/** Why the member has ended; undefined if it has not. */
export function endOf({ phase }: PhasedMember): Error | undefined {
  return phase.kind === 'gone' ? phase.error : undefined;
}

/** Why the member stops, unless its user has stopped it. */
export function faultOf({ phase }: PhasedMember): string | undefined {
  return 'fault' in phase ? phase.fault : undefined;
}
