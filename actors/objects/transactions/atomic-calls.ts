/**
 * The inner calls and reads of one run in a transaction (rule Y3). Each is a visit that runs on the run's present tips.
 * The run adopts the new tips of a call that has returned. So a call that has thrown leaves only its locks.
 */
import { InvalidOption } from '../../groups/api/index.js';
import { pack, type Packed } from '../../storage/codec/packed.js';
import { isDeparture, type ShardClient } from '../client/shard-client.js';
import type { Deadline } from '../coordinator/shedding.js';
import { type Answer, errorAnswer, errorIn, isError, resultAnswer, unwrap } from '../model/answer.js';
import type { ObjectType } from '../model/definition.js';
import { CallFailed } from '../model/errors.js';
import { addressOf, chainOf, contestOf, seriesId } from '../model/origin.js';
import type { ClaimEffect } from '../replica/records/claims.js';
import {
  type AttemptOptions,
  type LockedObject,
  noIntent,
  type ObjectId,
  type RestartReason,
  type Seen,
  type Side,
  type Visit,
  type VisitReply,
} from '../replica/records/transactions.js';
import type { InnerCall, InnerCalls, InnerStep } from '../run/inner-calls.js';
import { type Claims, LooseEnds } from '../run/loose-ends.js';
import type { Run } from '../run/run.js';
import type { ObjectStorage } from '../run/working-copy.js';
import { LockWaits } from './lock-waits.js';
import type { Messenger } from './messenger.js';
import { pendingSideOf, sideOf } from './sides.js';

/** A transaction may lock so many objects, and its intents may have so many bytes. */
const most = { objects: 500, bytes: 16 * 1024 * 1024 };

/** Stands in place of a method while an object is judged. No method has this name. */
const commitName = 'then';

/** One run's part in an attempt: that of the root, or of one call at a participant. */
export interface Branch {
  readonly options: AttemptOptions;
  readonly messenger: Messenger;
  /** That of the root's caller, if a lock may refuse the attempt. */
  readonly deadline: Deadline | undefined;
  /** True if others queue for something that the attempt has got before this run's calls. */
  readonly isUnderWay: boolean;
  /** The tips with which the run begins. */
  readonly tips: ReadonlyMap<string, string>;
  /** The state with which it begins, and the rows if earlier calls of the attempt have changed the object. */
  readonly stored: Packed | undefined;
  readonly storage?: ObjectStorage | undefined;
  /** Gets the run when that is made. */
  attach(run: Run, calls: AtomicCalls): void;
  /** The attempt cannot go on. This rolls the run back. */
  abort(reason: RestartReason): void;
  /** Gets each object that may be locked, also after the run's end. */
  onLocked?(address: string, place: ObjectId): void;
  /** So many milliseconds in the queue of a lock have not counted. */
  onQueued?(millis: number): void;
  /** Gets the side of the run's code, and those of its calls. */
  onSides(sides: readonly Side[]): void;
  /** Only at the root: the method has returned, and all its calls have ended. */
  addDecision?(touched: Iterable<LockedObject>): void;
}

/** The calls of one run. */
export class AtomicCalls implements InnerCalls {
  readonly looseEnds: LooseEnds;
  readonly lockWaits: LockWaits;
  /** By address. Each base is the tip with which the run began. */
  readonly touched = new Map<string, LockedObject>();
  readonly #tips: Map<string, string>;
  /** The end of the last call in each lane, and the number of calls in each series. */
  readonly #lanes = new Map<string, Promise<unknown>>();
  readonly #series = new Map<string, number>();
  /** By address: the objects that have found a value taken since they were last judged. Only a root judges. */
  readonly #contested = new Map<string, LockedObject>();
  /** How many of the touched objects count towards the limit, and the bytes of their intents. */
  #count = 0;
  #bytes = 0;

  /** `claimsOf` gives the claims of unique values that have to end before the run returns. */
  constructor(
    private readonly run: Run,
    private readonly branch: Branch,
    claimsOf: (calls: AtomicCalls) => Claims | undefined,
  ) {
    this.#tips = new Map(branch.tips);
    this.lockWaits = new LockWaits(run.runner.type.env, branch.options.attempt.id, (millis) => {
      run.timeLimit.extend(millis);
      branch.onQueued?.(millis);
    });
    this.looseEnds = new LooseEnds(run.runner.type.env, this.#afterContests(claimsOf(this)));
    branch.attach(run, this);
    const side = sideOf(branch.messenger.coordinator.env, run.runner.type, run.code);
    if (side) branch.onSides([side]);
  }

  call({ client, key, address, method, call, origin, trace }: InnerCall): Promise<unknown> {
    const series = seriesId(origin.id, address, method);
    const number = (this.#series.get(series) ?? 0) + 1;
    this.#series.set(series, number);
    const { user, chain } = origin;
    return this.#inTurn(client, key, {
      call,
      origin: { id: `${series}.${number}`, keep: 0, user, chain, trace, mode: this.run.mode },
    });
  }

  /** True if the root judges a value that this run finds taken (rule UQ9). */
  get defersClaims(): boolean {
    const { branch, run } = this;
    return !branch.addDecision && contestOf(run.origin) === undefined;
  }

  /** Leaves this run's values to the root. `contest` stands for the indexes by which it has claimed them. */
  defer(contest: string): void {
    const { runner, key } = this.run;
    this.#note({ place: { kind: runner.type.name, key }, contest });
  }

  /** True if the transaction has intents at this address. */
  hasChanged(address: string): boolean {
    return this.#tips.has(address);
  }

  /** Ends the attempt, so that another follows. */
  giveWay(reason: RestartReason): void {
    this.branch.abort(reason);
  }

  /** False for an object that cannot take part in the transaction. */
  canJoin({ env, isDurable }: ObjectType): boolean {
    const { type } = this.run.runner;
    return env === type.env && isDurable === type.isDurable;
  }

  /** False for an object whose ordinary method waits for the transaction. */
  canLock(type: ObjectType, key: string): boolean {
    const { root } = this.branch.options.attempt;
    const callers = chainOf(this.run.origin).map(([address]) => address);
    const place = callers.indexOf(addressOf(type.name, key));
    return place < 0 || callers.slice(0, place + 1).includes(addressOf(root.kind, root.key));
  }

  /** Locks an object, and gives its stored state with the transaction's changes. */
  stateOf(client: ShardClient, key: string, how: 'read' | 'read-rival' = 'read', isUncounted = false): Promise<Seen> {
    const { runner, key: own, origin } = this.run;
    const waiting = [addressOf(runner.type.name, own), ...chainOf(origin).map(([address]) => address)];
    const work = waiting.includes(addressOf(client.type.name, key)) ? 'read-back' : how;
    if (this.canLock(client.type, key)) return this.#inTurn(client, key, work, isUncounted) as Promise<Seen>;
    const why = `${this.run.title} cannot lock ${client.type.title(key)}, whose method waits for it`;
    return Promise.reject(new CallFailed('cycle', `${why}: pass the values as arguments, or make that method atomic`));
  }

  /** Locks a unique value, and gives the keys that have claimed it earlier in the transaction. Only a claim counts. */
  async claimantsBefore(client: ShardClient, key: string, claim?: ClaimEffect): Promise<string[]> {
    const keys = (await this.#inTurn(client, key, claim ?? 'claimants', !claim)) as unknown[];
    return keys.filter((each) => typeof each === 'string');
  }

  /** Any other read takes no lock, and no later run has to repeat it. */
  read(_type: ObjectType, _key: string, read: () => Promise<unknown>): Promise<unknown> {
    return read();
  }

  step({ name }: InnerStep): Promise<unknown> {
    const why = `${this.run.title} is part of an atomic method, which may run again or roll back`;
    throw new InvalidOption(`${why}: move the step '${name}' into a method of its own, and call that by ctx.send`);
  }

  inquire(): Promise<string | undefined> {
    return this.lockWaits.inquire();
  }

  beforeReturn(): void {
    this.branch.addDecision?.(this.touched.values());
  }

  /** At a root, the contested objects come before its own claims. */
  #afterContests(own: Claims | undefined): Claims | undefined {
    if (!this.branch.addDecision) return own;
    const contested = this.#contested;
    return {
      get isDue() {
        return contested.size > 0 || own?.isDue === true;
      },
      claim: async () => {
        // one at a time, since rivals read each other
        for (const [address, object] of contested) {
          contested.delete(address);
          await this.#judge(object);
        }
        await own?.claim();
      },
    };
  }

  /** Lets an object claim its values again. Rejects with `NotUnique` if one is still taken. */
  async #judge({ place, contest = '' }: LockedObject): Promise<void> {
    const { run } = this;
    const { type } = run.runner;
    const { id, user } = run.origin;
    const chain = [...chainOf(run.origin), [addressOf(type.name, run.key), run.title] as const];
    const origin = { id, keep: 0, user, chain, mode: run.mode, contest };
    const answer = await this.#visit(undefined, place, { call: pack(type.env.codec, [commitName]), origin });
    const error = errorIn(type.env.codec, answer, type.errors);
    if (error) throw error;
  }

  async #inTurn(client: ShardClient, key: string, work: Visit['work'], isUncounted = false): Promise<unknown> {
    const place = { kind: client.type.name, key };
    const lane = this.branch.options.isSerial ? '' : addressOf(place.kind, key);
    const visit = (): Promise<Answer> => this.#visit(client, place, work, isUncounted);
    const answer = this.#lanes.get(lane)?.then(visit) ?? visit();
    this.#lanes.set(lane, answer.catch(ignore));
    return unwrap(client.env.codec, await answer, client.type.errors);
  }

  /** An object that the attempt has locked already needs no client, so this process need not have spawned its type. */
  async #visit(
    client: ShardClient | undefined,
    place: ObjectId,
    work: Visit['work'],
    isUncounted = false,
  ): Promise<Answer> {
    const { run, branch } = this;
    if (client) this.#checkTarget(client.type, place.key);
    if (run.isOpen) this.#note({ place, isUncounted });
    if (!run.isOpen) throw run.refusal();
    const isUnderWay = branch.isUnderWay || this.lockWaits.queuedUntil > -Infinity;
    const open = this.lockWaits.begin(client, place.key);
    const pending = client && typeof work === 'object' && 'call' in work && pendingSideOf(client.env, client.type);
    const reply = await branch.messenger.request<VisitReply>(place, visitOf(branch, this.#tips, work, isUnderWay));
    this.lockWaits.end(open, reply instanceof CallFailed ? undefined : reply.queuedAgo);
    // the term is about to end, and the next one begins afresh
    if (reply instanceof CallFailed && isDeparture(reply)) return new Promise(ignore);
    if (reply instanceof CallFailed) {
      // the queue is longer than a request may last. The next attempt has the same age, and so gets the same place
      if (reply.code === 'timeout' && this.lockWaits.queuedUntil > open.since) branch.abort({ why: 'blocked' });
      const why = reply.message.replace('has an unknown outcome', 'has no effect');
      throw new CallFailed(reply.code, why, false, { cause: reply.cause });
    }
    for (const touch of reply.touched) this.#note(isUncounted ? { ...touch, isUncounted } : touch);
    const { sides = [] } = reply;
    const isUntold = pending && 'answer' in reply && !sides.some(({ name }) => name === pending.name);
    if (run.isOpen && (isUntold || sides.length > 0)) branch.onSides(isUntold ? [...sides, pending] : sides);
    const retreat = 'retreat' in reply ? reply.retreat : this.#adopt(reply.touched, reply.answer);
    if (retreat?.why === 'held' && run.isOpen) run.hold();
    if (retreat && run.isOpen) branch.abort(retreat);
    if (!run.isOpen || 'retreat' in reply) throw run.refusal();
    return reply.answer;
  }

  #checkTarget(target: ObjectType, key: string): void {
    if (this.canJoin(target)) return;
    const why =
      target.env === this.run.runner.type.env
        ? 'only one of them is durable; give both the same option durable, or use ctx.send'
        : 'another system has spawned it; call it from a method that follows by ctx.send';
    throw new InvalidOption(`${this.run.title} cannot commit together with ${target.title(key)}: ${why}`);
  }

  /** Notes an object that may be locked, and ends a run that has passed a limit. */
  #note({ place, bytes = 0, isUncounted, contest }: Pick<LockedObject, 'place'> & Partial<LockedObject>): void {
    const { run, touched } = this;
    const address = addressOf(place.kind, place.key);
    const base = this.#tips.get(address) ?? noIntent;
    const known = touched.get(address) ?? { place, base, tip: base, bytes: 0, isUncounted: true };
    const noted = { ...known, bytes: Math.max(bytes, known.bytes), ...(contest !== undefined && { contest }) };
    if (known.isUncounted && !isUncounted) {
      delete noted.isUncounted;
      this.#count += 1;
    }
    touched.set(address, noted);
    if (contest !== undefined) this.#contested.set(address, noted);
    this.#bytes += noted.bytes - known.bytes;
    this.branch.onLocked?.(address, place);
    if (!run.isOpen || (this.#count <= most.objects && this.#bytes <= most.bytes)) return;
    const excess =
      this.#count > most.objects ? `uses more than ${most.objects} objects` : `writes more than ${most.bytes} bytes`;
    run.abort(new CallFailed('too-large', `${run.title} ${excess} in one transaction: split the work by ctx.send`));
  }

  /** A call counts only if no other has changed its objects since it left. */
  #adopt(touched: readonly LockedObject[], answer: Answer): RestartReason | undefined {
    for (const { place, base, tip } of touched) {
      const address = addressOf(place.kind, place.key);
      const own = this.touched.get(address) as LockedObject;
      if (own.tip !== base) return { why: 'overlap' };
      if (tip === base || isError(answer)) continue;
      this.touched.set(address, { ...own, tip });
      this.#tips.set(address, tip);
    }
    return undefined;
  }
}

/** The message by which a branch locks another object, and has this work done there. */
export function visitOf(
  { options, deadline, messenger }: Branch,
  tips: Visit['tips'],
  work: Visit['work'],
  isUnderWay = false,
): Visit {
  const now = messenger.coordinator.env.elapsed();
  const callerTime = deadline && { left: Math.round(deadline.until - now), millis: deadline.millis, isUnderWay };
  return { kind: 'visit', ...options, tips, work, callerTime };
}

/** What a read of a run's object gives while that run waits for it: the state with its changes so far. */
export function readBack({ runner, code, copy }: Run): VisitReply {
  const { codec } = runner.type.env;
  try {
    // a new state need not fit its schema
    const isBlank = copy.isRemoved || (code.schema !== undefined && !copy.leavesObject);
    const seen: Seen = [isBlank ? undefined : copy.encode(), copy.leavesObject];
    return { answer: resultAnswer(codec, seen), touched: [] };
  } catch (error) {
    return { answer: errorAnswer(codec, error), touched: [] };
  }
}

function ignore(): void {}
