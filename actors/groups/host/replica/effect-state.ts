/**
 * What one member keeps for `ctx.send` and `ctx.after` during a membership: the effects of its open call, its work as
 * the relay, and its alarm. None of it is replicated, so a successor begins without it. system-state.ts has the rest.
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
  /** So many of the first sends are work from a backup, and a hold takes them. */
  sendsOfBackup?: number;
  readonly effects: StagedEffect[];
  /** Its sends to single actors: see member/composing/actor-sends.ts. */
  tellings?: (() => void)[];
  readonly isOfView: boolean;
  sends: number;
  sendsWeight: number;
  timers: number;
  timersWeight: number;
  /** What was full, if the call has got `BacklogFull`. */
  overflow?: string;
  /** True if its sends were admitted earlier, so that a full outbox takes them. */
  passesLimits?: boolean;
}

/** What the oldest member knows about transmitting one log. It is no part of the replicated state. */
export class RelayLink {
  /** The sends up to this number stand before a marker that the relay has applied. */
  marked: number;
  /** The sends up to this number may be transmitted, because the source cannot lose their causes. */
  released: number;
  /** The number of the last send that was transmitted, and of the last one that the target has confirmed. */
  sent: number;
  confirmed: number;
  /** False while the target may have other sends under this log's numbers; up to `displaced` it is known to. */
  isCompared: boolean;
  displaced = 0;
  /** The group whose sends pile up, by the target's last reply. */
  reported: string | undefined;
  /** The number of batches under way. */
  underway = 0;
  /** Counts how often the relay has gone back to `confirmed`. Answers to earlier batches then change nothing. */
  round = 0;
  /** The number of attempts in a row that have brought no progress. */
  failures = 0;
  /** True while the next attempt has to wait. */
  isPaused = false;
  /** True if the log already says that the target holds the sends up. */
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
  readonly links: Map<SendLog, RelayLink> = new Map();
  /** The number of its own `kindRelayed` multicast that has not been applied yet; 0 if there is none. */
  marker = 0;
  /** What that marker releases. */
  listed: readonly (readonly [RelayLink, number])[] = [];
  /** Releases that wait until their position is `synced`. Oldest first. */
  readonly unsynced: {
    readonly position: number;
    readonly ends: Relay['listed'];
  }[] = [];
  /** The replicas agree up to this position on which messages are left out: see member/repairing/omissions.ts. */
  agreed = 0;
  /** Those that this replica had left out at a later position. */
  doubted?: { readonly position: number; readonly ids: readonly string[] } | undefined;
  /** The group cannot lose anything up to this position. */
  synced = 0;
  /** True while a timer waits to send the next marker, and while one waits to look for vanished sources. */
  isDelaying = false;
  isSweeping = false;
  /** The precedents that are known to be confirmed. */
  readonly cleared = new Set<Precedent>();
  /** True once the relay has begun to ask about them. */
  isAsking = false;
  /** The keys of the counters that the next marker tells the group to forget. */
  vanished: readonly string[] = [];
  /** The group that the relay probes, and the same once it has said that its sends pile up. */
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
  /** The number of the last multicast with such a message, until it fails. */
  attempt = 0;
}
