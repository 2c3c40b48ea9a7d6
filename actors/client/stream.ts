/**
 * Keeps one stream open for all subscriptions of a client. A gateway remembers nothing, so each request names them all.
 *
 * Invariant: a stream is requested only after the one before has ended. So no value is older than the last.
 */
import { GatewayError, isPassing, type Problem, problemIn } from './errors.js';
import { eventReader, type ServerEvent } from './events.js';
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
  /** True once a subscription of the present stream was refused. */
  #isBroken = false;

  constructor(private readonly gateways: Gateways) {
    this.status.set({ state: 'idle' });
  }

  /** The store of a path. */
  storeOf(path: string): Store<unknown> {
    const known = this.#known.get(path)?.deref();
    if (known) return known.revived();
    const store: Store<unknown> = new Store((isUsed) => {
      if (isUsed) this.#used.set(path, store);
      else if (this.#used.get(path) === store) this.#used.delete(path);
      this.#isBroken ||= store.end !== undefined;
      if (!this.#isDue) setTimeout(() => this.#follow(), Math.max(0, this.#keptUntil - performance.now()));
      this.#isDue = true;
    });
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

  /** Begins a new stream if the subscriptions have changed. */
  #follow(): void {
    const [used, streamed] = [this.#used, this.#streamed];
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
      const [attempt, used, since] = [new Attempt([signal]), this.gateways.current, Date.now()];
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

  /** Reads one stream to its end. */
  async #read(attempt: Attempt): Promise<Problem | 'renew' | undefined> {
    const ids = [...this.#streamed.values()].flatMap(({ id }) => id ?? []).slice(0, idsMax);
    const [body, headers] = [
      JSON.stringify([...this.#streamed.keys()]),
      ids.length > 0 && { 'last-event-id': ids.join() },
    ];
    attempt.endIn(patienceMillis);
    const response = await this.gateways.fetch(
      'watch',
      body,
      { accept: 'text/event-stream', ...headers },
      attempt.signal,
    );
    if (!response.headers.get('content-type')?.startsWith('text/event-stream')) return problemIn(response);
    const [reader, eventsIn] = [(response.body as ReadableStream<Uint8Array>).getReader(), eventReader()];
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
    else if (event === undefined && store && !store.end && store.id !== id) store.set(said.value, id);
  }

  #tell(status: ClientStatus): void {
    const last = this.status.value;
    if (last?.state !== status.state || last.server !== status.server) this.status.set(status);
  }
}
