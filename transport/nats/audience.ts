/**
 * Decides who gets a node's multicasts, so that a slow consumer does not block the domain.
 *
 * A server keeps what a subscriber does not read. From 32 MiB on it holds up everybody who publishes to that subscriber,
 * for seconds. So one frozen process would stop its domain, even after its exclusion. Therefore each node counts the
 * bytes that have gone to each other node since it last heard that one. A node that leaves too many unanswered is
 * *clogged*. While there is one, multicasts do not go to the common subject, but to each other node's own.
 *
 * A node is clogged until it speaks, or the server has dropped it. Newcomers never heard it, so the others tell them.
 */
import { knownAddressesMax } from '../../lib/limits.js';

/** After so many unanswered bytes, a node is probed. One that only listens answers then. */
export const probeBytes = 1024 * 1024;
/** After so many it is clogged. The rest of the server's room is for streams. */
export const cloggedBytes = 16 * 1024 * 1024;
/** By default a server drops a frozen client after three pings, two minutes apart. Behind a gateway no probe shows that. */
export const cloggedTicksMax = 600;

/** What an audience needs of its carrier. */
export interface AudienceActions {
  /** Probes a node. Returns the number with which the probe may bounce. */
  probe(id: string): number;
  /** Tells all that a node is clogged. */
  announce(id: string): void;
  /** Logs that a node has become clogged. */
  report(id: string): void;
}

interface NatsSubscriber {
  /** The count of common bytes when the node was last heard, less the bytes that have gone to it alone since. */
  heardAt: number;
  /** The number of the last probe since then. */
  probe: number | undefined;
}

/** The nodes that subscribe to a domain, by id. */
export class Audience {
  /** The domain's other nodes. */
  members: readonly string[] = [];
  readonly #listeners = new Map<string, NatsSubscriber>();
  /** The clogged nodes, each with its ticks so far, and whether this node has seen it itself. */
  readonly #clogged = new Map<string, { ticks: number; readonly isSeen: boolean }>();
  /** The bytes of all nodes on the common subject, and their count at the last poll. */
  #bytes = 0;
  #polledAt = 0;

  constructor(private readonly actions: AudienceActions) {}

  /** The nodes that each need their own copy of a multicast; undefined if one publication will do. */
  get receivers(): string[] | undefined {
    if (this.#clogged.size === 0) return undefined;
    return [...new Set([...this.members, ...this.#listeners.keys()])].filter((id) => !this.isClogged(id));
  }

  isClogged(id: string): boolean {
    return this.#clogged.has(id);
  }

  /** A packet of this node came. */
  heard(id: string): void {
    const isNew = !this.#listeners.has(id);
    const [oldest] = isNew && this.#listeners.size >= knownAddressesMax ? this.#listeners.keys() : [];
    if (oldest !== undefined) this.forget(oldest);
    this.#listeners.set(id, { heardAt: this.#bytes, probe: undefined });
    this.#clogged.delete(id);
    if (isNew) for (const clogged of this.#clogged.keys()) this.actions.announce(clogged);
  }

  /** Another node says that this one is clogged. That counts only for a node that this one has never heard. */
  told(id: string): void {
    if (this.#listeners.has(id) || this.#listeners.size >= knownAddressesMax) return;
    this.#listeners.set(id, { heardAt: this.#bytes, probe: this.actions.probe(id) });
    this.#clogged.set(id, { ticks: 0, isSeen: false });
  }

  /** This node subscribes no more. */
  forget(id: string): void {
    this.#listeners.delete(id);
    this.#clogged.delete(id);
  }

  /** The server knew no subscriber for the signal with this number. */
  bounced(number: number): void {
    for (const [id, { probe }] of this.#listeners) if (probe === number) this.forget(id);
  }

  /** Counts bytes that any node has published to the common subject. */
  countCommon(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes - this.#polledAt < probeBytes / 4) return;
    this.#polledAt = this.#bytes;
    for (const [id, listener] of this.#listeners) this.#poll(id, listener);
  }

  /** Counts bytes that have gone to one node alone. */
  count(id: string, bytes: number): void {
    const listener = this.#listeners.get(id);
    if (listener === undefined) return;
    listener.heardAt -= bytes;
    this.#poll(id, listener);
  }

  /** Repeats the unanswered probes, and the announcements of clogged nodes. */
  tick(): void {
    for (const [id, listener] of this.#listeners) {
      if (listener.probe !== undefined) listener.probe = this.actions.probe(id);
    }
    for (const [id, clogged] of this.#clogged) {
      if (++clogged.ticks > cloggedTicksMax) this.forget(id);
      // hearsay is not repeated, or two nodes could remind each other for ever
      else if (clogged.isSeen) this.actions.announce(id);
    }
  }

  #poll(id: string, listener: NatsSubscriber): void {
    const unanswered = this.#bytes - listener.heardAt;
    if (unanswered >= probeBytes) listener.probe ??= this.actions.probe(id);
    if (unanswered < cloggedBytes || this.isClogged(id)) return;
    this.#clogged.set(id, { ticks: 0, isSeen: true });
    this.actions.report(id);
  }
}
