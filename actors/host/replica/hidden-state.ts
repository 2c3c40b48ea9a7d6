/**
 * The part of a replicated state that the user's function does not see: the timers of `ctx.after`, the outbox of
 * `ctx.send`, and the counters by which a target applies each send once. member/composing/ changes it, at the same
 * points of the order in every replica. Transfers, snapshots and digests include it.
 *
 * A group has none until it first uses one of these calls, or gets a send.
 */
import type { ViewInfo } from '../../../lib/events.js';
import { backlogBytesHigh, backlogHigh } from '../../../lib/limits.js';
import type { SendLog } from '../../queues/send-log.js';
import { Timers } from '../../queues/timers.js';

/** The hidden state of a group. */
export class HiddenState {
  readonly timers = new Timers();
  /** The last view that this state has seen. */
  view: ViewPlace;
  /**
   * Names the unbroken run of views in which sends are numbered now. A state that goes on after a break may lack sends
   * that a target has, so it must not use their numbers again.
   */
  founding: string;
  /** The number of the last send of this founding, by target. */
  readonly numbers = new Map<string, number>();
  /** The unconfirmed sends by target, the oldest founding first. No log is empty. */
  readonly outboxes = new Map<string, SendLog[]>();
  /** The number of all unconfirmed sends, and the sum of their logs' weights. */
  unconfirmed = 0;
  unconfirmedWeight = 0;
  /** By source, the latest founding last. */
  readonly counters = new Map<string, Counter[]>();
  /** The last batch that each member has begun to multicast, by the member's id. */
  readonly cursors = new Map<string, BatchCursor>();

  /** A hidden state that begins in this view. */
  constructor({ domain, groupId, id }: ViewPlace) {
    this.view = { domain, groupId, id };
    this.founding = foundingAt(this.view);
  }
}

/** Identifies a view among those of all lineages of the domain. */
export interface ViewPlace {
  readonly domain: string;
  readonly groupId: number;
  readonly id: number;
}

/** What a target has received from one founding of a source. */
export interface Counter {
  readonly source: string;
  readonly founding: string;
  readonly isDurable: boolean;
  /** The number of the last send. */
  last: number;
  /** The group's time at the last batch. */
  time: number;
  /** Where the sends came from, oldest first. Release 0.3.0 keeps none, so digests leave them out. */
  readonly spans: Span[];
}

/** The sends from `first` on came with this origin in their header. See member/composing/forks.ts. */
export type Span = readonly [origin: number | string, first: number, checksums: number[]];

/** Gives the multicasts of a batch the numbers of their sends. */
export interface BatchCursor {
  readonly counter: Counter;
  /** Add this to a multicast's number. */
  readonly offset: number;
  /** The number of the multicast that closes the batch. */
  readonly closing: number;
  /** As in the batch's header. */
  readonly origin: number | string;
  readonly inherited: number;
}

/** A message that `BacklogFull` has stopped, with the payload that retries it. */
export type FailedMessage = readonly [id: string, time: number, why: string, wasAsked: boolean, payload: Uint8Array];

/** A group's failed messages. They travel with the hidden state, but a group may have them without one. */
export class FailedMessages {
  /** By id, the oldest first. */
  readonly messages = new Map<string, FailedMessage>();
  bytes = 0;
  /** The number of those for which there was no room. */
  dropped = 0;
}

/** Adds a message to the list. */
export function addFailed(failed: FailedMessages, message: FailedMessage): void {
  failed.messages.set(message[0], message);
  failed.bytes += message[4].length;
}

/** True if the group has used `ctx.send` in this founding, or has sends left of an earlier one. */
export function isSource(hidden: HiddenState | undefined): boolean {
  return hidden !== undefined && hidden.numbers.size + hidden.unconfirmed > 0;
}

/** True if so many sends are unconfirmed that callers should wait. */
export function isBacklogged(hidden: HiddenState | undefined): boolean {
  return hidden !== undefined && (hidden.unconfirmed >= backlogHigh || hidden.unconfirmedWeight >= backlogBytesHigh);
}

/** The name of a founding that begins in this view. */
export function foundingAt({ domain, groupId, id }: ViewPlace): string {
  return `${domain}/${groupId}/${id}`;
}

/**
 * Takes a view, before `onView` does. The ids of a group's views have gaps, and `previous` is each member's own. So a
 * break shows in a view whose members are all new, as when a durable group resumes, or by {@link noteBreak}.
 */
export function followView(hidden: HiddenState, { domain, groupId, id, members, joined }: ViewInfo): void {
  const last = hidden.view;
  hidden.view = { domain, groupId, id };
  const isSameGroup = domain === last.domain && groupId === last.groupId;
  if (isSameGroup && (id === last.id || joined.length < members.length)) return;
  hidden.founding = foundingAt(hidden.view);
  hidden.numbers.clear();
  for (const log of [...hidden.outboxes.values()].flat()) log.end ??= { view: last.id, successor: hidden.founding };
}

/** Notes that others may have gone on without this state. With its next view a founding begins, also at joiners. */
export function noteBreak(hidden: HiddenState): void {
  hidden.view = { ...hidden.view, domain: '' };
}

/** True if the group still has something to do without a further message. */
export function hasPending(hidden: HiddenState | undefined): boolean {
  return hidden !== undefined && hidden.timers.size + hidden.unconfirmed > 0;
}

/** A small value that is equal for equal hidden states, for digests. */
export function outlineOf({ timers, founding, numbers, counters, ...hidden }: HiddenState): unknown {
  const received = [...counters.values()].flat().map((counter) => [counter.source, counter.founding, counter.last]);
  const sent = [founding, [...numbers], hidden.unconfirmed, hidden.unconfirmedWeight];
  return [timers.made, timers.size, timers.weight, timers.checksum, sent, received];
}
