/**
 * The replicated state of `nact-groups member`: a key-value map, and a running digest of all messages in total order.
 * Two members with the same digest have applied the same messages in the same order.
 *
 * Members receive messages of weaker orders in different sequences. So these messages do not change the digest.
 *
 * The state changes in place: a copy of a large state for each message would cost more than the message.
 */
import { digestOf } from '../../groups/api/index.js';

/** A message to the group. Byte arrays only create load. */
export type MemberMessage =
  | Uint8Array
  | { readonly type: 'say'; readonly text: string }
  | { readonly type: 'ask'; readonly text: string }
  | { readonly type: 'set'; readonly key: string; readonly value: string };

/** The replicated state. */
export interface MemberState {
  readonly entries: Map<string, string>;
  /** Number of messages applied in total order. */
  applied: number;
  /**
   * Position of the last message in the total order. It is part of the state, so that a joiner knows it before its
   * first message.
   */
  position: number;
  /** Running hash over the senders and first bytes of these messages, 32 bits. */
  chain: number;
}

/** The state of a new group. */
export function emptyState(): MemberState {
  return { entries: new Map(), applied: 0, position: 0, chain: 0 };
}

/** A copy that later messages do not change. */
export function copyState(state: MemberState): MemberState {
  return { ...state, entries: new Map(state.entries) };
}

/** Applies a message. `position` is 0 if the message did not come in total order. */
export function applyMessage(state: MemberState, message: MemberMessage, from: string, position: number): MemberState {
  if (!(message instanceof Uint8Array) && message.type === 'set') state.entries.set(message.key, message.value);
  if (position === 0) return state;
  state.applied += 1;
  state.position = position;
  state.chain = mix(state.chain, hashText(from));
  if (message instanceof Uint8Array)
    for (let i = 0; i < Math.min(8, message.length); i++) state.chain = mix(state.chain, message[i] ?? 0);
  return state;
}

/** Two members that applied the same messages in different orders have different digests. */
export function stateDigest(state: MemberState): string {
  return digestOf({ ...state, entries: [...state.entries].sort(([a], [b]) => (a < b ? -1 : 1)) });
}

const hashes = new Map<string, number>();

function hashText(text: string): number {
  return hashes.getOrInsertComputed(text, () =>
    text.split('').reduce((hash, char) => mix(hash, char.charCodeAt(0)), 0),
  );
}

/** One step of FNV-1a. */
function mix(hash: number, value: number): number {
  return Math.imul((hash ^ value) >>> 0, 16_777_619) >>> 0;
}
