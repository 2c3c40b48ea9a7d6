/**
 * Protects the *last copies* at a node that leaves: the states and sends that no other process has. The node waits
 * while their hand-over makes progress, and reports those that it could not hand over (rule T9).
 */
import { joinersOf } from '../../../lib/group/transfer.js';
import { hasState, isLeaving, isSettled } from '../../../lib/member-phase.js';
import { isVolatile } from '../../../lib/membership/roster.js';
import type { DonorTransfer, Group } from '../../../lib/state/group.js';
import { coreOf, type Node } from '../../../lib/state/node.js';
import type { Leftover } from '../types/domain.js';
import { hasPending, isSource } from '../host/replica/system-state.js';
import type { Host } from '../host/host.js';
import type { LocalMember } from '../host/local-member.js';
import { isEmpty } from '../host/member-parts/behavior.js';
import { hasStayer } from '../member/composing/draining.js';

/** A state transfer counts as active for so long after its last progress, in milliseconds. */
const movingMillis = 2000;
/**
 * The node gives up after so many milliseconds without progress. Kubernetes kills a process 30 s after asking it to
 * stop.
 */
const patienceMillis = 20_000;
/** A call counts as hung after so many milliseconds: a node with such a call still leaves before Docker kills it. */
const hungMillis = 5000;
/** The warning waits so long for another replica to answer that it stays, in milliseconds. */
const answerMillis = 500;

/**
 * The groups for which a node that leaves has to stay. Both lists may be empty while it serves a joiner that another
 * replica could serve too.
 */
interface Awaited {
  /** The groups whose last copies are being transferred to other nodes. */
  readonly copies: readonly string[];
  /** The members that still have open calls or unconfirmed sends. */
  readonly senders: readonly LocalMember[];
}

/** Watches the hand-overs of a node that leaves. Times are in milliseconds. */
export class HandOvers {
  #steps = 0;
  #steppedAt: number;
  #giving: readonly LocalMember[] = [];
  readonly #told = new Set<string>();
  /** The members whose last sends the node waits for, each with the time of its last progress. */
  readonly sending = new Map<LocalMember, number>();

  /** Until `graceEnd` the node waits even without progress. At `end` it stops waiting in any case. */
  constructor(
    private readonly host: Host,
    private readonly graceEnd: number,
    private readonly end: number,
  ) {
    this.#steppedAt = host.runtime.now();
  }

  /** What the node has to wait for; undefined if it may leave. */
  awaited(): Awaited | undefined {
    const { host } = this;
    const { core } = host.incarnation;
    const now = host.runtime.now();
    if (!core || now >= this.end) return undefined;
    const members = [...host.members.values()];
    if (this.#hasStepped(core, members)) this.#steppedAt = now;
    if (now >= Math.max(this.#steppedAt + patienceMillis, this.graceEnd)) return undefined;
    const isRunning = host.life.phase === 'running';
    this.#giving = members.filter((member) => {
      // the node may have been excluded meanwhile, and then rejoins with its state
      if (isRunning && !isSettled(member)) return this.#giving.includes(member);
      const group = groupOf(core, member);
      if (!group || joinersOf(group).size === 0 || !holdsData(member)) return false;
      // the other replicas may be leaving too
      return isOnlyReplica(group) || (!isRunning && now < this.#steppedAt + movingMillis);
    });
    const senders = [...this.sending].filter(([member, steppedAt]) => {
      const hasSent = isSource(member.replica.systemState);
      // a group that has never sent may yet do so, so the node waits for it unless its function hangs
      if (!isRunning || isLeaving(member) || (!hasSent && now >= steppedAt + hungMillis)) return false;
      return isAlone(member) || (now < this.graceEnd && hasSent) || !hasStayer(member);
    });
    const shards = isRunning ? members.flatMap((member) => member.sharded?.lastCopies() ?? []) : [];
    if (this.#giving.length + shards.length + senders.length === 0) return undefined;
    const isLast = (member: LocalMember): boolean => {
      const group = groupOf(core, member);
      return isRunning || (group !== undefined && isOnlyReplica(group));
    };
    const copies = [...new Set([...this.#giving.filter(isLast).map(({ group }) => group), ...shards])];
    return { copies, senders: senders.map(([member]) => member) };
  }

  /**
   * Logs once for each reason why the node stays beyond its grace, since the process may be killed before it can say
   * more. The line is a warning only if a kill would lose data that no other node and no disk has.
   */
  tell({ copies, senders }: Awaited): void {
    const { log, runtime } = this.host;
    if (runtime.now() < this.graceEnd + answerMillis) return;
    const sendersThat = (areOnlyHere: boolean): string[] =>
      senders.filter((member) => (isAlone(member) && !member.isDurable) === areOnlyHere).map(({ group }) => group);
    const [onlyHere, kept] = [sendersThat(true), sendersThat(false)];
    const isNews = (reason: string, groups: readonly string[]): boolean =>
      groups.length > 0 && !this.#told.has(reason) && Boolean(this.#told.add(reason));
    const until = (groups: readonly string[]): string =>
      `this node stays until the calls and sends of '${groups.join("', '")}' have ended`;
    if (isNews('copies', copies))
      log.warn(`this node stays to hand over the last copy of '${copies.join("', '")}': do not kill it`);
    if (isNews('only here', onlyHere)) log.warn(`${until(onlyHere)}: do not kill it, as no other node has them`);
    if (isNews('kept', kept)) log.info(until(kept));
  }

  #hasStepped(core: Node, members: readonly LocalMember[]): boolean {
    let steps = this.host.life.departure.progress;
    for (const member of members) {
      steps += member.sharded?.reports() ?? 0;
      for (const { taken } of groupOf(core, member)?.giving.values() ?? []) steps += taken;
    }
    const hasStepped = steps !== this.#steps;
    this.#steps = steps;
    return hasStepped;
  }
}

function groupOf(core: Node, { group }: LocalMember): Group | undefined {
  return coreOf(core, group).groups.get(group);
}

function isOnlyReplica(group: Group): boolean {
  return group.current?.size === joinersOf(group).size + 1;
}

function isAlone({ replica }: LocalMember): boolean {
  return replica.view?.members.length === 1;
}

function sendsOf({ replica }: LocalMember): number {
  return replica.systemState?.unconfirmed ?? 0;
}

/** True if the member has a state that is worth keeping, if only from before an exclusion. */
export function holdsData(member: LocalMember): boolean {
  const { settings, behavior, replica } = member;
  const { former } = member.life;
  if (settings.kind !== 'replicated' || !(hasState(member) || former?.hadState)) return false;
  return (
    hasPending(replica.systemState) ||
    Boolean(replica.failed?.messages.size) ||
    !isEmpty(behavior.isEmpty, replica.state)
  );
}

/**
 * The groups whose last copy a node has not handed over. `members` are all that it has had since it began to leave, and
 * `sending` those whose sends it could not drain.
 */
export function leftoversOf(
  core: Node,
  members: readonly LocalMember[],
  sending: ReadonlySet<LocalMember>,
): Leftover[] {
  return members.flatMap((member) => {
    const isWritten = member.replica.position > 0 || core.membership.isWritten;
    const why = isWritten && holdsData(member) ? whyLeft(core, member, sending.has(member)) : undefined;
    return why ? [{ group: member.group, why, isOnDisk: member.isDurable, sends: sendsOf(member) }] : [];
  });
}

function whyLeft(core: Node, member: LocalMember, isSending: boolean): Leftover['why'] | undefined {
  const group = groupOf(core, member);
  if (isAlone(member)) return isSending && sendsOf(member) > 0 ? 'unfinished' : 'no-taker';
  // a transfer stays open after its joiner has confirmed it (rule T8), while other groups keep the link busy
  const isConfirmed = ({ complete, token: { joiner: id } }: DonorTransfer): boolean =>
    complete && !group?.restoring.some(({ joiner }) => joiner === id);
  const hasArrived = isVolatile(member.settings) && [...(group?.giving.values() ?? [])].some(isConfirmed);
  if (group && isOnlyReplica(group) && !hasArrived) return 'unfinished';
  const isCutOff = !hasState(member) || member.stream.status === 'excluded' || (group && !core.quorate);
  return isCutOff ? 'cut-off' : undefined;
}

const explanations: Record<Leftover['why'], string> = {
  'no-taker': 'no other process has taken it; start the next process first, or make it durable',
  unfinished: 'its hand-over has not ended in time; see the log of the process that was getting it or its sends',
  'cut-off': 'unless another process still has it, which this node cannot tell, as it is cut off',
};

/** Logs the states that are lost. Those on disk are not lost, and get no line. */
export function logLeftovers({ log }: Host, leftovers: readonly Leftover[]): void {
  for (const [why, explanation] of Object.entries(explanations)) {
    const names = leftovers
      .filter((each) => each.why === why && !each.isOnDisk)
      .map(({ group, sends }) => `'${group}'${sends > 0 ? ` (with ${sends} unconfirmed sends)` : ''}`);
    const level = why === 'unfinished' ? 'error' : 'warn';
    if (names.length > 0) log[level](`the last copy of ${names.join(', ')} ends with this node: ${explanation}`);
  }
}
