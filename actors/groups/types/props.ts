/** The props with which users spawn a member of a group. */
import type { Ref } from 'nact';
import type { GroupOrder } from '../../../lib/membership/configuration.js';
import type { Codec } from '../../storage/codec/own-codec.js';
import type { Deadline, ReplicatedContext } from './composing.js';
import type { SummaryTable } from './summary.js';
import type { View } from './views.js';
import type { Client, Context, SupervisionContext } from './context.js';
import type { VersionProps } from './versions.js';

/**
 * How far a transfer of state has come.
 *
 * @example
 * ```ts
 * const onTransfer = ({ from, to, bytes, done }: TransferProgress) =>
 *   console.log(`${from} to ${to}: ${bytes} bytes${done ? ', all' : ''}`);
 * spawnReplicated(system, apply, 'stock', { initialState: {}, onTransfer });
 * ```
 */
export interface TransferProgress {
  /**
   * The member that sends the state, as `name#incarnation`. If it dies or leaves, another member takes over and the
   * transfer starts anew.
   */
  readonly from: string;
  /** The member that gets the state. */
  readonly to: string;
  /** Encoded bytes so far: received ones at the joiner, sent ones at the donor. */
  readonly bytes: number;
  /**
   * At the joiner: the last bytes have arrived, though the state may not be restored yet. At the donor: the last bytes
   * are sent.
   */
  readonly done: boolean;
}

/**
 * A request from outside the group, as the member that decides about it sees it.
 *
 * @example
 * ```ts
 * const accept = ({ message, from }: Request<Change>) => message.n < 100 || `${from.name} may not move so many`;
 * spawnReplicated(system, apply, 'stock', { initialState: {}, accept });
 * ```
 */
export interface Request<Msg = unknown> {
  readonly message: Msg;
  /** The node that sent the request. */
  readonly from: Client;
}

/**
 * Props that plain and replicated members share.
 *
 * @example
 * ```ts
 * const props: CommonProps<Stock, Change> = {
 *   initialState: {},
 *   whileWedged: 'queue', // multicasts wait instead of throwing
 *   onView: (_state, { members }) => console.log(`${members.length} have it`),
 *   afterStop: (state) => console.log('at the end', state),
 * };
 * ```
 */
export interface CommonProps<State, Msg> {
  readonly initialState?: State | undefined;
  /**
   * Makes the initial state, in place of `initialState`. Gets nact's context. If it returns a promise, messages wait
   * for it.
   */
  readonly initialStateFunc?: ((ctx: Context<Msg>) => State | Promise<State>) | undefined;
  /** The default order of the group's multicasts. All members must give the same. Default `total`. */
  readonly order?: GroupOrder | undefined;
  /**
   * Called for each view, in order with the messages. A joiner calls it for its first view too, with the state that it
   * received. Returns the new state, or nothing to keep the state.
   */
  readonly onView?:
    // the type of a method is bivariant, so that a replicated actor's `onView` may ask for more of its context
    { onView(state: State, view: View, ctx: Context<Msg>): State | void | Promise<State | void> }['onView'] | undefined;
  /**
   * Decides what happens when a function throws, by returning one of nact's actions. `msg` is the one message at which
   * it threw, or undefined if it threw at something else.
   */
  readonly onCrash?:
    | ((
        msg: Msg | undefined,
        error: unknown,
        ctx: SupervisionContext<Msg>,
        child?: Ref<unknown>,
      ) => symbol | Promise<symbol>)
    | undefined;
  /** Called when the member has left its group. */
  readonly afterStop?: ((state: State, ctx: Context<Msg>) => void | Promise<void>) | undefined;
  /** The member leaves when it has had no message for this long, in milliseconds. */
  readonly shutdownAfter?: number | undefined;
  /**
   * How many multicasts of this member may wait to be sent. Above it, `multicast` throws {@link GroupFull}. Default and
   * maximum: the node's `limits.queueLengthMax`.
   */
  readonly queueLengthMax?: number | undefined;
  /**
   * What happens to multicasts, asks and linearizable reads while this member is `wedged`, that is, cut off from most
   * of its domain.
   *
   * - `refuse`: they throw {@link GroupWedged}, so the sender knows at once. A `dispatch` is dropped.
   * - `queue`: they wait until enough nodes are back. If this node is excluded first, they fail.
   *
   * By default they wait while a process of this machine merely stalls, as at a breakpoint, and throw otherwise. A
   * `dispatch` cannot tell its caller, so by default it always waits, up to `queueLengthMax`.
   */
  readonly whileWedged?: 'refuse' | 'queue' | undefined;
  /** Default: the library's own codec, based on cbor-x. */
  readonly codec?: Codec | undefined;
  /**
   * Decides whether a request from outside the group is let in: returns true, or false or a reason to refuse it.
   * Default: every request is let in.
   *
   * Only the member that received the request calls this, sometimes more than once for the same request, and for one
   * request at a time. Do not decide here what replicas must agree on, because the state may have changed by the time
   * the request is delivered.
   */
  readonly accept?: ((request: Request<Msg>) => boolean | string | Promise<boolean | string>) | undefined;
}

/**
 * What a replica had before its node was excluded and began a new incarnation.
 *
 * @example
 * ```ts
 * // After a partition: take the others' state, and send the messages again that they never got.
 * const restore = (snapshot: Stock, { unsent }: Earlier<Stock, Change>): Stock => {
 *   setImmediate(() => unsent.forEach((each) => dispatch(stock, each)));
 *   return snapshot;
 * };
 * ```
 */
export interface Earlier<State, Msg> {
  /**
   * The last state of this replica. Undefined if it had none, or if this is the first incarnation of its node. The
   * others have gone on without this state.
   */
  readonly previous: State | undefined;
  /** The multicasts that this member never sent, oldest first, as you passed them. No member has delivered them. */
  readonly unsent: readonly Msg[];
  /**
   * The multicasts that this member sent without learning whether the others delivered them. The new state shows
   * whether they did.
   */
  readonly uncertain: readonly Msg[];
}

/**
 * Props of a replicated actor.
 *
 * @example
 * ```ts
 * const props: ReplicatedProps<Map<string, number>, Change> = {
 *   initialStateFunc: () => new Map(),
 *   // sends a copy of a large state in pieces, while the function goes on
 *   snapshot: (state) => [...state],
 *   async restore(pieces: AsyncIterable<readonly [string, number]>) {
 *     const state = new Map<string, number>();
 *     for await (const [sku, n] of pieces) state.set(sku, n);
 *     return state;
 *   },
 *   digests: 1000, // compare the replicas now and then
 * };
 * ```
 */
export interface ReplicatedProps<State, Msg> extends CommonProps<State, Msg>, VersionProps<State> {
  /** As for all members. Here it may also call `ctx.send`, `ctx.after` and `ctx.cancel`. */
  readonly onView?:
    | ((state: State, view: View, ctx: ReplicatedContext<Msg>) => State | void | Promise<State | void>)
    | undefined;
  /**
   * For a state that keeps its own deadlines, such as the expiries in a cache: returns the next one. When that time has
   * come, a member multicasts `message`. The function must then move the deadline on. It must also tolerate a message
   * that comes twice or early, so let it compare with `ctx.time`. `ctx.after` has neither duty.
   */
  readonly deadline?: ((state: State) => Deadline<Msg> | undefined) | undefined;
  /**
   * Handles a message to this member alone. Such a message cannot change a replicated state, so the return value is
   * ignored.
   */
  readonly onDirect?: ((state: State, msg: unknown, ctx: Context<Msg>) => void | Promise<void>) | undefined;
  /**
   * Set this to true if the function never changes the state that it gets, but returns a new one. Old and new state may
   * share the parts that did not change. Default false.
   *
   * With true, a large state is sent to a joiner while the function goes on. With false, the state is copied first and
   * the function waits for the copy; the event loop goes on. With a `snapshot`, this prop has no effect.
   *
   * With `NODE_ENV=development`, the state is copied as well, and the log reports an error if the function has changed
   * the state in place.
   */
  readonly immutable?: boolean | undefined;
  /**
   * Makes what is sent to a joiner. Default: the state itself. You need it if the state holds values that a message
   * cannot hold, or takes too long to copy. It is called when the state is that of the joiner's first view, and as
   * a check when a state of plain data gets a value that cannot be sent, or differs between replicas. It returns one
   * of these:
   *
   * - A value. It is encoded while the function goes on, so the function must not change it.
   * - An iterable or async iterable of values, usually a generator. The library takes the next value when there is room
   *   for it on the way, while the function goes on. So the generator must read a copy, or a state that does not
   *   change. It is closed (`finally` runs) when the joiner needs no more values.
   */
  readonly snapshot?: ((state: State) => unknown) | undefined;
  /**
   * Makes the state from what `snapshot` returned: from the value, or, if that was any iterable, from an async iterable
   * of its values. Deliveries wait until it has resolved.
   *
   * The iterable hands out values while more are on their way, and takes no more from the donor than you read. So
   * you can read a state straight into its place, even if it would not fit into memory twice.
   *
   * Be ready to start over. If the donor leaves or dies before the last value is there, the iterable throws
   * {@link TransferInterrupted}. Drop what the broken transfer wrote. When that call of `restore` has ended, whatever
   * it returns or throws, `restore` is called again with the state from another donor, as of a later view. The iterable
   * throws the same error if the member no longer needs a state.
   *
   * If this node was excluded (after a partition or a long pause), `earlier` has the last state of this replica and the
   * multicasts that it could not send, so nothing is lost silently. The other members do not see `earlier`. Merge
   * something from it into the returned state only if all members would do the same; otherwise send it again as
   * messages. The promises of the old receipts have rejected.
   */
  readonly restore?: ((snapshot: never, earlier: Earlier<State, Msg>) => State | Promise<State>) | undefined;
  /**
   * Called while a state arrives at this member, and while this member sends one. If it throws, the error is logged and
   * the transfer goes on.
   */
  readonly onTransfer?: ((progress: TransferProgress) => void) | undefined;
  /**
   * Says whether the state holds nothing that was written to it. When two domains meet, one with writes never gives way
   * to one without. Default: every message is a write. Give this if messages also read, or only tell who is there.
   */
  readonly isEmpty?: ((state: State) => boolean) | undefined;
  /**
   * Called with this member's state when that of another history replaces it. `domain(system).setAside` keeps what it
   * returns, unless that is undefined. Default, and if it throws: the state itself.
   */
  readonly setAside?: ((state: State) => unknown) | undefined;
  /**
   * Default true: while all nodes with the state are cut off, the group waits for them. With false it begins anew, and
   * their writes are lost. That suits a cache.
   */
  readonly waitForHolders?: boolean | undefined;
  /**
   * Describes the state in a few small tables, which `explain`, `watch` and the inspector show. The library calls it a
   * few times a second while somebody looks. It must not change the state.
   */
  readonly summary?: ((state: State) => readonly SummaryTable[]) | undefined;
  /**
   * The replicas compare digests of their states at every position that is a multiple of this number. A replica that
   * differs from most others emits `diverged` ({@link GroupEvent}) and fetches the state anew.
   *
   * Only for groups in total order, and the same at all members. Each comparison costs one multicast from every member.
   * Default 0: never.
   */
  readonly digests?: number | undefined;
  /**
   * Keeps the state on disk, so that it outlives all processes. All members have to agree. {@link Receipt.durable} tells
   * when a message is safe. Default: true if the node has a `directory`, the order is total, and `whenCut` is not `'both'`.
   */
  readonly durable?: boolean | undefined;
  /**
   * Messages between two snapshots of a durable actor. After a crash the actor applies the messages since its last
   * snapshot again. Default 100,000 divided by the node's durable groups, and at least 1,000; more while these have fewer
   * bytes than the state or have come within two seconds.
   * A log that has outgrown both the state and its share of the node's 32 MiB gets a snapshot in any case.
   */
  readonly snapshotEvery?: number | undefined;
  /**
   * Who goes on when the network is cut. With `'both'` each side does, and {@link merge} makes one state of theirs
   * afterwards (docs/reference/actors.md). All members have to say the same. Default `'majority'`.
   */
  readonly whenCut?: 'majority' | 'both' | undefined;
  /**
   * Returns one state for two sides that meet again. All members call it at the same position, once for each other side.
   *
   * Both states contain what happened before the partition, so take unions and maxima, not sums. If the actor has a
   * `restore`, that function makes `other`, and must leave the present state alone.
   */
  readonly merge?: ((state: State, other: State, ctx: Context<Msg>) => State | Promise<State>) | undefined;
  /**
   * Returns the digest of a state: text of up to 128 characters that is the same for equal states and different for
   * others. Default: a SHA-256 of the whole state, for states of up to 1 MiB. That takes some milliseconds, during
   * which the node does nothing else.
   */
  readonly digest?: ((state: State) => string) | undefined;
}

/**
 * Props of a plain member.
 *
 * @example
 * ```ts
 * const props: MemberProps<number, Line> = {
 *   initialState: 0,
 *   order: 'causal', // an answer never comes before its question
 *   onDirect: (whispered, msg, ctx) => {
 *     console.log(`${ctx.from.name} whispers`, msg);
 *     return whispered + 1;
 *   },
 * };
 * ```
 */
export interface MemberProps<State, Msg> extends CommonProps<State, Msg> {
  /** Handles a message to this member alone. Returns the new state, or nothing to keep the state. */
  readonly onDirect?:
    | ((state: State, msg: unknown, ctx: Context<Msg>) => State | void | Promise<State | void>)
    | undefined;
}

/**
 * The function of a group's actor: takes the state and a message, and returns the new state. The type of its first
 * parameter is the state's type.
 *
 * @example
 * ```ts
 * const count: GroupFunc<number, Line, number> = (lines, _line, ctx) => {
 *   ctx.reply(lines + 1);
 *   return lines + 1;
 * };
 * const [reply] = await ask(spawnReplicated(system, count, 'lines', { initialState: 0 }), { text: 'hi' }, { replies: 'one' });
 * console.log(reply?.value); // 1
 * ```
 */
export type GroupFunc<State, Msg, Answer = unknown> = (
  state: State,
  msg: Msg,
  ctx: Context<Msg, Answer>,
) => NoInfer<State> | Promise<NoInfer<State>>;
