/**
 * One attempt at one object other than its root: its lock request, its visits and its intents (rules Y2 to Y5).
 *
 * Invariant: once the lock is in a commit, only the root's word frees it, or a restore without the root's type.
 */
import type { Packed } from '../../storage/codec/packed.js';
import type { Activation } from '../coordinator/activation.js';
import type { Deadline } from '../coordinator/shedding.js';
import { errorAnswer, resultAnswer } from '../model/answer.js';
import { assert } from '../model/assert.js';
import { CallFailed } from '../model/errors.js';
import { addressOf } from '../model/origin.js';
import { effectsUpTo } from '../replica/locks.js';
import type { ClaimEffect } from '../replica/records/claims.js';
import { type Effect, type Intent, weightOf } from '../replica/records/shard.js';
import {
  type Attempt,
  inDoubt,
  isSameObject,
  noIntent,
  type ObjectId,
  type RestartReason,
  type Seen,
  type Visit,
  type VisitReply,
} from '../replica/records/transactions.js';
import type { Outcome } from '../run/outcome.js';
import type { ObjectStorage } from '../run/working-copy.js';
import { readBack } from './atomic-calls.js';
import type { TransactionContext } from './context.js';
import type { Lock, LockRequest } from './lock.js';
import { VisitBranch } from './visit-branch.js';

/** After so many milliseconds without a word, it asks the root. */
const inquiryMillis = 100;

/** A wait for the lock of fewer milliseconds is not worth telling. */
const queuedMillisLeast = 10;

/** How it gets its lock. It has `intents` if an earlier term has granted that. */
export interface Start {
  readonly patience: number;
  readonly intents?: readonly Intent[];
  readonly mayPin?: boolean;
  readonly deadline?: Deadline | undefined;
}

/** It lasts from its first visit, or from the start of a term, until the root's word. */
export class Participant implements LockRequest {
  readonly isInherited: boolean;
  readonly mayPin: boolean;
  readonly #joinedAt: number;
  /** When it has got its lock, or one of its calls has last moved up in the queue of another. */
  #queuedUntil: number | undefined;
  readonly #place: ObjectId;
  readonly #lock: Lock;
  readonly #intents = new Map<string, Intent>();
  #bytes = 0;
  /** True if a commit has the lock. */
  #isStored: boolean;
  #isWounded = false;
  /** Why later visits are turned back. */
  #end: RestartReason | undefined;
  /** Its calls that run. */
  readonly #branches = new Set<VisitBranch>();
  readonly #cancelInquiry: () => void;
  #resolveGrant!: (activation: Activation | undefined) => void;
  /** Undefined if it has ended without the lock. */
  readonly #granted = new Promise<Activation | undefined>((resolve) => {
    this.#resolveGrant = resolve;
  });

  constructor(
    private readonly context: TransactionContext,
    key: string,
    readonly attempt: Attempt,
    start: Start,
    private readonly onEnd: () => void,
  ) {
    const { env, type } = context.coordinator;
    this.#place = { kind: type.name, key };
    this.isInherited = start.intents !== undefined;
    this.#isStored = this.isInherited;
    for (const intent of start.intents ?? []) this.#keep(intent);
    this.#cancelInquiry = env.after(this.isInherited ? 0 : inquiryMillis, () => void this.#askRoot(false));
    this.mayPin = start.mayPin === true;
    this.#joinedAt = env.elapsed();
    this.#lock = context.lockOf(key);
  }

  /** Asks for its lock. It may end at once. */
  acquire({ intents, patience, deadline }: Start): void {
    // at the start of a term, only a key with an open journal has a task
    if (intents?.length === 0 && this.context.coordinator.activations.has(this.#place.key)) this.#lock.inheritPin(this);
    else this.#lock.acquire(this, patience, deadline);
  }

  /** See `Delay.queuedAgo`. */
  get queuedAgo(): number | undefined {
    const running = Array.from(this.#branches, ({ queuedUntil }) => queuedUntil);
    const until = Math.max(this.#queuedUntil ?? this.#lock.grantedAt, ...running);
    return until - this.#joinedAt < queuedMillisLeast ? undefined : this.context.coordinator.env.elapsed() - until;
  }

  /** Says what keeps its call that runs. Undefined if none does. */
  async inquire(): Promise<string | undefined> {
    const [branch] = this.#branches;
    return branch && ((await branch.run.inner?.inquire?.()) ?? branch.run.progress);
  }

  onGrant(activation: Activation): void {
    this.#queuedUntil = this.context.coordinator.env.elapsed();
    this.#resolveGrant(activation);
  }

  onRefused(why: string): void {
    const { key } = this.#place;
    const { context } = this;
    const cause = context.causeOfDelayAt(key);
    const text = `${context.messenger.report.titleOfLock(key)} is busy: ${why}${cause ? `; ${cause}` : ''}`;
    this.#stop({ why: 'busy', text });
  }

  onWound(): void {
    if (!this.#isWounded) void this.#askRoot(true);
    this.#isWounded = true;
  }

  onBlocked(): void {
    this.leave(this.mayPin ? { why: 'blocked' } : { why: 'blocked', at: this.#place });
  }

  /** Resolves when the lock and the intent are staged. */
  async visit(visit: Visit, deadline: Deadline | undefined): Promise<VisitReply> {
    const reply = await this.#serve(visit, deadline);
    const { queuedAgo } = this;
    return queuedAgo === undefined ? reply : { ...reply, queuedAgo };
  }

  async #serve(visit: Visit, deadline: Deadline | undefined): Promise<VisitReply> {
    const { work, tips } = visit;
    const activation = await this.#granted;
    const base = tips.get(addressOf(this.#place.kind, this.#place.key)) ?? noIntent;
    const isLost = base !== noIntent && !this.#intents.has(base);
    if (!activation || this.#end || isLost) return { retreat: this.#end ?? { why: 'unlocked' }, touched: [] };
    if (this.#lock.isPinnedBy(this) && work !== 'read-rival')
      return { retreat: { why: 'blocked', at: this.#place }, touched: [] };
    if (typeof work === 'object')
      return 'call' in work ? this.#call(activation, visit, work, base, deadline) : this.#claim(activation, work, base);
    if (work === 'read-back') return this.#readBack();
    if (work === 'claimants') return this.#claim(activation, undefined, base);
    const state = work !== 'lock' ? stateAfter(activation.stored, this.#effectsUpTo(base)) : undefined;
    const answer = resultAnswer(this.context.coordinator.env.codec, [state, state !== undefined] satisfies Seen);
    return this.#stage(activation, base, { answer, effects: [] });
  }

  /** Takes the root's word. Resolves when the effects up to that tip are staged. */
  async settle(tip: string): Promise<void> {
    const activation = this.#isStored ? await this.#granted : undefined;
    const { coordinator, hooks } = this.context;
    const effects = this.#effectsUpTo(tip);
    const state = stateAfter(undefined, effects);
    const prepare = (): Promise<unknown> | undefined =>
      state === undefined || this.#end ? undefined : hooks.prepareEntries(this.#place.key, state);
    for (let prepared = prepare(); prepared; prepared = prepare()) await prepared;
    if (this.#end) return;
    assert(effects.length === 0 || this.#lock.isHeldBy(this), 'intents commit only under their lock');
    if (activation) coordinator.stage(activation, [...effects, { kind: 'unlock' }]);
    this.leave({ why: 'unlocked' });
  }

  /** Ends it in this term. */
  leave(why: RestartReason): void {
    this.#stop(why);
    this.#lock.release(this);
  }

  #stop(why: RestartReason): void {
    this.#end = why;
    this.#cancelInquiry();
    this.#resolveGrant(undefined);
    for (const { run } of this.#branches) run.rollBack();
    this.onEnd();
  }

  async #askRoot(wounds: boolean): Promise<void> {
    const { id, root, epoch } = this.attempt;
    const inquiry = { kind: 'inquiry', id, epoch, about: this.#place, wounds } as const;
    const { coordinator, messenger } = this.context;
    const isOrphan =
      this.isInherited && coordinator.type.isDurable && coordinator.runtime.port.isLeftBehind(root.kind, epoch);
    const tip = await (isOrphan ? Promise.resolve(inDoubt) : messenger.insist<string>(root, inquiry, () => !this.#end));
    if (tip === inDoubt && !this.#end && this.#intents.size > 0)
      messenger.report.noteDoubt(this.#place.key, this.attempt);
    if (tip !== undefined) await this.settle(tip);
  }

  #call(
    activation: Activation,
    visit: Visit,
    work: Extract<Visit['work'], { call: Packed }>,
    base: string,
    deadline: Deadline | undefined,
  ): Promise<VisitReply> {
    const { hooks, messenger } = this.context;
    const earlier = this.#effectsUpTo(base);
    const stored = stateAfter(activation.stored, earlier);
    const storage = earlier.length > 0 ? storageAfter(activation, stored, earlier) : undefined;
    const branch = new VisitBranch(visit, deadline, messenger, stored, storage);
    this.#branches.add(branch);
    return new Promise((resolve) => {
      const end = (outcome: Outcome): void => {
        this.#branches.delete(branch);
        this.#queuedUntil = Math.max(this.#queuedUntil ?? 0, branch.queuedUntil);
        const retreat = branch.restartReason ?? this.#end;
        const own = retreat ? { retreat, touched: [] } : this.#stage(activation, base, outcome);
        // if the run has read its own object, that entry must come first
        const { sides } = branch;
        resolve({ ...own, touched: [...branch.touched, ...own.touched], ...(sides.length > 0 && { sides }) });
      };
      const origin = { ...work.origin, kind: 'visit' } as const;
      hooks.runVisit(activation, { call: work.call, origin, source: { kind: 'method' }, end }, branch);
    });
  }

  /** Of several runs, nothing tells which one waits. A reader whose caller has ended is on a dead branch. */
  #readBack(): VisitReply {
    const [branch, other] = this.#branches;
    return branch && !other ? readBack(branch.run) : { retreat: { why: 'overlap' }, touched: [] };
  }

  /** This key stands for a unique value. The root claims last, so nobody needs its intent. */
  #claim(activation: Activation, claim: ClaimEffect | undefined, base: string): VisitReply {
    const keys = this.#effectsUpTo(base).flatMap((effect) => (effect.kind === 'claim' ? effect.key : []));
    const effects = !claim || isSameObject(this.attempt.root, { ...this.#place, key: claim.key }) ? [] : [claim];
    return this.#stage(activation, base, { answer: resultAnswer(this.context.coordinator.env.codec, keys), effects });
  }

  #stage(activation: Activation, base: string, { answer, effects }: Outcome): VisitReply {
    const { coordinator } = this.context;
    const { type, env } = coordinator;
    if (effects.length > 0 && this.#bytes + weightOf(effects) > type.bytesMax) {
      const what = `one transaction writes more than ${type.bytesMax} bytes to ${type.title(activation.key)}`;
      const error = new CallFailed('too-large', `${what}: each call counts its whole state, so make fewer calls`);
      return this.#stage(activation, base, { answer: errorAnswer(env.codec, error), effects: [] });
    }
    assert(this.#lock.isHeldBy(this), 'a participant stages only under its lock');
    assert(effects.length === 0 || !this.#lock.isPinnedBy(this), 'a pin allows no change');
    const intent = effects.length > 0 ? { id: this.context.freshId(), base, effects } : undefined;
    if (intent) this.#keep(intent);
    if (intent || !this.#isStored) coordinator.stage(activation, [{ kind: 'lock', attempt: this.attempt, intent }]);
    this.#isStored = true;
    return { answer, touched: [{ place: this.#place, base, tip: intent?.id ?? base, bytes: this.#bytes }] };
  }

  #keep(intent: Intent): void {
    this.#intents.set(intent.id, intent);
    this.#bytes += weightOf(intent.effects);
  }

  /** A tip that is unknown here was settled before a late visit came. */
  #effectsUpTo(tip: string): Effect[] {
    return effectsUpTo(this.#intents, tip);
  }
}

/** The object with the rows that these effects leave. */
function storageAfter(activation: Activation, stored: Packed | undefined, effects: readonly Effect[]): ObjectStorage {
  const items = activation.items.fork();
  for (const effect of effects) if (effect.kind === 'items' || effect.kind === 'remove') items.stage(effect);
  return { isStored: () => stored !== undefined, itemsOf: () => items };
}

function stateAfter(stored: Packed | undefined, effects: readonly Effect[]): Packed | undefined {
  const last = effects.findLast(({ kind }) => kind === 'state' || kind === 'remove');
  if (!last) return stored;
  return last.kind === 'state' ? last.data : undefined;
}
