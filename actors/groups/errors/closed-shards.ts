/**
 * A shard is *closed* while no process runs a program that is compatible with it. Its calls then fail with
 * `GroupRefused`. This set tells those errors from the ones of a process that is refused for good.
 */
const errors = new WeakSet<object>();

/** Marks the error of such a shard. */
export function ofClosedShard(error: Error): Error {
  errors.add(error);
  return error;
}

/** True for an error with that mark. Its shard may come back, as a lost one may. */
export function isOfClosedShard(error: unknown): boolean {
  return errors.has(error as object);
}
