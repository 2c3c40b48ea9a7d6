/** Sends single requests to a client's gateways, with the program's headers. */
import { type Attempt, patienceMillis, shortMillis, slack, untilAbort } from './attempt.js';
import { GatewayError, type Problem } from './errors.js';
import { type Credentials, type Identity, identityIn } from './identity.js';
import { randomId } from './serials.js';
import type { ClientOptions } from './types.js';

/** Even a poor network sends so many bytes in a millisecond. */
const bytesPerMilli = 10;

/** No request is overdue sooner, in milliseconds. */
const overdueMillisLeast = 50;

/** A sign of failure counts for so long: a load balancer goes on picking a frozen server. */
const suspicionMillis = 60_000;
/** After so many silent tries in a row, one gets much longer. */
const shortTries = 5;
/** While an answer is overdue, the client looks this often for a sign of a freeze. */
const probeMillis = 450;
/** More for one request would burden a slow middleware. */
const probesMax = 4;

/** A request. With a body it is a POST. */
export interface Question {
  readonly path: string;
  readonly headers: Record<string, string>;
  readonly body?: string | undefined;
  /** Further options of `fetch`. */
  readonly options?: object | undefined;
}

/** The gateways of one client. It keeps to one until that fails. */
export class Gateways {
  /** The user of the latest request that was answered, and the number of that request. */
  identity: Identity | undefined;
  #identified = 0;
  #requests = 0;
  #hasAsyncHeaders = false;
  /** How long answers have lately taken to begin, in milliseconds; 0 before the first. */
  #latency = 0;
  /** What that was after the last answer that has counted in full. */
  #provenLatency = 0;
  /** By `performance.now`: until when a server may be frozen, and when the last probe has left. */
  #suspectsUntil = 0;
  #probedAt = 0;
  /** When each probe without an answer has left. */
  readonly #probes = new Set<number>();
  /** The signals of the tries that get the long wait even under suspicion. */
  readonly #longTries = new WeakSet<AbortSignal>();
  #id: string | undefined;
  /** The carrier of the latest stream, if that is a ride, and the signal of its end. */
  riding: { readonly via: string | undefined; readonly signal: AbortSignal } | undefined;
  isClosed = false;
  current: number;

  constructor(
    readonly urls: readonly string[],
    readonly options: ClientOptions,
  ) {
    this.current = Math.floor(Math.random() * urls.length);
  }

  /** Tells this client from the user's others. Some runtimes have no random numbers while modules load. */
  get id(): string {
    return (this.#id ??= randomId());
  }

  /** Asks the program for its headers. Its failure is a `GatewayError` with the code `headers`. */
  async credentials(signal: AbortSignal): Promise<Credentials> {
    let own: Credentials;
    try {
      own = recordOf(await Promise.race([this.#headers(), untilAbort(signal)]));
    } catch (cause) {
      throw new GatewayError({ code: 'headers', detail: `the option headers has failed: ${String(cause)}` }, { cause });
    }
    signal.throwIfAborted();
    return own;
  }

  /** The program's headers, if it gives them at once. */
  credentialsNow(): Credentials | undefined {
    try {
      const own = this.#hasAsyncHeaders ? undefined : this.#headers();
      return own instanceof Promise ? void own.catch(() => undefined) : own && recordOf(own);
    } catch {
      // the request that follows meets the error again
      return undefined;
    }
  }

  #headers(): Promise<object> | object | undefined {
    const { headers } = this.options;
    const own = typeof headers === 'function' ? headers() : headers;
    this.#hasAsyncHeaders = own instanceof Promise;
    return own;
  }

  /** Ends an attempt after so much silence, or after more while answers are slow. */
  allow(attempt: Attempt, millis: number): void {
    attempt.allow(() => Math.max(millis, slack * this.#latency));
  }

  /** After so many milliseconds, a request without an answer may have been lost. */
  get overdueMillis(): number {
    return this.#latency > 0 ? Math.max(overdueMillisLeast, slack * this.#latency) : shortMillis;
  }

  /** Notes a sign that a server has failed. Silence alone is none: the program's look-ups may be slow. */
  suspect(): void {
    this.#suspectsUntil = performance.now() + suspicionMillis;
    // a round robin would give the probes to one server, and the tries to the other
    this.#probedAt = this.#suspectsUntil;
  }

  /** Bounds the wait for an answer's head, after so many tries that have ended in silence. It is short only on suspicion. */
  expect(attempt: Attempt, silences: number, body = ''): void {
    const since = performance.now();
    const isLong = silences % (shortTries + 1) === shortTries;
    if (isLong) this.#longTries.add(attempt.signal);
    attempt.allow(() => {
      const now = performance.now();
      const isShort = now < this.#suspectsUntil && !isLong;
      const millis = Math.max(
        isShort ? shortMillis : patienceMillis * Math.min(1 + (silences % shortTries), 2 + silences / shortTries),
        slack * this.#latency,
      );
      // a suspicion may come at any time
      return Math.min(millis + body.length / bytesPerMilli, now - since + probeMillis);
    });
  }

  /** Sends one request to the present gateway, and notes its user. */
  async fetch(question: Question, own: Credentials, signal: AbortSignal): Promise<Response> {
    this.#requests += 1;
    const number = this.#requests;
    const since = performance.now();
    let ticks = 0;
    const timer = setInterval(() => {
      if (ticks++) void this.#probe();
      if (ticks > probesMax) clearInterval(timer);
    }, probeMillis);
    const response = await this.send(question, own, signal).finally(() => clearInterval(timer));
    this.#noteLatency(since, signal);
    const identity = identityIn(response, own);
    if (number > this.#identified && (identity || response.ok)) {
      this.#identified = number;
      this.identity = identity;
    }
    return response;
  }

  /**
   * A rider's request may have waited for a connection that another tab's request to a frozen server held. If that made
   * the rider patient, its own tries would hold the connections ever longer. So under suspicion only the answer to a long
   * try counts in full.
   */
  #noteLatency(since: number, signal: AbortSignal): void {
    const now = performance.now();
    const mayHaveQueued = this.riding?.via !== undefined && now < this.#suspectsUntil && !this.#longTries.has(signal);
    const millis = Math.min(now - since, mayHaveQueued ? this.#provenLatency : Infinity);
    this.#latency = Math.max(millis, this.#latency / 2);
    if (!mayHaveQueued) this.#provenLatency = this.#latency;
  }

  /**
   * Asks the gateways in turn whether their domain has dropped a process. That needs no user, so it passes slow look-ups.
   * A probe that overtakes another is a sign too. A slow middleware delays all probes alike, and so gives none.
   */
  async #probe(): Promise<void> {
    const now = performance.now();
    if (now < this.#probedAt + 0.9 * probeMillis) return;
    this.#probedAt = now;
    this.#probes.add(now);
    try {
      const response = await this.send(
        { path: 'watch?failed', headers: {}, options: { credentials: 'omit' } },
        {},
        AbortSignal.timeout(shortMillis),
        (this.current + this.#probes.size - 1) % this.urls.length,
      );
      if ((await response.text()) === 'true' || Math.min(...this.#probes) < now) this.suspect();
    } catch {
      // that is only a silence
    }
    this.#probes.delete(now);
  }

  /** Sends one request. */
  send(question: Question, own: Credentials, signal: AbortSignal, gateway = this.current): Promise<Response> {
    const { path, body, headers: more, options } = question;
    const { credentials = 'same-origin' } = this.options;
    const headers = { ...own, ...more };
    if (body) headers['content-type'] = 'application/json';
    const init = { headers, credentials, signal, ...options, ...(body && { method: 'POST', body }) };
    return fetch(`${this.urls[gateway] as string}/${path}`, init);
  }

  /** Takes another gateway, unless an earlier failure of this one has done so. Returns the least wait, in milliseconds. */
  avoid(failed: number, { status, code, retryAfter = 0 }: Problem = {}): number {
    const { length } = this.urls;
    if (this.current === failed) this.current = (failed + 1 + Math.floor(Math.random() * (length - 1))) % length;
    // a gateway's own 503 speaks only for itself, and one URL may lead to many
    return status === 429 || (length === 1 && code !== 'unavailable') ? retryAfter : 0;
  }
}

/** With names in lower case. Throws `TypeError` for what `fetch` would refuse. */
function recordOf(headers: object | undefined): Credentials {
  return Object.fromEntries(new Headers((headers || {}) as Headers));
}
