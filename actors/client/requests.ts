/** Sends requests to some gateway, and repeats a call with its idempotency key until one answers. */
import { Author } from './author.js';
import { GatewayError, isPassing, type Problem, problemIn } from './errors.js';
import { areSame, type Credentials, type Identity, identityIn, isBrowser } from './identity.js';
import { Serials } from './serials.js';
import type { CallOptions, ClientOptions } from './types.js';

/** A try ends after so many milliseconds of silence. */
export const patienceMillis = 12_000;
/** The longest pause before the first repetition, and before any. */
const pauseMillis = { first: 400, last: 2000 };

/** An attempt that ends with any of some signals, or after a silence. */
export class Attempt {
  readonly #controller = new AbortController();
  readonly signal: AbortSignal = this.#controller.signal;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(private readonly others: readonly (AbortSignal | undefined)[]) {
    for (const each of others) each?.addEventListener('abort', this.end);
    if (others.some((each) => each?.aborted)) this.end();
  }

  /** Ends it after so long, unless this is called again. */
  endIn(millis: number): void {
    clearTimeout(this.#timer);
    if (!this.signal.aborted) this.#timer = setTimeout(this.end, millis);
  }

  /** For an attempt that has nothing under way. An abort is costly even then. */
  release(): void {
    clearTimeout(this.#timer);
    for (const each of this.others) each?.removeEventListener('abort', this.end);
  }

  readonly end = (): void => {
    this.release();
    this.#controller.abort();
  };
}

/** Waits for a random time, so that the clients of a dead gateway do not all come at once. A signal cuts it short. */
export function pause(
  failures: number,
  signals: readonly (AbortSignal | undefined)[],
  most = Infinity,
): Promise<unknown> {
  const wait = new Attempt(signals);
  wait.endIn(Math.min(most, Math.random() * Math.min(pauseMillis.last, pauseMillis.first * 1.5 ** failures)));
  return untilAbort(wait.signal);
}

function untilAbort(signal: AbortSignal): Promise<undefined> {
  if (signal.aborted) return Promise.resolve(undefined);
  return new Promise((resolve) => signal.addEventListener('abort', () => resolve(undefined)));
}

/** What all tries of a call or a read share. */
interface Question {
  readonly path: string;
  readonly headers: Record<string, string>;
  /** A read has neither of these. */
  readonly body?: string;
  readonly author?: Author;
  readonly omitsCookies?: boolean;
}

/** Asks only for the tag of the user. */
const whoIsIt: Question = { path: 'watch?user', headers: {} };

/** The gateways of one client. It keeps to one until that fails. */
export class Gateways {
  /** One for each open call. */
  readonly #open = new Set<AbortController>();
  readonly #serials = new Serials();
  /** The user of the latest request that was answered, and the number of that request. */
  #identity: Identity | undefined;
  #identified = 0;
  #requests = 0;
  #hasAsyncHeaders = false;
  /** The last question for the user, while it is open. Calls that begin meanwhile share it. */
  #inquiry: { readonly own: Credentials; readonly tag: Promise<string | undefined> } | undefined;
  /** Those that some gateway has not answered. They end with the last open call. */
  readonly #inquiries = new Set<Attempt>();
  /** Learns the latest user after each answer to a call or a read. */
  onUser: (tag: string) => void = () => undefined;
  isClosed = false;
  current: number;

  constructor(
    private readonly urls: readonly string[],
    private readonly options: ClientOptions,
  ) {
    this.current = Math.floor(Math.random() * urls.length);
  }

  /** Asks the program for its headers. */
  async credentials(signal: AbortSignal): Promise<Credentials> {
    const own = await Promise.race([this.#headers(), untilAbort(signal)]);
    signal.throwIfAborted();
    return { ...own };
  }

  /** The program's headers, if it gives them at once. */
  credentialsNow(): Credentials | undefined {
    try {
      const own = this.#hasAsyncHeaders ? undefined : this.#headers();
      return own instanceof Promise ? void own.catch(() => undefined) : own;
    } catch {
      // the request that follows meets the error again
      return undefined;
    }
  }

  #headers(): Credentials | Promise<Credentials> | undefined {
    const { headers } = this.options;
    const own = typeof headers === 'function' ? headers() : headers;
    this.#hasAsyncHeaders = own instanceof Promise;
    return own;
  }

  /** Sends one request, and notes its user. With a body it is a POST. */
  async fetch(question: Question, own: Credentials, signal: AbortSignal): Promise<Response> {
    this.#requests += 1;
    const number = this.#requests;
    const response = await this.#send(question, own, signal);
    const identity = identityIn(response, own);
    if (number > this.#identified && (identity || response.ok)) {
      this.#identified = number;
      this.#identity = identity;
    }
    return response;
  }

  #send(question: Question, own: Credentials, signal: AbortSignal, gateway = this.current): Promise<Response> {
    const { path, body, headers: more, omitsCookies } = question;
    const { credentials: usual = 'same-origin' } = this.options;
    const credentials = omitsCookies ? 'omit' : usual;
    const url = `${this.urls[gateway] ?? ''}/${path}`;
    const headers = { ...own, ...more };
    if (body === undefined) return fetch(url, { headers, credentials, signal });
    headers['content-type'] = 'application/json';
    return fetch(url, { method: 'POST', body, headers, credentials, signal });
  }

  /** The user of these headers alone. Undefined if they are refused, or the gateway gives no tags. */
  async #identify(old: Credentials, signal: AbortSignal): Promise<Identity | undefined> {
    const response = await this.#send({ ...whoIsIt, omitsCookies: true }, old, signal);
    const problem = await problemIn(response);
    if (isPassing(problem)) throw new GatewayError(problem);
    return identityIn(response, old);
  }

  /** Asks the other gateways who is signed in. A browser also asks the present URL, behind which there may be several. */
  #inquire(own: Credentials): Promise<string | undefined> {
    if (this.#inquiry && areSame(own, this.#inquiry.own)) return this.#inquiry.tag;
    const asked = [...this.urls.keys()].filter((gateway) => gateway !== this.current || isBrowser());
    const tag = Promise.any(asked.map((gateway) => this.#tagAt(gateway, own)))
      .catch(() => undefined)
      .finally(() => (this.#inquiry = undefined));
    this.#inquiry = { own, tag };
    return tag;
  }

  /** Rejects unless that gateway names a user. */
  async #tagAt(gateway: number, own: Credentials): Promise<string> {
    const attempt = new Attempt([]);
    attempt.endIn(patienceMillis);
    this.#inquiries.add(attempt);
    try {
      const response = await this.#send(whoIsIt, own, attempt.signal, gateway);
      const seen = identityIn(response, own);
      if (!seen) throw new GatewayError(await problemIn(response));
      return seen.tag;
    } finally {
      attempt.release();
      this.#inquiries.delete(attempt);
    }
  }

  /** Takes another gateway, unless an earlier failure of this one has done so. */
  avoid(failed: number): void {
    const { length } = this.urls;
    if (this.current === failed) this.current = (failed + 1 + Math.floor(Math.random() * (length - 1))) % length;
  }

  /** Makes a call, or without arguments a read. */
  async ask(path: string, args: unknown[] | undefined, { signal, idempotencyKey }: CallOptions): Promise<unknown> {
    if (!args) return this.#repeat({ path, headers: {} }, signal);
    const body = bodyOf(args);
    const chosen = idempotencyKey ?? undefined;
    const serial = this.#serials.open();
    try {
      const headers = { 'idempotency-key': chosen === undefined ? serial.text : encodeURIComponent(chosen) };
      // if a cookie changes unseen, only the serial tells the servers that two users' requests are one call
      const query = chosen === undefined || this.#identity?.hasHiddenCookie === false ? '' : `&serial=${serial.text}`;
      return await this.#repeat({ path: path + query, headers, body, author: new Author(this.#identity) }, signal);
    } finally {
      this.#serials.close(serial.number);
    }
  }

  async #try(question: Question, own: Credentials, isFirst: boolean, signal: AbortSignal): Promise<Response> {
    const { path, author } = question;
    if (!author) return this.fetch(question, own, signal);
    if (isFirst) {
      const answer = this.fetch(question, own, signal);
      author.begin(own, () => this.#inquire(own));
      author.learn(identityIn(await answer, own));
      return answer;
    }
    const name = await Promise.race([author.nameFor(own, (old) => this.#identify(old, signal)), untilAbort(signal)]);
    signal.throwIfAborted();
    return this.fetch({ ...question, path: `${path}&call-by=${name as string}` }, own, signal);
  }

  async #repeat(question: Question, signal: AbortSignal | undefined): Promise<unknown> {
    const { timeout = 60_000 } = this.options;
    const { path, headers, body } = question;
    // the wall clock also counts a sleep of the device, after which the gateways may have forgotten the key
    const until = Date.now() + timeout;
    const closing = new AbortController();
    let mayHaveTakenEffect = false;
    let cause: unknown;
    this.#open.add(closing);
    try {
      for (let failures = 0; ; failures++) {
        signal?.throwIfAborted();
        if (this.isClosed)
          throw new GatewayError({ code: 'closed', detail: 'the client is closed', mayHaveTakenEffect });
        const detail = `no gateway has served ${path} within ${timeout} ms`;
        if (Date.now() >= until) throw new GatewayError({ code: 'timeout', detail, mayHaveTakenEffect }, { cause });
        const attempt = new Attempt([signal, closing.signal]);
        const used = this.current;
        attempt.endIn(Math.min(patienceMillis * (1 + failures), until - Date.now()));
        let problem: Problem | undefined;
        let own: Credentials | undefined;
        try {
          own = await this.credentials(attempt.signal);
          const response = await this.#try(question, own, failures === 0, attempt.signal);
          if (this.#identity) this.onUser(this.#identity.tag);
          if (response.status === 204) return undefined;
          if (response.ok && response.headers.get('content-type')?.startsWith('application/json'))
            return await response.json();
          problem = await problemIn(response);
        } catch (error) {
          cause = error;
        } finally {
          attempt.release();
        }
        mayHaveTakenEffect ||= body !== undefined && own !== undefined && (problem?.mayHaveTakenEffect ?? true);
        if (problem) cause = new GatewayError({ ...problem, mayHaveTakenEffect });
        if (problem && !isPassing(problem)) throw cause;
        if (mayHaveTakenEffect) headers['idempotency-repeated'] = 'true';
        this.avoid(used);
        await pause(failures, [signal, closing.signal], until - Date.now());
      }
    } finally {
      this.#forget(closing);
    }
  }

  #forget(call: AbortController): void {
    this.#open.delete(call);
    if (this.#open.size > 0) return;
    this.#inquiry = undefined;
    for (const each of this.#inquiries) each.end();
  }

  /** Ends the open calls. */
  close(): void {
    this.isClosed = true;
    for (const each of this.#open) each.abort();
  }
}

/** Throws `TypeError` if an argument would arrive as another. */
function bodyOf(all: readonly unknown[]): string {
  const args = all.slice(0, all.findLastIndex((each) => each !== undefined) + 1);
  if (!args.includes(undefined)) return JSON.stringify(args, plain);
  throw new TypeError(`argument ${args.indexOf(undefined)} is undefined, which JSON lacks: put it last, or pass null`);
}

/** Writes in the gateway's way what JSON would lose. */
function plain(this: Record<string, unknown>, name: string, part: unknown): unknown {
  let original = this[name];
  if (original instanceof ArrayBuffer) original = new Uint8Array(original);
  if (original instanceof DataView)
    original = new Uint8Array(original.buffer, original.byteOffset, original.byteLength);
  if (original instanceof Uint8Array) return btoa(Array.from(original, (byte) => String.fromCharCode(byte)).join(''));
  if (part instanceof Map || part instanceof Set || ArrayBuffer.isView(part)) return [...(part as Iterable<unknown>)];
  return typeof part === 'bigint' ? String(part) : part;
}
