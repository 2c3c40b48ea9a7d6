/** The load of the soak: objects come, change and go, and their number stays the same. No key is used again. */
import { setTimeout as sleep } from 'node:timers/promises';
import { fill, keyOf, outstanding } from '../shards/work.js';
import { type Document, expectCount } from './documents.js';

/** So many objects are replaced in a beat, which takes at least so long. */
const beat = { objects: 10, millis: 100 };

/** Begins with so many objects that count 1. The result ends the load, checks all, and resolves with the number replaced. */
export function churn(keys: number, of: (key: string) => Document): () => Promise<number> {
  const counts = new Map<number, number>();
  const run = { isOn: true, oldest: 0 };

  async function add(n: number, before = counts.get(n) ?? 1): Promise<void> {
    counts.set(n, before + 1);
    expectCount(keyOf(n), await of(keyOf(n)).add(), before + 1);
  }

  async function check(n: number, expected = counts.get(n) ?? 1): Promise<void> {
    expectCount(keyOf(n), await of(keyOf(n)).checkedCount(), expected);
  }

  async function replace(): Promise<void> {
    const n = run.oldest++;
    await Promise.all([check(n), add(n + keys, 0), add(n + 1 + Math.floor(Math.random() * keys))]);
    await of(keyOf(n)).drop();
    counts.delete(n);
    await check(n, 0);
  }

  async function drive(): Promise<number> {
    while (run.isOn) await Promise.all([sleep(beat.millis), ...Array.from({ length: beat.objects }, replace)]);
    await fill(keys, (n) => check(run.oldest + n), outstanding);
    return run.oldest;
  }

  const ended = drive();
  return () => {
    run.isOn = false;
    return ended;
  };
}
