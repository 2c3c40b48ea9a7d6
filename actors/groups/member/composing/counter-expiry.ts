/**
 * Finds the deduplication counters that a target of `ctx.send` may forget. That is safe only if the sending group (the
 * *source*) has *vanished*: every copy of its state is gone, so it can never retransmit an old send.
 */
import { tombstoneOf } from '../../../../lib/membership/restart/ledger.js';
import type { LocalMember } from '../../host/local-member.js';
import type { Counter, SystemState } from '../../host/replica/system-state.js';
import { groupTimeOf } from './group-time.js';

/** The oldest member polls this often, in milliseconds. */
export const sweepMillis = 10 * 60_000;
/** A source must have been silent for this long, in milliseconds. */
const silenceMillis = 24 * 60 * 60_000;

/** True if a source with these counters has sent nothing for long enough. */
export function isSilent(counters: readonly Counter[], now: number): boolean {
  return counters.every(({ time }) => time < now - silenceMillis);
}

/**
 * The counters' keys of the silent sources that have no member, and whose state no excluded node may hold. A durable
 * source may come back from any disk, so it counts only once an operator has deleted it.
 */
export function vanishedSources(member: LocalMember, { counters }: SystemState): string[] {
  const { domain, incarnation } = member.host;
  const config = domain.value;
  const ledger = incarnation.core?.membership.ledger;
  if (!config || !ledger) return [];
  const now = groupTimeOf(member);
  const isHeld = (source: string) => config.roster?.holders.some(({ groups }) => groups.includes(source)) === true;
  const isGone = ({ source, isDurable }: Counter) =>
    !config.groups.has(source) && !isHeld(source) && (!isDurable || tombstoneOf(ledger, source));
  return [...counters].filter(([, all]) => isSilent(all, now) && all.every(isGone)).map(([key]) => key);
}
