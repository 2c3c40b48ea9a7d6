/** The default of the option `durable`, for actors, objects and tools alike. */

/** The facts on which the default depends. */
export interface DurabilityCase {
  /** True if the process has a `directory`. */
  readonly hasDirectory: boolean;
  /** False for what stays in memory unless the user asks, such as a rate limit, or what a log cannot hold. */
  readonly suitsDisk: boolean;
}

/** True if the state is kept on disk. The caller checks that an explicit `durable: true` can be followed. */
export function keepsOnDisk(durable: boolean | undefined, { hasDirectory, suitsDisk }: DurabilityCase): boolean {
  return durable ?? (hasDirectory && suitsDisk);
}
