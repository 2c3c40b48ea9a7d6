/**
 * The link of a sharded map. It sends each call to the shard of its key, with the results and errors that a map without
 * shards has, and follows the placement for its status.
 */
import { find, firstValueFrom, type Observable, switchMap, take } from 'rxjs';
import {
  ask,
  AskFailed,
  AskTimedOut,
  domain,
  type Environment,
  environment,
  MulticastFailed,
  NotAMember,
  read,
  type Replies,
  type View,
} from '../../../groups/api/index.js';
import { extensionsOf } from '../../../groups/api/extensions.js';
import type { Placement, SpawnedSharded, ShardedProps } from '../../../sharding/index.js';
import { invalidData } from '../../../groups/errors/checks.js';
import { nextNumber } from '../../base/numbers.js';
import { ignore } from '../../base/waiting.js';
import type { ToolCall } from '../../link/calls.js';
import { ToolLink } from '../../link/link.js';
import { type Full, type Operation, skewMillisMax } from '../../link/machine.js';
import type { EntryMessage } from '../entry.js';
import type { MapOp, MapState, Pairs } from '../state.js';
import type { Packed } from '../../../storage/codec/packed.js';
import { applyToEntry, type EntryOp, type FoundEntry, noTimer, type ShardEntry } from './entry.js';

/** The props of a map's keyed actors. */
export type EntryProps = ShardedProps<ShardEntry | undefined> & { readonly shards: number };

/** The keyed actors of a map. */
type Entries = SpawnedSharded<EntryOp, ShardEntry | undefined>;

const underLease = { lease: true };
const keyLengthMax = 4096;
/** The most that may be under way, in bytes. It leaves most of the node's queue to other requests. */
const openWeightMax = 16 * 1024 * 1024;
/** Each request counts so many bytes more, which also bounds their number. */
const requestBytes = 4096;
/** A call fails if its shard has not answered for so long, unless it may wait. In milliseconds. */
const patienceMillis = 30_000;
const forEver = 2 ** 31 - 1;

/** The hand-overs of shards by the links that one node has closed. Only after its hand-over can it open a map again. */
class HandOvers {
  readonly byGroup = new Map<string, Promise<unknown>>();
}

/** A link that reaches the keyed actors of a map. */
export class ShardedLink extends ToolLink<MapState> {
  protected member: Entries | undefined;
  /** The states of a key's actor. Set with {@link entries}. */
  watch!: (key: string) => Observable<ShardEntry | undefined>;
  /** How far the shards' time was ahead of this process's clock in the last reply that told it. */
  #shardOffset: number | undefined;
  /** The no-ops that the placement has answered in this session. They wait for the calls before them. */
  readonly #confirmed = new Set<ToolCall>();
  /** What this session has under way. Requests of an earlier one may wait for ever. */
  #open = { weight: 0 };
  /** False until this process has heard of one that holds shards. */
  #knowsHolders = false;

  constructor(
    env: Environment,
    group: string,
    private readonly props: EntryProps,
    private readonly durable: boolean,
  ) {
    super(env, group);
    const stopped = () => this.member ?? this.abandon(new NotAMember(group, 'the system has left its domain'));
    this.listeners.add({ ended: env.onStop(stopped) });
    this.#spawn().catch((error: Error) => {
      if (!env.isStopped()) env.error(`shards ${group}`, `'${group}' cannot be opened: ${error.message}`);
      this.abandon(error);
    });
  }

  /** The keyed actors. Use them only after a call has had its result. */
  get entries(): Entries {
    return this.member as Entries;
  }

  /** The times in results are by this process's clock. */
  override get clockOffset(): number {
    return 0;
  }

  protected get hasRoom(): boolean {
    return this.#open.weight < openWeightMax;
  }

  /** Its first calls wait while the code for shards loads. */
  override get mayDelayLeave(): boolean {
    return true;
  }

  override measure(op: Operation | null): number {
    if (op?.[0] === 'many') for (const [key] of op[1] as Pairs) checkLength(key);
    else if (typeof op?.[1] === 'string') checkLength(op[1]);
    return super.measure(op);
  }

  override leave(): Promise<void> {
    const { member, env, group } = this;
    const all = extensionsOf(env).get(HandOvers).byGroup;
    if (member) {
      const gone = new Promise<void>((complete) => member.placement.subscribe({ complete }));
      all.set(group, gone);
      void gone.then(() => all.delete(group));
    }
    return super.leave();
  }

  /** Resolves when each shard that is not lost or closed has as many replicas as it can have with this process. */
  async placed(): Promise<void> {
    // only `ready` tells a shard that is about to begin from one that waits for the right program
    const placed = this.entries.placement.pipe(
      switchMap(async (placement) => this.#isPlaced(placement) && this.entries.ready().then(() => true)),
      find(Boolean),
    );
    if (!(await firstValueFrom(placed))) await this.entries.ready();
  }

  /** Only a call can promise that an entry is on the disks. */
  leased(key: string): Promise<EntryMessage | null | undefined> | undefined {
    if (this.durable || !this.env.hasLease() || !this.isCurrent || this.calls.hasWrites) return undefined;
    // without the shards' time the read might have to ask after all, behind later calls
    return this.#shardOffset === undefined ? undefined : this.#readLeased(key).catch(() => undefined);
  }

  protected sendNext(call: ToolCall): void {
    if (!call.op) return this.#sendNoOps();
    const op = call.op as MapOp;
    const isToAll = op[0] === 'count' || op[0] === 'clear';
    const requests = op[0] === 'many' ? op[1].length : isToAll ? this.props.shards : 1;
    const weight = call.bytes + requestBytes * requests;
    this.calls.sent.push(call);
    const open = this.#open;
    open.weight += weight;
    this.#run(op, call.mode === 'queue' ? forEver : patienceMillis, (result, error) => {
      open.weight -= weight;
      if (!error) this.calls.answer(call, result);
      else if (this.calls.sent.remove(call)) call.settler?.reject(error);
      this.#answerNoOps();
      this.schedule();
    });
  }

  protected probe(answered: () => void): void {
    const { session } = this;
    // it fails only with the session
    read(this.entries, ignore, { linearizable: true }).then(() => session === this.session && answered(), ignore);
  }

  protected viewed({ previous }: View): void {
    if (previous !== null && this.session !== undefined) return;
    this.close('this process has joined the domain anew');
    this.#confirmed.clear();
    this.#open = { weight: 0 };
    this.open(`${domain(this.env.system).self}@s${nextNumber(this.env)}`);
  }

  /**
   * A caller that starts before all holders founds a domain, which gives way to theirs. No shard has seen its requests, so
   * they go on in the new domain, and settle their calls.
   */
  protected override endCalls(session: string, uncertain: Error): void {
    const waiting = this.calls.sent.take(({ op }) => op !== null && !this.#knowsHolders);
    super.endCalls(session, uncertain);
    for (const call of waiting) this.calls.sent.push(call);
  }

  async #spawn(): Promise<void> {
    const { env, group, props } = this;
    const { spawnSharded, watch } = await env.inRealTime(import('../../../sharding/index.js'));
    await extensionsOf(env).get(HandOvers).byGroup.get(group);
    if (this.over) return;
    const packed = { packed: true, compare: false };
    this.member = spawnSharded(env.system, applyToEntry, group, { ...props, ...packed });
    this.watch = (key) => (checkLength(key), watch(this.entries.of(key)));
    this.member.placement.pipe(take(1)).subscribe(() => (this.#knowsHolders = true));
    this.follow(this.member);
  }

  #isPlaced({ nodes, replicas, shards }: Placement): boolean {
    const { self } = domain(this.env.system);
    const wanted = Math.max(1, Math.min(replicas, nodes.length));
    const isHost = this.props.replica && !environment(this.env.system).isScript;
    if (isHost && !nodes.includes(self.slice(0, self.lastIndexOf('#')))) return false;
    return shards.every(
      ({ holders }) => holders.length === 0 || holders.filter((node) => nodes.includes(node)).length >= wanted,
    );
  }

  /** The no-ops at the head of the queue share a probe. */
  #sendNoOps(): void {
    const noOps: ToolCall[] = [];
    for (let call = this.calls.queued.first; call?.op === null; call = call.next) noOps.push(call);
    for (const call of noOps) this.calls.sent.push(call);
    this.probe(() => {
      for (const call of noOps) this.#confirmed.add(call);
      this.#answerNoOps();
    });
  }

  #answerNoOps(): void {
    const { sent } = this.calls;
    while (sent.first?.op === null && this.#confirmed.delete(sent.first)) this.calls.answer(sent.first, undefined);
  }

  /** Sends all messages at once, so calls keep their order. Calls `done` once. `timeout` is in milliseconds. */
  #run(op: MapOp, timeout: number, done: (result: unknown, error?: Error) => void): void {
    const failed = (error: Error) => done(undefined, asInMap(error));
    if (op[0] === 'bound' || op[0] === 'seed') done(undefined);
    else if (op[0] === 'count' || op[0] === 'clear') this.entries[op[0]]().then(done, failed);
    else if (op[0] === 'many') this.#setMany(op[1], op[2], timeout).then(done, failed);
    else {
      const answered = (replies: Replies) =>
        done(op[0] === 'get' ? this.#found(op[1], replies) : this.#result(replies));
      this.#ask(op[1] as string, op.toSpliced(1, 1) as unknown as EntryOp, timeout).then(answered, failed);
    }
  }

  /** An entry with all completed writes; null if there is none. Undefined if the shard has to decide. */
  async #readLeased(key: string): Promise<EntryMessage | null | undefined> {
    const entry = await read(this.entries.of(key), (state) => state, underLease);
    if (!entry) return null;
    const [data, version, end = 0] = entry;
    if (end !== 0 && end - (this.#shardOffset ?? Infinity) <= this.env.now()) return undefined;
    return this.#rowOf(key, data, version, end);
  }

  async #setMany(pairs: Pairs, ttl: number, timeout: number): Promise<unknown> {
    // later steps must not begin while some writes of this one are open
    const writes = await Promise.allSettled(pairs.map(([key, data]) => this.#ask(key, ['set', data, ttl], timeout)));
    let full: unknown;
    for (const write of writes) {
      if (write.status === 'rejected') throw write.reason;
      full ??= this.#result(write.value);
    }
    return full;
  }

  #found(key: string, replies: Replies): EntryMessage | undefined {
    const found = replies[0]?.value as FoundEntry | undefined;
    if (!found) return undefined;
    const clockOffset = found[3] - this.env.now();
    this.#shardOffset = clockOffset > skewMillisMax ? clockOffset : 0;
    return this.#rowOf(key, found[0], found[1], found[2]);
  }

  #rowOf(key: string, data: Packed, version: number, end: number): EntryMessage {
    return [key, data, version, end === 0 ? 0 : end - (this.#shardOffset ?? 0)];
  }

  #result(replies: Replies): unknown {
    const value = replies[0]?.value;
    return value === noTimer ? ({ option: 'shards', limit: this.props.shards } satisfies Full) : value;
  }

  #ask(key: string, op: EntryOp, timeout: number): Promise<Replies> {
    return ask(this.entries.of(key), op, { replies: 'one', timeout });
  }
}

function checkLength(key: string): void {
  if (key.length > keyLengthMax)
    throw invalidData('a key of a sharded map', `at most ${keyLengthMax} characters long`, key);
}

function asInMap(error: Error): Error {
  if (!(error instanceof AskFailed || error instanceof AskTimedOut)) return error;
  return new MulticastFailed(error.group, error.mayHaveTakenEffect, error.message);
}
