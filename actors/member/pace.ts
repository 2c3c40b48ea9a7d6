/**
 * Limits how long a slow member may hold up its group. All senders of a group wait for a member whose actor does not
 * keep up. With `limits.behindMax`, such a member leaves after that time and comes back with the group's state, which
 * costs less than applying what it has missed.
 *
 * The oldest member stays in any case. If all members were behind at once and left, the state would be lost.
 */
import { isBehind, isDispensable } from '../../lib/looking/inspect.js';
import type { Member } from '../host/host.js';
import { beginRejoin } from './joining.js';
import { coreOf } from '../../lib/state/node.js';

/** How often the member is checked within `behindMax`. */
const looks = 8;

/** Checks a member regularly until it is gone. */
export function watchPace(member: Member): void {
  const { host, group, log } = member;
  const { behindMax } = host.options;
  if (behindMax === undefined) return;
  const { runtime } = host;
  let since: number | undefined;
  const look = (): void => {
    if (member.phase === 'gone') return;
    runtime.after(behindMax / looks, look, 'background');
    const core = host.life.core && coreOf(host.life.core, group);
    if (member.phase !== 'member' || !member.membership.hasState || core === undefined || !isBehind(core, group)) {
      since = undefined;
      return;
    }
    const now = runtime.now();
    since ??= now;
    if (now - since < behindMax || !isDispensable(core, group)) return;
    since = undefined;
    log.warn(
      `the actor of '${group}' has been behind for ${behindMax} ms (limits.behindMax): it fetches the state anew`,
    );
    beginRejoin(member);
  };
  runtime.after(behindMax / looks, look, 'background');
}
