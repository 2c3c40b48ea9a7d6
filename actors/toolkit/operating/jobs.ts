/** An operator's actions on a queue. They use an object that the program has opened, and so change no setting. */
import { serveOperators } from '../../groups/api/index.js';
import { checkChoice, checkCount, checkName } from '../../groups/errors/checks.js';
import { infoOf } from '../jobs/results.js';
import { type Described, type Stage, stageNames } from '../jobs/records.js';
import type { JobInfo, Jobs } from '../jobs/types.js';
import type { Handle } from '../link/handle.js';
import type { JobState } from '../jobs/state.js';
import { caughtUp, pageBytes, patience, quoted, stateOf } from './reading.js';

type JobQueue = Handle<JobState> & Jobs<unknown, unknown>;

interface JobSelection {
  readonly ids: readonly string[];
  readonly force?: boolean;
}

/** The most jobs of one answer. */
const pageRows = 2000;
/** A list gives only the size of a value that is larger than this. */
const listedBytesMax = 16 * 1024;

/** Answers operators for as long as the queue is open. */
export function serveJobs(queue: JobQueue): void {
  const { env, link, title } = queue;
  const forEach = (verb: string, change: (id: string, force: boolean) => Promise<boolean>) => ({
    changes: ({ ids, force }: JobSelection) => `${verb} ${quoted(ids)} in ${title}${force ? ', also if they run' : ''}`,
    async run({ ids, force = false }: JobSelection): Promise<string[]> {
      for (const id of ids) checkName('id', id);
      const changed = await Promise.all(ids.map((id) => change(id, force)));
      return ids.filter((_, at) => changed[at]);
    },
  });
  const end = serveOperators(env.system, link.group, {
    'jobs.describe': { run: () => describe(queue) },
    'jobs.list': { run: (args: Parameters<typeof list>[1]) => list(queue, args) },
    'jobs.get': { run: ({ id }: { id: string }) => get(queue, id) },
    'jobs.retry': forEach('retries', (id) => queue.retry(id, patience)),
    'jobs.remove': forEach('removes', (id, force) => queue.remove(id, { ...patience, force })),
    'jobs.cancel': forEach('cancels', (id) => queue.cancel(id, patience)),
    'jobs.pause': { changes: () => `pauses ${title}`, run: () => queue.pause(patience).then(() => null) },
    'jobs.resume': { changes: () => `resumes ${title}`, run: () => queue.resume(patience).then(() => null) },
  });
  queue.during(end);
}

async function describe(queue: JobQueue) {
  const read = await caughtUp(queue);
  return { ...read, name: queue.name, counts: await queue.counts(patience), isPaused: await queue.isPaused(patience) };
}

async function get(queue: JobQueue, id: string) {
  const read = await caughtUp(queue);
  const job = await queue.get(id, patience);
  return { ...read, job: job ? rowOf(queue, job, Infinity) : null };
}

/** Decodes only the jobs of the page. */
async function list(queue: JobQueue, { state, offset, limit }: { state: Stage; offset: number; limit: number }) {
  checkChoice('the state of a list', state, stageNames);
  checkCount('offset', offset, 0);
  checkCount('limit', limit);
  const read = await caughtUp(queue);
  const machine = stateOf(queue);
  const jobs: ReturnType<typeof rowOf>[] = [];
  let bytes = 0;
  for (const { id } of machine.stageIndex.list([state], offset + Math.min(limit, pageRows)).slice(offset)) {
    const job = machine.query(['get', id]) as Described;
    const row = rowOf(queue, infoOf(queue.link, job), listedBytesMax);
    jobs.push(row);
    for (const text of [row.id, row.error, row.stack]) bytes += text?.length ?? 0;
    // a value that is left out has cost its decoding
    for (const value of [row.data, row.result, row.cause, row.progress])
      bytes += typeof value === 'number' ? value : (value?.length ?? 0);
    if (bytes > pageBytes) break;
  }
  return { ...read, jobs, hasMore: offset + jobs.length < machine.stageIndex.counts[state] };
}

function rowOf({ env: { codec } }: JobQueue, job: JobInfo<unknown, unknown>, bytesMax: number) {
  const { id, state, attempt, priority, addedAt, dueAt, error = null, stack = null } = job;
  const encoded = (value: unknown): Uint8Array | number => {
    const bytes = codec.encode(value);
    return bytes.length > bytesMax ? bytes.length : bytes;
  };
  const [data, result, cause, progress] = [job.data, job.result, job.cause, job.progress].map(encoded);
  return { id, state, attempt, priority, addedAt, dueAt, error, stack, data, result, cause, progress };
}
