/**
 * Keeps an actor's sends in FIFO order when a split moves its shard to a new group (rule M14). The earlier sends stay
 * in the outbox of the old group, the *ancestor*. They are *precedents*: later sends to the same target wait for them.
 * The new group's relay (relay.ts) polls the ancestor until they are confirmed, and then has the replicas drop them.
 *
 * The relay polls even if it has nothing to send, so that a later loss of the ancestor blocks nothing.
 */
import { Backoff } from '../../../../lib/backoff.js';
import { isGone } from '../../../../lib/member-phase.js';
import { partIn } from '../../../../lib/shard-names.js';
import { internal, kindProbe } from '../../../storage/codec/internal.js';
import { packInquiry, type Precedent, precedentsMax } from '../../../storage/codec/precedents.js';
import type { LocalMember } from '../../host/local-member.js';
import type { Relay } from '../../host/replica/effect-state.js';
import type { SystemState } from '../../host/replica/system-state.js';
import { isAbsent } from './obstacles.js';
import { relayRequest } from './transmitting.js';

/** The first and the longest pause between two rounds of probes, in milliseconds. */
const pauseMillisMin = 10;
const pauseMillisMax = 250;
/** The bytes of a precedent beyond its names, at most. */
const rowBytes = 24;

/** The probes of one ancestor. */
interface Asking {
  readonly member: LocalMember;
  readonly state: Relay;
  readonly ancestor: string;
  readonly wake: () => void;
  readonly backoff: Backoff;
}

/** Begins to ask the ancestors, once. Calls `wake` when one has confirmed something. */
export function askAncestors(member: LocalMember, { precedents }: SystemState, state: Relay, wake: () => void): void {
  if (state.isAsking) return;
  state.isAsking = true;
  for (const ancestor of new Set([...precedents.values()].flat().map(([, source]) => source)))
    beginRound({ member, state, ancestor, wake, backoff: new Backoff(pauseMillisMin, pauseMillisMax) });
}

/** The targets whose precedents a marker may drop. */
export function clearedTargets({ precedents }: SystemState, { cleared }: Relay): string[] {
  return [...precedents].filter(([, all]) => all.every((each) => cleared.has(each))).map(([target]) => target);
}

function beginRound(asking: Asking): void {
  const { member, state, ancestor } = asking;
  const all = [...(member.replica.systemState?.precedents.values() ?? [])].flat();
  const open = all.filter((each) => each[1] === ancestor && !state.cleared.has(each));
  const hopeful = open.filter(([target]) => !isAbsent(member.host, target));
  if (open.length > 0) ask(asking, hopeful);
}

function ask(asking: Asking, rest: readonly Precedent[]): void {
  const { member, state, ancestor, wake } = asking;
  const { host, group } = member;
  if (member.replica.composing.relay !== state || isGone(member) || host.life.phase !== 'running') return;
  if (rest.length === 0 || isAbsent(host, ancestor) || host.shards.routes.get(ancestor)?.refusal()) {
    host.runtime.after(asking.backoff.next(), () => beginRound(asking), 'background');
    return;
  }
  const precedents = firstOf(rest, host.options.messageBytesMax / 2);
  const probe = internal(kindProbe, packInquiry({ part: partIn(ancestor, group), precedents }));
  relayRequest(member, ancestor, probe, ({ why }) => {
    const confirmed = /^[01]+$/.test(why) ? precedents.filter((_, i) => why[i] === '1') : [];
    for (const each of confirmed) state.cleared.add(each);
    if (confirmed.length > 0) wake();
    ask(asking, rest.slice(precedents.length));
  });
}

/** The first precedents that fit into a probe of so many bytes; at least one. */
function firstOf(precedents: readonly Precedent[], room: number): Precedent[] {
  return precedents.slice(0, precedentsMax).filter((each, i) => {
    room -= Buffer.byteLength(each.join('')) + rowBytes;
    return i === 0 || room >= 0;
  });
}
