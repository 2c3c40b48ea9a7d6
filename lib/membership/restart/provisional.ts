/**
 * A *provisional* lineage has only the logs of a backup, and has had too few nodes for a group (P15). So it has
 * confirmed nothing, and the other machines may still come with their own disks.
 *
 * It outranks every lineage without writes, which would begin with empty states. Every other lineage with writes
 * outranks it, and it turns no directory away.
 */
import type { Config } from '../configuration.js';
import type { Control } from '../control.js';
import { scoreOf, type Precedence } from '../peers.js';
import type { Ledger } from './ledger.js';
import { isShardMark } from '../shards.js';

/** The lowest precedence with writes. No other lineage states it while it has a quorum. */
export const provisionalPrecedence: Precedence = { isWritten: true, isMajority: false, isComplete: false, nodes: 0 };

/** True if the lineage of this configuration is provisional, as far as this node knows. */
export function isProvisional(m: Control, config: Config): boolean {
  return !m.complete && hasOnlyBackup(m, config);
}

/** True if the lineage of this configuration has the logs of a backup, and no group yet. */
export function hasOnlyBackup(m: Control, config: Config): boolean {
  return m.isWritten && config.groups.size === 0 && isOfRestore(m.ledger);
}

/** True if a lineage with a quorum says by this precedence that it is provisional. */
export function saysProvisional(precedence: Precedence): boolean {
  return scoreOf(precedence) === scoreOf(provisionalPrecedence);
}

/**
 * True if this node learns from what its own lineage says that there are writes. Without the ledger of a provisional
 * lineage, it would pass them off as confirmed.
 */
export function tellsOfWrites(
  m: Control,
  said?: { size: number; precedence?: Precedence | null | undefined },
): boolean {
  if (!said?.precedence?.isWritten) return false;
  return said.size === 0 || !saysProvisional(said.precedence) || m.ledger.groupRecords.size > 0;
}

/** True if a ledger is as a restore writes it: each group has had a state, but no member (P13). */
function isOfRestore({ groupRecords, ended }: Ledger): boolean {
  if (groupRecords.size === 0 || ended.length > 0) return false;
  return [...groupRecords].every(
    ([name, { former, isWhole }]) => isShardMark(name) || (former.length === 0 && !isWhole),
  );
}
