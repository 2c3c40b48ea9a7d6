/**
 * The hooks for a *layer*, such as objects: one holder of each shard, its *coordinator*, runs the work as a primary, and
 * replicates the results as commits. See docs/internals/layers.md.
 */
import type { Observable } from 'rxjs';
import type { ShownRetry } from '../groups/host/node-parts/shard-route.js';
import type { LayerBrowser } from './layer-browser.js';

/** A message of a {@link Connection}. */
export type Cells = readonly (number | string | Uint8Array | undefined)[];

/** One end of a connection between a process and a holder. Messages arrive once and in order until it closes. */
export interface Connection {
  /** The id of the node that has asked for it. */
  readonly client: string;
  /** Backpressure: true while so much is queued for the other end that nothing optional should follow. */
  readonly isFull: boolean;
  /** A message may take half of `limits.messageBytesMax`. */
  send(cells: Cells): void;
  /** Set it to get the other end's messages. */
  onMessage?: (cells: Cells) => void;
  /** Set it to learn of the end. */
  onClose?: () => void;
}

/** The time for which this process coordinates a shard. The shard applies its commits in order, up to some point. */
export interface Term<State, Shared, Commit> {
  readonly shard: number;
  /** Aborts when the term is over. Its connections close then. */
  readonly signal: AbortSignal;
  /** True if the shard had no work, so that the term began on demand. No earlier term has then seen what the shard holds. */
  readonly wasBlank?: boolean;
  /**
   * Set in a backup that was restored under another domain name, as for staging. Commits get its mark as `ctx.copyMark`.
   * While it `isHeld`, no work from the backup may begin, and `holds` is true for the stamps of that work. A release ends
   * the term.
   */
  readonly copy?:
    | {
        /** Names the copy. */
        readonly mark: string;
        /** True until an operator releases the backup's work. */
        readonly isHeld: boolean;
        /** True if work with this stamp must wait for the release. */
        holds(stamp: number): boolean;
      }
    | undefined;
  /** The version that the shard runs. */
  readonly version: number;
  /** What the shard's keys share, as far as this replica has applied it. Do not change it. */
  readonly shared: Shared;
  /** How near the shard's unconfirmed sends are to their limit, from 0 to 1. */
  readonly backlog: number;
  /** A key's state, as far as this replica has applied it. Do not change it. */
  stateOf(key: string): State | undefined;
  /** Sends a commit to all replicas. The term ends if it cannot be sent or applied. */
  commit(key: string, commit: Commit): void;
  /**
   * Resolves with true when no crash can take back the commits so far, nor what this replica has applied, and no later
   * term had begun at the call. Resolves with false if the term is over. The promises resolve in their order.
   */
  confirmed(): Promise<boolean>;
  /** The group that `ctx.send` would send to, and its message; for an actor, '' and both arguments. Throws `InvalidOption`. */
  addressOf(target: unknown, message: unknown): { readonly group: string; readonly message: unknown };
  /** Set it to get each client's connection. */
  onConnection?: (connection: Connection) => void;
  /** Called as the replica begins to apply a message or commit. Only note the key here. */
  onApply?: (key: string) => void;
  /** One more than the last shard of its group. The terms of a group share `confirmed`. */
  readonly groupEnd: number;
  /** Names an unbroken run of the shard. The terms of one epoch have all that the earlier ones have confirmed. */
  readonly epoch: string;
  /** The epoch in which the shard has begun. It changes only if the shard begins anew, as after it was given up. */
  readonly firstEpoch: string;
  /** The keys for which `stateOf` has a state. */
  keys(): Iterable<string>;
}

/** What the holders' programs have in common: see `ShardLayer.offer`. */
export interface Agreement {
  /** A name is in it from when all holders offer it until none does. Its value stays as long as any holder offers that. */
  readonly agreed: ReadonlyMap<string, string>;
  /** By the ids of the holders' nodes. */
  readonly offers: ReadonlyMap<string, ReadonlyMap<string, string>>;
  /** True for a second after a holder has come. Others may be starting too. */
  readonly isGathering: boolean;
  /**
   * Asks the holders to agree on an offered value that a shard has stored, since a stop of all ends their agreement. False
   * if they have done so for this name already.
   */
  readonly recall: (name: string, value: string) => boolean;
}

/** What a process can ask of the shards of a layer. */
export interface LayerPort {
  /**
   * Returns a function that connects to a shard's coordinator. From then on `onOpen` gets a new connection for each term.
   * After `onError`, as for a lost shard, call the function again to try anew.
   */
  dialer(shard: number, onOpen: (connection: Connection) => void, onError: (error: Error) => void): () => void;
  /** True if this process has a replica of the shard, and a commit that this replica has applied is safe from any crash. */
  appliesSafely(shard: number): boolean;
  /** Calls `then` once this process's watchers of a key have all that is confirmed now. */
  whenWatched(key: string, then: () => void): void;
  /** Begins the span of a call, or with that span's `context` the span of its run. Undefined if nothing is recorded. */
  span(
    method: string,
    context?: Uint8Array,
  ):
    | {
        context: Uint8Array;
        /** Runs a function with this as the active span. */
        within<T>(run: () => T): T;
        /** Ends the span. */
        end: (error?: unknown) => void;
      }
    | undefined;
  /** Detects slow methods. Call it when a run first awaits something, and at its end. `since` is by `Environment.elapsed`. */
  timeRun(run: { readonly key: string; readonly method: string; readonly since: number }, isOver: boolean): void;
  /** True if the shards are kept on disk. A process that holds none learns that from the others. */
  isDurable(): boolean;
  /** This process's part of its disk, in bytes: the holders on one machine have equal parts. Infinite if the disk does not tell. */
  diskSpace(): { readonly size: number; readonly free: number };
  /** Begins the term of a shard that has had no work, if this process coordinates its group. */
  wake(shard: number): void;
  /** `ctx.shared` of this process's replica of the shard, if it has one. Do not change it. */
  sharedOf(shard: number): unknown;
  /** A linearizable `read` of whether a key has a state. It does not `present` that. */
  has(key: string): Promise<boolean>;
  /** As `watch`, for what `ShardLayer.viewOf` gives. A holder that has no such view gives undefined. */
  watch(key: string, view: string): Observable<unknown>;
  /**
   * Calls `then` as soon as no backup pauses this process's sends. So a backup that contains an effect of `then` also
   * contains all that is confirmed now.
   */
  whenNotHeld(then: () => void): void;
  /** Asks `runErrand` in any process that has spawned these other actors, perhaps twice. A text says why no answer has come. */
  sendErrand(name: string, cells: Cells, timeout: number): Promise<Cells | string>;
  /** Asks `runErrand` of these actors in another node, once. Only cells are an answer. */
  askHolder(node: string, cells: Cells, timeout: number): Promise<Cells | string | undefined>;
  /** The same object until it changes. Undefined while an offer is on its way, and in a process that only calls. */
  agreement(): Agreement | undefined;
  /** True if these other durable actors had this epoch before a restore, and were not restored with the rest. */
  isLeftBehind(name: string, epoch: string): boolean;
  /** Calls `then` once this process has stopped taking part in these actors. */
  whenEnded(then: () => void): void;
  /** Reports the milliseconds that users' code has computed for a shard. A packed group splits if that load stays high. */
  spend(shard: number, millis: number): void;
}

/** A timer, or a message that waits or has failed. `at` is when it is due or has failed, by `Environment.now`. */
export interface KeptMessage {
  readonly id: number;
  readonly key: string;
  readonly name: string | null;
  readonly at: number;
  readonly failures: number;
  readonly why?: string;
  /** True if it waits for the end of an import. */
  readonly isPaused?: boolean;
  /** Decodes the message. */
  readonly message: () => unknown;
}

/** What a layer tells `explain`, the metrics, the inspector, the command line and the test kit. */
export interface LayerMonitor<State = unknown, Shared = unknown> {
  /** What a shard keeps, and the time of its next timer. */
  totals(shared: Shared): Record<'timers' | 'inbox' | 'failed', { count: number; bytes: number }> & { nextAt: number };
  /** A key's timers or inbox, or the whole shard's failed messages. A store lists those by id, starting at `from`. */
  list(
    shared: Shared,
    box: 'timers' | 'inbox' | 'failed',
    key?: string,
    most?: number,
    from?: number,
  ): readonly KeptMessage[];
  /** A state as operators see it. */
  stored(state: State): { readonly version: number; readonly state: unknown };
  /** The first rows in a range of a key's collection. Each has its `key`. */
  rows?(shared: Shared, key: string, name: string, range: object): Promise<readonly object[]>;
  /** Some keys of a shard with all their data, for an export. `states` is empty if the layer has a store. */
  page?(shared: Shared, states: ReadonlyMap<string, State>, query: object): Promise<object>;
  /** The message that retries or removes a failed one. Its key replies true if that was there. */
  settling(id: number, step: 'retry' | 'remove'): unknown;
  /** The same for a retry that forgets what earlier attempts have done. */
  afresh?(id: number): unknown;
  /** A shard's sends and timers that keep failing. */
  retries?(shared: Shared): readonly ShownRetry[];
  /** Sentences that `explain` shows in this process. */
  warnings?(): readonly string[];
  /** Sentences for `explain` about what waits in a shard of which this process has a replica. */
  waiting?(shared: Shared): readonly string[];
  /** For the metrics: this process's transactions by outcome, their reruns by cause, and the locks that it coordinates. */
  transactions?(): (Record<'ends' | 'reruns', Readonly<Record<string, number>>> & { locks: number }) | undefined;
  /** For the metrics: this process's queries of indexes and claims of unique values by outcome, and its running builds. */
  indexes?(): (Record<'queries' | 'claims', Readonly<Record<string, number>>> & { builds: number }) | undefined;
  /** A key whose inbox is full, if this process coordinates the shard. */
  fullKey(shard: number): string | undefined;
  /** The run that has been going on longest in this process. */
  oldestRun(shard: number): Parameters<LayerPort['timeRun']>[0] | undefined;
  /** This process's open work, in words that follow "shard 3". `isChosen`: it should coordinate the shard. */
  unrest(shard: number, isChosen: boolean): string | undefined;
}

/**
 * One shard of a layer that keeps its states itself, and may have to wait for them. Its reads give all that the replica
 * had applied at the call, and perhaps more.
 */
export interface LayerStore<State = unknown> {
  /** Calls `apply` once the layer can apply a message or commit without waiting, and gives its result. The group waits. */
  load<T>(
    next: { readonly key: string; readonly message: unknown; readonly isCommit: boolean },
    apply: () => T | Promise<T>,
  ): T | Promise<T>;
  /** Gives the result of a function that asks the monitor for lists. It may call that several times. */
  read<T>(read: () => T): T | Promise<T>;
  /** A key's state, for `read` and `watch`. Undefined if it has none. */
  stateOf(key: string): State | undefined | Promise<State | undefined>;
  /** The first `most` keys from this one on, in the order of `<`. */
  keys(from: string, most: number): readonly string[] | Promise<readonly string[]>;
  /** The number of keys that have a state. */
  count(): number | Promise<number>;
}

/** The hooks of a layer, which `spawnLayered` takes. */
export interface ShardLayer<State, Shared = unknown, Commit = unknown> {
  /** Makes `ctx.shared` of a new shard. */
  shared(): Shared;
  /**
   * Copies `ctx.shared` for a joiner, so that `immutable` actors in memory go on while it is encoded. `capture` is a quick
   * copy of a map, which arrives as a map.
   */
  readonly snapshot?:
    | ((
        shared: never,
        capture: <Value>(map: ReadonlyMap<unknown, Value>, copy?: (value: Value) => unknown) => unknown,
      ) => unknown)
    | undefined;
  /** The replicated function for commits. `ctx` is a `KeyedContext`. After its `passLimits()`, a full outbox refuses no send. */
  commit(state: State, commit: Commit, ctx: never): State | void;
  /** Called when a term of this process has begun. */
  coordinate(term: Term<State, Shared, Commit>): void;
  /** True if a shard holds no work. Its term then begins only with a connection, or just after a message. */
  isBlank?(shared: Shared): boolean;
  /** Called once, before `spawnLayered` returns. */
  attach?(port: LayerPort): void;
  /** While it returns true, sends to the key wait at their sources, and other messages are refused. */
  isFull?(shared: Shared, key: string, message: unknown): boolean;
  /** Undefined unless the layer keeps this shard's states itself. Its functions then call `ctx.remove()` for each key. */
  storeOf?(shared: Shared): LayerStore<State> | undefined;
  /**
   * Makes the `shared` of a shard that has a store from that of one without, and from its states. All replicas of a durable
   * shard call it at one position, between two terms. It changes neither argument, and yields after each small step.
   */
  convert?(shared: Shared, states: ReadonlyMap<string, State>): Iterator<void, Shared> | undefined;
  /**
   * Plain data, or its promise, that only the key's own messages and commits change: see `LayerPort.watch`. `stateOf`
   * gives the key's state, unless a store has it.
   */
  viewOf?(shared: Shared, key: string, view: string, stateOf?: () => State | undefined): unknown;
  /** The prefixes of the views that a commit may change, or without one a plain message. Default: all views of its key. */
  changedViews?(commit?: Commit): Iterable<string>;
  /**
   * True if a key, or without one any key, may lack a transaction that another shard has committed. A read then awaits
   * `catchUp`, once.
   */
  mayLag?(shared: Shared, key?: string): boolean;
  /** Resolves when the shard has confirmed the transactions that it lacked at the call. If it rejects, so does the read. */
  catchUp?(shard: number, key?: string): Promise<void>;
  /** Answers `LayerPort.sendErrand`. After undefined, another process is asked. */
  runErrand?(cells: Cells): Promise<Cells | string | undefined>;
  /** What this program has, as values by name. It returns the same map until a reload. */
  offer?(): ReadonlyMap<string, string>;
  /** Called soon after `LayerPort.agreement` has changed. */
  onAgreement?(): void;
  /** Turns a state into what `read` and `watch` give. */
  present?(state: State, key: string): unknown;
  /**
   * Refuses a `dispatch`, `multicast` or `ask` at its sender, by an error. One that is returned is logged, and only
   * rejects promises.
   */
  checkMessage?(message: unknown): Error | undefined;
  /**
   * May take over a `read`, as to replay it. It resolves with a result of `read` or `readingOf`, fresh or stored. Such
   * results are plain data, and opaque to the layer.
   */
  intercept?(
    key: string,
    read: () => Promise<unknown>,
    readingOf: (state: State | undefined, exists: boolean) => unknown,
  ): Promise<unknown> | undefined;
  /**
   * For versions that the program no longer has. With `areHeld`, replicas apply their messages by the present function, and
   * terms begin after the switch. A process that is refused for lack of one is told the `remedy`.
   */
  readonly earlierVersions?: { readonly areHeld: boolean; readonly remedy: string };
  /** False for a message that is not meant for this layer. A log with such a message and no term is refused. */
  knows?(message: unknown): boolean;
  /** Removes a key for an operator. Resolves with whether it was stored. */
  remove?(key: string): Promise<boolean>;
  /** Calls a method for a user, at an operator's request. */
  callAs?(key: string, method: string, args: unknown[], user: { readonly id: string }): Promise<unknown>;
  /** True if a shard that has states needs its term without any call, since the layer checks what is stored. */
  readsIdleStates?(): boolean;
  /** What these checks have found: see `ShardedStatus.shortages`. */
  shortages?(): { readonly awaited: string[]; readonly others: string[] };
  readonly monitor?: LayerMonitor<State, Shared>;
  readonly browser?: LayerBrowser;
  /** The keyed refs of this process have these methods, also those that come in messages. */
  readonly methods?: Readonly<Record<string, (this: { readonly key: string }, ...args: never[]) => unknown>>;
}
