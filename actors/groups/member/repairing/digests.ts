/**
 * Finds out whether the replicas are still equal. At every position that is a multiple of `digests`, each member
 * computes a digest of its state and sends it to the others.
 *
 * Replicas differ if their function uses random numbers, a clock or a file, or if the processes run different versions
 * of the function. The protocol cannot notice that; only a comparison of the results can. All members agree on the
 * positions and on the view at each position, and `onView` runs between two deliveries. So all digests for a position
 * describe the same point of the order.
 *
 * Members send their digests in total order. So the survivors of a view change agree on which replicas differ
 * (polls.ts), and at least one member with the right state stays while the others fetch it. The digest of a member that
 * is not in the next view does not count, because that member may have seen another order.
 */
import type { Delivery, ViewInfo } from '../../../../lib/events.js';
import { nameOf } from '../../../../lib/ids.js';
import { digestChecksMax, digestLengthMax } from '../../../../lib/limits.js';
import { isCurrent, isJoined, isSettled } from '../../../../lib/member-phase.js';
import { decode } from '../../../storage/codec/decoder.js';
import { digestWith } from '../../../storage/codec/digest.js';
import { encode } from '../../../storage/codec/encoder.js';
import { bodyOf, kindDigest } from '../../../storage/codec/internal.js';
import { sizeOf } from '../../../storage/codec/snapshot.js';
import { summaryOf } from '../../../storage/codec/thrown.js';
import { noRefs } from '../../../storage/codec/wire-format.js';
import { GroupFull, NotDecodable } from '../../errors/errors.js';
import type { LocalMember } from '../../host/local-member.js';
import type { Digests } from '../../host/member-parts/props.js';
import type { MemberPoll } from '../../host/replica/replica.js';
import { outlineOf } from '../../host/replica/system-state.js';
import { sendInternal } from '../../messages/sending.js';
import { printOfWhole } from '../comparing/full-fingerprint.js';
import { basisOf } from '../comparing/recording.js';
import { setLosingAside } from '../transfer/set-aside.js';
import { diverged } from './diverged.js';
import { dropGone, includesName, missingFrom, openPoll, resultOf, say } from './polls.js';

/**
 * A larger state gets a digest only if the user gives a `digest` function. The default digest would hold up the node
 * for too long. In bytes.
 */
const stateBytesMax = 1024 * 1024;

/** A repair that lacks an answer for so many milliseconds is given up. */
export const repairMillisMax = 600_000;

/** Computes and sends a digest if it is time for one. Called when the actor has applied a user's message. */
export function noteApplied(member: LocalMember, digests: Digests, { position, view }: Delivery): void {
  const { viewInfo } = member.replica;
  if (position % digests.every !== 0) return;
  // the message may belong to an earlier incarnation of the node
  if (!isSettled(member) || viewInfo?.id !== view.id) return;
  const digest = withSystemState(member, digestOfState(member, digests));
  traceDigest(member, view, position, digest);
  if (view.members.length > 1) submit(member, view, position, digest);
}

/** Compares the whole states at an operator's wish. The actor waits for that. */
export async function takeRepair(member: LocalMember, item: Delivery): Promise<void> {
  const { position, view, payload, from, message, time } = item;
  const { comparing } = member.replica;
  const repairs = (comparing.repairs ??= []);
  for (const earlier of repairs) if (time >= earlier.time + repairMillisMax) comparing.digests.delete(earlier.position);
  const isSecond = repairs.some((earlier) => comparing.digests.has(earlier.position));
  const print = isSecond ? undefined : await printOfWhole(member).catch(() => undefined);
  if (!isSettled(member)) return;
  repairs.push({ id: `${from.id}:${message}`, position, time, keep: Buffer.from(bodyOf(payload)).toString() });
  const digest = print === undefined ? 'none' : `${basisOf(member)} ${withSystemState(member, String(print))}`;
  submit(member, view, position, isSecond ? 'busy' : digest);
}

/** Why these answers to a repair do not tell which state is right. */
function doubtAbout(poll: MemberPoll<string>, agreed: string, keep: string): string | undefined {
  const answers = [...poll.values()];
  if (answers.includes('busy')) return 'another repair was running; try again';
  if (keep !== '' && !includesName(poll, keep)) return `${keep} has no replica of it any more`;
  if (agreed === 'none') return 'digest or snapshot throws at the state to keep; name another node with --keep';
  const isMixed = new Set(answers.map((answer) => answer?.[0])).size > 1;
  return isMixed && keep === '' ? 'only some replicas have a working digest or snapshot; use --keep' : undefined;
}

function submit(member: LocalMember, view: ViewInfo, position: number, digest: string): void {
  const { comparing } = member.replica;
  comparing.digests.set(position, openPoll(view));
  if (comparing.digests.size > digestChecksMax) giveUpOldest(member);
  try {
    sendInternal(member, kindDigest, encode([position, digest], noRefs), false);
  } catch (error) {
    if (!(error instanceof GroupFull)) throw error;
    member.log.info(`the digest of '${member.group}' at position ${position} is not sent: ${error.message}`);
  }
}

/** Lets a digest of the user's state cover the system state (timers and sends) too. */
export function withSystemState({ replica: { systemState } }: LocalMember, digest: string): string {
  return systemState ? digestWith(noRefs, [digest, outlineOf(systemState)]).slice(0, 16) : digest;
}

function digestOfState(member: LocalMember, digests: Digests): string {
  const { replica, host, group, behavior } = member;
  const { state } = replica;
  if (behavior.digest) {
    try {
      return behavior.digest(state).slice(0, digestLengthMax);
    } catch (error) {
      member.log.error(`the digest of '${group}' threw: ${summaryOf(error)}`);
      return 'none';
    }
  }
  if (sizeOf(state, stateBytesMax) <= stateBytesMax) return digestWith(host.refs, state).slice(0, 16);
  if (!digests.warned) {
    digests.warned = true;
    member.log.warn(`the state of '${group}' is too large for digests: give the actor a \`digest\` function`);
  }
  return 'too large';
}

/** Writes a digest to the trace, so that a reader of the traces can compare the replicas. */
export function traceDigest(member: LocalMember, view: ViewInfo, position: number, h: string): void {
  const { trace } = member.host.incarnation;
  if (!trace) return;
  const component = member.merging && { dom: view.domain };
  trace.record({ e: 'hash', g: member.group, ...component, v: String(view.id), pos: position, h });
  trace.flush();
}

/**
 * Drops the oldest comparison, which has no result yet. The log reports only the first such case until a comparison has
 * a result again.
 */
function giveUpOldest({ replica, group, log }: LocalMember): void {
  const { comparing } = replica;
  for (const [position, poll] of comparing.digests) {
    comparing.digests.delete(position);
    if (comparing.isBehind) return;
    comparing.isBehind = true;
    log.info(`'${group}' is not compared at position ${position}: no digest of ${missingFrom(poll).join(', ')}`);
    return;
  }
}

/** Takes the digest that a member has sent. Throws {@link NotDecodable}. */
export function takeDigest(member: LocalMember, { from, payload }: Delivery): void {
  const said = decode(bodyOf(payload), noRefs);
  const [position, digest] = Array.isArray(said) ? (said as unknown[]) : [];
  if (typeof position !== 'number' || typeof digest !== 'string') throw new NotDecodable('malformed digest');
  const poll = member.replica.comparing.digests.get(position);
  if (poll && say(poll, from, digest)) conclude(member, position);
}

/** Called when a view begins: the comparisons go on without the members that are gone. */
export function endDigestsOf(member: LocalMember, view: ViewInfo): void {
  const { digests } = member.replica.comparing;
  if (digests.size === 0) return;
  dropGone(digests.values(), view);
  for (const position of digests.keys()) conclude(member, position);
}

/** Compares the digests for a position, if all members have sent theirs. */
function conclude(member: LocalMember, position: number): void {
  if (!isJoined(member) || !isCurrent(member)) return;
  const { comparing, viewInfo } = member.replica;
  const poll = comparing.digests.get(position);
  const repair = comparing.repairs?.find((each) => each.position === position);
  const result = poll && resultOf(poll, viewInfo, undefined, repair?.keep);
  if (!result) return;
  comparing.digests.delete(position);
  comparing.isBehind = false;
  const { own, agreed, others } = result;
  if (repair) {
    repair.end = doubtAbout(poll, agreed, repair.keep) ?? others.map((node) => nameOf(node));
    if (typeof repair.end === 'string') return;
    comparing.differences?.clear();
  }
  if (others.length === 0) return;
  if (own !== agreed) setLosingAside(member, repair !== undefined);
  if (own !== agreed) diverged(member, `at position ${position}`, position);
  else
    member.log.warn(
      `other replicas of '${member.group}' differ at position ${position}: ${others.join(', ')}. See their logs`,
    );
}
