/** What `nact-groups member --directory` watches: for whom a restart waits, and whether the disk fails. */
import { DiskFailed, explain, flush, status, type GroupRef } from '../index.js';

/** Time between two looks at a member that has no state, in milliseconds. */
const lookMillis = 1000;

/** Calls `show` with what the member waits for, once it has waited for a second and whenever that changes. */
export function watchWaiting(ref: GroupRef<never>, show: (waiting: readonly string[]) => void): void {
  let shown = '';
  const timer = setInterval(() => {
    const now = explain(ref);
    const waiting = now.status === 'active' ? [] : lasting(now.waiting);
    if (waiting.length > 0 && waiting.join() !== shown) show(waiting);
    shown = waiting.join();
  }, lookMillis).unref();
  status(ref).subscribe({ complete: () => clearInterval(timer) });
}

/** The causes that have a duration, without it. They name the command `force` in the place of the library's call. */
function lasting(causes: readonly string[]): string[] {
  return causes
    .flatMap((cause) => /^(.*), for \d+ s$/s.exec(cause)?.[1] ?? [])
    .map((cause) =>
      cause.replace(/forceOn\(\['(.*?)'\]\)/, (_, names: string) => `'force ${names.replaceAll("', '", ' ')}'`),
    );
}

/** Resolves with the error if the disk has ended this member. A member that has ended rejects a flush with the cause. */
export function diskFailureOf(ended: GroupRef<never>): Promise<DiskFailed | undefined> {
  return flush(ended).then(
    () => undefined,
    (error: unknown) => (error instanceof DiskFailed ? error : undefined),
  );
}
