/**
 * Decides which addresses a mesh dials, and when: seeds, the domain's nodes and liveness connections, each with its
 * back-off. It opens no socket itself, and the time is an argument.
 *
 * An address is not a node. A seed may lead to a node that advertises another address (a name, a forwarded port), to
 * this node itself, or to another node each time (a load balancer). So a target remembers who answered there last.
 */
import { Backoff } from '../../lib/backoff.js';
import { seedDialsMax } from '../../lib/limits.js';
import type { Medium } from '../connections/medium.js';

/** A target that cannot be connected to is tried again after 100 ms, then after twice as long each time, up to a second. */
const retryMillisMin = 100;
const retryMillisMax = 1000;

/**
 * Where a node with another address answered, the next connection may reach yet another node. Such a target is tried again even
 * though there is a connection, after a time that doubles up to this.
 */
const aliasMillisMax = 5000;

/**
 * Seeds are absent whenever nodes start or restart. So an absence is a fault only after this long, or after the shorter
 * time at a node that has never reached another one, whose seeds may be wrong.
 */
const absentMillis = 60_000;
const aloneMillis = 5000;

/** An address to connect to. */
export class DialTarget {
  /** Who answered there last, maybe this node itself; until somebody has answered, the node of this address. */
  peer: string;
  /** An attempt is under way. */
  isDialled = false;
  /** The earliest time of the next attempt; Infinity: never. */
  retryAt = 0;
  readonly retry = new Backoff(retryMillisMin, retryMillisMax);
  readonly aliasRetry = new Backoff(retryMillisMin, aliasMillisMax);
  /** Its last fault that was logged. */
  fault = '';
  /** Since when all attempts have found no node there; null: one has answered since. */
  absentSince: number | null = null;
  /** It was examined why this node's own address answers there. */
  isOwnTold = false;
  /** Since when a handshake waits for its answer there, over all attempts; null: none does. */
  muteSince: number | null = null;
  /** When another node first sent a handshake from there; null: none has, or it has gone. */
  handshakeAt: number | null = null;
  /** The last attempt found nobody there, or no other node of this domain. */
  isFree = false;

  /** `key`: the canonical address. */
  constructor(readonly key: string) {
    this.peer = key;
  }
}

/** All targets of a node. */
export class Targets {
  /** By key. This node itself may be among them. */
  seeds: ReadonlyMap<string, DialTarget> = new Map();
  readonly #targets = new Map<string, DialTarget>();
  #nodes: ReadonlySet<string> = new Set();
  #livenessConnections: ReadonlySet<string> = new Set();
  #hasLinked = false;

  /** `self`: this node's own address. */
  constructor(
    private readonly self: string,
    private readonly addressFault: Medium['addressFault'],
  ) {}

  /** The target at a canonical address. */
  at(address: string): DialTarget {
    return this.#targets.getOrInsertComputed(address, () => new DialTarget(address));
  }

  /** Replaces the seeds. */
  setSeeds(addresses: readonly string[]): void {
    this.seeds = new Map(addresses.map((address) => [address, this.at(address)]));
  }

  /** Replaces the nodes of the domain. */
  setNodes(addresses: readonly string[]): void {
    this.#nodes = this.#wanted(addresses);
  }

  /** Replaces the addresses of the liveness connections. */
  tether(addresses: readonly string[]): void {
    this.#livenessConnections = this.#wanted(addresses);
  }

  #wanted(addresses: readonly string[]): ReadonlySet<string> {
    const others = addresses.filter((address) => address !== this.self && this.addressFault(address) === null);
    return new Set(others.map((address) => this.at(address).key));
  }

  /** The seeds, except for this node itself. */
  get otherSeeds(): DialTarget[] {
    return [...this.seeds.values()].filter(({ key }) => key !== this.self);
  }

  /** True if no attempt is under way. */
  get isSettled(): boolean {
    return [...this.#targets.values()].every(({ isDialled }) => !isDialled);
  }

  /** The targets to dial now. `isLinked` tells whether there is a connection to a node. */
  due(now: number, isLinked: (peer: string) => boolean): readonly DialTarget[] {
    const due: DialTarget[] = [];
    let seedDials = 0;
    for (const { key, isDialled } of this.#targets.values()) if (isDialled && this.#isOnlySeed(key)) seedDials += 1;
    for (const target of this.#targets.values()) {
      const { key, peer, retryAt } = target;
      if (target.isDialled) continue;
      if (!this.#isWanted(key)) {
        // a target that was dialled only for a send is kept until its back-off has ended
        if (now >= retryAt || retryAt === Infinity) this.#targets.delete(key);
      } else if (now >= retryAt && (peer !== key || !isLinked(peer))) {
        if (this.#isOnlySeed(key)) {
          if (seedDials >= seedDialsMax) continue;
          seedDials += 1;
        }
        due.push(target);
      }
    }
    // next time it is the other seeds' turn
    for (const target of due) {
      if (this.#isOnlySeed(target.key) && this.#targets.delete(target.key)) this.#targets.set(target.key, target);
    }
    return due;
  }

  #isWanted(key: string): boolean {
    return (this.seeds.has(key) || !this.#isOnlySeed(key)) && key !== this.self;
  }

  #isOnlySeed(key: string): boolean {
    return !this.#nodes.has(key) && !this.#livenessConnections.has(key);
  }

  // --- what became of an attempt ---

  /** The node of this address has answered at a target. */
  noteAnswer(target: DialTarget, address: string, now: number): void {
    target.muteSince = target.absentSince = null;
    target.isFree = address === this.self;
    if (!target.isFree) target.handshakeAt ??= now;
    target.peer = address;
    if (address !== target.key) target.retryAt = now + target.aliasRetry.next();
  }

  /** An attempt has failed: no answer came in time, the machine says that nobody listens there, or something else. */
  noteFailure(target: DialTarget, how: 'mute' | 'refused' | 'other', now: number): void {
    target.isFree = how === 'refused' || (how === 'other' && target.muteSince !== null);
    if (target.isFree) target.handshakeAt = null;
    if (how !== 'mute') target.muteSince = null;
    target.retryAt = now + target.retry.next();
  }

  /** An attempt has found no node at a target. True if that has lasted for longer than a start or a restart explains. */
  noteAbsence(target: DialTarget, now: number): boolean {
    return now - (target.absentSince ??= now) >= (this.#hasLinked ? absentMillis : aloneMillis);
  }

  /** There is a connection to a node. */
  noteLink(peer: string): void {
    this.#hasLinked = true;
    for (const target of this.#targets.values()) if (target.peer === peer) this.noteSuccess(target);
  }

  /** A target leads to a node that is connected. */
  noteSuccess(target: DialTarget): void {
    target.retry.reset();
    target.fault = '';
    target.absentSince = null;
  }

  /**
   * The connection to a node broke. It is not redialled at once, or a node that hangs up on everybody would be dialled
   * in a loop.
   */
  noteBreak(peer: string, now: number): void {
    for (const target of this.#targets.values()) if (target.peer === peer) target.retryAt = now + retryMillisMin / 2;
  }
}
