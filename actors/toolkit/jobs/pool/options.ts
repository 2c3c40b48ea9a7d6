/** How a job's thread or process starts: with the flags of this program, except those that fit only one process. */
import { type ChildProcess, fork } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { Worker } from 'node:worker_threads';
import { hasGroups } from './kill.js';

/** Where a job's module runs. */
export type Isolation = 'thread' | 'process';

/** Flags that take the debugger's port, or make Node.js run something other than its script. */
const unfit = /^(-e|-p|-pe|--eval|--print|--input-type|--(inspect|debug|test|watch)(-[a-z-]+)?)(=|$)/;

/** Deno reports the end of a terminated thread, but lets its code run on. So there every job gets a process. */
const canEndThreads = !('deno' in process.versions);

/** Leaves out the unfit flags, and the values that follow them. */
function fitting(flags: readonly string[]): string[] {
  let isFit = true;
  return flags.filter((word) => (isFit = word.startsWith('-') ? !unfit.test(word) : isFit));
}

/** True if this is a job's thread or process itself. A preloaded module runs before entry.ts sets that symbol. */
export const isJob =
  Symbol.for('nact-groups.job') in globalThis || process.argv.some((word) => /pool.entry\.js$/.test(word));

/** Starts a thread or process that runs entry.ts. */
export function startWorker(isolation: Isolation): ChildProcess | Worker {
  const entry = fileURLToPath(new URL('./entry.js', import.meta.url));
  const execArgv = fitting(process.execArgv);
  if (isolation === 'thread' && canEndThreads) {
    // A thread inherits all flags, and refuses those of V8 in a list. Only `--input-type` keeps it from loading a file
    if (!process.execArgv.some((flag) => flag.startsWith('--input-type'))) return new Worker(entry, { argv: [entry] });
    return new Worker(entry, { argv: [entry], execArgv: execArgv.filter((flag) => !/^--(max|expose)/.test(flag)) });
  }
  const NODE_OPTIONS = process.env['NODE_OPTIONS']?.replace(/(^|\s)--inspect(-brk|-wait)?(=\S*)?(?=\s|$)/g, '');
  const env = { ...process.env, NODE_OPTIONS };
  // Ctrl-C does not reach another process group, not even while its process starts
  return fork(entry, [String(process.pid)], { execArgv, env, detached: hasGroups, serialization: 'advanced' });
}
