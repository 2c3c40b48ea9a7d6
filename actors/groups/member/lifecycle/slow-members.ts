/**
 * Limits how long a slow member may hold up its group. All senders of a group wait for a member whose actor does not
 * keep up. With `limits.behindMax`, such a member leaves after that time and comes back with the group's state, which
 * costs less than applying what it has missed.
 *
 * If all members were behind at once and left, the state would be lost. So the oldest member leaves only when the
 * second oldest offers *relief*. The second oldest does so when it has applied everything, and then promises not to
 * leave for being slow.
 */
import { canRelieve, isBehind, isDispensable } from '../../../../lib/inspection/inspect.js';
import { isGone, isSettled } from '../../../../lib/member-phase.js';
import { coreOf } from '../../../../lib/state/node.js';
import { tell } from '../../host/host.js';
import type { LocalMember } from '../../host/local-member.js';
import type { Replica } from '../../host/replica/replica.js';
import { beginRefetch } from './lifecycle.js';

/** How often the member is checked within `behindMax`. */
const polls = 8;

/** Checks a member regularly until it is gone. */
export function watchPace(member: LocalMember): void {
  const { host, group } = member;
  const { behindMax } = host.options;
  if (behindMax === undefined) return;
  const { runtime } = host;
  const [own, oldest] = [lasting(behindMax), lasting(behindMax)];
  /** The membership in which this member has offered relief. */
  let relieving: Replica | undefined;
  const poll = (): void => {
    if (isGone(member)) return;
    runtime.after(behindMax / polls, poll, 'background');
    const core = isSettled(member) && host.incarnation.core ? coreOf(host.incarnation.core, group) : undefined;
    const now = runtime.now();
    const isSlow = own(core !== undefined && isBehind(core, group), now);
    const isOldestSlow = oldest(core !== undefined && canRelieve(core, group), now);
    if (isOldestSlow && member.mailbox.isEmpty) {
      relieving = member.replica;
      tell(host, { kind: 'notice', group, notice: 'relief' });
    } else if (isSlow && core && isDispensable(core, group) && relieving !== member.replica) stepOut(member);
  };
  runtime.after(behindMax / polls, poll, 'background');
}

/** The second oldest member has offered relief: it stays, so this one may fetch the state anew. */
export function takeRelief(member: LocalMember): void {
  if (member.host.options.behindMax !== undefined && isSettled(member)) stepOut(member);
}

/** A function that says whether a condition has held at all its calls for `millis`. */
function lasting(millis: number): (holds: boolean, now: number) => boolean {
  let since = Infinity;
  return (holds, now) => {
    since = holds ? Math.min(since, now) : Infinity;
    return now - since >= millis;
  };
}

function stepOut(member: LocalMember): void {
  const { host, group, log } = member;
  const millis = String(host.options.behindMax);
  log.warn(
    `the actor of '${group}' has been behind for ${millis} ms (limits.behindMax): it fetches the state anew. Make its function quicker, or raise that limit`,
  );
  beginRefetch(member);
}
