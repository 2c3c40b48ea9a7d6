/**
 * This node's unanswered asks and requests, by number. Each group has a range of numbers, so that the requests
 * to it are consecutive and can travel as a batch. Each request ends exactly once.
 */
import { must } from '../../../lib/assert.js';
import type { Effect, NodeEvent } from '../../../lib/events.js';
import type { NodeId } from '../../../lib/ids.js';
import { Queue } from '../../../lib/queue.js';
import { groupsMax } from '../../../lib/limits.js';
import { setRecent } from '../../../lib/lists.js';

/** The length of a group's first range. Each further one is 256 times as long. */
const rangeLength = 2 ** 24;
/** Requests without replies that can be under way at a time; further ones wait. This many keep a group busy. */
const windowRequests = 1024;

/** The end of a request, as the core reports it. */
export type RequestEnd = Omit<Extract<Effect, { kind: 'answered' }>, 'kind' | 'number' | 'got'>;

/** A request as the core gets it. */
export type RequestEvent = Extract<NodeEvent, { kind: 'request' }>;

/**
 * The routing of a request to a shard that may move to another group. Each attempt at one group is a *hop*: see
 * messages/lanes.ts.
 */
export interface Passage {
  /** The request's last hop. While the request waits, this names the shard's address. */
  readonly event: RequestEvent;
  /** The request that a group must admit so that this one makes progress: itself, or the one behind which it waits. */
  blocker(): RequestEvent | undefined;
  /** True for a reply that is not for the caller. */
  intercepts(reply: Uint8Array): boolean;
  /** True if the request stays open although the core has ended this hop. */
  outlives(ended: RequestEnd): boolean;
  /** Continues the request in a new incarnation of the node. False if it needs no more routing. */
  renew(event: RequestEvent): boolean;
  /** Ends the routing, and returns the request's outcome as the caller sees it. */
  close(ended: RequestEnd): RequestEnd;
}

/** A request that has not ended. */
export interface PendingRequest {
  /** Set if a new incarnation of the node may send it: a user's message from outside the group. */
  event?: RequestEvent | undefined;
  passage?: Passage;
  /** The name of the codec that encoded its payload. */
  codec?: string;
  /** Set for a request to a shard, which counts those that have ended. */
  route?: { ended: number } | undefined;
  /** Called when a new incarnation of the node takes over a request that was sent to nobody. */
  renumber?(node: NodeId, number: number): void;
  /** Bytes that are kept until it ends. */
  readonly bytes: number;
  /** Unset until it is opened. `waiting` means that too many others are under way. */
  phase?: 'waiting' | 'underway' | 'over';
  /** Called when it gets under way. */
  settleAccepted?(): void;
  /**
   * Called with each reply. A request that has this does not count against the window, since a reply may never come.
   */
  answer?(from: NodeId, payload: Uint8Array): void;
  end(ended: RequestEnd): void;
}

/** The requests of one incarnation of the node. */
export interface Requests {
  /** The end of the last range, and the ranges of the latest groups. */
  end: number;
  readonly ranges: Map<string, { next: number; readonly end: number; readonly length: number }>;
  /** Open requests, oldest first. */
  readonly open: Map<number, PendingRequest>;
  /** Bytes of the open requests. */
  bytes: number;
  /** The bytes of the open batches of `ctx.send`, by target group. */
  readonly relayedBytes: Map<string, number>;
  /** Number of requests under way, and the requests that wait. */
  underway: number;
  readonly waiting: Queue<PendingRequest>;
  /** Messages dispatched to a group that may not have arrived. */
  lost: number;
}

/** An empty collection. */
export function createRequests(): Requests {
  return {
    end: 0,
    ranges: new Map(),
    open: new Map(),
    bytes: 0,
    relayedBytes: new Map(),
    underway: 0,
    waiting: new Queue(),
    lost: 0,
  };
}

/** The range whose `next` is the number of the next request to a group. */
export function rangeOf(requests: Requests, group: string): { next: number } {
  const known = requests.ranges.get(group);
  if (known && known.next <= known.end) return known;
  const length = known ? 256 * known.length : rangeLength;
  const range = { next: requests.end + 1, end: (requests.end += length), length };
  setRecent(requests.ranges, group, range, groupsMax);
  return range;
}

/** Forgets the ranges of groups that the domain lacks, unless their last request is open. */
export function forgetRanges({ ranges, open }: Requests, groups: ReadonlyMap<string, unknown>): void {
  for (const [group, { next }] of ranges) if (!groups.has(group) && !open.has(next - 1)) ranges.delete(group);
}

/** Opens a request and returns its number. */
export function openRequest(requests: Requests, group: string, pending: PendingRequest): number {
  const number = rangeOf(requests, group).next++;
  pending.phase = 'waiting';
  requests.open.set(number, pending);
  requests.bytes += pending.bytes;
  if (!pending.answer) requests.waiting.push(pending);
  proceed(requests);
  return number;
}

/** Gives an open request the next number of a group, and returns that. */
export function moveRequest(requests: Requests, old: number, group: string): number {
  const number = rangeOf(requests, group).next++;
  requests.open.set(number, must(requests.open.get(old), 'an open request'));
  requests.open.delete(old);
  return number;
}

function proceed(requests: Requests): void {
  while (requests.underway < windowRequests) {
    const next = requests.waiting.shift();
    if (!next) return;
    if (next.phase === 'over') continue;
    next.phase = 'underway';
    requests.underway += 1;
    next.settleAccepted?.();
  }
}

/** Ends a request. Harmless if it has ended already, for example because its caller gave up. */
export function endRequest(requests: Requests, number: number, ended: RequestEnd): void {
  const pending = requests.open.get(number);
  if (!pending) return;
  requests.open.delete(number);
  requests.bytes -= pending.bytes;
  if (pending.phase === 'underway') requests.underway -= 1;
  pending.phase = 'over';
  if (pending.route) pending.route.ended += 1;
  pending.end(pending.passage?.close(ended) ?? ended);
  proceed(requests);
}

/**
 * Ends all requests, because this incarnation of the node is over. `maybeDone` is true if some may have reached their
 * group.
 */
export function endRequests(requests: Requests, why: string, maybeDone = true): void {
  for (const number of [...requests.open.keys()]) {
    endRequest(requests, number, { outcome: 'failed', missing: [], maybeDone, why });
  }
}
