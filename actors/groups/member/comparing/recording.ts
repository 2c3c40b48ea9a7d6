/**
 * Records hashes of a function's *results* (replies, sends and timers), and picks parts of the state to fingerprint.
 * They are compared with the other replicas (rounds.ts) and with a replay of the log (durable/replay-check.ts).
 */
import { inspect } from 'node:util';
import { asContents } from '../../../../lib/contents.js';
import { hashOfBytes, hashOfText, hintsIn, mixed, type Path, type Print } from '../../../storage/codec/fingerprint.js';
import type { Host } from '../../host/host.js';
import type { LocalMember } from '../../host/local-member.js';
import type { StagedEffect } from '../../host/replica/effect-state.js';
import type { Comparing } from '../../host/replica/replica.js';
import type { Runtime } from '../../host/runtime/runtime.js';

/** A member keeps its last message of up to this size, since that may name keys of the state. */
export const hintBytesMax = 4096;
/** A shard remembers the keys of so many calls at least. */
const keysMin = 4096;
/**
 * The budget for fingerprints, in units of work per millisecond, for each of the two uses. A second's worth can be
 * saved.
 */
const workPerMilli = 20;

/** True if results are recorded, for the other replicas or for the log. */
export function isRecorded({ forPeers, forLog }: Comparing): boolean {
  return forPeers !== undefined || forLog !== undefined;
}

/** Records the hash of an encoded reply, without its first byte, which marks the format. */
export function noteReply({ forPeers, forLog }: Comparing, position: number, bytes: Uint8Array): void {
  const hash = hashOfBytes(bytes, 1);
  forPeers?.add(position, 'reply', hash);
  forLog?.add(position, 'reply', hash);
}

/** Notes the sends and timers of one message. */
export function noteEffects({ forPeers, forLog }: Comparing, position: number, effects: readonly StagedEffect[]): void {
  let hash = 0;
  for (const effect of effects) {
    if (effect.kind === 'send') hash = mixed(hashOfText(effect.target, hash), effect.hash);
    else if (effect.kind === 'cancel') hash = hashOfText(effect.name, hash);
    else hash = mixed(hashOfText(effect.message, hashOfText(effect.name ?? '', hash)), effect.at);
    if (effect.kind === 'after' && effect.every) hash = mixed(hash, effect.every);
  }
  forPeers?.add(position, 'effects', hash);
  forLog?.add(position, 'effects', hash);
}

/** Records the key of the sharded actor that the message at this position is for. */
export function noteKey(comparing: Comparing, position: number, key: string): void {
  if (!isRecorded(comparing)) return;
  const keys = (comparing.keys ??= []);
  if (keys.push(position, key) > 4 * keysMin) keys.splice(0, 2 * keysMin);
}

/** What the members compare: the actors of a shard, the user's digest, or the state. Throws as `digest` does. */
export function comparedIn({ behavior, replica, host, group }: LocalMember): unknown {
  const { state } = replica;
  if (host.shards.routes.has(group)) return (state as { actors: unknown }).actors;
  return behavior.digest ? behavior.digest(state) : state;
}

/** As {@link comparedIn}, for an operator's repair. Only a repair covers all shards of a group that has several. */
export function allComparedIn(member: LocalMember): unknown {
  const { host, group, replica } = member;
  const others = host.shards.routes.has(group) && (replica.state as { others?: { actors: unknown }[] }).others;
  return others ? [comparedIn(member), ...others.map(({ actors }) => actors)] : comparedIn(member);
}

/**
 * What fingerprints are taken of: 0 the state, 1 the user's `digest`, 2 the user's `snapshot`. A deploy may change the
 * basis without changing the state, so only fingerprints with the same basis are comparable.
 */
export function basisOf(member: LocalMember): number {
  return isOpaque(member) ? 2 : member.behavior.digest && !member.host.shards.routes.has(member.group) ? 1 : 0;
}

/** True if the state may hold local data, so that only the user's `snapshot` tells which parts are replicated. */
export function isOpaque({ behavior, host, group }: LocalMember): boolean {
  return behavior.snapshot !== undefined && behavior.digest === undefined && !host.shards.routes.has(group);
}

/** Keys at which the state has probably changed after this position, the latest first. */
export function hintsOf({ replica }: LocalMember, after: number): Iterable<unknown> {
  const { keys, message } = replica.comparing;
  if (!keys) return hintsIn(message);
  const hints = new Set<unknown>();
  for (let i = keys.length - 2; i >= 0 && (keys[i] as number) > after && hints.size < 256; i -= 2)
    hints.add(keys[i + 1]);
  return hints;
}

/** In words: the position, and the key or the part of the state. */
export function placeOf({ host, group, replica }: LocalMember, position: number, path: Path = []): string {
  const { keys = [] } = replica.comparing;
  const route = host.shards.routes.get(group);
  const key = path[0] ?? (keys.includes(position) ? keys[keys.indexOf(position) + 1] : undefined);
  if (key === undefined) return `at position ${position}`;
  const steps = route ? [route.label(String(key))] : path;
  const shown = steps.map((step) => inspect(step, { maxStringLength: 100 })).join('.');
  // a path within a state may name the key of a map or of a session
  return `of key ${route ? shown : asContents(shown)} at position ${position}`;
}

/** The limits on a node's work on samples. Kept in `host.extensions`. */
class Allowances {
  readonly forPeers: Allowance;
  readonly forLog: Allowance;

  constructor(runtime: Runtime) {
    this.forPeers = new Allowance(runtime);
    this.forLog = new Allowance(runtime);
  }
}

/** How much a node may work on the samples for other replicas, and on those for its logs. */
export function allowancesOf({ extensions, runtime }: Host): Allowances {
  return extensions.get(Allowances, () => new Allowances(runtime));
}

/** A token bucket, which limits the work on samples. */
class Allowance {
  #paidUntil = -Infinity;

  constructor(private readonly runtime: Runtime) {}

  /** The work that the node may do now; negative if it has done too much. */
  left(): number {
    return workPerMilli * Math.min(1000, this.runtime.now() - this.#paidUntil);
  }

  /** Takes fingerprints for about `least` work, or up to `most` if there is credit. True if it has taken the last. */
  draw(prints: Iterator<Print, void>, into: Print[], [least, most]: readonly [number, number]): boolean {
    const left = this.left();
    let [work, isDone] = [0, false];
    while (!isDone && work < Math.max(least, Math.min(left, most))) {
      const { value } = prints.next();
      isDone = value === undefined;
      if (value) work += 4 + value[2] + value[0].join().length / 16;
      if (value) into.push(value);
    }
    this.#paidUntil = this.runtime.now() - Math.max(-most, left - work) / workPerMilli;
    return isDone;
  }
}
