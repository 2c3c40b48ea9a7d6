/** One of the app's three servers. It loads only its own system. */
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { assignmentOf } from '../processes.js';
import { serve } from '../remote.js';
import { loopback } from '../sockets.js';
import type { App } from './objects.js';
import type { Place, Setup } from './work.js';

/** What a server is told at its start. */
export interface ServerAssignment extends Place {
  readonly setup: Setup;
}

const { setup, ...place } = assignmentOf<ServerAssignment>();
let app: App | undefined;

/** Answers the same requests as a gateway, but checks no user and remembers no call. */
function plainHandler(increment: App['increment']): RequestListener {
  return ({ url = '' }, response) => {
    increment(url.slice(url.indexOf('=') + 1)).then(
      (count) => response.end(String(count)),
      (error: unknown) => response.writeHead(500).end(String(error)),
    );
  };
}

async function openHandler(): Promise<RequestListener> {
  if (setup.system === 'postgres') return plainHandler(await (await import('./postgres.js')).openPool(setup));
  app = (await import('./objects.js')).openApp(setup, place);
  return setup.system === 'gateway' ? app.gateway() : plainHandler(app.increment);
}

const served = {
  /** Opens the counters, and serves them. Resolves with the port. */
  async listen(_: null): Promise<number> {
    // connections stay open through the turns of the other side
    const server = createServer({ keepAliveTimeout: 0 }, await openHandler());
    await once(server.listen(0, loopback), 'listening');
    return (server.address() as AddressInfo).port;
  },

  /** See {@link App.sweep}. */
  sweep: (_: null) => app?.sweep() ?? 0,

  /** See {@link App.settled}. */
  settled: (_: null) => app?.settled(),

  /** See {@link App.layout}. */
  layout: (_: null) => app?.layout(),
};

/** The functions that such a process serves. */
export type ServerNode = typeof served;

serve(served);
