/** One process of a contender. It loads only its own system, since a restart counts the time for that. */
import { assignmentOf } from '../../processes.js';
import { serve } from '../../remote.js';
import type { Assignment } from './assignment.js';
import { Caller, type Counters, type Ledger, type Turn } from './load.js';

const assignment = assignmentOf<Assignment>();
let counters: Counters;
let caller: Caller;

async function open(): Promise<Counters> {
  if (assignment.system === 'bare') return (await import('./bare.js')).openBare(assignment);
  if (assignment.system === 'redis') return (await import('./redis.js')).openRedis(assignment);
  return (await import('./groups.js')).openGroups(assignment);
}

const served = {
  /** Resolves when this process has joined the others. */
  async open(_: null): Promise<void> {
    counters = await open();
    caller = new Caller(counters.increment, assignment.keys);
  },

  /** Resolves when all copies are in place. */
  settled: async (_: null): Promise<void> => void (await counters.settled()),

  /** Serves the counters over HTTP. Resolves with the port. */
  listen: async (_: null): Promise<number> => (await import('./http.js')).listen(counters.increment),

  /** Serves Restate's handler instead. Resolves with the port. */
  handle: async (_: null): Promise<number> => (await import('./restate.js')).serveHandler(assignment),

  /** See {@link Caller.run}. */
  run: ({ millis, lanes }: { readonly millis: number; readonly lanes: number }): Promise<Turn> =>
    caller.run(millis, lanes),

  /** Makes this host's share of the keys. */
  fill: (_: null): Promise<void> => caller.fill(assignment.index, assignment.hosts),

  /** The calls so far. */
  ledger: (_: null): Ledger => caller.ledger,

  /** The processor time so far. */
  micros(_: null): number {
    const { user, system } = process.cpuUsage();
    return user + system;
  },
};

/** The functions that such a process serves. */
export type CountersNode = typeof served;

serve(served);
