/** Knows which locks the running code holds through `run`, also after an `await`. */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { Use } from './grant.js';

/** A lock that a function runs under. */
interface HeldLock {
  readonly system: object;
  readonly use: Use;
}

const storage = new AsyncLocalStorage<readonly HeldLock[]>();
let running = 0;
let resting: NodeJS.Timeout | undefined;

/** The uses of this lock within which the caller runs. */
export function usesAround(system: object, name: string): Use[] {
  const all = storage.getStore() ?? [];
  return all
    .filter((held) => held.system === system && held.use.grant.name === name && held.use.isOpen)
    .map(({ use }) => use);
}

/** Runs a function under a lock. */
export async function runWithin<T>(held: HeldLock, f: () => T): Promise<Awaited<T>> {
  running += 1;
  try {
    return await storage.run([...(storage.getStore() ?? []).filter(({ use }) => use.isOpen), held], f);
  } finally {
    if (--running === 0) resting ??= setTimeout(rest, 20).unref();
  }
}

/** An enabled `AsyncLocalStorage` slows every `await` of the process. Disabling it after each run costs more. */
function rest(): void {
  resting = undefined;
  if (running === 0) storage.disable();
}
