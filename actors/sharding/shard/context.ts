/** The context of a keyed actor's function. It adds the key to that of the shard's group. */
import type { ActorPath, Ref } from 'nact';
import { outside } from '../../groups/host/nact/nact-internals.js';
import { memberOf } from '../../groups/host/registry.js';
import { checkedName, checkedOptions, stagedFor } from '../../groups/member/composing/effects.js';
import { KeyedRef } from '../../groups/messages/references.js';
import type { ReplicatedContext } from '../../groups/types/composing.js';
import { EffectRefused } from '../../groups/errors/errors.js';
import type { KeyedContext } from '../types.js';
import type { KeyedMessage, Part, ShardState } from './state.js';
import { addTimer, dropTimer, nameInShard, type TimerName, timersOf } from './timers.js';
import { memberOfCall } from '../../groups/member/calling/context.js';
import { addressOfPart } from '../../../lib/shard-names.js';

/** The fields that a keyed actor has in common with its shard. */
const shared = ['parent', 'sender', 'log', 'view', 'from', 'client', 'position', 'time', 'rank', 'me', 'mine'] as const;

/** One call of a keyed actor's function. What it does to the shard's state waits for {@link KeyedCall.commit}. */
export class KeyedCall implements KeyedContext<unknown> {
  declare readonly parent: KeyedContext['parent'];
  declare readonly sender: KeyedContext['sender'];
  declare readonly log: KeyedContext['log'];
  declare readonly view: KeyedContext['view'];
  declare readonly from: KeyedContext['from'];
  declare readonly client: KeyedContext['client'];
  declare readonly position: KeyedContext['position'];
  declare readonly time: KeyedContext['time'];
  declare readonly rank: KeyedContext['rank'];
  declare readonly me: KeyedContext['me'];
  declare readonly mine: KeyedContext['mine'];
  readonly #state: ShardState;
  readonly #part: Part;
  readonly #ctx: ReplicatedContext<KeyedMessage>;
  #phase: 'open' | 'removed' | 'ended' = 'open';
  /** The timers that the call has set (true) or cancelled (false). */
  #timers: Map<TimerName, boolean> | undefined;
  #stampsOfBackup = 0;

  constructor(
    state: ShardState,
    part: Part,
    ctx: ReplicatedContext<KeyedMessage>,
    readonly key: string,
    /** True for a timer or a commit. */
    private readonly isOwn = false,
  ) {
    this.#state = state;
    this.#part = part;
    this.#ctx = ctx;
  }

  static {
    for (const field of shared) {
      Object.defineProperty(this.prototype, field, {
        get(this: KeyedCall): unknown {
          return this.#ctx[field];
        },
      });
    }
  }

  /** Stores what the function has returned, or the state before the call if that is nothing. */
  static commit(call: KeyedCall, before: unknown, result: unknown): ShardState {
    const { key } = call;
    const { actors, timers } = call.#part;
    for (const [name, isSet] of call.#timers ?? []) (isSet ? addTimer : dropTimer)(timers, key, name);
    if (call.#phase === 'removed') {
      for (const name of timersOf(timers, key)) call.#ctx.cancel(nameInShard(key, name));
      timers.delete(key);
      actors.delete(key);
    } else if (actors.size < actors.set(key, result === undefined ? before : result).size) {
      memberOfCall(call.#ctx).replica.listings.noteAdded(actors, key);
    }
    call.#phase = 'ended';
    return call.#state;
  }

  // getters, so that a function may destructure its context
  get remove(): () => void {
    return () => {
      const why = 'the call that got this context has ended; make it before you return';
      if (this.#phase === 'ended') throw new EffectRefused(this.#group, 'remove', why);
      this.#phase = 'removed';
    };
  }

  get stamp(): () => number {
    return () => {
      const why = 'the call that got this context has ended; make it before you return';
      if (this.#phase === 'ended') throw new EffectRefused(this.#group, 'stamp', why);
      const stamp = (this.#state.lastStamp = Math.max(this.#state.lastStamp + 1, Math.floor(this.time) * 1000));
      const { copied } = this.#part;
      if (copied && this.#stampsOfBackup-- > 0) this.#part.copied = { ...copied, stamps: [...copied.stamps, stamp] };
      return stamp;
    };
  }

  get after(): KeyedContext<unknown>['after'] {
    return (millis, message, options) => {
      const { name = this.#state.lastTimer + 1, every } = checkedOptions(memberOfCall(this.#ctx), options);
      const inShard = { name: nameInShard(this.key, name), ...(every && { every }) };
      this.#ctx.after(millis, [this.key, message, name], inShard);
      if (typeof name === 'number') this.#state.lastTimer = name;
      (this.#timers ??= new Map()).set(name, true);
    };
  }

  get cancel(): KeyedContext['cancel'] {
    return (name) => {
      this.#ctx.cancel(nameInShard(this.key, checkedName('ctx.cancel', name)));
      (this.#timers ??= new Map()).set(name, false);
    };
  }

  get shared(): unknown {
    return this.#part.shared;
  }

  get source(): string {
    const { client, from } = this.#ctx;
    const cursors = memberOfCall(this.#ctx).replica.systemState?.cursors;
    return client?.id ?? (this.isOwn ? undefined : cursors?.get(from.id)?.counter.source) ?? from.id;
  }

  get send(): KeyedContext['send'] {
    return this.#ctx.send;
  }

  /** Exempts this call's sends from the limits of the outbox, since a commit must not fail. */
  passLimits(): void {
    stagedFor(memberOfCall(this.#ctx), this.#ctx, 'send', 'message').passesLimits = true;
  }

  /** Names the copy, in a backup that was restored under another domain name. */
  get copyMark(): string | undefined {
    return this.#part.copied?.mark;
  }

  /**
   * In such a copy: marks the call's first sends and stamps as work from the backup, which waits for an operator's
   * release.
   */
  holdEffects(sends: number, stamps: number): void {
    stagedFor(memberOfCall(this.#ctx), this.#ctx, 'send', 'message').sendsOfBackup = sends;
    this.#stampsOfBackup = stamps;
  }

  get #group(): string {
    return memberOf(this.#ctx.self).group;
  }

  get self(): Ref<unknown> {
    return outside(this.#ref);
  }

  get #ref(): KeyedRef {
    const { host, group } = memberOf(this.#ctx.self);
    const offset = 1 + (this.#state.others?.indexOf(this.#part) ?? -1);
    return new KeyedRef(host, addressOfPart(group, offset), this.key);
  }

  get path(): ActorPath {
    return this.#ref.path;
  }

  get name(): string {
    return this.key;
  }

  get children(): Map<string, Ref<unknown>> {
    return new Map();
  }

  get version(): number {
    return this.#ctx.version ?? 0;
  }

  get recovering(): boolean {
    return this.#ctx.recovering === true;
  }

  random(): number {
    return this.#ctx.random();
  }

  reply(value: unknown): void {
    this.#ctx.reply(value);
  }
}
