/**
 * Skips the time in which a domain only exchanges heartbeats, up to the next deadline of a timer.
 *
 * In a skip the wall clocks of all nodes move, and their monotonic clocks stand still, as if all machines slept at once.
 * So no node misses a heartbeat. The nodes are told that their clocks are right, so none of them notices a sleep.
 *
 * Invariant: a run in which no wait is long has no skip, and is the same as it would be without this module.
 */
import { voidLease } from '../../lib/membership/lease.js';
import type { Host } from '../groups/host/host.js';
import { groupTimeOf } from '../groups/member/composing/group-time.js';
import { missing } from './convergence.js';
import type { NetworkConditions, Simulation } from './simulation.js';
import type { SimulatedProcess } from './station.js';

/** Only a wait of more than so many milliseconds skips time. */
const longMillis = 120_000;
/** For this long `until` skips only to a timer that is farther away. What it waits for may need no timer. */
const patienceMillis = 60_000;
/** A shorter stretch is not worth a skip, in milliseconds. */
const stretchMin = 20;
/** After a fault or a change of the domain the protocol runs for so many of its timeouts, to finish what it began. */
const calmTimeouts = 2;
/** With more loss, nodes may well suspect each other during a long wait. */
const lossMax = 0.1;
/** A condition may read the clock. So `until` looks at it after each second, or each hundredth of the time so far. */
const strideMin = 1000;
const strideShare = 0.01;

/** A call of `advance` or `until` that has not returned. */
interface Wait {
  readonly since: number;
  readonly millis: number;
  /** Only for `until`. */
  readonly isOver: (() => boolean) | undefined;
}

/** The running nodes, by name. */
type Nodes = ReadonlyMap<string, { readonly host: Host; readonly process: SimulatedProcess }>;

/** Decides when a simulation skips time, and how much. */
export class IdleSkipper {
  readonly #waits = new Set<Wait>();
  /** The last moment with a fault or a change, by the protocol's clock. */
  #troubledAt = 0;
  /** The sum of the nodes' configuration numbers, which tells a change. */
  #numbers = 0;

  constructor(
    private readonly simulation: Simulation,
    private readonly conditions: NetworkConditions,
    private readonly nodes: Nodes,
  ) {}

  /** Notes a wait until the result is called. */
  open(millis: number, isOver?: () => boolean): () => void {
    const wait = { since: this.simulation.elapsed, millis, isOver };
    this.#waits.add(wait);
    return () => void this.#waits.delete(wait);
  }

  /** The time up to which a wait that ends at `end` may step. Waits share their steps, so a long one minds the others. */
  limitOf(end: number): number {
    const waits = [...this.#waits];
    return waits.some(isLong) ? Math.min(end, ...waits.map(({ since, millis }) => since + millis)) : end;
  }

  /** Called before each event. True if it has skipped time. */
  skip(): boolean {
    const isCalm = this.#isCalm();
    if (!isCalm || this.#waits.size === 0) return false;
    const waits = [...this.#waits];
    if (!waits.every(isLong)) return false;
    const hosts = [...this.nodes.values()].map(({ host }) => host);
    if (missing(hosts) !== undefined) return false;
    const { timers, now } = this.simulation;
    const idle = Math.min(timers.nextDeadline - now, ...hosts.map(untilAlarm));
    const stretch = Math.floor(Math.min(idle, ...waits.map((wait) => this.#allowedBy(wait, idle))));
    if (stretch < stretchMin || stretch === Infinity) return false;
    const conditional = waits.filter(({ isOver }) => isOver);
    let left = stretch;
    while (left > 0 && !conditional.some(hasEnded)) {
      const stride = Math.floor(Math.min(left, ...conditional.map((wait) => this.#strideOf(wait))));
      timers.skip(stride);
      for (const host of hosts) followSkip(host, stride);
      left -= stride;
    }
    return left < stretch;
  }

  /** True if nothing has disturbed the domain for a while. */
  #isCalm(): boolean {
    const { network, now } = this.simulation;
    // the first rule is that of the conditions
    let isFaulty = network.cuts.size > 0 || network.rules.size > 1 || this.conditions.loss > lossMax;
    let [numbers, timeout] = [0, 0];
    for (const { host, process } of this.nodes.values()) {
      isFaulty ||= process.paused;
      numbers += host.incarnation.domain?.number ?? 0;
      timeout = Math.max(timeout, host.options.timeout);
    }
    if (isFaulty || numbers !== this.#numbers) this.#troubledAt = now;
    this.#numbers = numbers;
    return !isFaulty && now - this.#troubledAt >= calmTimeouts * timeout;
  }

  /** How much a wait lets the simulation skip, if the next deadline is `idle` milliseconds away. */
  #allowedBy({ since, millis, isOver }: Wait, idle: number): number {
    const waited = this.simulation.elapsed - since;
    const left = millis - waited;
    const isFarTimer = idle > patienceMillis && idle <= left;
    return !isOver || isFarTimer || waited >= patienceMillis ? left : 0;
  }

  #strideOf({ since }: Wait): number {
    return Math.max(strideMin, strideShare * (this.simulation.elapsed - since));
  }
}

/** True for a wait that may skip time. */
export function isLong({ millis }: Pick<Wait, 'millis'>): boolean {
  return millis > longMillis;
}

/** A condition that throws ends its wait too: `until` calls it again, and rejects. */
function hasEnded({ isOver }: Wait): boolean {
  try {
    return isOver?.() === true;
  } catch {
    return true;
  }
}

/** The milliseconds until the first alarm of a node's members. Their own timers only look at the clock now and then. */
function untilAlarm({ members }: Host): number {
  let first = Infinity;
  for (const member of members.values()) {
    const at = member.replica.composing.alarm?.at ?? Infinity;
    if (at < Infinity) first = Math.min(first, at - groupTimeOf(member));
  }
  return first;
}

/** Tells a node that its wall clock has moved, and ages what a user could see if it went by the monotonic clock. */
function followSkip(host: Host, millis: number): void {
  const { core } = host.incarnation;
  if (!core) return;
  host.clock.shift(millis);
  core.wall += millis;
  for (const group of core.groups.values()) if (group.timeAt !== null) group.timeAt -= millis;
  const now = host.runtime.now();
  const { lease } = core.membership;
  if (lease.wantedUntil > now && (lease.wantedUntil -= millis) <= now) voidLease(core.membership, now);
  for (const { replica } of host.members.values())
    for (const link of replica.composing.relay?.progress.values() ?? []) link.since -= millis;
}
