/**
 * The context (`ctx`) that a user's function gets. Each call gets a new one, which computes costly properties only when
 * they are read.
 */
import { type ActorPath, dispatch, type Logger, Nobody, type Ref } from 'nact';
import type { RequestHead, Delivery, ViewInfo } from '../../../../lib/events.js';
import { nameOf } from '../../../../lib/ids.js';
import { copyOfValue } from '../../../storage/codec/copying.js';
import type { ReplicatedContext } from '../../types/composing.js';
import type { Client, Context } from '../../types/context.js';
import type { Member as ViewMember, View } from '../../types/views.js';
import type { EffectRefused } from '../../errors/errors.js';
import type { LocalMember } from '../../host/local-member.js';
import { type NactRef, outside } from '../../host/nact/nact-internals.js';
import type { Staged } from '../../host/replica/effect-state.js';
import { encodedReply, sendReply } from '../../messages/replies.js';
import { traceVersion } from '../versions/tracing.js';
import { isRecorded, noteReply } from '../comparing/recording.js';
import { stageCancel, stagedFor, stageSend, stageTimer } from '../composing/effects.js';
import { createRandom } from './random.js';

const nobody = new Nobody();

/** What a function is called for: a message, a view, or a direct message to this member alone. */
type CallReason = Delivery | ViewInfo | Direct;

/**
 * A direct message. `direct` is its number among all items that this member has taken; position and time are those of
 * the member at that moment.
 */
interface Direct {
  readonly direct: number;
  readonly group: string;
  readonly position: number;
  readonly time: number;
}

/**
 * Returns text that identifies the reason for a call, as the seed of a random generator. It includes the ids of domain
 * and group, because positions begin anew with each group, and the groups' numbers with each domain.
 */
function seedOf(reason: CallReason, me: ViewMember): string {
  if ('direct' in reason) return `direct ${me.id} ${reason.group} ${reason.direct}`;
  if (!('view' in reason)) return `${reason.domain} ${reason.groupId} view ${reason.id}`;
  const { view, position, from, message } = reason;
  return `${view.domain} ${view.groupId} ${position > 0 ? position : `${from.id}:${message}`}`;
}

/** The header of the request or `ask` that the message came with; null for any other call. */
function requestOf(reason: CallReason): RequestHead | null {
  return 'request' in reason ? reason.request : null;
}

/**
 * The context of one call. Each message gets its own, so it has few fields and reads the rest from the member or the
 * {@link CallReason} on demand. An asynchronous function may read late, so a value that the member changes later must
 * be a field here.
 */
class CallContext implements ReplicatedContext<unknown> {
  readonly #member: LocalMember;
  readonly #reason: CallReason;
  #random: (() => number) | undefined;
  #replied = false;
  /** True once the function has asked which replica it runs at. Its reply may then differ on purpose. */
  #isPersonal = false;

  constructor(
    member: LocalMember,
    reason: CallReason,
    readonly view: View,
    readonly from: ViewMember,
    readonly mine: boolean,
    readonly sender: Ref<unknown>,
  ) {
    this.#member = member;
    this.#reason = reason;
  }

  static memberOf(ctx: CallContext): LocalMember {
    return ctx.#member;
  }

  static deliveryOf(ctx: CallContext): Delivery | undefined {
    return 'among' in ctx.#reason ? ctx.#reason : undefined;
  }

  static requestOf(ctx: CallContext): RequestHead | null {
    return requestOf(ctx.#reason);
  }

  get parent(): Ref<unknown> {
    const { actor, ref } = this.#member;
    return outside(actor.parent?.reference ?? (ref.parent as NactRef));
  }

  get path(): ActorPath {
    return this.#member.actor.path;
  }

  get self(): Ref<unknown> {
    return outside(this.#member.ref);
  }

  get name(): string {
    return this.#member.actor.name;
  }

  get log(): Logger {
    return this.#member.log;
  }

  get recovering(): boolean {
    return this.#member.replica.isRecovering;
  }

  get version(): number {
    return this.#member.replica.version;
  }

  get rank(): number {
    this.#isPersonal = true;
    return this.view.rank;
  }

  get me(): ViewMember {
    this.#isPersonal = true;
    return this.#me;
  }

  get #me(): ViewMember {
    return this.view.members[this.view.rank] as ViewMember;
  }

  get position(): number {
    return this.#reason.position;
  }

  get time(): number {
    return this.#reason.time;
  }

  get children(): Map<string, Ref<unknown>> {
    return new Map(this.#member.actor.childReferences) as Map<string, Ref<unknown>>;
  }

  get client(): Client | null {
    const request = requestOf(this.#reason);
    return request && { name: nameOf(request.client), id: request.client };
  }

  reply(value: unknown): void {
    const request = requestOf(this.#reason);
    const asked = request?.wantsReply === true;
    if (request && !asked && this.recovering) return this.#replyAgain(value);
    if (!asked && this.sender === nobody) return;
    if (this.#replied) {
      this.log.debug(`a second reply to one message is ignored by '${this.#member.group}'`);
      return;
    }
    this.#replied = true;
    if (asked)
      this.#note(
        sendReply(this.#member, this.#me.id, request, value, request.wantsOne && !this.mine && !this.#isPersonal),
      );
    // a copy, because the value may be part of the state, which the asker must not change
    else dispatch(this.sender, copyOfValue(value));
  }

  /** A log replay sends no reply, but records its hash for comparison with the logged one. */
  #replyAgain(value: unknown): void {
    if (this.#replied || !isRecorded(this.#member.replica.comparing)) return;
    this.#replied = true;
    try {
      this.#note(encodedReply(this.#member, value));
    } catch (error) {
      // rethrows only if the log says that the original call threw too
      const wal = this.#member.host.disk?.wals.get(this.#member.group);
      if ((wal?.current ?? wal?.draft)?.cursor.thrown.has(this.position)) throw error;
    }
  }

  #note(reply: Uint8Array): void {
    const { comparing, call } = this.#member.replica;
    if (call === this && !this.#isPersonal && isRecorded(comparing)) noteReply(comparing, this.position, reply);
  }

  // getters, so that a function may destructure them: `(state, message, { send }) => ...`
  get send(): ReplicatedContext['send'] {
    const cause = 'view' in this.#reason ? this.#reason : undefined;
    return (target, message) => stageSend(this.#member, this.#stagedFor('send'), target, message, cause);
  }

  get after(): ReplicatedContext<unknown>['after'] {
    return (millis, message, options) => {
      const time = 'view' in this.#reason ? this.time : undefined;
      stageTimer(this.#member, this.#stagedFor('after'), time, [millis, message, options]);
    };
  }

  get cancel(): ReplicatedContext['cancel'] {
    return (name) => stageCancel(this.#stagedFor('cancel'), name);
  }

  #stagedFor(call: EffectRefused['call']): Staged {
    const reason = 'direct' in this.#reason ? 'direct' : 'view' in this.#reason ? 'message' : 'view';
    return stagedFor(this.#member, this, call, reason);
  }

  random(): number {
    this.#random ??= createRandom(seedOf(this.#reason, this.#me));
    return this.#random();
  }
}

/** The {@link CallReason} for a direct message that the member has just taken from its mailbox. */
export function directOf({ group, mailbox, replica }: LocalMember): Direct {
  const { position, time } = replica;
  return { direct: mailbox.applied, group, position, time };
}

/**
 * The member whose state a call works on. It differs from the member behind `ctx.self` while the call applies the last
 * undelivered messages to the state of an earlier incarnation (rule H3).
 */
export function memberOfCall(ctx: Pick<Context, 'self'>): LocalMember {
  return CallContext.memberOf(ctx as CallContext);
}

/** The header of the request or `ask` that a call is for; null for any other call. */
export function requestOfCall(ctx: Pick<Context, 'self'>): RequestHead | null {
  return CallContext.requestOf(ctx as CallContext);
}

/** The multicast that a call is for, if it is for one. */
export function deliveryOfCall(ctx: Pick<Context, 'self'>): Delivery | undefined {
  return CallContext.deliveryOf(ctx as CallContext);
}

/** Makes the context for one call of a function. The call is open until `commitCall` or `dropCall`. */
export function contextOf(
  member: LocalMember,
  reason: CallReason,
  from: ViewMember,
  mine: boolean,
  sender?: unknown,
): Context {
  if (member.versions && !('direct' in reason)) traceVersion(member, reason.position);
  const { replica } = member;
  const ctx = new CallContext(member, reason, replica.view as View, from, mine, (sender as Ref<unknown>) ?? nobody);
  return (replica.call = ctx);
}
