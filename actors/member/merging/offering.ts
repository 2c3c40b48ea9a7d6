/**
 * How a member that has come back from a side brings its states to the group.
 *
 * They travel in its first multicast, so whatever it sends next takes effect after the merge (X8). The member holds that
 * multicast back until it has the group's state. If this contains its own by then, the multicast stays empty.
 */
import { type Member, tell } from '../../host/host.js';
import type { Merging } from '../../host/merging.js';
import { emitStatus } from '../../host/observables.js';
import { ancestryOf } from './ancestry.js';
import { packCarried, reportLoss } from './carried.js';
import { traceAt } from './tracing.js';
import { failRest } from '../../queues/receipts.js';
import { contains } from './contents.js';

/** A member waits a timeout for an older member of its side to send the state, and another for each so many chunks. */
const chunksPerTimeout = 64;

/** Drops the states that the group's state contains. */
export function dropContained(member: Member, merging: Merging): void {
  const { viewInfo: view, position: pos } = member.membership;
  const merged = merging.carried.filter(({ contents }) => contains(ancestryOf(member).contents, contents));
  if (view) for (const { id } of merged) traceAt(member, view, pos, { e: 'contained', c: id });
  merging.carried = merging.carried.filter((one) => !merged.includes(one));
}

/** Called after a view and after a merge. Sends the states that the group lacks, if it is this member's turn. */
export function offerInTurn(member: Member, merging: Merging): void {
  const { host, membership, stream } = member;
  const { view } = membership;
  if (!view || !membership.hasState || membership.discarding) return;
  dropContained(member, merging);
  const latest = merging.carried.at(-1);
  if (!latest && merging.status) {
    emitStatus(stream, merging.status.status, merging.status.why);
    merging.status = undefined;
  }
  // this view may belong to a life that is over
  if (!merging.isHolding || member.rebirths > 0) return;
  const hasElder = view.members.slice(0, view.rank).some(({ name }) => latest?.members.includes(name));
  if (!latest || !hasElder) return release(member);
  const timeouts = 1 + latest.chunks.length / chunksPerTimeout;
  merging.timer ??= host.runtime.after(timeouts * host.options.timeout, () => release(member));
}

/** Sends the states that are left, and then everything that the member has held back. */
export function release(member: Member): void {
  const { merging, host } = member;
  if (!merging?.isHolding || member.phase !== 'member') return;
  stopHolding(member, merging);
  const held = member.held.splice(0);
  const [place] = held;
  if (place?.kind === 'multicast' && merging.carried.length > 0)
    held[0] = { ...place, payload: packCarried(merging.carried) };
  for (const event of held) tell(host, event);
}

/** Ends the wait for other members. */
export function stopHolding({ host }: Member, merging: Merging): void {
  host.runtime.cancel(merging.timer);
  merging.timer = undefined;
  merging.isHolding = false;
}

/** Called when a member ends. Reports the states that end with it. */
export function abandonSide(member: Member, merging: Merging): void {
  const { view, me, viewInfo, hasState } = member.membership;
  stopHolding(member, merging);
  for (const one of merging.carried) {
    const others = one.members.length > 1 ? '; another member of that side may still bring it' : '';
    reportLoss(member, one, `this member ends before that${others}`);
  }
  merging.carried = [];
  for (const outbox of merging.outboxes.splice(0)) failRest(outbox, 'its member has ended');
  const missing = view?.missing ?? [];
  if (hasState && view?.primary && view.members.length === 1 && missing.length > 0) {
    const who = `${missing.join(', ')} ${missing.length === 1 ? 'is' : 'are'} missing`;
    member.log.warn(`'${member.group}' ends here while ${who}: if the network is cut, this side's changes are lost`);
  }
  if (!hasState || !me || view?.primary !== false) return;
  // the others may end at the same moment, and then none of them is the last
  const others = view.members
    .filter((one) => one !== me)
    .map(({ name }) => name)
    .join(', ');
  if (others !== '')
    return member.log.warn(
      `'${member.group}' ends here during a cut: this side's state is lost unless one of ${others} lives to merge it`,
    );
  const id = `${me.id} ${viewInfo?.domain ?? ''} ${view.id}`;
  reportLoss(member, { id, members: [me.name] }, 'the last member of that side ends while the network is cut');
}
