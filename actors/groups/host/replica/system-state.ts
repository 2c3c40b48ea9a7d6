/**
 * The part of a replicated state that the user's function does not see: the timers of `ctx.after`, the outbox of
 * `ctx.send`, and the counters by which a target applies each send once. member/composing/ changes it, at the same
 * points of the order in every replica. Transfers, snapshots and digests include it.
 *
 * A *send* is a message of `ctx.send`, from a *source* group to a *target* group. A group has no system state until it
 * first uses one of these calls, or gets a send.
 */
import type { ViewInfo } from '../../../../lib/events.js';
import { backlogBytesHigh, backlogHigh } from '../../../../lib/limits.js';
import type { Precedent } from '../../../storage/codec/precedents.js';
import type { SendLog } from '../../queues/send-log.js';
import { Timers } from '../../queues/timers.js';

/** The system state of a group. */
export class SystemState {
  readonly timers = new Timers();
  /** The last view that this state has seen. */
  view: ViewPlace;
  /**
   * Names the unbroken run of views in which sends are numbered now. After a break, such as a restart from disk, the
   * state may lack sends that a target has received. A new epoch keeps their numbers from being used again.
   */
  epoch: string;
  /** The number of the last send of this epoch, by target. */
  readonly numbers = new Map<string, number>();
  /** The unconfirmed sends by target, the oldest epoch first. No log is empty. */
  readonly outboxes = new Map<string, SendLog[]>();
  /**
   * The sends from a restored backup, until an operator releases them: see member/composing/hold.ts. They count towards
   * no limit.
   */
  held: Map<string, SendLog[]> | undefined;
  /**
   * The version in which the state had no `deadline` when that hold began. An upgrade may derive a deadline from old
   * data.
   */
  idleVersion: number | undefined;
  /** The number of all unconfirmed sends, and the sum of their logs' weights. */
  unconfirmed = 0;
  unconfirmedWeight = 0;
  /**
   * By target: the sends that a parent group made before a split, and that must arrive before this group's (rule M14).
   * No list is empty.
   */
  readonly precedents = new Map<string, Precedent[]>();
  /** The number of consecutive shards for which the group takes sends; 1 for any other group (rule M13). */
  width = 1;
  /**
   * After a split: the former factor for the outbox's limits, while the unconfirmed sends exceed the new limits; else 0
   * (rule M14).
   */
  keptShares = 0;
  /** The counters that deduplicate incoming sends, by {@link counterKey}. The latest epoch comes last. */
  readonly counters = new Map<string, Counter[]>();
  /** The last batch that each member has begun to multicast, by the member's id. */
  readonly cursors = new Map<string, BatchCursor>();
  /** Set when this system state first appears in a trace. It is not replicated. */
  traced: TracedCopy | undefined;

  /** A system state that begins in this view. */
  constructor({ domain, groupId, id }: ViewPlace) {
    this.view = { domain, groupId, id };
    this.epoch = epochAt(this.view);
  }
}

/** The placeholder for the epoch of sends from a backup, which get their real epoch when they are released. */
export const unnumbered = '';

/** The name of a system state in the trace, and the number of its records. It keeps both in a new incarnation. */
export interface TracedCopy {
  readonly name: string;
  records: number;
}

/** Identifies a view uniquely, even across bootstraps of the domain. */
export interface ViewPlace {
  readonly domain: string;
  readonly groupId: number;
  readonly id: number;
}

/** What a target has received from one epoch of a source, for one shard. */
export interface Counter {
  readonly source: string;
  /** The shard's offset from the group's first shard. */
  readonly part: number;
  readonly epoch: string;
  readonly isDurable: boolean;
  /** The number of the last send. */
  last: number;
  /** The group's time at the last batch. */
  time: number;
  /**
   * The source's views from which the sends came, oldest first. Digests leave them out, since an old snapshot has none.
   */
  readonly spans: Span[];
  /** True for an epoch from the backup of a restored copy. Its sends may come after any number of later epochs. */
  isOfBackup?: boolean;
}

/** Names the counters of a source for one of the group's shards. */
export function counterKey({ source, part }: Pick<Counter, 'source' | 'part'>): string {
  return part === 0 ? source : `${source}\0${part}`;
}

/** Adds a counter behind those of the earlier epochs. */
export function addCounter({ counters }: SystemState, counter: Counter): void {
  counters.getOrInsertComputed(counterKey(counter), () => []).push(counter);
}

/** Drops the cursors whose counters were removed, so that the remaining sends of their batches are ignored. */
export function dropStaleCursors({ counters, cursors }: SystemState): void {
  const isStale = ({ counter }: BatchCursor): boolean => !counters.get(counterKey(counter))?.includes(counter);
  for (const [id, cursor] of cursors) if (chainOf(cursor).some(isStale)) cursors.delete(id);
}

/** The cursors of all sections of a batch. */
export function chainOf(first: BatchCursor | undefined): BatchCursor[] {
  const chain: BatchCursor[] = [];
  for (let cursor = first; cursor; cursor = cursor.next) chain.push(cursor);
  return chain;
}

/** Makes the group's sends to a target wait for a send that a parent group made before a split. */
export function addPrecedent({ precedents }: SystemState, precedent: Precedent): void {
  precedents.getOrInsertComputed(precedent[0], () => []).push(precedent);
}

/**
 * The sends from `first` on came from the source's view `origin`, as their header said. See member/composing/forks.ts.
 */
export type Span = readonly [origin: number | string, first: number, checksums: number[]];

/**
 * A target's member multicasts a batch of sends one by one. This maps the numbers of the multicasts to those of the
 * sends.
 */
export interface BatchCursor {
  readonly counter: Counter;
  /** A multicast's number plus this offset is the number of its send. */
  readonly offset: number;
  /** The number of the multicast that closes the batch, or with which the next section begins. */
  readonly closing: number;
  /** As in the batch's header. */
  readonly origin: number | string;
  readonly inherited: number;
  /** The batch's section for the next shard. */
  next?: BatchCursor | undefined;
}

/** A message that `BacklogFull` has stopped, with the payload that retries it. */
export type FailedMessage = readonly [id: string, time: number, why: string, wasAsked: boolean, payload: Uint8Array];

/** A group's failed messages. They travel with the system state, but a group may have them without one. */
export class FailedMessages {
  /** By id, the oldest first. */
  readonly messages = new Map<string, FailedMessage>();
  bytes = 0;
  /** The number of failed messages that were dropped for lack of room. */
  dropped = 0;
}

/** Adds a message to the list. */
export function addFailed(failed: FailedMessages, message: FailedMessage): void {
  failed.messages.set(message[0], message);
  failed.bytes += message[4].length;
}

/** True if the group has used `ctx.send` in this epoch, or has sends left of an earlier one. */
export function isSource(systemState: SystemState | undefined): boolean {
  return systemState !== undefined && systemState.numbers.size + systemState.unconfirmed > 0;
}

/** The outbox's limits grow with at most so many shards, since each state transfer includes the whole outbox. */
const outboxSharesMax = 16;

/** The factor for all limits of the outbox: each shard of a group brings its share. */
export function outboxSharesOf(systemState: SystemState | undefined): number {
  return Math.min(systemState?.keptShares || (systemState?.width ?? 1), outboxSharesMax);
}

/** True if so many sends are unconfirmed that callers should wait. */
export function isBacklogged(systemState: SystemState | undefined): boolean {
  return systemState !== undefined && isAboveMark(systemState, outboxSharesOf(systemState));
}

/** Lowers the limits of the outbox to those of the group's width, unless that would make its sends a backlog. */
export function releaseShares(systemState: SystemState): void {
  if (!isAboveMark(systemState, systemState.width)) systemState.keptShares = 0;
}

function isAboveMark({ unconfirmed, unconfirmedWeight }: SystemState, shares: number): boolean {
  return unconfirmed >= backlogHigh * shares || unconfirmedWeight >= backlogBytesHigh * shares;
}

/** The name of an epoch that begins in this view. */
export function epochAt({ domain, groupId, id }: ViewPlace): string {
  return `${domain}/${groupId}/${id}`;
}

/**
 * Notes a new view, before `onView` runs, and begins an epoch if the group's history has a break. View ids cannot show
 * a break, since they have gaps anyway. It shows in a view whose members are all new, as when a durable group restarts,
 * or by {@link noteBreak}.
 */
export function followView(systemState: SystemState, { domain, groupId, id, members, joined }: ViewInfo): void {
  const last = systemState.view;
  systemState.view = { domain, groupId, id };
  const isSameGroup = domain === last.domain && groupId === last.groupId;
  if (isSameGroup && (id === last.id || joined.length < members.length)) return;
  systemState.epoch = epochAt(systemState.view);
  systemState.numbers.clear();
  for (const log of [...systemState.outboxes.values(), ...(systemState.held?.values() ?? [])].flat())
    log.end ??= { view: last.id, successor: systemState.epoch };
}

/** Notes that others may have gone on without this state. With its next view an epoch begins, also at joiners. */
export function noteBreak(systemState: SystemState): void {
  systemState.view = { ...systemState.view, domain: '' };
}

/** True if the group still has something to do without a further message. */
export function hasPending(systemState: SystemState | undefined): boolean {
  return systemState !== undefined && systemState.timers.size + systemState.unconfirmed > 0;
}

/** A small value that is equal for equal system states, for digests. */
export function outlineOf({ timers, epoch, numbers, counters, ...systemState }: SystemState): unknown {
  const received = [...counters.values()].flat().map((counter) => [counterKey(counter), counter.epoch, counter.last]);
  const sent = [epoch, [...numbers], systemState.unconfirmed, systemState.unconfirmedWeight];
  return [timers.made, timers.size, timers.weight, timers.checksum, sent, received, ...systemState.precedents.values()];
}
