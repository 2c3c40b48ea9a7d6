/**
 * Group keys in the simulator: the layer of `lib/keying` between a process's core and the network, as the transports have it. It judges each
 * packet that leaves or comes:
 *
 *   - KEY-CLEAR. No user's message leaves in the clear.
 *   - KEY-GONE, KEY-ONCE, KEY-WORN. See `toy-cipher.ts`.
 *   - KEY-READ. A node reads what a node of its state has encrypted, if it has the key or had it a moment ago.
 *   - LIVE-KEY. Once nothing goes wrong any more, all nodes of a domain have one key.
 */
import { crc32 } from 'node:zlib';
import type { Millis } from '../../../lib/ids.js';
import { incarnationOf, type NodeId } from '../../../lib/ids.js';
import { epochOf, latestEpoch, encryptedSectionBytes, type Epoch } from '../../../lib/keying/group-keys.js';
import { obstacleOf, ready, step, type KeyingEffect, type KeyingEvent, Keying } from '../../../lib/keying/keying.js';
import { formerKeyMillis } from '../../../lib/limits.js';
import type { Config } from '../../../lib/membership/configuration.js';
import { takeApart } from '../../../lib/wire/parts.js';
import { drawKey, judgeHolders, toyCipher, type Ledger } from './toy-cipher.js';

/** How the nodes of a world use group keys. */
export interface GroupKeyPlan {
  /** What one key may encrypt, in blocks. */
  readonly blocksMax: number;
}

/** The group keys of one incarnation of a process. */
export interface KeyedIncarnation {
  readonly keying: Keying;
  readonly ledger: Ledger;
  readonly publicKey: string;
  /** When the incarnation stopped using each key that it has had. */
  readonly epochs: Map<Epoch, Millis>;
  /** For what time its tick is planned. */
  tickAt: Millis;
}

/** What encryption adds to a datagram: the core's have to be shorter by as much. */
export const keyedBytes = encryptedSectionBytes;

/** Clocks may run apart a little, and a key is needed a moment before it is forgotten. */
const readableMillis = 0.99 * formerKeyMillis;

/** An incarnation begins. */
export function createKeyedIncarnation(
  ledger: Ledger,
  plan: GroupKeyPlan,
  domain: string,
  id: NodeId,
): KeyedIncarnation {
  const publicKey = id;
  const { blocksMax } = plan;
  const cipher = toyCipher(ledger, { publicKey, blocksMax, config: () => keying.config });
  const keying: Keying = new Keying({ domain, self: id, cipher, blocksMax });
  return { keying, ledger, publicKey, epochs: new Map(), tickAt: Infinity };
}

/** The domain has a new state. */
export function followState(incarnation: KeyedIncarnation, config: Config, now: Millis): readonly KeyingEffect[] {
  for (const { publicKey, joined } of config.nodes) incarnation.ledger.joined.set(publicKey, joined);
  return stepKeys(incarnation, { kind: 'state', config, key: drawKey(incarnation.ledger) }, now);
}

/** Steps the layer, and judges what comes of it. */
export function stepKeys(incarnation: KeyedIncarnation, event: KeyingEvent, now: Millis): readonly KeyingEffect[] {
  const { keying, epochs, ledger, publicKey } = incarnation;
  const before = latestEpoch(keying.keys);
  const isReadable = event.kind === 'receive' && shouldRead(incarnation, event.bytes, now);
  step(keying, event, now);
  const effects = ready(keying);
  const after = latestEpoch(keying.keys);
  if (after !== before) {
    epochs.set(before, now);
    epochs.set(after, Infinity);
  }
  const { config, keys } = keying;
  const [latest] = keys.held;
  const isNews = event.kind === 'state' || after !== before;
  if (isNews && config !== null && latest !== undefined && obstacleOf(keying) === null) {
    judgeHolders(ledger, publicKey, latest.key, config);
  }
  for (const effect of effects) {
    if (effect.kind === 'send' && has(effect.bytes, 'payload')) {
      ledger.fail('KEY-CLEAR', `${publicKey} sends what users say in the clear`);
    }
    if (effect.kind === 'send' && has(effect.bytes, 'sealed')) ledger.sent.add(crc32(effect.bytes));
  }
  if (isReadable && !effects.some((effect) => effect.kind === 'take' && isReading(effect.bytes, event.bytes)))
    ledger.fail('KEY-READ', `${publicKey} cannot read what a node of its domain has said`);
  return effects;
}

function has(bytes: Uint8Array, wanted: 'payload' | 'sealed'): boolean {
  return takeApart(bytes).parts.some(({ purpose }) => purpose === wanted);
}

/** True if what a node has taken is the content of a packet. The empty packet of K5 leaves only its head. */
function isReading(taken: Uint8Array, packet: Uint8Array): boolean {
  const { head } = takeApart(packet);
  const isEmpty = packet.length <= head.length + encryptedSectionBytes;
  return has(taken, 'payload') || (isEmpty && taken.length === head.length);
}

/** True if the incarnation is bound to read a packet. */
function shouldRead({ keying, epochs, ledger }: KeyedIncarnation, bytes: Uint8Array, now: Millis): boolean {
  if (keying.config === null || !ledger.sent.has(crc32(bytes))) return false;
  const { header, parts } = takeApart(bytes);
  const section = parts.find(({ purpose }) => purpose === 'sealed')?.bytes;
  if (section === undefined || !keying.config.nodes.some(({ id }) => incarnationOf(id) === header.source)) return false;
  return now < (epochs.get(epochOf(section)) ?? -Infinity) + readableMillis;
}

/** LIVE-KEY: what keeps these from having one key in common, in words. */
export function missingKey(incarnations: readonly KeyedIncarnation[]): string | undefined {
  const epochs = incarnations.map(({ keying }) => latestEpoch(keying.keys));
  for (const [index, { keying, publicKey }] of incarnations.entries()) {
    const obstacle = obstacleOf(keying);
    if (obstacle !== null) return `${publicKey}: ${obstacle}`;
    if (epochs[index] !== epochs[0]) return `${publicKey} has another key than the others: ${epochs.join(' ')}`;
    if (keying.held.length > 0) return `${publicKey} holds ${keying.held.length} packets back`;
  }
  return undefined;
}
