/** `isWritable`: the answer to a readiness probe. It asks the core, since the members' own statuses wait in mailboxes. */
import { inspect } from 'node:util';
import type { Ref } from 'nact';
import { isLeaving, isSending, isSettled } from '../lib/member/phase.js';
import { isHeavy } from '../lib/membership/quorum.js';
import { coreOf } from '../lib/state/node.js';
import type { Host, LocalMember } from './host/host.js';
import { hostOf, memberBehind } from './host/registry.js';
import { InvalidOption } from './types/errors.js';

/**
 * Tells at once whether this node takes writes, for a readiness probe. It sends nothing and waits for nothing.
 *
 * It is false while the node starts, waits for more nodes, is wedged, rejoins or leaves, and after it has stopped. For a
 * system it is also false while one of its replicated members has no state yet or cannot write. For the ref of a member
 * it speaks of that member alone, which may go on at both sides of a partition. Any other ref stands for its system.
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
  if (typeof ref !== 'object' || ref === null || !('system' in ref))
    throw new InvalidOption(`isWritable takes a system or the ref of a member, not ${inspect(ref, { depth: 0 })}`);
  const member = memberBehind(ref);
  if (member) return isRunning(member.host) && canWrite(member);
  const host = hostOf(ref);
  const core = host.incarnation.core;
  if (!isRunning(host) || !core?.domain || !core.quorate) return false;
  const { phase, complete } = core.membership;
  if (phase.kind !== 'member' || !complete || !isHeavy(core.domain, core.domain.nodes)) return false;
  const counts = (each: LocalMember) => each.settings.kind === 'replicated' && !isLeaving(each);
  return [...host.members.values(), ...host.successors.values()].every((each) => !counts(each) || canWrite(each));
}

/** False also if the process has just resumed from so long a stall that the others may have gone on without it. */
function isRunning({ phase, incarnation: { core }, runtime, options }: Host): boolean {
  if (phase !== 'running' || core?.leavingDomain !== 'no') return false;
  return core.domain?.nodes.length === 1 || runtime.now() - core.membership.detector.awakeAt <= options.timeout;
}

function canWrite(member: LocalMember): boolean {
  const { host, group, outbox, queueLengthMax } = member;
  const { core } = host.incarnation;
  const status = core && coreOf(core, group).groups.get(group)?.status;
  if (!isSending(member) || !isSettled(member) || (status !== 'active' && status !== 'changing')) return false;
  return outbox.last - outbox.accepted < queueLengthMax;
}
