/** Sends single requests to a client's gateways, with the program's headers. */
import { type Attempt, patienceMillis, untilAbort } from './attempt.js';
import { GatewayError, type Problem } from './errors.js';
import { type Credentials, type Identity, identityIn } from './identity.js';
import { randomId } from './serials.js';
import type { ClientOptions } from './types.js';

/** Even a poor network sends so many bytes in a millisecond. */
const bytesPerMilli = 10;

/** A gateway begins its answer 750 ms after `allow` at the latest. So long a client waits at first, and after a silence. */
const firstMillis = 2000;
const laterMillis = 1200;
/** After so many silent tries in a row, each gets much longer. */
const shortTries = 5;
/** After so many milliseconds without an answer, the client asks whether the gateways are only slow. */
const probeMillis = 900;
/** A silence may last so many times as long as answers have lately taken. */
const slack = 2.5;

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
  #probing: unknown;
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
      own = recordOf(await Promise.race([Promise.resolve(this.#headers()), untilAbort(signal)]));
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

  #headers(): object | undefined {
    const { headers } = this.options;
    const own = typeof headers === 'function' ? headers() : headers;
    this.#hasAsyncHeaders = own instanceof Promise;
    return own;
  }

  /** Ends an attempt after so much silence, or after more while answers are slow. The body's way takes time too. */
  allow(attempt: Attempt, millis: number, body = ''): void {
    attempt.allow(() => Math.max(millis, slack * this.#latency) + body.length / bytesPerMilli);
  }

  /**
   * Bounds the wait for an answer's head, after so many tries that have ended in silence. A load balancer may pick a frozen
   * server again, so the first tries stay short. But all servers may be slow, above all if none has answered yet.
   */
  expect(attempt: Attempt, silences: number, body?: string): void {
    const long = silences + 1 - (this.#latency ? shortTries : 1);
    const short = silences > 0 ? laterMillis : firstMillis;
    this.allow(attempt, Math.max(short, long * patienceMillis), body);
  }

  /** Sends one request to the present gateway, and notes its user. */
  async fetch(question: Question, own: Credentials, signal: AbortSignal): Promise<Response> {
    this.#requests += 1;
    const number = this.#requests;
    const since = performance.now();
    const timer = setTimeout(() => (this.#probing ??= this.#probe()), probeMillis);
    const response = await this.send(question, own, signal).finally(() => clearTimeout(timer));
    this.#latency = Math.max(performance.now() - since, this.#latency / 2);
    const identity = identityIn(response, own);
    if (number > this.#identified && (identity || response.ok)) {
      this.#identified = number;
      this.identity = identity;
    }
    return response;
  }

  /**
   * Retries would swamp gateways that wait for the program's `authenticate`. This question needs no user, so it passes them.
   * If a middleware or release 0.4.0 refuses it, the client stays patient too.
   */
  async #probe(): Promise<void> {
    try {
      const response = await this.send(
        { path: 'watch?busy', headers: {}, options: { credentials: 'omit' } },
        {},
        AbortSignal.timeout(firstMillis),
      );
      if ((await response.text()) !== 'false' && response.status < 500) this.#latency = patienceMillis / slack;
    } catch {
      // that is a silence too
    }
    this.#probing = undefined;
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
