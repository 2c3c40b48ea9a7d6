/**
 * Keeps one stream open for all subscriptions of a client. A gateway remembers nothing, so each request names them all.
 *
 * Invariant: a stream is requested only after the one before has ended. So no value is older than the last.
 */
import { Attempt, backoff, pause } from './attempt.js';
import type { Calls } from './calls.js';
import { GatewayError, isOfHeaders, isPassing, type Problem } from './errors.js';
import type { ServerEvent } from './events.js';
import type { Gateways, Question } from './gateways.js';
import { areSame, type Identity, identityIn, surelyHolds, tokenIn } from './identity.js';
import { type End, type Hello, Line } from './line.js';
import { Store } from './store.js';
import type { ClientStatus } from './types.js';
import { userChannel } from './user-changed.js';

/** So many ids fit into the headers that proxies take. */
const idsMax = 200;
/** The program has so many milliseconds to renew a token that has expired under its subscriptions. */
const signInMillis = 10_000;
/** A subscription without a value ends when a gateway has tried so often to begin it. */
const triesMax = 5;

/** The data of any event about a subscription. */
interface Said extends Problem {
  readonly watch: string;
  readonly value?: unknown;
  readonly pieces: (string | [from: number, to: number])[];
  readonly tries: number;
}

function isOfEvents(path: string): boolean {
  return /^[^/]*:events/.test(path);
}

/** The subscriptions of a client. */
export class Stream {
  readonly status = new Store<ClientStatus>();
  /** The stores with listeners, and all that anybody still has. */
  readonly #used = new Map<string, Store<unknown>>();
  readonly #known = new Map<string, WeakRef<Store<unknown>>>();
  readonly #forgetting = new FinalizationRegistry(
    (path: string) => this.#known.get(path)?.deref() ?? this.#known.delete(path),
  );
  /** The stores of the present stream. */
  #streamed = new Map<string, Store<unknown>>();
  #running: AbortController | undefined;
  #isDue = false;
  /**
   * Quick changes must not end each stream before it has brought anything. So a stream lasts a millisecond for each
   * subscription, and a grace that grows while streams bring no value.
   */
  #keptUntil = 0;
  #graceMillis = 0;
  /** True once a subscription of the present stream was refused, or cannot trust it. */
  #isBroken = false;
  /** The number of the last stream that was requested. */
  #number = 0;
  /** The user of the present stream, if a gateway has named one. */
  #identity: Identity | undefined;
  /** The first stream of that user. */
  #userSince = 0;
  /** The id of this page in a presence. */
  #self: string | undefined;
  /** The store whose delay the status reports. */
  #delayed: Store<unknown> | undefined;
  /** By `performance.now`: when the next request may leave, and until when the user may sign in again. */
  #retryAt = 0;
  #signInBy = 0;
  /** The tries since the last stream that have ended in silence. */
  #silences = 0;
  /** The user of the last stream that had one. Empty after `userChanged`. */
  #lastTag: string | undefined;
  /** It stays open in the back/forward cache, so that a change of the user drives the page out. */
  #userChannel: ReturnType<typeof userChannel>;
  readonly #line: Line;

  constructor(
    private readonly gateways: Gateways,
    calls: Calls,
  ) {
    this.status.put({ state: 'idle' });
    this.#line = new Line(
      gateways,
      (path, signal) => calls.ask(path, '[]', signal),
      () => this.#restart(),
    );
    calls.onUser = (tag) => this.#noteUser(tag);
  }

  /** The store of a path. */
  storeOf(path: string): Store<unknown> {
    const known = this.#known.get(path)?.deref();
    if (known) return known.revived();
    const onUse = (isUsed: boolean): void => {
      if (isUsed) this.#used.set(path, store);
      else if (this.#used.get(path) === store) this.#used.delete(path);
      this.#isBroken ||= store.end !== undefined;
      this.#followSoon();
    };
    const store: Store<unknown> = new Store(onUse, (isConfirmed) => this.#firstStreamFor(path, store, isConfirmed));
    this.#known.set(path, new WeakRef(store));
    this.#forgetting.register(store, path);
    return store;
  }

  close(): void {
    this.#running?.abort();
    this.#rest();
    for (const store of [...this.#used.values()]) store.finish();
    if (this.status.end) return;
    this.#tell({ state: 'closed' });
    this.status.finish();
  }

  #rest(): void {
    this.#line.close();
    this.#userChannel?.close();
    this.#userChannel = undefined;
  }

  /** See `userChanged`. */
  readonly forgetUser = (): void => {
    this.gateways.identity = undefined;
    this.#lastTag = '';
    this.#dropViews();
  };

  #noteUser(tag: string): void {
    if (this.#identity && this.#identity.tag !== tag) this.#dropViews();
  }

  /** Ends the stream of an earlier user, and drops its values. */
  #dropViews(): void {
    this.#identity = undefined;
    this.#restart();
    for (const store of this.#streamed.values()) store.put(undefined);
  }

  #restart(): void {
    this.#running?.abort();
    this.#isBroken = true;
    this.#followSoon();
  }

  /** Another user may have signed in since the present stream began. Then a new listener needs a new stream. */
  #firstStreamFor(path: string, store: Store<unknown>, isConfirmed: boolean): number {
    if (this.#streamed.get(path) !== store) return this.#number + 1;
    if (isConfirmed && !this.#hasNewToken()) return store.broughtBy;
    if (this.#identity && surelyHolds(this.#identity, this.gateways.credentialsNow())) {
      if (store.id === undefined || store.broughtBy >= this.#userSince) return this.#userSince;
    }
    this.#isBroken = true;
    this.#followSoon();
    return this.#number + 1;
  }

  /** A token that differs for each request says nothing. */
  #hasNewToken(): boolean {
    const now = this.gateways.credentialsNow();
    if (!now || !this.#identity) return false;
    return tokenIn(now) !== tokenIn(this.#identity.credentials) && areSame(now, this.gateways.credentialsNow());
  }

  #followSoon(): void {
    if (!this.#isDue) setTimeout(() => this.#follow(), Math.max(0, this.#keptUntil - performance.now()));
    this.#isDue = true;
  }

  /** Begins a new stream if the subscriptions have changed. */
  #follow(): void {
    const used = this.#used;
    const streamed = this.#streamed;
    this.#isDue = false;
    if (this.gateways.isClosed) return this.close();
    const isSame = used.size === streamed.size && [...used].every(([path, store]) => streamed.get(path) === store);
    if ((isSame && !this.#isBroken) || this.#line.isAsleep) return;
    this.#isBroken = false;
    this.#running?.abort();
    for (const [path, store] of streamed) {
      if (used.get(path) === store) continue;
      store.put(undefined);
      if (isOfEvents(path)) store.argument = '';
    }
    this.#streamed = new Map(used);
    this.#keptUntil = performance.now() + used.size + this.#graceMillis;
    this.#graceMillis = Math.min(1000, 2 * this.#graceMillis + 25);
    if (used.size === 0) {
      this.#rest();
      return this.#tell({ state: 'idle' });
    }
    this.#running = new AbortController();
    void this.#run(this.#running.signal);
    if (this.status.value?.state === 'idle') this.#tell({ state: 'connecting' });
  }

  async #run(signal: AbortSignal): Promise<void> {
    this.#userChannel ??= userChannel();
    this.#userChannel?.addEventListener('message', this.forgetUser);
    let failures = 0;
    while (!signal.aborted) {
      if (performance.now() < this.#retryAt) await pause(this.#retryAt - performance.now(), [signal]);
      if (signal.aborted) return;
      const attempt = new Attempt([signal]);
      const used = this.gateways.current;
      const since = Date.now();
      let end: End;
      let error: GatewayError | undefined;
      try {
        end = await this.#line.read(attempt, {
          request: (question) => this.#request(question, attempt),
          greet: (hello) => this.#greet(hello),
          take: (event) => this.#take(event),
        });
      } catch (thrown) {
        if (isOfHeaders(thrown)) error = thrown;
      }
      const wasSilent = attempt.isOver && Date.now() > since + 1000;
      attempt.end();
      if (signal.aborted) return;
      const { state } = this.status.value as ClientStatus;
      if (end === 'renew' || (state === 'live' && Date.now() > since + 1000)) failures = 0;
      if (end === 'renew') continue;
      if (end) error = new GatewayError(end);
      this.#line.yield(state === 'live' && !error);
      const refused = end ? this.#refusedBy(end) : [];
      for (const store of refused) store.finish(error);
      if (refused.length > 0) return;
      this.#tell({ state: state === 'live' ? 'reconnecting' : state, ...(error && { error }) });
      this.#retryAt = performance.now() + this.gateways.avoid(used, end);
      // a silence has been a pause already
      if (wasSilent) this.#silences += 1;
      else await pause(this.#retryAt - performance.now() + backoff(failures++), [signal]);
    }
  }

  /** The subscriptions that end with a refused stream. A server's own failure may pass, so all outlast that. */
  #refusedBy(problem: Problem): Store<unknown>[] {
    const { status = 0, subscriptionsMax = Infinity } = problem;
    const all = [...this.#streamed.values()];
    const fresh = all.filter(({ value }) => value === undefined);
    if (status < 400 || status >= 500 || isPassing(problem)) return all.slice(subscriptionsMax);
    // a proxy or a body parser does not say how many fit
    if (status === 413) return all.slice(-Math.ceil(fresh.length / 4) || -1);
    if (status !== 401 || fresh.length === all.length) return all;
    this.#signInBy ||= performance.now() + signInMillis;
    return performance.now() < this.#signInBy ? [] : all;
  }

  /** Asks for the next stream, and notes its user. */
  async #request(question: Pick<Question, 'path'>, attempt: Attempt): Promise<Response> {
    const { signal } = attempt;
    const ids = [...this.#streamed.values()].flatMap(({ id, isAwaited }) => (isAwaited ? [] : (id ?? [])));
    const body = JSON.stringify(
      [...this.#streamed].map(([path, { argument }]) => (argument ? path.replace(/\/|$/, `:${argument}$&`) : path)),
    );
    const headers = {
      accept: 'text/event-stream',
      ...(ids.length > 0 && { 'last-event-id': ids.slice(0, idsMax).join() }),
    };
    this.#number += 1;
    const last = this.#identity;
    attempt.allow();
    const own = await this.gateways.credentials(signal);
    if (!areSame(own, last?.credentials)) this.#identity = undefined;
    this.gateways.expect(attempt, this.#silences, body);
    const response = await this.gateways.fetch({ ...question, body, headers }, own, signal);
    signal.throwIfAborted();
    attempt.hear();
    if (!response.ok) return response;
    this.#identity = identityIn(response, own);
    const tag = this.#identity?.tag;
    if (tag && tag === this.#lastTag) return response;
    this.#lastTag = tag;
    this.#userSince = this.#number;
    // the next user has another history
    for (const [path, store] of this.#streamed)
      if (tag && isOfEvents(path) && store.argument) store.receive({ kind: 'gap' }, undefined, this.#number);
    return response;
  }

  #greet({ server, self }: Hello): void {
    this.#self = self;
    this.#signInBy = 0;
    this.#silences = 0;
    this.#tell({ state: 'live', server });
  }

  #take({ event, id, data = '' }: ServerEvent): void {
    const said = JSON.parse(data) as Said;
    const store = this.#streamed.get(said.watch);
    this.#graceMillis = 0;
    if (!store) return;
    if (event === 'delta') {
      const pieces = said.pieces.map((piece) => (typeof piece === 'string' ? piece : store.deltaBase.slice(...piece)));
      return this.#take({ id: id as string, data: pieces.join('') });
    }
    if (event === undefined) store.deltaBase = data;
    if (store.end) return;
    if (event === 'delayed') return this.#noteDelay(store, said);
    if (store === this.#delayed) this.#noteDelay();
    if (event === 'problem') return store.finish(new GatewayError(said));
    if (event === 'emitted' || event === 'cursor') store.argument = id as string;
    if (event === 'emitted') store.receive(said.value, undefined, this.#number);
    if (event !== undefined) return;
    // of the values, only a presence has an argument
    const others = store.argument && (said.value as { id: string }[]).filter((entry) => entry.id !== this.#self);
    store.receive(others || said.value, id, this.#number);
  }

  /** The gateway cannot begin a subscription yet, and tries again. Without arguments, that is over. */
  #noteDelay(store?: Store<unknown>, said?: Said): void {
    const error = said && new GatewayError(said);
    this.#delayed = store;
    this.#tell({ state: 'live', server: this.status.value?.server, ...(error && { error }) });
    if (!store || !said) return;
    if (store.broughtBy < this.#userSince && store.value !== undefined) store.put(undefined);
    if (store.value === undefined && said.tries >= triesMax) store.finish(error);
  }

  #tell(status: ClientStatus): void {
    if (!this.status.end && JSON.stringify(status) !== JSON.stringify(this.status.value)) this.status.put(status);
  }
}
