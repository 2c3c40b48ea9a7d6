/** The process with all clients of one side. Its assignment is the servers' ports, and the number of keys. */
import { type Post, thinCaller } from '../gateway/thin.js';
import { assignmentOf } from '../processes.js';
import { serve } from '../remote.js';
import { audit, Caller } from '../shards/counters/load.js';
import { connections } from '../shards/counters/rows.js';

const { ports, keys } = assignmentOf<{ ports: readonly number[]; keys: number }>();
const posts: Post[] = [];

function increment(key: string, user: number): Promise<number> {
  posts[user] ??= thinCaller(ports[user % ports.length] as number, `user-${user}`);
  return posts[user]('add', key, 1);
}

const caller = new Caller(increment, keys);

const served = {
  /** Keeps a call under way on each connection for so long. Resolves with the calls a second. */
  async rate(millis: number): Promise<number> {
    const from = performance.now();
    const { count } = await caller.run(millis, connections);
    return (1000 * count) / (performance.now() - from);
  },

  /** Throws unless each call has counted once. */
  audit: (label: string): void => audit(label, [caller.ledger]),
};

/** The functions that such a process serves. */
export type ClientsNode = typeof served;

serve(served);
