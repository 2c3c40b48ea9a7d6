/** The public function `jobs`, which opens a job queue. */
import type { Ref } from 'nact';
import { checkOptions, invalid } from '../../common/checks.js';
import { none } from '../base/waiting.js';
import { toolNames } from '../link/handle.js';
import { serveJobs } from '../operating/jobs.js';
import type { JobWork } from './attempt.js';
import { boundNames, termNames } from './options.js';
import { JobQueue } from './queue.js';
import type { JobContext, Jobs, JobsOptions } from './types.js';

const optionNames = [...toolNames, ...termNames, ...boundNames, 'concurrency', 'isolation', 'durable'];

/**
 * Opens a queue of jobs, and does its share of them with `f`. The least busy process gets each job. If that process
 * dies, another one does the job, so a job is done at least once.
 *
 * @example
 * ```ts
 * const squares = jobs(system, 'squares', async (n: number) => n * n, { concurrency: 4 });
 * console.log(await squares.add(7).done); // 49, from whichever process did it
 * ```
 */
export function jobs<Data, Result = unknown>(
  parent: Ref<never>,
  name: string,
  f: ((data: Data, context: JobContext) => Result | Promise<Result>) | undefined,
  options?: JobsOptions,
): Jobs<Data, Result>;
/**
 * Opens a queue of jobs, and does its share of them in child processes or threads. `module` is the URL or the absolute
 * path of a file whose default export is the function. Such a job may compute for long, hang or crash.
 *
 * @example
 * ```ts
 * jobs<string, Buffer>(system, 'thumbnails', new URL('./thumbnail.js', import.meta.url), { timeLimit: 60_000 });
 * ```
 */
export function jobs<Data = unknown, Result = unknown>(
  parent: Ref<never>,
  name: string,
  module: URL | string,
  options?: JobsOptions,
): Jobs<Data, Result>;
/** Opens a queue whose jobs other processes do. */
export function jobs<Data = unknown, Result = unknown>(
  parent: Ref<never>,
  name: string,
  options?: JobsOptions,
): Jobs<Data, Result>;
export function jobs(
  parent: Ref<never>,
  name: string,
  f?: unknown,
  options: JobsOptions = none,
): Jobs<unknown, unknown> {
  const isModule = typeof f === 'string' || f instanceof URL;
  if (typeof f === 'object' && !isModule && options === none) return jobs(parent, name, undefined, f as JobsOptions);
  if (f !== undefined && typeof f !== 'function' && !isModule)
    throw invalid('the third argument of jobs', 'a function, or the URL of a module', f);
  checkOptions('jobs', options, optionNames);
  const queue = new JobQueue(parent, name, f as JobWork | URL | string | undefined, options);
  if (options.replica !== false) serveJobs(queue);
  return queue;
}
