/** Sends and timers for `nact-groups disk`, which has no node: it names their targets, and lists what is pending. */
import { Nobody } from 'nact';
import { blocksOf, prefixBytes } from '../codec/send-batch.js';
import { messageAt } from '../codec/trace-context.js';
import { decodePart } from '../codec/values.js';
import type { RefCodec } from '../codec/wire-format.js';
import type { LocalMember } from '../host/host.js';
import { anyRefs } from '../messages/references.js';
import { ShownRef } from '../operating/values.js';
import { sendTo, type ReplicatedContext, type SendTarget } from '../types/composing.js';

/** Takes the refs of a log, and those of a node that the user's module may have started. */
export const shownRefs: RefCodec = {
  isRef: (value) => value instanceof ShownRef || anyRefs.isRef(value),
  pack: (ref) => (ref instanceof ShownRef ? ref.packed : anyRefs.pack(ref)),
  unpack: (packed) => new ShownRef(packed),
};

/** A ref that is encoded as at a node. A `dispatch` to it does nothing. */
export function standIn(...packed: readonly string[]): Nobody {
  return Object.assign(new ShownRef(packed), new Nobody());
}

/** Stands for a target that only a running program knows. No group has this name. */
const unknownTarget = '\0';

function targetOf(to: unknown): SendTarget<unknown> | Nobody {
  if (typeof to === 'object' && to !== null && sendTo in to) return to as SendTarget<unknown>;
  const packed = typeof to === 'object' && to !== null && shownRefs.isRef(to) ? shownRefs.pack(to) : undefined;
  const [kind, name, key] = Array.isArray(packed) ? (packed as unknown[]) : [];
  // no state keeps a send to a single actor, but the log's release may refuse it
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
export function dropUnknownSends({ membership: { systemState } }: LocalMember): number {
  const [log] = systemState?.outboxes.get(unknownTarget) ?? [];
  if (!systemState || !log) return 0;
  systemState.outboxes.delete(unknownTarget);
  systemState.unconfirmed -= log.count;
  systemState.unconfirmedWeight -= log.weight;
  return log.count;
}

/** A line for each pending timer, in the order in which they fire, and for each unconfirmed send. */
export function* pendingLines({ membership: { systemState }, codec }: LocalMember): Iterable<object> {
  if (!systemState) return;
  for (const { at, name, message } of systemState.timers.all().toSorted((a, b) => a.at - b.at || a.number - b.number)) {
    const value = codec.decode(new Uint8Array(Buffer.from(message, 'latin1')));
    yield { event: 'pending-timer', ...(at < 0 ? { delay: -1 - at } : { at }), name: name ?? null, value };
  }
  for (const [target, logs] of systemState.outboxes) {
    for (const payload of logs.flatMap(({ entries }) => blocksOf(entries))) {
      // it only keeps the number of a send that this function has not made
      if (payload.length === prefixBytes) continue;
      const value = decodePart(payload, shownRefs, messageAt(payload, prefixBytes, payload.length), payload.length);
      yield { event: 'pending-send', target, value };
    }
  }
}
