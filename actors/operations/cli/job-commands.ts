/** `nact-groups jobs`: shows and steers the jobs of a queue. */
import { jsonOf } from '../../groups/admin/json.js';
import { type EncodedValue, type JobRow, type JobStage, jobStates } from '../../groups/admin/requests.js';
import { decodeShown } from '../../groups/admin/values.js';
import { type CommandContext, openGroup } from './operating.js';
import { counted, print } from './output.js';
import { cutTo, printable } from './terminal.js';

/** The ids in one request. */
const batchMax = 1000;
/** A list shows so many characters of a value. */
const charsMax = 200;

async function* jobsIn({ ask }: CommandContext, group: string, state: JobStage, offset: number, limit: number) {
  for (let count = 0; count < limit;) {
    const { jobs, hasMore } = await ask(group, 'jobs.list', { state, offset: offset + count, limit: limit - count });
    yield* jobs;
    if (!hasMore) return;
    count += jobs.length;
  }
}

/** A value that a list has left out says so, and where it is. */
function valueOf(value: EncodedValue | number): unknown {
  return typeof value === 'number' ? `(${value} bytes: see jobs get)` : decodeShown(value);
}

/** Prints a job with its values. `--json` gives whole values, whatever it takes. */
async function printJob({ ask, say, flags }: CommandContext, group: string, row: JobRow, width: number): Promise<void> {
  const isCut = [row.data, row.result, row.cause, row.progress].some((value) => typeof value === 'number');
  const whole = isCut && flags.json ? (await ask(group, 'jobs.get', { id: row.id })).job : null;
  const { data, result, cause, progress, ...job } = whole ?? row;
  const all = { data: valueOf(data), result: valueOf(result), progress: valueOf(progress), cause: valueOf(cause) };
  const values = Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined));
  if (flags.json) return print(`${jsonOf({ ...job, ...values })}\n`);
  const { id, state, attempt, addedAt, dueAt, error, stack } = job;
  const due = state === 'delayed' ? `, due ${new Date(dueAt).toJSON()}` : '';
  const value = (name: string): string[] =>
    name in values ? [`${name}: ${cutTo(jsonOf(values[name]).slice(0, 2 * width + 1), width)}`] : [];
  const reason = error === null || stack?.includes(error) ? (stack ?? '') : `${error}\n${stack ?? ''}`;
  const why = typeof values['cause'] === 'string' ? `cause: ${values['cause']}`.split('\n') : value('cause');
  const details = [...['data', 'progress', 'result'].flatMap(value), ...reason.split('\n').filter(Boolean), ...why];
  const head = `${id}  ${state}, ${counted(attempt, 'attempt')}, added ${new Date(addedAt).toJSON()}${due}`;
  await say([head, ...details.map((line) => `  ${line}`)], job);
}

/** Prints jobs with their reasons and stacks. */
export async function listJobs(context: CommandContext, queue: string): Promise<void> {
  const { state, limit = Infinity, offset = 0 } = context.flags;
  const group = openGroup(context, 'jobs', queue);
  const { counts, isPaused } = await context.ask(group, 'jobs.describe', null);
  const figures = jobStates.map((each) => `${counts[each]} ${each}`).join(', ');
  if (!context.flags.json) await print(`${printable(`Queue '${queue}'${isPaused ? ' is paused' : ''}: ${figures}`)}\n`);
  for (const each of state ? [state] : jobStates.filter((other) => other !== 'done')) {
    for await (const row of jobsIn(context, group, each, offset, limit)) await printJob(context, group, row, charsMax);
    if (counts[each] > offset + limit)
      process.stderr.write(`more jobs are ${each}: add --state ${each} --offset ${offset + limit}\n`);
  }
}

/** Prints one job whole. Throws if there is none. */
export async function getJob(context: CommandContext, queue: string, id: string): Promise<void> {
  const group = openGroup(context, 'jobs', queue);
  const { job } = await context.ask(group, 'jobs.get', { id });
  if (job === null) throw new Error(`queue '${queue}' has no job '${id}'`);
  await printJob(context, group, job, Infinity);
}

const steps = {
  retry: { done: 'retried', hint: 'only a failed job can be retried' },
  remove: { done: 'removed', hint: 'add --force to remove a running job' },
  cancel: { done: 'cancelled', hint: 'only an unfinished job can be cancelled' },
} as const;

/** Retries, removes or cancels the jobs with these ids, or all in a state. Throws at the end if a named one is left. */
export async function changeJobs(
  context: CommandContext,
  queue: string,
  step: keyof typeof steps,
  chosen: readonly string[] | JobStage,
): Promise<void> {
  const { force = false } = context.flags;
  const group = openGroup(context, 'jobs', queue);
  const all = new Set(typeof chosen === 'string' ? [] : chosen);
  if (typeof chosen === 'string') for await (const { id } of jobsIn(context, group, chosen, 0, Infinity)) all.add(id);
  const changed: string[] = [];
  for (const rest = [...all]; rest.length > 0;)
    changed.push(...(await context.ask(group, `jobs.${step}`, { ids: rest.splice(0, batchMax), force })));
  const { done, hint } = steps[step];
  const event = { event: done, queue, ids: changed };
  await context.say(`Queue '${queue}' has ${done} ${counted(changed.length, 'job')}.`, event);
  for (const id of changed) all.delete(id);
  const [id] = all;
  if (id === undefined || typeof chosen === 'string') return;
  const { job } = await context.ask(group, 'jobs.get', { id });
  const why = job === null ? `queue '${queue}' has no job '${id}'` : `the job '${id}' is ${job.state}; ${hint}`;
  throw new Error(all.size === 1 ? why : `${all.size} jobs were not ${done}. For example, ${why}`);
}

/** Pauses or resumes a queue. */
export async function pauseQueue(context: CommandContext, queue: string, isPaused: boolean): Promise<void> {
  await context.ask(openGroup(context, 'jobs', queue), isPaused ? 'jobs.pause' : 'jobs.resume', null);
  const text = isPaused ? 'is paused. Jobs that run go on' : 'runs again';
  await context.say(`Queue '${queue}' ${text}.`, { event: isPaused ? 'paused' : 'resumed', queue });
}
