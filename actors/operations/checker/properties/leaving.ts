/** Checks that a member takes no part in a group after it has left or was excluded. */
import { violate } from '../finding.js';
import type { History } from '../history.js';
import type { Traced } from '../../../../lib/trace/format.js';

/**
 * AFTER-LEAVE: after `left` or `excluded` a process installs no view of that group, and transmits and delivers nothing
 * there. If the whole incarnation has ended, that holds for all groups.
 *
 * Some records may still follow. What the process had begun may end (`sendfail`, `asked`). Its actor may still work on
 * earlier deliveries (`hash`, `answered`). Multicasts may wait for the next membership.
 *
 * A process may join a group again, but not a domain: a view that lets the process in begins a new membership.
 */
export function afterEnd({ found }: History, record: Traced, end: Traced | null): void {
  violate(found['AFTER-LEAVE'], `${record.p} traces a ${record.e} after its end`, end, record);
}
