/** A forwarded port that does to connections what networks do: delays, resets, cuts, and silence without an end. */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { Socket } from 'node:net';
import type { ExecutionContext } from 'ava';
import { parseAddress } from '../../transport/addresses.js';

/** A proxy in front of one address. */
export interface Proxy {
  /** What to advertise or to name as a seed. */
  readonly address: string;
  /** Where to; may be set later than the proxy is opened. */
  target: string;
  /** Connections that are forwarded now. */
  readonly live: number;
  /** Resets all connections, at both ends. */
  reset(): void;
  /** Forwards nothing any more on the connections that there are, and closes none; new ones are as they should. */
  freeze(): void;
}

/**
 * Resets a connection. One that is just being ended is closed instead: Node.js 20 refuses to reset it (EINVAL), forgets it, and waits for
 * it without an end, and with all of a processor, when the process is to exit.
 */
export function reset(socket: Socket): void {
  if (socket.writableEnded) socket.destroy();
  else socket.resetAndDestroy();
}

/** Opens a proxy; `delay` gives the milliseconds that a chunk of so many bytes waits. */
export async function openProxy(
  t: ExecutionContext,
  target = '',
  delay: (bytes: number) => number = () => 0,
): Promise<Proxy> {
  const pairs = new Set<{ near: Socket; far: Socket; frozen: boolean }>();
  const server = createServer({ noDelay: true }, (near) => {
    const { host, port } = parseAddress(proxy.target);
    const far = connect({ host, port, noDelay: true });
    const pair = { near, far, frozen: false };
    pairs.add(pair);
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const) {
      // each waits for the one before it: order is kept
      let line = Promise.resolve();
      const later = (run: () => void, bytes = 0): void => {
        line = line.then(async () => {
          const millis = delay(bytes);
          if (millis > 0) await new Promise((resolve) => setTimeout(resolve, millis));
          if (!pair.frozen) run();
        });
      };
      from.on('data', (chunk: Buffer) => later(() => to.write(chunk), chunk.length));
      from.on('end', () => later(() => to.end()));
      from.on('error', () => to.destroy());
      from.on('close', () => {
        if (!pair.frozen) later(() => to.destroy());
        pairs.delete(pair);
      });
    }
  });
  t.teardown(() => {
    server.close();
    for (const { near, far } of pairs) for (const each of [near, far]) each.destroy();
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const bound = server.address();
  const proxy: Proxy = {
    address: `127.0.0.1:${bound !== null && typeof bound === 'object' ? bound.port : 0}`,
    target,
    get live() {
      return pairs.size;
    },
    reset() {
      for (const { near, far } of pairs) for (const each of [near, far]) reset(each);
    },
    freeze() {
      for (const pair of pairs) pair.frozen = true;
    },
  };
  return proxy;
}
