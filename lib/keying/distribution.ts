/**
 * Distributes the group key. The oldest node draws it and sends it to each other node, encrypted for that node alone. A
 * node that lacks the key asks the oldest for it, with exponential back-off.
 */
import { backoff } from '../backoff.js';
import { incarnationOf, type Millis } from '../ids.js';
import { groupKeyAskDelay, groupKeyAskDelayMax, groupKeyAsksByUnicast, groupKeyAsksToWarn } from '../limits.js';
import type { Config, NodeInfo } from '../membership/configuration.js';
import { Section, packetOf } from '../wire/packet.js';
import { beginEpoch, latestEpoch, type Epoch } from './group-keys.js';
import { contextOf, groupKeyMessage, type GroupKeyMessage } from './messages.js';
import { sendHeld } from './sending.js';
import { isReady, oldestOf, stampOf, waitingFor, type Keying } from './state.js';
import { encode } from '../wire/schema.js';

/** True if this node draws the keys of this configuration. */
export function isOldest({ options }: Keying, config: Config): boolean {
  return oldestOf(config).id === options.self;
}

/** Uses the key of a later epoch from now on. */
export function begin(keying: Keying, epoch: Epoch, key: Uint8Array, now: Millis): void {
  beginEpoch(keying.keys, epoch, key, now);
  keying.counts.groupKeysTaken += 1;
  if (!isReady(keying)) return;
  keying.askAt = Infinity;
  keying.asks = 0;
  sendHeld(keying);
}

/** Gives a node the latest key. `again`: by multicast too, because a path may drop unicasts. */
export function give(keying: Keying, config: Config, to: NodeInfo, again: boolean): void {
  const { self, cipher } = keying.options;
  const latest = keying.keys.held[0];
  if (to.id === self || latest === undefined) return;
  const { epoch, key } = latest;
  const given = cipher.give(to.publicKey, contextOf(config, epoch, config.number, self, to.id), key);
  if (given !== null) tell(keying, config, to, { kind: 'give', at: config.number, epoch, given }, again);
}

/** Schedules the next request for the key. Each waits twice as long as the one before. */
export function askLater(keying: Keying, now: Millis): void {
  if (keying.askAt !== Infinity) return;
  keying.askAt = now + backoff(groupKeyAskDelay, groupKeyAskDelayMax, keying.asks);
}

/** Asks the oldest node for the key, if it is time. */
export function askIfDue(keying: Keying, now: Millis): void {
  const { config } = keying;
  if (now < keying.askAt || config === null) return;
  keying.askAt = Infinity;
  keying.asks += 1;
  if (keying.asks % groupKeyAsksToWarn === 0) {
    keying.effects.push({ kind: 'warn', message: `${waitingFor(config)}; what it has to send waits` });
  }
  const again = keying.asks > groupKeyAsksByUnicast;
  tell(keying, config, oldestOf(config), { kind: 'ask', again }, again);
  askLater(keying, now);
}

function tell(keying: Keying, config: Config, to: NodeInfo, said: GroupKeyMessage, byMulticast: boolean): void {
  const header = {
    domain: keying.domain,
    source: incarnationOf(keying.options.self),
    destination: to.incarnation,
    ...stampOf(config),
  };
  const bytes = packetOf(header, [Section.groupKey, encode(groupKeyMessage, said)]);
  keying.effects.push({ kind: 'send', way: { kind: 'unicast', to: to.address }, bytes });
  if (byMulticast) keying.effects.push({ kind: 'send', way: { kind: 'multicast' }, bytes });
}

/** Takes in a key, or a request for one. True if this node now has a new key. */
export function hear(keying: Keying, source: NodeInfo | undefined, said: GroupKeyMessage, now: Millis): boolean {
  const { config } = keying;
  if (said.kind === 'give') {
    keying.offered = said;
    return takeOffered(keying, now);
  }
  if (config !== null && source !== undefined && isOldest(keying, config)) give(keying, config, source, said.again);
  return false;
}

/**
 * Takes the key that this node was given, if it is from the oldest node of this node's configuration. True if this node
 * uses it from now on.
 */
export function takeOffered(keying: Keying, now: Millis): boolean {
  const { config, offered } = keying;
  if (config === null || offered === null) return false;
  // the epoch begins with a configuration that this node does not know yet, and the giver may be gone in that
  // configuration
  if (offered.epoch > config.number) return false;
  keying.offered = null;
  // the giver did not know the configuration that let this node in, so it may not know either that a node is gone
  if (offered.at < keying.entered) return false;
  if (offered.epoch <= latestEpoch(keying.keys)) return false;
  const { self, cipher } = keying.options;
  const { publicKey, id } = oldestOf(config);
  const key = cipher.take(publicKey, contextOf(config, offered.epoch, offered.at, id, self), offered.given);
  if (key === null) {
    keying.counts.payloadsRefused += 1;
    return false;
  }
  begin(keying, offered.epoch, key, now);
  return true;
}
