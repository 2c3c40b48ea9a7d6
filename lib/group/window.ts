/**
 * Flow control. The send window limits the unstable bytes of a node, over all its groups, so that everything in flight
 * fits into the receivers' socket buffers.
 *
 * All senders share a receiver's buffer, so they divide the window among them. Each counts the active senders by the
 * frames that it receives. A new sender does a slow start: it begins with the share that is safe if all nodes begin at
 * once, and doubles it with each round of acknowledgements. By then the other senders have seen its frames and have
 * reduced their own shares.
 */
import type { Node } from '../state/node.js';
import type { NodeId } from '../ids.js';
import {
  ackLeastShare,
  ackShare,
  crowdGroups,
  frameOverheadBytes,
  senderForgottenAfter,
  stallRoundTrips,
} from '../limits.js';
import type { Group } from '../state/group.js';

/** The window of each node if all nodes send at once. It assumes at least four, since a small domain may grow. */
export function leastWindow(node: Node): number {
  return node.options.windowBytes / Math.max(4, node.domain?.nodes.length ?? 0);
}

/** Works out how far the window is open at present. */
export function updateWindow(node: Node): void {
  const { window, now, options } = node;
  const least = leastWindow(node);
  // a sender that waits for far members has not stopped sending
  const forgottenAfter = senderForgottenAfter + stallRoundTrips * node.distances.longest;
  if (window.unstable === 0 && now - window.sentAt > forgottenAfter) window.opened = least;
  let senders = 1;
  for (const [sender, at] of window.heardAt) {
    if (now - at > forgottenAfter) window.heardAt.delete(sender);
    else senders++;
  }
  window.limit = Math.max(least, Math.min(window.opened, options.windowBytes / senders));
}

/**
 * Notes that a frame of another sender has come. Between far nodes the window decides the throughput. There a node that
 * only orders multicasts, or sends tiny frames, gets no share: a sender that lacks room fills its frames.
 */
export function noteSender({ window, distances, now }: Node, sender: NodeId, bytes: number): void {
  if (distances.longest === 0 || bytes > frameOverheadBytes) window.heardAt.set(sender, now);
}

/** How wide the window is at present. */
export function ownWindow(node: Node): number {
  return Math.max(node.window.limit, leastWindow(node));
}

/**
 * How many bytes may come from a sender before this node acknowledges them, so that the sender never runs out of
 * window. `windowBytes` is the window that the sender says that it has, or 0 if it has not said.
 */
export function acknowledgedAfter(node: Node, windowBytes: number): number {
  const least = leastWindow(node);
  if (windowBytes === 0) return least * ackLeastShare;
  return Math.max(Math.min(windowBytes, least) * ackLeastShare, windowBytes * ackShare);
}

/** True if the window has room. If it has none, the group is woken as soon as there is room. */
export function hasWindow({ window }: Node, group: Group): boolean {
  if (window.unstable < window.limit) return true;
  window.waiting.add(group);
  return false;
}

/**
 * True if small multicasts may go with a frame that has to be sent although the window is full. They may exceed the
 * window by an eighth. If no multicast of this member is unstable, they may use all of `windowBytes`, so that there is
 * some progress: the window may be full of records that order the multicasts of others.
 */
export function hasRest({ window, options }: Node, group: Group): boolean {
  if (window.unstable < window.limit * 1.125) return true;
  return group.stableMessage === group.acceptedMessage && window.unstable < options.windowBytes;
}

/** Counts this many more bytes of this node as in flight. */
export function fillWindow({ window, now }: Node, bytes: number): void {
  window.unstable += bytes;
  window.sentAt = now;
}

/** Counts this many bytes of this node as stable, or as gone with their view. Groups that waited for room go on. */
export function openWindow(node: Node, bytes: number): void {
  if (bytes === 0) return;
  const { window, options } = node;
  window.unstable -= bytes;
  window.opened = Math.min(options.windowBytes, window.opened + bytes);
  if (window.waiting.size === 0) return;
  if (window.waiting.size > crowdGroups) return wakeFirst(node);
  for (const group of window.waiting) node.dirty.add(group);
  window.waiting.clear();
}

/** Lets the next waiting group go on, if room is left. Thousands may wait, and an ack makes room for few. */
export function wakeNext(node: Node): void {
  if (node.window.unstable < node.window.limit) wakeFirst(node);
}

function wakeFirst({ window: { waiting }, dirty }: Node): void {
  if (waiting.size === 0) return;
  const [first] = waiting;
  if (first && waiting.delete(first)) dirty.add(first);
}
