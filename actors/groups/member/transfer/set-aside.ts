/**
 * Keeps a state that is about to be replaced by one with another history, so that the application can still read it in
 * `domain(system).setAside`. That happens when two domains of the same name meet, and when a diverged replica is
 * outvoted by the others.
 */
import { summaryOf } from '../../../storage/codec/thrown.js';
import type { LocalMember } from '../../host/local-member.js';
import { isEmpty } from '../../host/member-parts/behavior.js';

/** Keeps the member's earlier state for the application, if the state of another history replaces it. */
export function setAside(member: LocalMember): void {
  const { host, group, log, isDurable } = member;
  const { former } = member.life;
  if (!former?.hadState || isDurable || !(former.isDisplaced || host.incarnation.core?.areCopiesGivenUp)) return;
  const kept = worthKeeping(member, former.previous);
  if (kept === undefined) return;
  host.members.incidents.setAside.set(group, kept);
  log.error(
    `'${group}' goes on with the state of another history. The state that this node had, confirmed writes included, ` +
      `is in domain(system).setAside until this process ends`,
  );
}

/**
 * Keeps the state of an outvoted replica, and a copy of its write-ahead log. Unless an operator has asked for the
 * repair, only the first such state is kept: a function that is not deterministic would fill the disk.
 */
export function setLosingAside(member: LocalMember, isAsked: boolean): void {
  const { host, group, log, replica, isDurable } = member;
  const kept = isAsked || !host.members.incidents.setAside.has(group) ? worthKeeping(member, replica.state) : undefined;
  if (kept === undefined) return;
  host.members.incidents.setAside.set(group, kept);
  const writer = isDurable ? host.disk?.wals.get(group)?.current?.writer : undefined;
  log.info(`the losing state of '${group}' is in domain(system).setAside until this process ends`);
  writer?.copyAside().then(
    (path) => log.warn(`the log of the losing state of '${group}' is kept as ${path}`),
    (error: unknown) => log.error(`the log of the losing state of '${group}' cannot be kept: ${summaryOf(error)}`),
  );
}

function worthKeeping({ behavior, group, log }: LocalMember, state: unknown): unknown {
  if (!behavior.setAside) return isEmpty(behavior.isEmpty, state) ? undefined : state;
  try {
    return behavior.setAside(state);
  } catch (error) {
    log.warn(`setAside of '${group}' threw: ${summaryOf(error)}`);
    return state;
  }
}
