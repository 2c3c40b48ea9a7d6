/** Sends requests to some gateway, and repeats a call with its idempotency key until one answers. */
import { GatewayError, isPassing, type Problem, problemIn } from './errors.js';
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

  readonly end = (): void => {
    clearTimeout(this.#timer);
    for (const each of this.others) each?.removeEventListener('abort', this.end);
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

/** The gateways of one client. It keeps to one until that fails. */
export class Gateways {
  /** One for each open call. */
  readonly #open = new Set<AbortController>();
  isClosed = false;
  current: number;

  constructor(
    private readonly urls: readonly string[],
    private readonly options: ClientOptions,
  ) {
    this.current = Math.floor(Math.random() * urls.length);
  }

  /** Sends one request. With a body it is a POST. */
  async fetch(
    path: string,
    body: string | undefined,
    more: Record<string, string>,
    signal: AbortSignal,
  ): Promise<Response> {
    const { headers: given, credentials = 'same-origin' } = this.options;
    const url = `${this.urls[this.current] ?? ''}/${path}`;
    const own = typeof given === 'function' ? await Promise.race([given(), untilAbort(signal)]) : given;
    const headers = { ...own, ...more };
    if (body === undefined) return fetch(url, { headers, credentials, signal });
    return fetch(url, {
      method: 'POST',
      body,
      headers: { ...headers, 'content-type': 'application/json' },
      credentials,
      signal,
    });
  }

  /** Takes another gateway, unless an earlier failure of this one has done so. */
  avoid(failed: number): void {
    const { length } = this.urls;
    if (this.current === failed) this.current = (failed + 1 + Math.floor(Math.random() * (length - 1))) % length;
  }

  /** Makes a call, or without arguments a read. */
  async ask(path: string, args: unknown[] | undefined, { signal, idempotencyKey }: CallOptions): Promise<unknown> {
    const { timeout = 60_000 } = this.options;
    const body = args && bodyOf(args);
    const headers: Record<string, string> = args
      ? { 'idempotency-key': encodeURIComponent(idempotencyKey ?? randomKey()) }
      : {};
    // the wall clock also counts a sleep of the device, after which the gateways may have forgotten the key
    const [until, closing] = [Date.now() + timeout, new AbortController()];
    let [mayHaveTakenEffect, cause] = [false, undefined as unknown];
    this.#open.add(closing);
    try {
      for (let failures = 0; ; failures++) {
        signal?.throwIfAborted();
        if (this.isClosed)
          throw new GatewayError({ code: 'closed', detail: 'the client is closed', mayHaveTakenEffect });
        const detail = `no gateway has served ${path} within ${timeout} ms`;
        if (Date.now() >= until) throw new GatewayError({ code: 'timeout', detail, mayHaveTakenEffect }, { cause });
        const [attempt, used] = [new Attempt([signal, closing.signal]), this.current];
        attempt.endIn(Math.min(patienceMillis * (1 + failures), until - Date.now()));
        let problem: Problem | undefined;
        try {
          const response = await this.fetch(path, body, headers, attempt.signal);
          if (response.status === 204) return undefined;
          if (response.ok && response.headers.get('content-type')?.startsWith('application/json'))
            return await response.json();
          problem = await problemIn(response);
        } catch (error) {
          cause = error;
        } finally {
          attempt.end();
        }
        mayHaveTakenEffect ||= args !== undefined && (problem?.mayHaveTakenEffect ?? true);
        if (problem) cause = new GatewayError({ ...problem, mayHaveTakenEffect });
        if (problem && !isPassing(problem)) throw cause;
        if (mayHaveTakenEffect) headers['idempotency-repeated'] = 'true';
        this.avoid(used);
        await pause(failures, [signal, closing.signal], until - Date.now());
      }
    } finally {
      this.#open.delete(closing);
    }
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

/** `randomUUID` would need HTTPS. */
function randomKey(): string {
  return Array.from(crypto.getRandomValues(new Uint32Array(4)), (part) => part.toString(36)).join('-');
}
