/** A Socket.IO server in a process of its own, with today's adapter or that of a release. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import type { AddressInfo } from 'node:net';
import { Server } from 'socket.io';
import type * as Sockets from '../../../../actors/web/adapters/socket-io/index.js';
import { assignmentOf } from '../../../../bench/processes.js';
import { serve } from '../../../../bench/remote.js';

/** What such a process is told. `module` is the path of the adapter. */
export interface Assignment {
  readonly domain: string;
  readonly name: string;
  readonly module: string;
  readonly isMsgpack: boolean;
}

const require = createRequire(import.meta.url);
const { domain, name, module, isMsgpack } = assignmentOf<Assignment>();
const { createAdapter } = require(module) as typeof Sockets;
const http = createServer().listen(0, '127.0.0.1');
const listening = once(http, 'listening');
const io = new Server(http, {
  // no node is excluded because the machine is busy
  adapter: createAdapter({ domain, name, detector: { timeout: 10_000 } }, { timeout: 30_000 }),
  connectionStateRecovery: {},
  ...(isMsgpack && { parser: require('socket.io-msgpack-parser') as unknown }),
});
io.on('connection', (socket) => void (socket.recovered || (socket.data = name)));
io.on('who', (ack: (name: string) => void) => ack(name));

const served = {
  async url(_: null): Promise<string> {
    await listening;
    return `http://127.0.0.1:${(http.address() as AddressInfo).port}`;
  },
  emit: (value: unknown) => io.to('kitchen').emit('news', value, new Date(0)),
  join: (_: null) => io.socketsJoin('kitchen'),
  echo: (_: null): Promise<unknown> => io.timeout(30_000).emitWithAck('echo', name),
  sockets: async (_: null) => (await io.fetchSockets()).map(({ data }) => data as string).sort(),
  who: async (_: null) => ((await io.serverSideEmitWithAck('who')) as string[]).sort(),
  /** Closes the server, after which nothing may keep the process alive. */
  async close(_: null): Promise<void> {
    await io.close();
    process.channel?.unref();
  },
};

/** The functions that such a process serves. */
export type App = typeof served;

serve(served);
