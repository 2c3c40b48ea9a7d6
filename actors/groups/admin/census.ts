/**
 * The report of a *census*, for programs, operators and the node's readiness. A census walks over all stored objects of
 * a type, and checks that the present code can read them. A *migration* also rewrites them.
 */

/** The walk to start before the report is made. A `recount` only reads. A walk that is in progress is not restarted. */
export type CensusWish = 'recount' | 'migrate';

/** The census of some shards. */
export interface CensusReport {
  readonly shards: number;
  /** The number of shards whose walk has ended. */
  readonly shardsDone: number;
  /** The objects that the walks have passed, those that they have rewritten, and those that the code cannot take. */
  readonly objects: number;
  readonly rewritten: number;
  readonly failed: number;
  /** The reasons for some of the failures. */
  readonly failures: readonly string[];
  /** The versions that the shards run, and the earlier ones in which states and rows are still stored. */
  readonly running: readonly number[];
  readonly states: readonly number[];
  readonly rows: readonly number[];
}

/** Each of these versions once, in their order. */
export function distinctVersions(...lists: (readonly number[])[]): number[] {
  return [...new Set(lists.flat())].sort((one, other) => one - other);
}

/** What a migration whose walks have ended has left undone. */
export function faultOfMigration(type: string, { failed, states, rows }: CensusReport): string | undefined {
  const objects = failed === 1 ? '1 object' : `${failed} objects`;
  if (failed > 0)
    return `${objects} of '${type}' could not be migrated: mend the code or remove them, and migrate again`;
  return states.length + rows.length > 0
    ? `a deploy has interrupted the migration of '${type}': migrate again`
    : undefined;
}
