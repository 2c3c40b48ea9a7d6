/**
 * A process that loads a module and replays messages through one of its exports; see replay.ts. Started by
 * determinism.ts.
 */
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { wrapOutward, wrapSources } from './calls.js';
import type { Reducer, Replay } from './replay.js';

/** What the process loads before its first replay. */
export interface Load {
  readonly module: string;
  readonly name: string;
  /** `Date.now()` in this process. */
  readonly clock: number;
  /** The working directory after the module has loaded; null keeps that of the parent. */
  readonly directory: string | null;
}

// report the lines of the source, also for TypeScript
process.setSourceMapsEnabled(true);

// without the options of this process: a loader is meant for the module alone
const watch = new Worker(new URL('./parent-watch.js', import.meta.url), { execArgv: [] });
const watching = once(watch, 'message').then(() => watch.unref());

// before anything imports nact
wrapOutward();
const replaying = import('./replay.js');

let reducer: Promise<Reducer> | undefined;

process.on('message', ([what, replay]: [Load, Replay]) => {
  reducer ??= watching.then(() => load(what));
  void reducer
    .then(async (f) => (await replaying).replay(f, replay))
    .catch((error: unknown) => ({ error: String(error) }))
    .then((answer) => process.send?.(answer));
});

async function load({ module, name, clock, directory }: Load): Promise<Reducer> {
  (await replaying).holdClock(clock);
  // before the import, as the module may keep one of these functions in a variable
  const unwrap = wrapSources();
  const loaded = (await import(module).finally(unwrap)) as Record<string, unknown>;
  // after the import, as a module may read files relative to the directory where it starts
  if (directory !== null) process.chdir(directory);
  const f = loaded[name];
  if (typeof f !== 'function') {
    throw new TypeError(`${module} exports no function '${name}'; it exports ${Object.keys(loaded).join(', ')}`);
  }
  return f as Reducer;
}
