/**
 * Routes requests to the group that holds their shard (rule Z17). A group that has split the shard off answers *moved*,
 * and the request is sent again to the next group, under a new number.
 *
 * A *lane* is this node's queue of requests to one shard. A shard's *address* is the name of a group that begins with
 * it.
 *
 * Invariant: all requests of a lane that are in flight are at one group. The others wait, and leave in the order of
 * their calls when none is in flight. They stay open meanwhile, so they count towards the node's limits.
 */
import type { NodeId } from '../../../lib/ids.js';
import { isSame } from '../../../lib/requests/answers.js';
import { shardAt } from '../../../lib/shard-names.js';
import { codecOf } from '../../storage/codec/codec.js';
import {
  endRequest,
  moveRequest,
  openRequest,
  type Passage,
  type PendingRequest,
  type RequestEnd,
  type RequestEvent,
} from '../queues/requests.js';
import { type Host, tell } from '../host/host.js';
import { delayMax, type Timer } from '../host/runtime/runtime.js';
import { groupHolding, type ShardLane } from '../host/node-parts/shard-route.js';
import { isMoved } from './replies.js';

/**
 * After so many milliseconds of waiting for requests in flight, a lane asks whether they are applied and only lack
 * replies.
 */
const patienceMillis = 100;
/** How long it waits for the answer, in milliseconds. */
const inquiryMillis = 5000;
/** The least time between two searches for requests whose time is up, in milliseconds. */
const sweepMillis = 10;

/**
 * As {@link groupHolding}, but undefined for a group that is in the table of shards and not in the domain. The table
 * may be stale, and that group may never exist.
 */
function presentHolder(host: Host, address: string): string | undefined {
  const group = groupHolding(host, address);
  if (group === undefined || host.incarnation.domain?.groups.has(group)) return group;
  return host.shards.routes.get(address)?.group === undefined ? group : undefined;
}

/**
 * The lane for the next request to this address. Undefined if the request can go straight to the group of that name.
 */
export function laneFor(host: Host, address: string): Lane | undefined {
  const known = host.shards.lanes.get(address) as Lane | undefined;
  if (known && !known.isEmpty) return known;
  if (presentHolder(host, address) === address) return undefined;
  if (known) return known;
  const lane = new Lane(host, address);
  host.shards.lanes.set(address, lane);
  return lane;
}

/** Sends a request that a new incarnation has taken over. Its shard may be in another group by now. */
export function sendAnew(host: Host, pending: PendingRequest, event: RequestEvent): void {
  if (pending.passage?.renew(event)) return;
  const lane = laneFor(host, event.group);
  if (lane) lane.add(pending, event, true);
  else host.inbox.put(event);
}

/** Call it when {@link groupHolding} may have other results, or a shard may be lost. */
export function reviewLanes({ shards }: Host): void {
  for (const lane of shards.lanes.values()) lane.review();
}

/** This node's requests to one shard that may still have to go to another group. */
class Lane implements ShardLane {
  readonly #requests = new Set<RoutedRequest>();
  /** The number of requests in flight, and the group at which they are. */
  #underway = 0;
  #group = '';
  /** The last group that has said *moved*. Its range never grows, but a new group may get its name. */
  #former: { readonly group: string; readonly id: string } | undefined;
  #alarm: { readonly at: number; readonly timer: Timer } | undefined;
  #isDue = false;
  #isInquiring = false;

  constructor(
    readonly host: Host,
    readonly address: string,
  ) {}

  get isEmpty(): boolean {
    return this.#requests.size === 0;
  }

  get #hasWaiting(): boolean {
    return this.#requests.size > this.#underway;
  }

  /** The group to which a new request can go at once; undefined if it has to wait. */
  destination(): string | undefined {
    if (this.#hasWaiting) return undefined;
    const group = this.#holder();
    return this.#underway === 0 || group === this.#group ? group : undefined;
  }

  /** Takes a request that was opened for the {@link destination}, or for the address if there is none. */
  add(pending: PendingRequest, event: RequestEvent, isOlder = false): void {
    const request = new RoutedRequest(this, pending, event, isOlder);
    pending.passage = request;
    this.#requests.add(request);
    if (event.group === this.address) this.#watch(request);
    else this.#send(request);
  }

  /** Puts a request that has had no effect back into the queue. */
  takeBack(request: RoutedRequest): void {
    const { group } = request.event;
    if (request.verdict === 'moved') this.#former = { group, id: this.#idOf(group) };
    if (request.place === 'underway') this.#underway -= 1;
    request.place = 'waiting';
    request.verdict = undefined;
    request.readdress(this.address, request.event.number);
    this.#watch(request);
  }

  /** Forgets a request that will go to no other group. */
  release(request: RoutedRequest): void {
    if (!this.#requests.delete(request)) return;
    if (request.place === 'underway') this.#underway -= 1;
    request.place = 'released';
    if (this.#hasWaiting) return this.review();
    this.#stopAlarm();
    // an empty lane stays if this node has spawned the actors, since it is soon needed again
    if (this.isEmpty && !this.host.shards.routes.has(this.address)) this.host.shards.lanes.delete(this.address);
  }

  review(): void {
    if (this.#isDue || !this.#hasWaiting) return;
    this.#isDue = true;
    this.host.runtime.scheduler.defer(() => this.#proceed());
  }

  /** The requests in this place, in the order of their calls. */
  those(place: RoutedRequest['place']): RoutedRequest[] {
    const found = [...this.#requests].filter((request) => request.place === place);
    return found.sort((a, b) => Number(b.isOlder) - Number(a.isOlder));
  }

  /** Asks a group whether it holds the shard, behind this node's other requests. `end` gets the answer, if one comes. */
  inquire(group: string, until: number, end: (answer?: { from: NodeId; holds: boolean }) => void): void {
    const { host, address } = this;
    const payload = codecOf(undefined, host.refs).encode([null, 'count', shardAt(address)]);
    let answer: Parameters<typeof end>[0];
    const number = openRequest(host.incarnation.requests, group, {
      bytes: 0,
      answer: (from, reply) => (answer ??= { from, holds: !isMoved(reply) }),
      end: () => end(answer),
    });
    tell(host, { kind: 'request', group, number, payload, replies: 1, until, renewal: undefined });
  }

  /**
   * Identifies a group beyond its name. The id includes the incarnation, since a later one may be in a domain that
   * numbers its groups anew.
   */
  #idOf(group: string): string {
    const { id, domain } = this.host.incarnation;
    return `${id} ${domain?.groups.get(group)?.id ?? 'gone'}`;
  }

  #holder(): string | undefined {
    const group = presentHolder(this.host, this.address);
    if (group === undefined || group !== this.#former?.group) return group;
    return this.#idOf(group) === this.#former.id ? undefined : group;
  }

  #send(request: RoutedRequest): void {
    request.place = 'underway';
    this.#underway += 1;
    this.#group = request.event.group;
    tell(this.host, request.event);
  }

  /** Sends the waiting requests if they can go, and fails them if the shard is lost. */
  #proceed(): void {
    const { host, address } = this;
    this.#isDue = false;
    const refusal = host.shards.routes.get(address)?.refusal();
    if (refusal) return this.those('waiting').forEach((request) => request.fail('refused', refusal.message));
    const group = this.#holder();
    if (group === undefined || this.#underway > 0) return;
    this.#sweep();
    this.#stopAlarm();
    for (const request of this.those('waiting')) {
      request.readdress(group, moveRequest(host.incarnation.requests, request.event.number, group));
      this.#send(request);
      // a group always holds its first shard
      if (group === address) this.release(request);
    }
  }

  #watch(request: RoutedRequest): void {
    this.#wakeBy(request.deadline);
    this.review();
  }

  #wakeBy(deadline: number): void {
    const { runtime } = this.host;
    const now = runtime.now();
    const at = Math.min(deadline, now + (this.#underway > 0 ? patienceMillis : delayMax));
    if (this.#alarm && this.#alarm.at <= at) return;
    this.#stopAlarm();
    this.#alarm = { at, timer: runtime.after(Math.max(0, at - now), () => this.#ring(), 'background') };
  }

  #stopAlarm(): void {
    if (this.#alarm) this.host.runtime.cancel(this.#alarm.timer);
    this.#alarm = undefined;
  }

  #ring(): void {
    const now = this.host.runtime.now();
    this.#alarm = undefined;
    const next = this.#sweep();
    if (!this.#hasWaiting) return;
    this.#wakeBy(Math.max(next, now + sweepMillis));
    if (this.#underway === 0 || this.#isInquiring) return;
    const asked = this.those('underway').map((request) => ({ request, event: request.event }));
    this.#isInquiring = true;
    this.inquire(this.#group, now + inquiryMillis, (answer) => {
      this.#isInquiring = false;
      for (const { request, event } of asked)
        if (answer && request.event === event && request.wasAppliedBy(answer.from)) this.release(request);
    });
  }

  /** Fails the waiting requests whose time is up. Returns the next deadline. */
  #sweep(): number {
    const now = this.host.runtime.now();
    let next = Infinity;
    for (const request of this.those('waiting')) {
      if (request.deadline <= now) request.fail('timeout', 'its time is up');
      else next = Math.min(next, request.deadline);
    }
    return next;
  }
}

/** A request that is in a lane, or has been. */
class RoutedRequest implements Passage {
  place: 'waiting' | 'underway' | 'released' = 'waiting';
  /** What its group has said. Each reply but *moved* means that the group held the shard. */
  verdict: 'held' | 'moved' | undefined = undefined;

  constructor(
    private readonly lane: Lane,
    private readonly pending: PendingRequest,
    public event: RequestEvent,
    /** True if it was first sent without a lane. It is then older than all requests for which this is false. */
    readonly isOlder: boolean,
  ) {}

  /** The request's deadline, which is extended after a stall in the same way as in the core. */
  get deadline(): number {
    const { until, renewal = -Infinity } = this.event;
    return Math.max(until, (this.lane.host.incarnation.core?.asks.delayedAt ?? -Infinity) + renewal);
  }

  readdress(group: string, number: number): void {
    this.event = { ...this.event, group, number, needsVerdict: group !== this.lane.address };
    this.pending.event = this.event;
  }

  fail(outcome: RequestEnd['outcome'], why: string): void {
    endRequest(this.lane.host.incarnation.requests, this.event.number, { outcome, missing: [], maybeDone: false, why });
  }

  /**
   * Given a member that has answered a later request: true if it has applied this one. Had the shard moved, the member
   * would have said so first.
   */
  wasAppliedBy(node: NodeId): boolean {
    const { core, domain } = this.lane.host.incarnation;
    const ask = core?.asks.open.get(this.event.number);
    const member = domain?.groups.get(this.event.group)?.members.find((each) => each.node === node);
    if (this.verdict === 'moved' || !member || !ask?.expected || ask.silent?.has(node)) return false;
    return ask.expected.some((each) => isSame(each, member));
  }

  blocker(): RequestEvent | undefined {
    return this.place === 'waiting' ? this.lane.those('underway').at(-1)?.event : this.event;
  }

  intercepts(reply: Uint8Array): boolean {
    if (!this.event.needsVerdict) return false;
    if (isMoved(reply)) this.verdict = 'moved';
    else this.verdict ??= 'held';
    return this.verdict === 'moved';
  }

  outlives(ended: RequestEnd): boolean {
    const { needsVerdict, replies } = this.event;
    if (this.verdict === 'moved' && this.place === 'underway') this.lane.takeBack(this);
    else if (needsVerdict && replies === 0 && !this.verdict && ended.outcome === 'ok') this.#recoverVerdict(ended);
    else return false;
    return true;
  }

  renew(event: RequestEvent): boolean {
    this.event = event;
    if (this.place === 'released') return false;
    this.lane.takeBack(this);
    return true;
  }

  close(ended: RequestEnd): RequestEnd {
    const isUntouched = this.place === 'waiting' || this.verdict === 'moved';
    this.lane.release(this);
    if (!isUntouched) return ended;
    if (ended.outcome !== 'ok') return { ...ended, missing: [], maybeDone: false };
    return { outcome: 'failed', missing: [], maybeDone: false, why: 'later calls have reached its shard first' };
  }

  /**
   * For a request that was delivered without a verdict, as when the members have restarted from their WALs. It asks the
   * group: if that holds the shard now, it did then.
   */
  #recoverVerdict(ended: RequestEnd): void {
    const { requests } = this.lane.host.incarnation;
    const { group, number } = this.event;
    const why = 'the members that delivered it are gone, and its shard may have left their group before';
    this.lane.release(this);
    // no later incarnation may send it again
    this.pending.event = undefined;
    this.lane.inquire(group, this.deadline, (answer) =>
      endRequest(requests, number, answer?.holds ? ended : { ...ended, outcome: 'failed', why }),
    );
  }
}
