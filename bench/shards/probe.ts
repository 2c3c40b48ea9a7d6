/** Finds the longest wait of a call while hosts come and go. */
import { setTimeout as sleep } from 'node:timers/promises';
import { keyOf } from './work.js';

/** A probe writes to each shard this often, in milliseconds. That leaves processor time for what it watches. */
const probeMillis = 100;

/** One key of each shard. */
export function keysOfAll(shards: number, actors: { shardOf(key: string): number }): string[] {
  const keys = new Map<number, string>();
  for (let i = 0; keys.size < shards; i++) keys.set(actors.shardOf(keyOf(i)), keyOf(i));
  return [...keys.values()];
}

/** Writes to each key again and again. The result ends that, and resolves with the longest wait in milliseconds. */
export function probe(
  keys: readonly string[],
  write: (key: string, n: number) => Promise<unknown>,
): () => Promise<number> {
  const run = { isOn: true, longest: 0 };
  async function probeKey(key: string): Promise<void> {
    await sleep(Math.random() * probeMillis);
    for (let n = 0; run.isOn; n++) {
      const from = performance.now();
      await write(key, n);
      run.longest = Math.max(run.longest, performance.now() - from);
      await sleep(probeMillis);
    }
  }
  const ended = Promise.all(keys.map(probeKey));
  return async () => {
    run.isOn = false;
    await ended;
    return run.longest;
  };
}
