/** How a server meets its clients. */
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { loopback } from '../sockets.js';

/** Answers the same requests as a gateway, but checks no user and remembers no call. */
export function plainHandler(increment: (key: string) => Promise<number>): RequestListener {
  return ({ url = '' }, response) => {
    increment(url.slice(url.indexOf('=') + 1)).then(
      (count) => response.end(String(count)),
      (error: unknown) => response.writeHead(500).end(String(error)),
    );
  };
}

/** Serves on a free port, and resolves with that. */
export async function listenWith(handler: RequestListener): Promise<number> {
  // connections stay open through the turns of the other side
  const server = createServer({ keepAliveTimeout: 0 }, handler);
  await once(server.listen(0, loopback), 'listening');
  return (server.address() as AddressInfo).port;
}
