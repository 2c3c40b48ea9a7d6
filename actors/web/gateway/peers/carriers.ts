/** The reading end of rides: the streams of this gateway that carry the text of other streams. */
import type { Note, Peer } from './link.js';
import { costOf } from './ride-sink.js';

/** A browser's stream. While it is blocked, each ride writes at most one window more. */
export interface Carrier {
  write(text: string): void;
  readonly isBlocked: boolean;
  /** Learns that a ride opens or is ended. `isPresent`: it opens with a presence. */
  hear(isPresent: boolean): void;
}

/** A carrier that takes rides. */
export interface Offer {
  /** Whoever knows it can open and end rides. */
  readonly address: string;
  /** Call it when the carrier is no longer blocked. */
  drained(): void;
  /** `isRenewed`: the carrier ends as planned, so its riders will be back. */
  close(isRenewed?: boolean): void;
}

interface Seats {
  readonly carrier: Carrier;
  readonly rides: Map<string, Ride>;
  /** The latest rides whose tabs have gone. Their `open` may still come. */
  readonly ended: string[];
}

interface Ride {
  readonly id: string;
  readonly seats: Seats;
  readonly peer: Peer;
  readonly sink: number;
  /** The credit that its sink has used up. */
  used: number;
}

const ridesMax = 256;
const windowBytes = 32 * 1024;

/** The carriers by address, and their rides by sink. */
export class Carriers {
  readonly #seats = new Map<string, Seats>();
  readonly #rides = new Map<Peer, Map<number, Ride>>();

  /** The number of carriers and rides. */
  get size(): number {
    return [...this.#rides.values()].reduce((sum, { size }) => sum + size, this.#seats.size);
  }

  add(address: string, carrier: Carrier): Offer {
    const rides = new Map<string, Ride>();
    this.#seats.set(address, { carrier, rides, ended: [] });
    return {
      address,
      drained: () => rides.forEach(renewCredit),
      close: (isRenewed) => {
        this.#seats.delete(address);
        for (const ride of rides.values()) this.#remove(ride, isRenewed);
      },
    };
  }

  hear(peer: Peer, note: Note): void {
    if (note[0] === 'open') return this.#open(peer, note[1], note[2], note[3], note[4]);
    if (note[0] === 'end') return this.#end(note[1], note[2]);
    if (note[0] !== 'text' && note[0] !== 'done') return;
    const ride = this.#rides.get(peer)?.get(note[1]);
    if (!ride) return;
    if (note[0] === 'done') return this.#finish(ride);
    try {
      write(ride, note[2]);
    } catch (error) {
      // its text would have a hole
      this.#finish(ride);
      throw error;
    }
    ride.used += costOf(note[2]);
    renewCredit(ride);
  }

  lose(peer: Peer): void {
    for (const ride of this.#rides.get(peer)?.values() ?? []) this.#finish(ride);
    this.#rides.delete(peer);
  }

  #open(peer: Peer, sink: number, address: string, id: string, isPresent: boolean): void {
    const seats = this.#seats.get(address);
    if (!seats || seats.rides.size >= ridesMax || seats.rides.has(id) || seats.ended.includes(id))
      return peer.send(['closed', sink]);
    const ride = { id, seats, peer, sink, used: 0 };
    seats.rides.set(id, ride);
    this.#rides.set(peer, (this.#rides.get(peer) ?? new Map<number, Ride>()).set(sink, ride));
    seats.carrier.hear(isPresent);
    peer.send(['credit', sink, windowBytes]);
  }

  #end(address: string, id: string): void {
    const seats = this.#seats.get(address);
    if (!seats) return;
    seats.carrier.hear(false);
    if (seats.ended.push(id) > ridesMax) seats.ended.shift();
    const ride = seats.rides.get(id);
    if (ride) this.#finish(ride);
  }

  #finish(ride: Ride): void {
    this.#remove(ride);
    write(ride, null);
  }

  #remove({ id, seats, peer, sink }: Ride, isRenewed = false): void {
    seats.rides.delete(id);
    this.#rides.get(peer)?.delete(sink);
    peer.send(['closed', sink, isRenewed]);
  }
}

function write({ id, seats }: Ride, text: string | null): void {
  seats.carrier.write(`event: ride\nid: ${id}\ndata: ${JSON.stringify(text)}\n\n`);
}

function renewCredit(ride: Ride): void {
  if (ride.seats.carrier.isBlocked || ride.used < windowBytes / 2) return;
  ride.peer.send(['credit', ride.sink, ride.used]);
  ride.used = 0;
}
