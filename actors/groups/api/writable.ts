/**
 * `isWritable` and `readiness`, for health checks. They ask the core, since a change of a member's own status may still
 * wait in its mailbox.
 */
import { inspect } from 'node:util';
import type { Ref } from 'nact';
import { faultOf, isLeaving, isSending, isSettled } from '../../../lib/member-phase.js';
import { foundingWait } from '../../../lib/membership/founding.js';
import { haveWeight } from '../../../lib/membership/quorum.js';
import { coreOf } from '../../../lib/state/node.js';
import { InvalidOption } from '../errors/errors.js';
import { followClock } from '../host/clock.js';
import type { Host } from '../host/host.js';
import type { LocalMember } from '../host/local-member.js';
import { hostOf, memberBehind } from '../host/registry.js';
import { stopObstaclesOf } from '../node/stop-obstacles.js';

/**
 * Tells at once whether this node takes writes. It sends nothing and waits for nothing. For a rolling restart, ask
 * {@link readiness}.
 *
 * It is false while the node starts, waits for more nodes, is wedged, rejoins or leaves, and after it has stopped. For a
 * system it is also false while one of its replicated members has no state yet or cannot write, and once a spawn was
 * refused. For the ref of a member it speaks of that member alone, which may go on at both sides of a partition.
 * Any other ref stands for its system.
 *
 * A node learns of a failure only after the detector's timeout, so true is no promise that the next write succeeds.
 *
 * Throws {@link NotInDomain} if the system was started without `groups()`, and {@link NotLocal}.
 *
 * @example
 * ```ts
 * import { createServer } from 'node:http';
 * createServer((_request, response) => response.writeHead(isWritable(system) ? 200 : 503).end()).listen(8081);
 * ```
 */
export function isWritable(ref: Ref<never>): boolean {
  const member = memberBehind(checkedRef('isWritable', ref));
  if (member) return isRunning(member.host) && canWrite(member);
  const host = hostOf(ref);
  return obstaclesOf(host, membersOf(host)).length === 0;
}

/**
 * The answer of {@link readiness}.
 *
 * @example
 * ```ts
 * const { canStop, stopReasons }: Readiness = readiness(system);
 * console.log(canStop ? 'restart this process' : `wait: ${stopReasons.join('; ')}`);
 * ```
 */
export interface Readiness {
  /**
   * For a readiness probe: this process takes writes, none of its spawns was refused, and it has got its copies. It stays
   * true when another process goes later, or one crash would take all processes out of their load balancer. It turns
   * false if a replica here differs from that of an older process.
   */
  readonly isReady: boolean;
  /**
   * For a script that has started this process: it is ready, it knows of no state that cannot be sent, and right now no
   * shard is lost or lacks a copy that a host could hold. It stays true while another process is down.
   */
  readonly isSafe: boolean;
  /** Why `isSafe` is false, in words. */
  readonly reasons: readonly string[];
  /**
   * For a script that is about to stop this process: `isSafe` is true, and after `leaveDomain` here the others would still
   * have a quorum and all data. So it is false in a process that is alone. It reserves nothing, and knows of a crash only
   * after the detector's timeout: ask right before the stop, and stop one process at a time.
   */
  readonly canStop: boolean;
  /** Why `canStop` is false, in words: `reasons`, and what the others would lack. */
  readonly stopReasons: readonly string[];
}

/**
 * Tells at once whether this process is ready and whether it can be stopped, and if not, why. Call it after your spawns.
 * Only `canStop` waits for a process that has yet to start. The other answers need just a quorum.
 *
 * Throws {@link NotInDomain} if the system was started without `groups()`, and {@link NotLocal}.
 *
 * @example
 * ```ts
 * import { createServer } from 'node:http';
 * createServer((_request, response) => {
 *   const { isReady, reasons } = readiness(system);
 *   response.writeHead(isReady ? 200 : 503).end(reasons.join('; '));
 * }).listen(8081);
 * ```
 */
export function readiness(system: Ref<never>): Readiness {
  const host = hostOf(checkedRef('readiness', system));
  // calls to a shard need no replica here
  const members = membersOf(host).filter(({ group }) => !host.shards.routes.has(group));
  const obstacles = host.life.isFinishing ? ['this node leaves'] : obstaclesOf(host, members);
  const risks: string[] = [];
  const { incidents } = host.members;
  const ofNode = host.life.readiness;
  const faults = [
    ...incidents.faults,
    ...[...host.members].map(([group, member]) => [group, faultOf(member)] as const),
  ];
  for (const [group, fault] of faults) {
    if (fault === undefined || host.shards.routes.has(group) || incidents.refusals.has(group)) continue;
    (ofNode.wasReady ? risks : obstacles).push(`the member of '${group}' has stopped: ${fault}`);
  }
  const said = [...ofNode.probes].flatMap((probe) => probe() ?? []);
  (ofNode.wasReady ? risks : obstacles).push(...said);
  for (const member of members) {
    const { awaited = [], others = [] } = member.sharded?.shortages() ?? {};
    (member.life.wasReady ? risks : obstacles).push(...awaited);
    risks.push(...others);
    const { unsendable } = member.replica;
    if (unsendable !== undefined) risks.push(unsendable);
  }
  for (const { replica } of host.members.values())
    for (const { why, isNewer } of replica.comparing.differences?.values() ?? [])
      (isNewer ? obstacles : risks).push(why);
  if (obstacles.length === 0) for (const each of [ofNode, ...members.map(({ life }) => life)]) each.wasReady = true;
  const reasons = [...obstacles, ...risks];
  const stopReasons = [...reasons, ...stopObstaclesOf(host, members)];
  const canStop = stopReasons.length === 0;
  return { isReady: obstacles.length === 0, isSafe: reasons.length === 0, reasons, canStop, stopReasons };
}

function checkedRef(call: string, ref: Ref<never>): Ref<never> {
  if (typeof ref === 'object' && ref !== null && 'system' in ref) return ref;
  throw new InvalidOption(`${call} takes a system or the ref of a member, not ${inspect(ref, { depth: 0 })}`);
}

function membersOf({ members }: Host): LocalMember[] {
  return [...members.values(), ...members.successors.values()].filter(
    (each) => each.settings.kind === 'replicated' && !isLeaving(each),
  );
}

/** Why the node, or one of these members, takes no writes. */
function obstaclesOf(host: Host, members: readonly LocalMember[]): string[] {
  const { core } = host.incarnation;
  if (host.life.phase === 'refused') return ['this node has stopped for good: read its log, and restart the process'];
  if (!isRunning(host) || !core?.domain || core.membership.phase.kind !== 'member')
    return ['this node is not in its domain'];
  const founding = core.quorate ? foundingWait(core.membership) : null;
  if (founding) return [`this node waits for ${founding.what}: ${founding.who.join(', ')}`];
  if (!core.quorate || !core.membership.complete || !haveWeight(core.domain.nodes))
    return ['this node waits for a quorum'];
  const unable = members.filter((each) => !canWrite(each));
  return [
    ...host.members.incidents.refusals.values(),
    ...unable.map((each) => `'${each.group}' ${isSettled(each) ? 'cannot write' : 'waits for its state'}`),
  ];
}

/** False also if the process has just resumed from so long a stall that the others may have gone on without it. */
function isRunning(host: Host): boolean {
  const { runtime, options, life } = host;
  const { core } = host.incarnation;
  if (life.phase !== 'running' || core?.leavingDomain !== 'no') return false;
  followClock(host);
  return core.domain?.nodes.length === 1 || runtime.now() - core.membership.detector.awakeAt <= options.timeout;
}

function canWrite(member: LocalMember): boolean {
  const { host, group, multicasts, props } = member;
  const { core } = host.incarnation;
  const status = core && coreOf(core, group).groups.get(group)?.status;
  if (!isSending(member) || !isSettled(member) || (status !== 'active' && status !== 'changing')) return false;
  return multicasts.last - multicasts.accepted < props.queueLengthMax && member.sharded?.isAccepted() !== false;
}
