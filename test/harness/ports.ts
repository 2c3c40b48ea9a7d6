/** Ports for what listens later, or never: nobody else gets them in the meantime. */
import { once } from 'node:events';
import { createServer } from 'node:net';

/** Above 10080, which `fetch` refuses, and below those that systems give to who asks for any (32768 and up on Linux). */
const portFirst = 10_100;
const portCount = 10_000;

/** Listens on a port of this machine; `null` if somebody has it. */
async function hold(port: number) {
  const server = createServer().listen(port, '127.0.0.1');
  try {
    await once(server, 'listening');
    return server;
  } catch {
    return null;
  }
}

/**
 * A TCP port that nobody has, and that no test gets until this process ends, whatever process it is in. One that the
 * system chose would not do: as soon as it is free again, the next to ask for any may get it.
 */
export async function freePort(): Promise<number> {
  for (;;) {
    const port = portFirst + Math.floor(Math.random() * portCount);
    // what listens at the number that belongs to it says that it is taken
    const claim = await hold(port + portCount);
    claim?.unref();
    const trial = claim && (await hold(port));
    if (!trial) continue;
    trial.close();
    await once(trial, 'close');
    return port;
  }
}
