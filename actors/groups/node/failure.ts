/**
 * Tells a program that its node has stopped for good. A process without its node would keep its port open and fail every
 * call, so by default the error ends the process, and a supervisor notices.
 */
import type { Host } from '../host/host.js';
import type { Timer } from '../host/runtime/runtime.js';

/** How long the report waits for the node's files and sockets to close, in milliseconds. A disk may hang. */
const closingMillisMax = 2000;

/**
 * Settles `ready` for a node that has ended, and reports its failure, if it has one. `error` is what `ready` rejects with
 * unless the node has been in its domain.
 */
export async function reportEnd(host: Host, error: Error): Promise<void> {
  const { options, runtime } = host;
  const { failure, ready } = host.life;
  // the report may end the process, and a refused node has to remove its empty folder first
  if (failure && !runtime.isVirtual) await untilClosed(host);
  const isReadyPending = host.life.isReadyAwaited === true && host.domain.value === undefined;
  const { onFailure } = options;
  // in all other cases a rejection that the caller of `ready` ignores ends the process
  if (!failure || onFailure || !isReadyPending) ready.promise.catch(() => undefined);
  ready.reject(failure ?? error);
  if (!failure || (isReadyPending && !onFailure)) return;
  // an uncaught exception and not a rejection, since handlers of unhandled rejections often only log
  queueMicrotask(() => {
    if (!onFailure) throw failure;
    onFailure(failure);
  });
}

async function untilClosed({ runtime, life }: Host): Promise<void> {
  let timer: Timer | undefined;
  const late = new Promise<void>((resolve) => (timer = runtime.after(closingMillisMax, resolve)));
  await Promise.race([life.left.promise, late]);
  runtime.cancel(timer);
}
