/** The process with all clients of a bank. Its assignment is the servers' ports, and the number of accounts. */
import { randomInt } from 'node:crypto';
import { type Post, thinCaller } from '../gateway/thin.js';
import { assignmentOf } from '../processes.js';
import { serve } from '../remote.js';
import { connections } from '../shards/counters/rows.js';
import { openingBalance } from './work.js';

const { ports, keys } = assignmentOf<{ ports: readonly number[]; keys: number }>();
const posts = Array.from({ length: connections }, (_, n) => thinCaller(ports[n % ports.length] as number, `user-${n}`));
const balances = new Array<number>(keys).fill(openingBalance);

/** Resolves with its time in milliseconds. */
async function transfer(post: Post): Promise<number> {
  const [from, amount, since] = [randomInt(keys), randomInt(1, 100), performance.now()];
  const to = (from + randomInt(1, keys)) % keys;
  await post('add', `${from},${to},${amount}`, 0);
  balances[from] = (balances[from] as number) - amount;
  balances[to] = (balances[to] as number) + amount;
  return performance.now() - since;
}

const served = {
  /** Keeps a transfer under way on each connection for so long. Rejects if one fails. */
  async pay(millis: number): Promise<{ count: number; rate: number; longest: number }> {
    const since = performance.now();
    let [count, longest, rate] = [0, 0, 0];
    const drive = async (post: Post): Promise<void> => {
      do {
        longest = Math.max(await transfer(post), longest);
        count += 1;
      } while (performance.now() < since + millis);
      // the rate ends with the full load, so that a last retry does not lower it
      rate ||= (1000 * count) / (performance.now() - since);
    };
    await Promise.all(posts.map(drive));
    return { count, rate, longest };
  },

  /** What the answered transfers must have left. */
  balances: (_: null): number[] => balances,
};

/** The functions that such a process serves. */
export type PayersNode = typeof served;

serve(served);
