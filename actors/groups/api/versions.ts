/** `versions` and `switchVersion`: where a deploy stands, and the call that completes it. */
import type { GroupRef } from '../types/group-ref.js';
import type { Versions } from '../types/versions.js';
import { memberOf } from '../host/registry.js';
import { describeVersions, switchNow } from '../admin/versions.js';

/**
 * Tells which version of its function a replicated actor runs, or sharded actors do. It sends nothing.
 *
 * @example
 * ```ts
 * if (versions(stock).current === 2) dispatch(stock, { sku: 'tea', n: 0.5 }); // version 1 knows no halves
 * ```
 */
export function versions(ref: GroupRef<never>): Versions {
  return describeVersions(memberOf(ref));
}

/**
 * Switches to the newest version now, also with `switchWhen: 'told'`. Resolves with that version once all replicas
 * run it. Rejects if a process lacks it, or if `upgrade` throws. The call waits until this process has joined the group.
 *
 * @example
 * ```ts
 * console.log(`version ${await switchVersion(stock)} runs, and there is no way back`);
 * ```
 */
export async function switchVersion(ref: GroupRef<never>): Promise<number> {
  return switchNow(memberOf(ref));
}
