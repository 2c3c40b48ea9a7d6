/**
 * Lets the servers of a cluster's worker listen only when its adapters have their state.
 *
 * PM2 and most primaries end an old worker as soon as its successor listens. If the successor has no copy of the state
 * by then, the state dies with the old worker. The old worker cannot prevent that: it may not have heard of its
 * successor yet, and a handler of the program or SIGKILL may end it at any moment. So the successor waits, and signals
 * stay the program's own business.
 *
 * In a worker, `listen` asks the primary for the port and returns. So a program has to expect a delay there anyway.
 */
import cluster from 'node:cluster';
import { Server } from 'node:net';
import { setImmediate } from 'node:timers/promises';

/** The function by which `listen` asks the primary. Node.js does not document it, and has no other hook for this. */
interface QueryServer {
  _getServer?: (server: unknown, ...rest: unknown[]) => void;
}

/** After so many milliseconds a server listens anyway: a node without a quorum may wait for ever. */
const waitMillisMax = 20_000;
/** PM2's default for `listen_timeout`. */
const pm2ListenMillis = 3000;

/** One promise for each adapter that waits for its state. None rejects. */
const awaited = new Set<Promise<unknown>>();

/** In a cluster's worker, calls `ready` and keeps servers from listening until that has succeeded or failed. */
export function listenAfter(ready: () => Promise<unknown>): void {
  if (!cluster.isWorker) return;
  const forget = () => awaited.delete(waiting);
  const waiting: Promise<unknown> = ready().then(forget, forget);
  awaited.add(waiting);
}

async function untilAllAreReady(): Promise<void> {
  // an adapter may be created just after `listen`, as in `new Server(app.listen(3000), { adapter })`
  await setImmediate();
  if (awaited.size === 0) return;
  while (awaited.size > 0) await Promise.all(awaited);
  warnIfLateForPm2();
}

/** PM2 ends the old worker after `listen_timeout`, whether its successor listens or not. It passes its settings on. */
function warnIfLateForPm2(): void {
  const { pm_id, listen_timeout, PM2_GRACEFUL_LISTEN_TIMEOUT } = process.env;
  const limit = Number(listen_timeout) || Number(PM2_GRACEFUL_LISTEN_TIMEOUT) || pm2ListenMillis;
  const millis = Math.round(process.uptime() * 1000);
  if (pm_id === undefined || millis <= limit) return;
  process.emitWarning(
    `this worker had the state of its nact-groups adapters after ${millis} ms, but at a reload PM2 ends the old worker ` +
      `after ${limit} ms, which may lose the state: set listen_timeout to ${Math.max(waitMillisMax, 2 * millis)}`,
  );
}

function whenReady(listen: () => void): void {
  let isLate = false;
  const timer = setTimeout(() => {
    isLate = true;
    process.emitWarning(
      `a server listens although the adapters of nact-groups have no state after ${waitMillisMax} ms: ` +
        "a reload may lose it. To wait longer, await each adapter's ready() before you listen",
    );
    listen();
  }, waitMillisMax).unref();
  void untilAllAreReady().then(() => {
    clearTimeout(timer);
    if (!isLate) listen();
  });
}

const asking = cluster as QueryServer;
const ask = asking._getServer?.bind(cluster);
// the sockets of a node never wait here, since they are `exclusive`
if (cluster.isWorker && ask) {
  asking._getServer = (server, ...rest) =>
    server instanceof Server ? whenReady(() => ask(server, ...rest)) : ask(server, ...rest);
}
