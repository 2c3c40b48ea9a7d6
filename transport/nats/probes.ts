/**
 * Finds out whether a node is there.
 *
 * The core takes `nobody` for proof of a crash. But a server that knows no subscriber proves nothing: the node's own server
 * may have died, or the route to it. So a node that was ever known is `nobody` only after its farewell. Otherwise it is
 * `silence`, and the detector's timeout decides.
 */
import type { Found } from '../../lib/events.js';
import { knownAddressesMax } from '../../lib/limits.js';
import { answerMillisMax } from '../connections/connection.js';
import { within } from '../waiting.js';
import { keepAsking, PacketKind, type Signal, type Signalling } from './signals.js';

interface Probe {
  readonly to: string;
  readonly isKnown: boolean;
  readonly end: (found: Found) => void;
}

/** The probes of one node, and its answers to those of others. */
export class Probes {
  /** The addresses of the domain's nodes. */
  nodes: readonly string[] = [];
  readonly #open = new Map<number, Probe>();
  readonly #known = new Map<string, 'heard' | 'gone'>();

  constructor(private readonly signalling: Signalling) {}

  /** Probes an address. Never rejects. */
  probe(to: string, isKnown = false): Promise<Found> {
    if (this.#known.get(to) === 'gone') return Promise.resolve('nobody');
    const number = this.signalling.nextNumber();
    const asking = keepAsking(this.signalling, to, { kind: PacketKind.probe, number, offset: 0 });
    const found = new Promise<Found>((end) => this.#open.set(number, { to, isKnown, end }));
    return within(answerMillisMax, found, 'silence').finally(() => {
      clearInterval(asking);
      this.#open.delete(number);
    });
  }

  /** A packet of this node came. */
  heard(from: string): void {
    if (this.#known.has(from)) return;
    if (this.#known.size >= knownAddressesMax) this.#known.clear();
    this.#known.set(from, 'heard');
  }

  /** This node has said farewell. */
  gone(from: string): void {
    this.#known.set(from, 'gone');
    for (const { to, end } of this.#open.values()) if (to === from) end('nobody');
  }

  /** Takes a signal, if it is about a probe. */
  take({ kind, number }: Signal, from: string): void {
    if (kind === PacketKind.probe) this.signalling.send(from, { kind: PacketKind.here, number, offset: 0 });
    const probe = this.#open.get(number);
    if (kind === PacketKind.here && probe?.to === from) probe.end('somebody');
  }

  /** The server knew no subscriber. A probe of a known node goes on, since the node may be back in a moment. */
  bounced(number: number): void {
    const probe = this.#open.get(number);
    if (probe === undefined || probe.isKnown) return;
    if (!this.#known.has(probe.to) && !this.nodes.includes(probe.to)) probe.end('nobody');
  }

  /** Ends all probes. */
  close(): void {
    for (const { end } of this.#open.values()) end('silence');
  }
}
