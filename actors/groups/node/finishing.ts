/**
 * The grace period of `leaveDomain`: the node works as usual while the toolkit's leaders, lock holders and jobs end,
 * and while the targets of `ctx.send` confirm what its groups have sent. After that period the node stays only to hand
 * over a state or sends that no other node has.
 */
import { summaryOf } from '../../storage/codec/thrown.js';
import { sleep } from '../host/runtime/sleep.js';
import { isSource } from '../host/replica/system-state.js';
import type { Host } from '../host/host.js';
import { delayMax, type Timer } from '../host/runtime/runtime.js';
import type { Finish } from '../host/node-parts/life.js';
import { closeAdmission } from '../messages/admission.js';
import { untilConfirmed } from '../member/composing/draining.js';
import { HandOvers, leftoversOf, logLeftovers } from './last-copies.js';
import { beginLeaveDomain, leaveMillisMax } from './leave-domain.js';

/** The time that work gets by default, in milliseconds. It is part of the time to leave. */
export const graceMillis = 5000;

/** The time between two polls of the hand-overs, in milliseconds. */
const pollMillis = 100;

/**
 * Work may begin other work as it ends, such as a job that takes a lock. So the `onLeave` hooks run again, up to this
 * many times.
 */
const roundsMax = 3;
/** A send may cause another in a group of the same node. A leave follows such a chain for so many steps. */
const sendRoundsMax = 8;

/** Registers `finish` for a graceful leave. The returned function removes it. */
export function onLeave(host: Host, finish: Finish): () => void {
  const { finishers } = host.life.departure;
  finishers.add(finish);
  return () => void finishers.delete(finish);
}

/**
 * Leaves the domain when the work has ended, or after `grace` milliseconds. Without work it begins within this call.
 * Last copies may hold it up until `timeout`.
 */
export async function finishAndLeave(host: Host, grace: number, timeout: number): Promise<void> {
  if (host.life.isFinishing) return;
  host.life.beginFinishing();
  const { runtime } = host;
  const since = runtime.now();
  const handOvers = new HandOvers(host, since + grace, since + timeout);
  host.members.beginRemembering();
  let timer: Timer | undefined;
  let late: Promise<'late'> | undefined;
  for (let round = 0; round < sendRoundsMax; round++) {
    const work = [...(round < roundsMax ? askAll(host) : []), ...unconfirmedOf(host, handOvers)];
    if (work.length === 0) break;
    late ??= new Promise((resolve) => (timer = runtime.after(Math.min(grace, delayMax), () => resolve('late'))));
    if ((await Promise.race([Promise.allSettled(work), host.life.left.promise, late])) !== 'late') continue;
    host.log.warn(
      `the grace of leaveDomain is over: a leader, the holder of a lock or a job has not ended within ${grace} ms, ` +
        'or calls are still open, or a target has not confirmed its sends, or shards are still moving; ' +
        'end such work when its signal aborts, or give leaveDomain a longer grace',
    );
    break;
  }
  runtime.cancel(timer);
  // the members have applied more messages meanwhile, so their sends are drained last
  for (let round = 0; round <= sendRoundsMax; round++) {
    if (round > 0 && unconfirmedOf(host, handOvers).length === 0) break;
    const busy = [...handOvers.sending.keys()];
    const sources = busy.filter(({ replica }) => isSource(replica.systemState));
    // groups that have sent stop admitting requests first, since hand-overs and sends may still need the other groups
    for (const member of round > 0 && sources.length === 0 ? busy : sources) closeAdmission(member);
    for (let awaited; (awaited = handOvers.awaited());) {
      handOvers.tell(awaited);
      await sleep(runtime, pollMillis);
    }
  }
  watchLeave(host, handOvers);
  beginLeaveDomain(host, Math.min(runtime.now() - since, graceMillis));
}

/**
 * Extends the deadline for state transfers that begin during the leave, and reports at its end which states were lost.
 */
function watchLeave(host: Host, handOvers: HandOvers): void {
  const { runtime } = host;
  const { core } = host.incarnation;
  const { departure } = host.life;
  if (!core) return;
  const sending = new Set(handOvers.sending.keys());
  const poll = (): void => {
    const awaited = handOvers.awaited();
    if (awaited) {
      departure.setDeadline(Math.max(departure.deadline, runtime.now() + leaveMillisMax - graceMillis));
      handOvers.tell(awaited);
    }
    timer = runtime.after(pollMillis, poll, 'background');
  };
  let timer = runtime.after(pollMillis, poll, 'background');
  host.domain.subscribe({
    complete() {
      runtime.cancel(timer);
      departure.report(leftoversOf(core, host.members.takeRemembered(), sending));
      logLeftovers(host, departure.leftovers);
    },
  });
}

function unconfirmedOf(host: Host, { sending }: HandOvers): Promise<unknown>[] {
  return [...host.members.values()].flatMap((member) => {
    const confirmed = untilConfirmed(member, () => {
      host.life.departure.noteProgress();
      if (sending.has(member)) sending.set(member, host.runtime.now());
    });
    if (confirmed && !sending.has(member)) sending.set(member, host.runtime.now());
    return confirmed?.then(() => sending.delete(member)) ?? [];
  });
}

function askAll(host: Host): Promise<unknown>[] {
  if (host.life.phase !== 'running') return [];
  return [...host.life.departure.finishers].flatMap((finish) => {
    try {
      return finish() ?? [];
    } catch (error) {
      host.log.error(`a function that was given to onLeave threw: ${summaryOf(error)}`);
      return [];
    }
  });
}
