/** How a job's thread or process starts: with the flags of this program, except those that fit only one process. */
import { fileURLToPath } from 'node:url';
import type { WorkerPoolOptions } from 'workerpool';
import { hasGroups } from './kill.js';

/** Where a job's module runs. */
export type Isolation = 'thread' | 'process';

/** Flags that take the debugger's port, or make Node.js run something other than its script. */
const unfit = /^(-e|-p|-pe|--eval|--print|--input-type|--(inspect|debug|test|watch)(-[a-z-]+)?)(=|$)/;

/** The path of the program that the threads and processes run. */
export function entry(): string {
  return fileURLToPath(new URL('./entry.js', import.meta.url));
}

/** Leaves out the unfit flags, and the values that follow them. */
function fitting(flags: readonly string[]): string[] {
  let isFit = true;
  return flags.filter((word) => (isFit = word.startsWith('-') ? !unfit.test(word) : isFit));
}

function processOptions(): WorkerPoolOptions {
  const execArgv = fitting(process.execArgv);
  // workerpool would add a flag that opens a debugger's port. After the name of the script it has no effect
  if (process.execArgv.join().includes('--inspect')) execArgv.push(entry());
  const NODE_OPTIONS = process.env['NODE_OPTIONS']?.replace(/(^|\s)--inspect(-brk|-wait)?(=\S*)?(?=\s|$)/g, '');
  return {
    forkArgs: [String(process.pid)],
    // Ctrl-C does not reach another process group, not even while its process starts
    forkOpts: { execArgv, env: { ...process.env, NODE_OPTIONS }, detached: hasGroups, serialization: 'advanced' },
  };
}

/** A thread inherits all flags, and refuses those of V8 in a list. Only `--input-type` keeps it from loading a file. */
function threadOptions(): WorkerPoolOptions {
  if (!process.execArgv.some((flag) => flag.startsWith('--input-type'))) return {};
  return { workerThreadOpts: { execArgv: fitting(process.execArgv).filter((flag) => !/^--(max|expose)/.test(flag)) } };
}

/** The options of workerpool for one thread or process. */
export function optionsOf(isolation: Isolation): WorkerPoolOptions {
  return { maxWorkers: 1, workerType: isolation, ...(isolation === 'process' ? processOptions() : threadOptions()) };
}
