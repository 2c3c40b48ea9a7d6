/**
 * Group rekeying: a new group key whenever a node leaves the configuration. An excluded or departed node cannot decrypt
 * later traffic, even with the domain's keys and all its old group keys. (JGroups calls this `change_key_on_leave`. In
 * the literature on secure group communication it is centralized key distribution, here by the oldest node.)
 *
 * The domain's key admits nodes, and still encrypts every packet. Inside that, this layer encrypts users' payloads
 * (multicasts, point-to-point messages, states) under the group key. It leaves the membership protocol's messages
 * alone, so membership never waits for a key.
 *
 * docs/internals/protocol.md states the rules, K1 to K9:
 *
 * - An *epoch* begins with each configuration that drops a node (K1), and has that configuration's number. So all nodes
 *   agree on it.
 * - The oldest node draws the key and sends it to each other node (K2, K3), in `distribution.ts`. A node that lacks it
 *   asks (K5).
 * - Until it has the key, a node queues outgoing payloads and those that it cannot decrypt yet (K4), in `sending.ts`
 *   and `receiving.ts`. No payload travels outside the group key (K9).
 * - The usage limit and the lifetime of a key (K6, K7) are in `group-keys.ts`.
 *
 * No node waits for ever. Requests and keys take the paths of heartbeats. So if no answer comes, one of the two nodes
 * does not hear the other. The domain then excludes one of them, and that begins the next epoch.
 *
 * It is a stepped state machine like the core: {@link step} takes an event, and {@link ready} returns the effects.
 */
import { assertNever } from '../assert.js';
import type { Millis } from '../ids.js';
import type { Config } from '../membership/configuration.js';
import { askIfDue, askLater, begin, give, isOldest, takeOffered } from './distribution.js';
import { forgetSenders, latestEpoch } from './group-keys.js';
import { openWaiting, receive, unlessMalformed } from './receiving.js';
import { send } from './sending.js';
import { isReady, waitingFor, type Keying, type KeyingEffect, type KeyingEvent } from './state.js';

export { Keying } from './state.js';
export type { KeyingEffect, KeyingEvent, PacketRoute } from './state.js';

/** Takes in one event. */
export function step(keying: Keying, event: KeyingEvent, now: Millis): void {
  switch (event.kind) {
    case 'state':
      return follow(keying, event.config, event.key, now);
    case 'send':
      return send(keying, event.bytes, event.way);
    case 'receive':
      return unlessMalformed(keying, () => receive(keying, event, now));
    case 'tick':
      return askIfDue(keying, now);
    default:
      return assertNever(event);
  }
}

/** What is to be done, in order. */
export function ready(keying: Keying): readonly KeyingEffect[] {
  const { effects } = keying;
  keying.effects = [];
  return effects;
}

/** When the next `tick` is due, in the time base of `now`. */
export function nextTick({ askAt }: Keying): Millis {
  return askAt;
}

/** This incarnation is over: frees what waits. */
export function end(keying: Keying): void {
  keying.held = [];
  keying.waiting.clear();
  keying.askAt = Infinity;
}

function follow(keying: Keying, config: Config, key: Uint8Array, now: Millis): void {
  const before = keying.config;
  keying.config = config;
  keying.nodes = new Map(config.nodes.map((node) => [node.incarnation, node]));
  if (before === null) keying.entered = config.number;
  else noteChanges(keying, before, config);
  if (isOldest(keying, config)) {
    const isNew = !isReady(keying);
    if (isNew) begin(keying, config.number, key, now);
    for (const node of config.nodes) if (isNew || node.joined === config.number) give(keying, config, node, false);
  } else takeOffered(keying, now);
  if (!isReady(keying)) askLater(keying, now);
  openWaiting(keying, now);
}

/** Sees whether this configuration begins an epoch (K1). */
function noteChanges(keying: Keying, before: Config, config: Config): void {
  const { keys, options } = keying;
  const present = new Set(config.nodes.map(({ id }) => id));
  if (before.nodes.every(({ id }) => present.has(id))) return;
  keying.needed = config.number;
  const publicKeys = new Set(config.nodes.map(({ publicKey }) => publicKey));
  forgetSenders(keys, publicKeys);
  options.cipher.keepOnly(publicKeys);
}

/** Why this node holds back users' payloads, in words; null if it does not. */
export function obstacleOf(keying: Keying): string | null {
  return isReady(keying) || keying.config === null ? null : waitingFor(keying.config);
}

/** Counters of this incarnation, and the number of the latest epoch of which this node has the key. */
export function statisticsOf({ counts, keys }: Keying): Readonly<Record<string, number>> {
  return { ...counts, groupKeyEpoch: latestEpoch(keys) };
}
