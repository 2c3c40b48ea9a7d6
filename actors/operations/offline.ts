/** Stand-ins for a member and for refs, so that a process without a node reads a log with a node's own code. */
import { Nobody } from 'nact';
import type { ViewInfo } from '../../lib/events.js';
import type { Rules } from '../../lib/legacy/rules.js';
import { codecOf } from '../storage/codec/codec.js';
import { codecName } from '../storage/codec/values.js';
import type { RefCodec } from '../storage/codec/wire-format.js';
import type { LocalMember } from '../groups/host/local-member.js';
import { Replica } from '../groups/host/replica/replica.js';
import { noteRules } from '../legacy/views.js';
import { viewOf } from '../groups/member/calling/views.js';
import { anyRefs } from '../groups/messages/references.js';
import { sendTo, type ReplicatedContext, type SendTarget } from '../groups/types/composing.js';
import type { Codec } from '../storage/codec/own-codec.js';
import { ShownRef } from '../groups/admin/values.js';
import { CallHistory } from '../groups/host/member-parts/call-history.js';
import { Transfers } from '../groups/host/member-parts/transfers.js';
import { NodeLife } from '../groups/host/node-parts/life.js';
import { Network } from '../groups/host/node-parts/network.js';
import { Extensions } from '../groups/host/runtime/extensions.js';

/** Takes the refs of a log, and those of a node that the user's module may have started. */
export const shownRefs: RefCodec = {
  isRef: (value) => value instanceof ShownRef || anyRefs.isRef(value),
  pack: (ref) => (ref instanceof ShownRef ? ref.packed : anyRefs.pack(ref)),
  unpack: (packed) => new ShownRef(packed),
};

/** A ref that is encoded as at a node. A `dispatch` to it does nothing. */
function standIn(...packed: readonly string[]): Nobody {
  return Object.assign(new ShownRef(packed), new Nobody());
}

/** Stands for a target that only a running program knows. No group has this name. */
const unknownTarget = '\0';

function targetOf(to: unknown): SendTarget<unknown> | Nobody {
  if (typeof to === 'object' && to !== null && sendTo in to) return to as SendTarget<unknown>;
  const packed = typeof to === 'object' && to !== null && shownRefs.isRef(to) ? shownRefs.pack(to) : undefined;
  const [kind, name, key] = Array.isArray(packed) ? (packed as unknown[]) : [];
  // no state keeps a send to a single actor, but the rules of an old log may refuse it
  if (kind === 'actor' || kind === 'temp' || kind === 'member' || kind === 'nobody') return new Nobody();
  const group = (kind === 'group' || kind === 'keyed') && typeof name === 'string' ? name : unknownTarget;
  return { [sendTo]: (message) => ({ group, message: kind === 'keyed' ? [key, message] : message }) };
}

/** Lets `ctx.send` take any target. Without a node, a variable that holds a ref in the program is often undefined. */
export function acceptAnyTarget(ctx: object): void {
  const { send } = ctx as ReplicatedContext;
  Object.defineProperty(ctx, 'send', { value: (to: unknown, message: unknown) => send(targetOf(to), message) });
}

/** Drops the sends to unknown targets, which no logged confirmation would remove. Returns their number. */
export function dropUnknownSends({ replica: { systemState } }: LocalMember): number {
  const [log] = systemState?.outboxes.get(unknownTarget) ?? [];
  if (!systemState || !log) return 0;
  systemState.outboxes.delete(unknownTarget);
  systemState.unconfirmed -= log.count;
  systemState.unconfirmedWeight -= log.weight;
  return log.count;
}

/** The props with which an actor reads its snapshots and messages. */
interface Readers {
  readonly restore?: ((snapshot: unknown) => unknown) | undefined;
  readonly codec?: Codec | undefined;
}

/** The parts of a member that restoring, decoding and contexts use. */
export function memberWithoutNode(group: string, loggedCodec: string, { restore, codec }: Readers = {}): LocalMember {
  const nobody = new Nobody();
  const asBytes = { decode: (bytes: Uint8Array) => bytes };
  return {
    group,
    phase: { kind: 'transferring', replica: 'awaited', behind: 0 } satisfies LocalMember['phase'],
    settings: { kind: 'replicated', order: 'total' },
    props: {},
    calls: new CallHistory(false),
    life: {},
    transfers: new Transfers(),
    extensions: new Extensions(),
    behavior: { restore },
    mailbox: { entries: [] },
    codec: loggedCodec === codecName ? codecOf(undefined, shownRefs) : codec ? codecOf(codec, shownRefs) : asBytes,
    replica: new Replica(loggedCodec !== codecName).copy({ isRecovering: true }),
    host: {
      runtime: { scheduler: { defer: setImmediate } },
      refs: shownRefs,
      life: new NodeLife(),
      network: new Network(),
      shards: { routes: new Map() },
      observers: {},
      extensions: new Extensions(),
      incarnation: {},
      system: { reference: nobody },
    },
    ref: standIn('group', group),
    actor: { name: group, path: { parts: [group] }, parent: { reference: nobody }, childReferences: [] },
    log: new Proxy({}, { get: () => () => undefined }),
  } as unknown as LocalMember;
}

/** Puts such a member into a view of its log. */
export function setLoggedView({ replica, group }: LocalMember, info: ViewInfo, rules: Rules): void {
  const view = viewOf(info, ({ name, id }) => ({ name, id, ref: standIn('member', group, id) }));
  replica.replayView(info, view);
  noteRules(view, rules);
}
