/**
 * Over HTTP/1.1 a browser opens six connections to a host, for all its tabs. So only the clients that hold a *seat* keep
 * a stream open. The others ride on these: see rides.ts. Locks would need a secure context, so the clients announce their
 * seats, and the younger ones yield. A wrong count only costs a connection for a moment.
 */
import { type Attempt, later } from './attempt.js';

/** With two, the riders have a stream to go to while the other is renewed. */
const seatsMax = 2;
/** The other tabs have so many milliseconds to answer a claim. */
const claimMillis = 25;
/** A client that waits for a carrier looks so often whether a seat has expired. */
const lookMillis = 500;

/** What a client announces. The times are those of `Date.now`. */
interface Seat {
  /** The time of the claim, with a random fraction. It also names the seat. */
  readonly since: number;
  /** Two gateways of one host may belong to different domains. */
  readonly url: string;
  until: number;
  /** That of its stream, while it has one. */
  address?: string | undefined;
}

function hasExpired(seat: Seat | undefined): boolean | undefined {
  return seat && seat.until <= Date.now();
}

/** One client's part in that. */
export class Tabs {
  readonly #channel: InstanceType<typeof BroadcastChannel>;
  /** The others' seats, with the oldest stream first. */
  readonly #seats = new Map<number, Seat>();
  #own: Seat | undefined;
  #carrier: Seat | undefined;
  #wake: (() => void) | undefined;
  /** How long an announcement holds, in milliseconds. */
  leaseMillis = 2000;
  /** Called if the stream has lost its seat or its carrier. */
  onLoss: (() => void) | undefined;
  /** The stream that rides. On a slow link it may wait behind others, so it lives as long as its carrier does. */
  rider: Attempt | undefined;

  /** `onFailure` learns that another tab's stream has broken. Patient tabs would soon block all connections. */
  constructor(
    private readonly url: string,
    onFailure?: () => void,
  ) {
    this.#channel = new BroadcastChannel(`nact-groups ${new URL(url).origin}`);
    this.#channel.onmessage = ({ data }: { data: Seat | null }) => {
      if (data) this.#take(data);
      else onFailure?.();
    };
  }

  /** Resolves with the address of a stream to ride on, or with undefined when this client has a seat. */
  async choose(signal: AbortSignal): Promise<string | undefined> {
    for (;;) {
      signal.throwIfAborted();
      const carriers = this.#carriers();
      this.#carrier = carriers.find(({ address }) => address);
      if (carriers.length > 0) this.leave();
      else if (this.#own) return void this.announce();
      else this.#own = { since: Date.now() + Math.random(), url: this.url, until: 0 };
      if (this.#carrier) return this.#carrier.address;
      this.announce();
      await new Promise<void>((resolve) => {
        // a hidden tab's timer is late, so the others' messages end the wait too
        this.onLoss = resolve;
        this.#wake = resolve;
        later(resolve, this.#own ? claimMillis : lookMillis);
      });
    }
  }

  /** Tells the others of this client's seat, and of its stream if it has one. */
  announce(address?: string, until = Date.now() + this.leaseMillis): void {
    if (this.#own) this.#channel.postMessage(Object.assign(this.#own, { address, until }));
  }

  /** Call it whenever the stream brings something. Timers would not do: a hidden tab gets them late. */
  prolong(): void {
    const own = this.#own;
    if (own && Math.abs(Date.now() + this.leaseMillis - own.until) > this.leaseMillis / 4) this.announce(own.address);
  }

  /** Gives the seat up. */
  leave(): void {
    this.announce(undefined, 0);
    this.#own = undefined;
  }

  /** After a failure: gives the seat up, or forgets the carrier. If that lives, it answers the next claim and comes last. */
  avoid(hasFailed: boolean): void {
    if (hasFailed) this.#channel.postMessage(null);
    this.leave();
    this.#seats.delete(this.#carrier?.since as number);
  }

  close(): void {
    this.leave();
    this.#channel.close();
  }

  /** The seats to which this client must yield. */
  #carriers(): Seat[] {
    const { since = Infinity } = this.#own ?? {};
    const older = [...this.#seats.values()].filter((seat) => !hasExpired(seat) && seat.since < since);
    return older.length < seatsMax ? [] : older.filter(({ url }) => url === this.url);
  }

  #take(seat: Seat): void {
    const known = this.#seats.get(seat.since);
    const isChanged = known?.address !== seat.address;
    if (isChanged || !seat.until) this.#seats.delete(seat.since);
    if (seat.until) this.#seats.set(seat.since, seat);
    if (seat.since === this.#carrier?.since) {
      this.#carrier = seat;
      this.rider?.hear();
    }
    // a carrier that has crashed says nothing, so its riders also look when another stream changes
    if (this.#own ? this.#carriers().length > 0 : isChanged && (seat === this.#carrier || hasExpired(this.#carrier)))
      this.onLoss?.();
    // if the losers answered too, the messages would grow with the square of the tabs
    else if (seat.until && !known) this.announce(this.#own?.address, this.#own?.until);
    if (!this.#own || hasExpired(this.#own)) this.#wake?.();
  }
}
