/** The default of the option `durable`, for actors, objects and tools alike. */

/** What decides where a state is kept. */
export interface DurabilityCase {
  /** The user's option `durable`. */
  readonly durable: boolean | undefined;
  /** True if the process has a `directory`. */
  readonly hasDirectory: boolean;
  /** False for what stays in memory unless the user asks, such as a rate limit, or what a log cannot hold. */
  readonly suitsDisk: boolean;
}

/** True if the state is kept on disk. The caller checks that an explicit `durable: true` can be followed. */
export function keepsOnDisk({ durable, hasDirectory, suitsDisk }: DurabilityCase): boolean {
  return durable ?? (hasDirectory && suitsDisk);
}
