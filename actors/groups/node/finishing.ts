/**
 * The grace period of `leaveDomain`: the node works as usual while the toolkit's leaders, lock holders and jobs end,
 * and while targets confirm what its groups have sent. Beyond it, the node stays only to hand over a last copy.
 */
import { sleep } from '../host/runtime/sleep.js';
import { summaryOf } from '../../storage/codec/thrown.js';
import { isSource } from '../host/replica/system-state.js';
import type { Host, LocalMember } from '../host/host.js';
import { delayMax, type Timer } from '../host/runtime/runtime.js';
import { untilConfirmed } from '../member/composing/draining.js';
import { closeAdmission } from '../messages/admission.js';
import type { Leftover } from '../types/domain.js';
import { HandOvers, leftoversOf, logLeftovers } from './last-copies.js';
import { beginLeaveDomain, leaveMillisMax } from './leave-domain.js';

/** Tells work to end. Returns a promise while some is left. */
type Finish = () => Promise<unknown> | undefined;

/** The time that work gets by default, in milliseconds. It is part of the time to leave. */
export const graceMillis = 5000;

/** The time between two polls of the hand-overs, in milliseconds. */
const pollMillis = 100;

/** Work may begin other work as it ends, such as a job that takes a lock. So all are asked again, but not for ever. */
const roundsMax = 3;
/** A send may cause another in a group of the same node. A leave follows such a chain for so many steps. */
const sendRoundsMax = 8;

const listeners = new WeakMap<Host, Set<Finish>>();
const reports = new WeakMap<Host, Leftover[]>();

/** Registers `finish` for a graceful leave. The returned function removes it. */
export function onLeave(host: Host, finish: Finish): () => void {
  const all = listeners.getOrInsertComputed(host, () => new Set());
  all.add(finish);
  return () => void all.delete(finish);
}

/** What a node has taken along, once it has left. */
export function reportOfLeave(host: Host): Leftover[] {
  return reports.get(host) ?? [];
}

/**
 * Leaves the domain when the work has ended, or after `grace` milliseconds. Without work it begins within this call.
 * Last copies may hold it up until `timeout`.
 */
export async function finishAndLeave(host: Host, grace: number, timeout: number): Promise<void> {
  if (host.isFinishing) return;
  host.isFinishing = true;
  const { runtime } = host;
  const since = runtime.now();
  const handOvers = new HandOvers(host, since + grace, since + timeout);
  const members = (host.lastMembers = new Map(host.members));
  let timer: Timer | undefined;
  let late: Promise<'late'> | undefined;
  for (let round = 0; round < sendRoundsMax; round++) {
    const work = [...(round < roundsMax ? askAll(host) : []), ...unconfirmedOf(host, handOvers)];
    if (work.length === 0) break;
    late ??= new Promise((resolve) => (timer = runtime.after(Math.min(grace, delayMax), () => resolve('late'))));
    if ((await Promise.race([Promise.allSettled(work), host.left.promise, late])) !== 'late') continue;
    host.log.warn(
      `the grace of leaveDomain is over: a leader, the holder of a lock or a job has not ended within ${grace} ms, ` +
        'or calls are still open, or a target has not confirmed its sends, or shards are still moving; ' +
        'end such work when its signal aborts, or give leaveDomain a longer grace',
    );
    break;
  }
  runtime.cancel(timer);
  // the members have taken more messages meanwhile, so their sends come last
  for (let round = 0; round <= sendRoundsMax; round++) {
    if (round > 0 && unconfirmedOf(host, handOvers).length === 0) break;
    const busy = [...handOvers.sending.keys()];
    const sources = busy.filter(({ replica }) => isSource(replica.systemState));
    // any group may yet send, but hand-overs and targets may need the others until now
    for (const member of round > 0 && sources.length === 0 ? busy : sources) closeAdmission(member);
    for (let awaited; (awaited = handOvers.awaited());) {
      handOvers.tell(awaited);
      await sleep(runtime, pollMillis);
    }
  }
  watchLeave(host, handOvers, members);
  beginLeaveDomain(host, Math.min(runtime.now() - since, graceMillis));
}

/** Gives joiners that come during the leave their time too, and makes the report at its end. `members` may have ended. */
function watchLeave(host: Host, handOvers: HandOvers, members: ReadonlyMap<string, LocalMember>): void {
  const { runtime } = host;
  const { core } = host.incarnation;
  if (!core) return;
  const sending = new Set(handOvers.sending.keys());
  const poll = (): void => {
    const awaited = handOvers.awaited();
    if (awaited) {
      host.leaveBy = Math.max(host.leaveBy, runtime.now() + leaveMillisMax - graceMillis);
      handOvers.tell(awaited);
    }
    timer = runtime.after(pollMillis, poll, 'background');
  };
  let timer = runtime.after(pollMillis, poll, 'background');
  host.domain.subscribe({
    complete() {
      runtime.cancel(timer);
      reports.set(host, leftoversOf(core, [...members.values()], sending));
      delete host.lastMembers;
      logLeftovers(host, reportOfLeave(host));
    },
  });
}

function unconfirmedOf(host: Host, { sending }: HandOvers): Promise<unknown>[] {
  return [...host.members.values()].flatMap((member) => {
    const confirmed = untilConfirmed(member, () => {
      host.transferSteps += 1;
      if (sending.has(member)) sending.set(member, host.runtime.now());
    });
    if (confirmed && !sending.has(member)) sending.set(member, host.runtime.now());
    return confirmed?.then(() => sending.delete(member)) ?? [];
  });
}

function askAll(host: Host): Promise<unknown>[] {
  if (host.phase !== 'running') return [];
  return [...(listeners.get(host) ?? [])].flatMap((finish) => {
    try {
      return finish() ?? [];
    } catch (error) {
      host.log.error(`a function that was given to onLeave threw: ${summaryOf(error)}`);
      return [];
    }
  });
}
