/**
 * Keeps one stream open for all subscriptions of a client. A gateway remembers nothing, so each request names them all.
 *
 * Invariant: a stream is requested only after the one before has ended. So no value is older than the last.
 */
import { GatewayError, isPassing, type Problem, problemIn } from './errors.js';
import { eventReader, type ServerEvent } from './events.js';
import { areSame, type Identity, identityIn, surelyHolds, tokenIn } from './identity.js';
import { Attempt, type Gateways, patienceMillis, pause } from './requests.js';
import { Store } from './store.js';
import type { ClientStatus } from './types.js';

/** So many ids fit into the headers that proxies take. */
const idsMax = 200;

/** How many subscriptions outlast a refused stream. A server's own failure may pass, so all outlast that. */
function keptAfter(problem: Problem): number {
  const { status = 0, subscriptionsMax = Infinity } = problem;
  return status >= 400 && status < 500 && !isPassing(problem) ? 0 : subscriptionsMax;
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

  constructor(private readonly gateways: Gateways) {
    this.status.set({ state: 'idle' });
    gateways.onUser = (tag) => this.#noteUser(tag);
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
    for (const store of [...this.#used.values()]) store.finish();
    if (this.status.end) return;
    this.#tell({ state: 'closed' });
    this.status.finish();
  }

  /** Ends the stream of an earlier user, and drops its values. */
  #noteUser(tag: string): void {
    if (!this.#identity || this.#identity.tag === tag) return;
    this.#identity = undefined;
    this.#running?.abort();
    this.#isBroken = true;
    this.#followSoon();
    for (const store of this.#streamed.values()) store.set(undefined);
  }

  /** Another user may have signed in since the present stream began. Then a new listener needs a new stream. */
  #firstStreamFor(path: string, store: Store<unknown>, isConfirmed: boolean): number {
    if (this.#streamed.get(path) !== store) return this.#number + 1;
    if (isConfirmed && !this.#hasNewToken()) return store.stream;
    if (this.#identity && surelyHolds(this.#identity, this.gateways.credentialsNow())) {
      if (store.id === undefined || store.stream >= this.#userSince) return this.#userSince;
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
    if (isSame && !this.#isBroken) return;
    this.#isBroken = false;
    this.#running?.abort();
    for (const [path, store] of streamed) if (used.get(path) !== store) store.set(undefined);
    this.#streamed = new Map(used);
    this.#keptUntil = performance.now() + used.size + this.#graceMillis;
    this.#graceMillis = Math.min(1000, 2 * this.#graceMillis + 25);
    if (used.size === 0) return this.#tell({ state: 'idle' });
    if (this.status.value?.state === 'idle') this.#tell({ state: 'connecting' });
    void this.#run((this.#running = new AbortController()).signal);
  }

  async #run(signal: AbortSignal): Promise<void> {
    for (let failures = 0; !signal.aborted;) {
      const attempt = new Attempt([signal]);
      const used = this.gateways.current;
      const since = Date.now();
      const end = await this.#read(attempt).catch(() => undefined);
      attempt.end();
      if (signal.aborted) return;
      const refused = typeof end === 'object' ? [...this.#streamed.values()].slice(keptAfter(end)) : [];
      for (const store of refused) store.finish(new GatewayError(end as Problem));
      if (refused.length > 0) return;
      if (end === 'renew' || (this.status.value?.state === 'live' && Date.now() > since + 1000)) failures = 0;
      if (end === 'renew') continue;
      if (this.status.value?.state === 'live') this.#tell({ state: 'reconnecting' });
      this.gateways.avoid(used);
      await pause(failures++, [signal]);
    }
  }

  /** Asks for the next stream, and notes its user. */
  async #request(signal: AbortSignal): Promise<Response> {
    const ids = [...this.#streamed.values()].flatMap(({ id, isAwaited }) => (isAwaited ? [] : (id ?? [])));
    const body = JSON.stringify([...this.#streamed.keys()]);
    const headers = {
      accept: 'text/event-stream',
      ...(ids.length > 0 && { 'last-event-id': ids.slice(0, idsMax).join() }),
    };
    this.#number += 1;
    const last = this.#identity;
    const own = await this.gateways.credentials(signal);
    if (!areSame(own, last?.credentials)) this.#identity = undefined;
    const response = await this.gateways.fetch({ path: 'watch', body, headers }, own, signal);
    signal.throwIfAborted();
    if (!response.ok) return response;
    this.#identity = identityIn(response, own);
    if (this.#identity?.tag !== last?.tag) this.#userSince = this.#number;
    return response;
  }

  /** Reads one stream to its end. */
  async #read(attempt: Attempt): Promise<Problem | 'renew' | undefined> {
    attempt.endIn(patienceMillis);
    const response = await this.#request(attempt.signal);
    if (!response.headers.get('content-type')?.startsWith('text/event-stream')) return problemIn(response);
    const reader = (response.body as ReadableStream<Uint8Array>).getReader();
    const eventsIn = eventReader();
    let end: 'renew' | undefined;
    for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
      attempt.endIn(patienceMillis);
      for (const event of eventsIn(chunk.value)) {
        if (attempt.signal.aborted) return undefined;
        // it reads on to the end, since an abort makes Node.js open a connection that it may never use
        if (event.event === 'renew') end = 'renew';
        else this.#take(event);
      }
    }
    return end;
  }

  #take({ event, id, data = '' }: ServerEvent): void {
    const said = JSON.parse(data) as Problem & { watch?: string; value?: unknown; server?: string };
    const store = this.#streamed.get(said.watch ?? '');
    if (event !== 'hello') this.#graceMillis = 0;
    if (event === 'hello') this.#tell({ state: 'live', server: said.server });
    else if (event === 'problem') store?.finish(new GatewayError(said));
    else if (event === undefined && store && !store.end) store.receive(said.value, id, this.#number);
  }

  #tell(status: ClientStatus): void {
    const last = this.status.value;
    if (last?.state !== status.state || last.server !== status.server) this.status.set(status);
  }
}
