/** Writes the records of the protocol trace from which the trace checker works out what has gone into a state. */
import type { ViewInfo } from '../../../../lib/events.js';
import { recordMerging } from '../../host/host.js';
import type { LocalMember } from '../../host/local-member.js';

/** What a member does with a state that it has carried over from a partition. */
type CarryAction = { readonly c: string } & (
  | { readonly e: 'carry' | 'contained' | 'adopt' }
  | { readonly e: 'merge'; readonly m: readonly string[] }
);

/** Traces an action at a position of a view, before it takes effect. */
export function traceAt(
  { host, group }: LocalMember,
  { domain, id, members, rank }: ViewInfo,
  pos: number,
  action: CarryAction,
): void {
  recordMerging(host, { ...action, g: group, by: members[rank]?.id ?? '', dom: domain, v: String(id), pos });
  host.incarnation.trace?.flush();
}
