/**
 * What one member keeps for `ctx.send` and `ctx.after` during a membership. None of it is replicated: system-state.ts
 * has the replicated part.
 *
 * A *send* is a message of `ctx.send`, from a *source* group to a *target* group. The source's oldest member, the
 * *relay*, transmits it, but only when the message that caused it can no longer be lost. To learn that, the relay
 * multicasts a uniform *marker*, which *releases* the sends before it.
 */
import type { Precedent } from '../../../storage/codec/precedents.js';
import type { SendLog } from '../../queues/send-log.js';
import type { PendingTimer } from '../../queues/timers.js';

/** Where a call of the user's function stands in the order. */
export interface OpenCall {
  readonly position: number;
  readonly time: number;
}

/** What a call of the user's function has asked for. It takes effect when the function returns. */
export type StagedEffect =
  | { readonly kind: 'send'; readonly target: string; readonly message: Uint8Array; readonly hash: number }
  | ({ readonly kind: 'after' } & Pick<PendingTimer, 'at' | 'name' | 'message' | 'every'>)
  | { readonly kind: 'cancel'; readonly name: string };

/** The effects of the open call, and what they add to the amounts that have limits. */
export interface Staged {
  /** So many of the first sends were stored in a restored backup, and wait until an operator releases them. */
  sendsOfBackup?: number;
  readonly effects: StagedEffect[];
  /** Its sends to plain actors, which one replica dispatches: see member/composing/actor-sends.ts. */
  tellings?: (() => void)[];
  readonly isOfView: boolean;
  sends: number;
  sendsWeight: number;
  timers: number;
  timersWeight: number;
  /** What was full, if the call has got `BacklogFull`. */
  overflow?: string;
  /** True if its sends were admitted earlier, so that the limits of the outbox do not apply. */
  passesLimits?: boolean;
}

/** The relay's transmission state for one `SendLog`, as in a go-back-N protocol. It is not replicated. */
export class SendProgress {
  /** The sends up to this number stand before a marker that the relay has applied. */
  marked: number;
  /**
   * The sends up to this number may be transmitted, because the source can no longer lose the messages that caused
   * them.
   */
  released: number;
  /** The number of the last send that was transmitted, and of the last one that the target has confirmed. */
  sent: number;
  confirmed: number;
  /**
   * False while the target may have received other sends under this log's numbers, from a history that the source has
   * lost. Up to `displaced` it is known to have: see member/composing/forks.ts.
   */
  isCompared: boolean;
  displaced = 0;
  /** The congested group that the target has named in its last reply: itself, or one downstream. */
  reported: string | undefined;
  /** The number of batches under way. */
  underway = 0;
  /** Counts the retransmissions from `confirmed` on. Answers to the batches of earlier rounds are ignored. */
  round = 0;
  /** The number of attempts in a row that have brought no progress. */
  failures = 0;
  /** True during the back-off before the next attempt. */
  isPaused = false;
  /** True once a warning has said that the target holds the sends up. */
  isReported?: true;
  /** Why the last attempt has failed. */
  why: string | undefined;
  /** When the target last confirmed something, or the wait began; by the monotonic clock. */
  since: number;

  constructor(confirmed: number, isCompared: boolean, since: number) {
    this.marked = this.released = this.sent = this.confirmed = confirmed;
    this.isCompared = isCompared;
    this.since = since;
  }
}

/** The oldest member's part in `ctx.send`: see member/composing/relay.ts. */
export class Relay {
  readonly progress: Map<SendLog, SendProgress> = new Map();
  /** The number of its own `kindRelayed` multicast that has not been applied yet; 0 if there is none. */
  marker = 0;
  /** The sends that this marker releases: for each link, the last number. */
  listed: readonly (readonly [SendProgress, number])[] = [];
  /** Releases that wait until their position is `synced`. Oldest first. */
  readonly unsynced: {
    readonly position: number;
    readonly ends: Relay['listed'];
  }[] = [];
  /** The replicas agree up to this position on which messages are left out: see member/repairing/omissions.ts. */
  agreed = 0;
  /**
   * The ids of the messages that this replica had skipped by a later position, and on which the replicas have yet to
   * agree.
   */
  doubted?: { readonly position: number; readonly ids: readonly string[] } | undefined;
  /** The group cannot lose anything up to this position. */
  synced = 0;
  /** True while a timer waits to send the next marker, and while one waits to look for sources that no longer exist. */
  isDelaying = false;
  isSweeping = false;
  /**
   * The sends of the parent group, from before a split, that are known to be confirmed: see
   * member/composing/ancestors.ts.
   */
  readonly cleared = new Set<Precedent>();
  /** True once the relay has begun to ask the parent group about those sends. */
  isAsking = false;
  /** The keys of the counters that the next marker tells the group to forget. */
  vanished: readonly string[] = [];
  /**
   * The downstream group that the relay probes for congestion. `heldBy` is the same group once it has confirmed that.
   */
  suspect?: string | undefined;
  heldBy?: string | undefined;
}

/** A member's wait for its group's next deadline: see member/composing/alarm.ts. */
export class Alarm {
  /** The deadline for which `timer` is set. */
  at = Infinity;
  timer: object | undefined;
  /** The number of the last multicast that the alarm has sent. */
  sent = 0;
  /** How often in a row the function has thrown at the message of `deadline`, and the group's time of the next attempt. */
  failures = 0;
  retryAt = -Infinity;
  /** The number of the last multicast with the message of `deadline`, until the function throws at it. */
  attempt = 0;
}
