/** The objects of one name in one process: its clients, its replicas and its coordinators, as a layer over keyed actors. */
import { firstValueFrom, map, Observable, shareReplay } from 'rxjs';
import { domain, type FullEnvironment } from '../groups/api/index.js';
import { checkpointPausesOf } from '../groups/api/tablets.js';
import { invalid } from '../groups/errors/checks.js';
import { errorClassesOf, listedErrorsOf } from './model/errors.js';
import { namesOf } from './model/method-names.js';
import type { Packed } from '../storage/codec/packed.js';
import { Semaphore } from '../storage/semaphore.js';
import { type WatchRows, watchRows } from './model/watched-rows.js';
import type { KeyedContext, Sharded } from '../sharding/index.js';
import type { Cells, Connection, LayerPort, LayerStore, ShardLayer } from '../sharding/layer.js';
import { ObjectBrowser } from './browser.js';
import type { QueryClient } from './client/query-client.js';
import type { Found, IndexQuery } from './client/query-wire.js';
import { watchRowsAt } from './client/ranges.js';
import { type CallCounter, ShardClient } from './client/shard-client.js';
import { UpgradeCheck } from './client/upgrade-check.js';
import { decodeToCoordinator } from './client/wire.js';
import { Backpressure, inboxReserve, isFull } from './coordinator/backpressure.js';
import { Coordinator } from './coordinator/coordinator.js';
import { Quota } from './coordinator/quota.js';
import type { TypeRuntime } from './coordinator/runtime.js';
import { Turns } from './coordinator/turns.js';
import { Executor } from './executor/executor.js';
import { decodeForwarded } from './indexes/forwarded-request.js';
import { evaluate } from './indexes/index-set.js';
import { IndexMetrics } from './indexes/metrics.js';
import { QueryServer } from './indexes/query-server.js';
import type { IndexRuntime } from './indexes/runtime.js';
import { type Groups, ScatterGather } from './indexes/scatter-gather.js';
import { callFor } from './model/call-as.js';
import type { ObjectType } from './model/definition.js';
import { type Directory, directoryOf } from './model/directory.js';
import { existence } from './model/exists.js';
import { Notices } from './model/notices.js';
import { mayFailToRead } from './model/readability.js';
import type { Caller } from './model/types.js';
import { asThrown } from './model/upgrading.js';
import { Monitor } from './monitor.js';
import { commit, receive } from './replica/apply.js';
import { type Commit, decodeEffect, type ObjectTerm } from './replica/codec.js';
import { dryRunOfEvents } from './replica/events.js';
import { catalogIn } from './replica/index-entries.js';
import type { CallTarget } from './replica/records/journals.js';
import type { Control } from './replica/records/shard.js';
import { isBlank } from './replica/rows/blank.js';
import type { RowStore } from './replica/rows/rows.js';
import { layerStoreOf } from './replica/store.js';
import { pageIn, type View, viewsChangedBy } from './replica/views.js';
import { removeAt } from './run/removing.js';
import { callMethod, checkMessage, scopeOfCalls } from './run/stub.js';
import { RecentTranscripts } from './run/transcript.js';
import { whyFull } from './run/working-copy.js';
import { CensusTaker } from './serving/census.js';
import { Delivery } from './serving/delivery.js';
import { EarlyConnections } from './serving/early-connections.js';
import { Eraser } from './serving/eraser.js';
import { Feed } from './serving/feed.js';
import { KeyedCalls } from './serving/keyed-calls.js';
import { Memos } from './serving/memos.js';
import { LastingBudget } from './serving/lasting-budget.js';
import { ReceiptBudget } from './serving/receipt-budget.js';
import { Receipts } from './serving/receipts.js';
import { Scheduler } from './serving/scheduler.js';
import { type Services, Session } from './serving/session.js';
import { Slots } from './serving/slots.js';
import { sampleCollections } from './serving/stranded.js';
import { Sweeper } from './serving/sweeper.js';
import { readForTakeover, takeOver } from './serving/takeover.js';
import { catchUp, mayLag } from './transactions/catching-up.js';
import { forward, Messenger } from './transactions/messenger.js';
import { TransactionReport } from './transactions/report.js';
import { TransactionServer } from './transactions/server.js';

/** An object's state as its keyed actor has it. */
export type Stored = Packed | undefined;

/** What the objects of all types share in one system. */
export class Registry {
  /** The running layers, by name. The option `reload` gives them new code. */
  readonly layers = new Map<string, ObjectLayer>();
  readonly calls: CallCounter = { last: 0 };
}

/** So many steps of one type's census are under way in a process. */
const censusStepsMax = 2;

/** The method by which a ref gives the client of its shard. */
export const clientOf = Symbol('clientOf');

/** One layer. */
export class ObjectLayer implements ShardLayer<Stored, object, Commit>, IndexRuntime, Groups {
  readonly monitor: Monitor;
  readonly slots: Slots;
  /** By method: the keys that are in memory for their due letters. */
  readonly admitted = new Map<string, number>();
  readonly quota: Quota;
  readonly receiptBudget: ReceiptBudget;
  readonly lastingBudget: LastingBudget;
  readonly notices: Notices;
  readonly pauses: TypeRuntime['pauses'];
  readonly report: TransactionReport;
  readonly turns: Turns;
  readonly directory: Directory;
  readonly nodes: TypeRuntime['nodes'];
  readonly queryServer: QueryServer = new QueryServer(this);
  readonly metrics: IndexMetrics = new IndexMetrics(this);
  readonly firsts = new Set([0]);
  readonly isBlank = isBlank;
  readonly mayLag = mayLag;
  readonly browser: ObjectBrowser = new ObjectBrowser(this);
  readonly upgradeCheck: UpgradeCheck = new UpgradeCheck(this);
  /** The size of the transcripts that are kept after their runs. */
  transcriptBytes = 0;
  actors!: Sharded<unknown, Stored>;
  port!: LayerPort;
  readonly #clients: ShardClient[] = [];
  readonly #censusSteps = new Semaphore(censusStepsMax);

  constructor(
    readonly env: FullEnvironment,
    readonly type: ObjectType,
    private readonly registry: Registry,
    readonly store: RowStore,
  ) {
    this.directory = directoryOf(env);
    this.turns = new Turns(env);
    this.nodes = domain(env.system).views.pipe(
      map(({ nodes }) => nodes.map(({ id }) => id)),
      shareReplay({ bufferSize: 1, refCount: true }),
    );
    this.slots = new Slots(type);
    this.quota = new Quota(type);
    this.receiptBudget = new ReceiptBudget(this, registry.layers);
    this.lastingBudget = new LastingBudget(this, registry.layers);
    this.notices = new Notices(type);
    this.pauses = checkpointPausesOf(env.system);
    type.onUnreadable = (key, why) => this.notices.warnOfObject('upgrade', key, why);
    type.onUnindexed = (key, why) => this.notices.warnOfObject('index function', key, why);
    type.onMisfit = (topic, why) => this.notices.warn(topic, why);
    this.report = new TransactionReport(type, this.notices, (place) => this.clientAt(place));
    this.monitor = new Monitor(env.codec, this.#clients, this);
  }

  get methods(): NonNullable<ShardLayer<Stored>['methods']> {
    const clientFor = (key: string): ShardClient => this.clientFor(key);
    const { type } = this;
    const names = type.versions.flatMap(({ methods }) => Object.keys(methods));
    const stub = (name: string) =>
      function (this: { key: string } | undefined, ...args: unknown[]): Promise<unknown> {
        if (this?.key === undefined)
          return Promise.reject(invalid(`this of '${name}'`, `its ref, as in ref.${name}()`, this));
        return callMethod(clientFor(this.key), this.key, name, args);
      };
    return {
      ...Object.fromEntries(names.map((name) => [name, stub(name)])),
      [clientOf]: clientFor,
      [namesOf]: () => type.names,
      [callFor](this: { key: string }, method: string, args: unknown[], caller: Caller) {
        return callMethod(clientFor(this.key), this.key, method, args, caller);
      },
      [watchRows](this: { key: string }, ...asked: Parameters<WatchRows>) {
        return watchRowsAt(clientFor(this.key), this.key, ...asked);
      },
      [errorClassesOf]: () => type.errors.classes,
      [listedErrorsOf]: () => type.versions.flatMap(({ errors = {} }) => Object.values(errors)),
      [existence](this: { key: string }) {
        const client = clientFor(this.key);
        // a method may itself be what those calls wait for
        const earlier = scopeOfCalls() ? undefined : client.endOfCallsTo(this.key);
        return earlier?.then(() => client.port.has(this.key)) ?? client.port.has(this.key);
      },
      [whyFull](this: { key: string }) {
        return clientFor(this.key).isFull(this.key) ? `the inbox of ${type.title(this.key)} is full` : undefined;
      },
    };
  }

  /** Replicas run none of the user's code. Without `upgrade`, a switch of the version would only bar the way back. */
  get earlierVersions(): NonNullable<ShardLayer<Stored>['earlierVersions']> {
    const areHeld = this.type.versions[0]?.upgrade !== undefined;
    const rolling = 'give defineObject the definition of that version as previous, or stop all old processes first';
    return { areHeld, remedy: areHeld ? rolling : 'give defineObject an upgrade, and for a rolling deploy previous' };
  }

  knows(message: unknown): boolean {
    if (!Array.isArray(message)) return (message as Control | undefined)?.$object !== undefined;
    const { versions, names } = this.type;
    const [name] = message as unknown[];
    return typeof name === 'string' && versions.some((code) => Object.hasOwn(code.methods, names.present(name, code)));
  }

  callAs(key: string, method: string, args: unknown[], user: { readonly id: string }): Promise<unknown> {
    return callMethod(this.clientFor(key), key, method, args, { user });
  }

  readsIdleStates(): boolean {
    return this.type.hasIndexes || this.type.versions.some(mayFailToRead);
  }

  shortages(): ReturnType<UpgradeCheck['shortages']> {
    return this.upgradeCheck.shortages();
  }

  async remove(key: string): Promise<boolean> {
    return removeAt(this.clientFor(key), key);
  }

  attach(port: LayerPort): void {
    this.port = port;
    this.type.shardsAreDurable = () => port.isDurable();
  }

  refOf(key: string): unknown {
    return this.actors.of(key);
  }

  clientAt({ kind, key }: CallTarget): ShardClient | undefined {
    const layer = kind === undefined ? undefined : this.registry.layers.get(kind);
    return layer && layer.clientFor(key);
  }

  queryClientOf(shard: number): QueryClient {
    return this.#clientOf(shard).queries;
  }

  query(query: IndexQuery): Promise<Found> {
    return firstValueFrom(new Observable<Found>((each) => void new ScatterGather(this, query, each)));
  }

  shared(): object {
    return this.store.empty();
  }

  get snapshot(): RowStore['snapshot'] {
    return this.store.snapshot;
  }

  /** The function of the keyed actors. */
  receive(state: Stored, message: unknown, ctx: KeyedContext): void {
    receive(this.env.codec, state, message, ctx, this.store.rowsOf(ctx.shared as object));
  }

  commit(state: Stored, encoded: Commit, ctx: KeyedContext): Stored {
    const effects = encoded.map(decodeEffect);
    const next = commit(this.env.codec, state, effects, ctx, this.store.rowsOf(ctx.shared as object));
    for (const effect of effects)
      if (effect.kind === 'answer' && effect.client === ctx.me.id)
        this.#clients[this.actors.shardOf(ctx.key)]?.overhear(effect);
    return next;
  }

  isFull(shared: object, key: string, message: unknown): boolean {
    const control = (message as Control | undefined)?.$object;
    return (
      (control ?? 'send') === 'send' && isFull(this.type, this.store.rowsOf(shared), key, control ? inboxReserve : 0)
    );
  }

  storeOf(shared: object): LayerStore<Stored> | undefined {
    return layerStoreOf(this.env.codec, this.store, shared);
  }

  convert(shared: object, states: ReadonlyMap<string, Stored>): Iterator<void, object> | undefined {
    return this.store.convert?.(shared, states);
  }

  viewOf(shared: object, key: string, view: string, stateOf?: () => Stored): unknown {
    return pageIn(this.type, this.store.rowsOf(shared), key, JSON.parse(view) as View, stateOf);
  }

  changedViews(encoded: Commit = []): Iterable<string> {
    return viewsChangedBy(encoded.map(decodeEffect));
  }

  catchUp(shard: number, key?: string): Promise<void> {
    return catchUp(this.#clientOf(shard), key);
  }

  offer(): ObjectType['offer'] {
    return this.type.offer;
  }

  onAgreement(): void {
    this.queryServer.refresh();
  }

  runErrand(cells: Cells): ReturnType<typeof forward> {
    const request = decodeForwarded(cells);
    if (request.kind === 'evaluation') return Promise.resolve(evaluate(this.type, request));
    return forward(this.clientFor(request.key), request.key, request.message);
  }

  present(state: Stored, key: string): unknown {
    try {
      return this.type.stateIn(state, key);
    } catch (error) {
      throw asThrown(error);
    }
  }

  readonly checkMessage = checkMessage;

  /** A method's `read` is an entry of its journal, or takes a lock. Within a step it only waits for a quorum. */
  intercept(
    key: string,
    read: () => Promise<unknown>,
    readingOf: (state: Stored, exists: boolean) => unknown,
  ): Promise<unknown> | undefined {
    const scope = scopeOfCalls();
    if (!scope?.run.isOpen) return undefined;
    if (scope.step) return read();
    const inner = scope.run.innerCalls();
    const locked = inner.stateOf?.(this.clientFor(key), key);
    const reading = locked?.then((seen) => readingOf(...seen)) ?? inner.read(this.type, key, read);
    return scope.run.give(reading, () => `its read of ${this.type.title(key)}`);
  }

  coordinate(term: ObjectTerm): void {
    const coordinator = new Coordinator(this, term);
    const early = new EarlyConnections();
    term.onConnection = (connection) => early.add(connection);
    const readEvents = dryRunOfEvents(coordinator.rows);
    void coordinator.load(
      () => [catalogIn(coordinator.rows), readEvents(), readForTakeover(coordinator)],
      () => this.#begin(coordinator, early),
    );
  }

  #begin(coordinator: Coordinator, early: EarlyConnections): void {
    const { term, rows } = coordinator;
    const messenger = new Messenger(coordinator, this.report);
    const indexer = this.queryServer.indexerFor(messenger);
    const backpressure = new Backpressure(this.type, term, rows);
    const executor = new Executor(messenger, backpressure, indexer, new RecentTranscripts(this));
    const transactions = new TransactionServer(executor.transactionContext);
    const receipts = new Receipts(coordinator, this.receiptBudget, this.lastingBudget);
    const delivery = new Delivery(executor, receipts);
    const memos = new Memos(executor);
    const keyedCalls = new KeyedCalls(executor, receipts);
    const services = { coordinator, executor, transactions, memos, keyedCalls, backpressure, resumed: new Map() };
    const feed = new Feed(coordinator);
    const sweeper = new Sweeper(coordinator);
    const eraser = new Eraser(coordinator, sweeper, keyedCalls);
    this.monitor.add(executor);
    takeOver(services, delivery);
    new Scheduler(coordinator, delivery, backpressure, this.slots, this.admitted, () => sweeper.wake());
    const census = new CensusTaker(indexer, this.#censusSteps);
    term.onConnection = (connection) => serve({ ...services, feed, eraser, census }, this.queryServer, connection);
    early.admit(term.onConnection);
    if (!term.wasBlank) void sampleCollections(coordinator);
  }

  /** Resolves when this process's calls and queries so far have ended. Undefined if they have. */
  finished(): Promise<unknown> | undefined {
    if (this.env.isCutOff()) return undefined;
    const open = [...this.#clients.flatMap((client) => client.finished() ?? []), ...this.metrics.open];
    return open.length > 0 ? Promise.allSettled(open) : undefined;
  }

  /** The client of a key's shard. */
  clientFor(key: string): ShardClient {
    return this.#clientOf(this.actors.shardOf(key));
  }

  #clientOf(shard: number): ShardClient {
    this.#clients[shard] ??= new ShardClient(this.env, this.type, this.port, shard, this.registry.calls);
    return this.#clients[shard];
  }
}

function serve(
  services: Services & { feed: Feed; eraser: Eraser; census: CensusTaker },
  queryServer: QueryServer,
  connection: Connection,
): void {
  const { feed, eraser, census } = services;
  const session = new Session(services, connection);
  const stopInforming = services.backpressure.inform(connection);
  eraser.connections.add(connection);
  connection.onClose = () => {
    eraser.connections.delete(connection);
    session.close();
    stopInforming();
    feed.drop(connection);
    queryServer.drop(connection);
  };
  connection.onMessage = (cells) => {
    const message = decodeToCoordinator(cells);
    if (message.kind === 'call') session.take(message);
    else if (message.kind === 'transact') void services.transactions.take(connection, message);
    else if (message.kind === 'index')
      void queryServer.take(services.coordinator, connection, message, (query) => census.report(query));
    else if (message.kind === 'release') services.memos.release(message.id, message.ticket);
    else if (message.kind === 'lift') session.lift(message.number);
    else if (message.kind === 'rest') session.rest(message.lowest, message.had);
    else if (message.kind === 'awaiting') eraser.forgetOthers(connection.client, message);
    else feed.take(connection, message);
  };
}
