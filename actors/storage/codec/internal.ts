/**
 * Messages between the members of a group that are multicast like the user's. They have a place in the order and count
 * in receipts, but the user's function does not see them.
 *
 * Such a payload consists of a marker, a kind and a body. The library's codec never writes the marker as the first
 * byte. If the bytes of a user's own codec begin with it, they are sent behind a marker and a kind that say so.
 */
import { withFirst } from './pool.js';
import { FirstByte } from './wire-format.js';

/** Proposes a structure: see structures.ts. */
export const kindStructure = 1;
/** The digest of a state: see member/repairing/digests.ts. */
export const kindDigest = 3;
/** Messages that a member left out: see member/repairing/omissions.ts. */
export const kindVerdict = 4;
/** A user's message whose first byte is the marker. */
export const kindMessage = 2;
/** A user's message with its trace: see trace-context.ts. */
export const kindTraced = 5;
/** The states that a member brings back from its component: see member/merging/. */
export const kindCarried = 6;
/** A message that another replicated actor has sent with `ctx.send`: see send-batch.ts. The user's function sees it. */
export const kindSent = 7;
/** Fires the earliest timer of `ctx.after`, if that is due. The user's function sees the timer's message. */
export const kindFire = 8;
/** Names the source and the numbers of the sends that follow from the same member. */
export const kindOpen = 9;
/** Follows those sends. The members reply with the number up to which they have the source's sends. */
export const kindClose = 10;
/** Tells a source which of its sends are confirmed: see member/composing/relay.ts. */
export const kindRelayed = 11;
/** A request with a batch of sends. It is never multicast as it is. */
export const kindBatch = 12;
/** A request that a member answers outside its mailbox: see `ProbeQuestion` in send-batch.ts. It is never multicast. */
export const kindProbe = 13;
/** The versions that a member can run, and the change to one: see member/versions/. */
export const kindVersions = 14;
export const kindSwitch = 15;
/** Makes all members compare their whole states. Its body names the node whose state counts, if one does. */
export const kindRepair = 16;
/** Begins the hold of a restored copy with the body 1, and ends it with 0: see member/composing/hold.ts. */
export const kindHold = 17;

/** A payload for members. */
export function internal(kind: number, body: Uint8Array): Uint8Array {
  return withFirst(FirstByte.internal, withFirst(kind, body));
}

/** The kind of a payload; 0 for a user's message. */
export function kindOf(payload: Uint8Array): number {
  const kind = payload[0] === FirstByte.internal ? payload[1] : 0;
  return kind === undefined || kind === kindMessage || kind === kindTraced ? 0 : kind;
}

/** The body of a payload for members. */
export function bodyOf(payload: Uint8Array): Uint8Array {
  return payload.subarray(2);
}

/** A message from a user's own codec, marked if it could be taken for one of ours. */
export function guarded(message: Uint8Array): Uint8Array {
  return message[0] === FirstByte.internal ? internal(kindMessage, message) : message;
}

/** The message that was given to {@link guarded}. */
export function unguarded(payload: Uint8Array): Uint8Array {
  return payload[0] === FirstByte.internal ? bodyOf(payload) : payload;
}
