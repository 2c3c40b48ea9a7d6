/**
 * A program that runs one job in a pool, which it never closes: `parent.js ISOLATION ACT [MODULE]`. It prints progress
 * and the outcome as lines of JSON. SIGINT and SIGTERM abort the job, and SIGUSR2 exits at once.
 */
import { JobPool } from '../../../../actors/toolkit/jobs/pool/pool.js';

const [isolation, act, module = new URL('./job.js', import.meta.url)] = process.argv.slice(2);
const print = (event: string, value: unknown): void => console.log(JSON.stringify({ event, value }));

const controller = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => controller.abort(new Error('orderly')));
process.on('SIGUSR2', () => process.exit(0));

const context = {
  id: 'a',
  attempt: 1,
  signal: controller.signal,
  progress: (value: unknown) => print('progress', value),
};
await new JobPool(module, isolation as 'thread', 1).run([act], context).then(
  (result) => print('result', result),
  (error: Error) => print('error', error.message),
);
