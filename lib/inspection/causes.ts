/** Says in words why there is a new view, alike at a member, on the inspector's page and in a trace. */
import type { LeaveCause } from '../membership/configuration.js';

/** What a view changes, with the names of the members. */
export interface NamedChange {
  /** The number of members in the new view. */
  readonly size: number;
  /** True if this is the first view of the member that tells of it. */
  readonly isFirst: boolean;
  readonly joined: readonly string[];
  readonly left: readonly (readonly [name: string, cause: LeaveCause])[];
}

/**
 * The causes of a view, in words. If nobody joins or leaves, the view is either the first of a joiner whose first donor
 * died, or it was made by a barrier.
 */
export function spellCause({ size, isFirst, joined, left }: NamedChange): string {
  const causes: string[] = [];
  for (const cause of ['failed', 'excluded', 'left'] as const) {
    const names = left.flatMap(([name, how]) => (how === cause ? [name] : []));
    if (names.length > 0) causes.push(`${cause}: ${names.join(', ')}`);
  }
  if (joined.length === size && left.length === 0) causes.push('founded');
  else if (joined.length > 0) causes.push(`joined: ${joined.join(', ')}`);
  return causes.join('; ') || (isFirst ? 'same members' : 'barrier');
}
