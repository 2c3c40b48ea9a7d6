/** The link of a sharded map. It sends each call to the shard of its key, and follows the placement for its status. */
import { domain, type Environment, NotAMember, read, type View } from '../../../index.js';
import type { Placement } from '../../../sharding/index.js';
import { invalid } from '../../../common/checks.js';
import { nextNumber } from '../../base/numbers.js';
import { ignore } from '../../base/waiting.js';
import type { ToolCall } from '../../link/calls.js';
import { ToolLink } from '../../link/link.js';
import type { Operation } from '../../link/machine.js';
import type { EntryMessage } from '../entry.js';
import type { MapOp, MapState, Pairs } from '../state.js';
import { applyToEntry, type ShardEntry } from './entry.js';
import type { EntryProps } from './options.js';
import { type Entries, Shards } from './shards.js';
import type { Observable } from 'rxjs';

const keyLengthMax = 4096;
/** The most that may be under way, in bytes. It leaves most of the node's queue to other requests. */
const openWeightMax = 16 * 1024 * 1024;
/** Each request counts so many bytes more, which also bounds their number. */
const requestBytes = 4096;
/** A call fails if its shard has not answered for so long, unless it may wait. In milliseconds. */
const patienceMillis = 30_000;
const forEver = 2 ** 31 - 1;

/** The links of each system that hand their shards over, by group. Only then can the process open that map again. */
const leaving = new WeakMap<object, Map<string, Promise<unknown>>>();

/** A link that reaches the keyed actors of a map. */
export class ShardedLink extends ToolLink<MapState> {
  protected member: Entries | undefined;
  /** The states of a key's actor. Set with {@link entries}. */
  watch!: (key: string) => Observable<ShardEntry | undefined>;
  #shards: Shards | undefined;
  /** The no-ops that the placement has answered in this session. They wait for the calls before them. */
  readonly #confirmed = new Set<ToolCall>();
  /** What this session has under way. Requests of an earlier one may wait for ever. */
  #open = { weight: 0 };

  constructor(
    env: Environment,
    group: string,
    private readonly props: EntryProps,
  ) {
    super(env, group);
    const stopped = () => this.member ?? this.abandon(new NotAMember(group, 'the system has left its domain'));
    const cancels = [env.onStop(stopped), env.onLeave(() => (this.calls.isEmpty ? undefined : this.drained()))];
    this.listeners.add({ ended: () => cancels.forEach((cancel) => cancel()) });
    this.#spawn().catch((error: Error) => {
      if (!env.isStopped()) env.error(`shards ${group}`, `'${group}' cannot be opened: ${error.message}`);
      this.abandon(error);
    });
  }

  /** The keyed actors. Use them only after a call has had its result. */
  get entries(): Entries {
    return this.member as Entries;
  }

  /** {@link Shards} gives times by this process's clock. */
  override get clockOffset(): number {
    return 0;
  }

  protected get hasRoom(): boolean {
    return this.#open.weight < openWeightMax;
  }

  override measure(op: Operation | null): number {
    if (op?.[0] === 'many') for (const [key] of op[1] as Pairs) checkLength(key);
    else if (typeof op?.[1] === 'string') checkLength(op[1]);
    return super.measure(op);
  }

  override leave(): Promise<void> {
    const { member, env, group } = this;
    const all = leaving.get(env.system) ?? new Map<string, Promise<unknown>>();
    if (member) {
      const gone = new Promise<void>((complete) => member.placement.subscribe({ complete }));
      leaving.set(env.system, all.set(group, gone));
      void gone.then(() => all.delete(group));
    }
    return super.leave();
  }

  /** Resolves when each shard that is not lost has as many replicas as it can have with this process. */
  placed(): Promise<void> {
    return new Promise((resolve, reject) => {
      const watching = this.entries.placement.subscribe({
        next: (placement) => {
          if (!this.#isPlaced(placement)) return;
          resolve();
          queueMicrotask(() => watching.unsubscribe());
        },
        complete: () => void this.entries.ready().then(resolve, reject),
      });
    });
  }

  /** See {@link Shards.readUnderLease}. Only a call can promise that an entry is on the disks. */
  leased(key: string): Promise<EntryMessage | null | undefined> | undefined {
    if (this.props.durable || !this.env.hasLease() || !this.isCurrent || this.calls.hasWrites) return undefined;
    return this.#shards?.readUnderLease(key).catch(() => undefined);
  }

  protected sendNext(call: ToolCall): void {
    if (!call.op) return this.#sendNoOps();
    const [op, shards] = [call.op as MapOp, this.#shards as Shards];
    const weight = call.bytes + requestBytes * shards.requestsFor(op);
    this.calls.sent.push(call);
    const open = this.#open;
    open.weight += weight;
    shards.run(op, call.mode === 'queue' ? forEver : patienceMillis, (result, error) => {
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

  async #spawn(): Promise<void> {
    const { env, group, props } = this;
    const { spawnSharded, watch } = await env.inRealTime(import('../../../sharding/index.js'));
    await leaving.get(env.system)?.get(group);
    if (this.over) return;
    this.member = spawnSharded(env.system, applyToEntry, group, { ...props, compare: false });
    this.#shards = new Shards(env, this.member, props.shards);
    this.watch = (key) => (checkLength(key), watch(this.entries.of(key)));
    this.follow(this.member);
  }

  #isPlaced({ nodes, replicas, shards }: Placement): boolean {
    const { self } = domain(this.env.system);
    const wanted = Math.max(1, Math.min(replicas, nodes.length));
    if (this.props.replica && !nodes.includes(self.slice(0, self.lastIndexOf('#')))) return false;
    return shards.every(
      ({ status, holders }) => status === 'lost' || holders.filter((node) => nodes.includes(node)).length >= wanted,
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
}

function checkLength(key: string): void {
  if (key.length > keyLengthMax)
    throw invalid('a key of a sharded map', `at most ${keyLengthMax} characters long`, key);
}
