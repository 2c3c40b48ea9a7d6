/** One of the app's three servers. It loads only its own system. */
import type { RequestListener } from 'node:http';
import { assignmentOf } from '../processes.js';
import { serve } from '../remote.js';
import { listenWith, plainHandler } from './http.js';
import type { App } from './objects.js';
import type { ObjectsSetup, Place, PostgresSetup, Setup } from './work.js';

/** What a server is told at its start. */
export interface ServerAssignment<Own = Setup> extends Place {
  readonly setup: Own;
}

const { setup, ...place } = assignmentOf<ServerAssignment<ObjectsSetup | PostgresSetup>>();
let app: App | undefined;

async function openHandler(): Promise<RequestListener> {
  if (setup.system === 'postgres') return plainHandler(await (await import('./postgres.js')).openPool(setup));
  app = (await import('./objects.js')).openApp(setup, place);
  return setup.system === 'gateway' ? app.gateway() : plainHandler(app.increment);
}

const served = {
  /** Opens the counters, and serves them. Resolves with the port. */
  listen: async (_: null): Promise<number> => listenWith(await openHandler()),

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
