/** `nact-groups import`: lets a node check a whole file of objects, write them, and then start their timers and sends. */
import { randomUUID } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { LineFault } from '../../../lib/user-text.js';
import type { ImportBatch, PartOutcome } from '../../groups/admin/object-records.js';
import { RequestFailed } from '../../groups/admin/requests.js';
import { decodeShown, encodeShown } from '../../groups/admin/values.js';
import { FileCheck } from './import-checking.js';
import type { LinePart, PartFlags } from './import-parts.js';
import { isNotOffered } from './object-sources.js';
import type { CommandContext, OperatorFlags } from './operating.js';
import { counted, errorText, warn } from './output.js';
import type { RowFlags } from './row-layout.js';
import { shardsOf } from './shard-commands.js';
import { Spool } from './spool.js';
import { printable } from './terminal.js';

/** What the keys of objects with timers or sends may take in memory. */
const pendingBytesMax = 8 * 1024 * 1024;

/** The options of the command. */
export interface ImportFlags extends OperatorFlags, PartFlags, RowFlags {
  readonly paused?: boolean;
  readonly start?: boolean;
}

/** One run of the command. `name` is that of the file in errors. */
interface Job {
  readonly context: CommandContext & { readonly flags: ImportFlags };
  readonly type: string;
  readonly file: string;
  readonly name: string;
  readonly spool: Spool;
  /** Batches with only the keys of the objects that have timers or sends. */
  readonly pending: Spool;
}

type Tally = Record<'created' | 'replaced' | 'kept' | 'refused' | 'timers' | 'sends', number>;

/** Throws unless each object of the file is written or kept. */
export async function importObjects(context: CommandContext, type: string, file: string): Promise<void> {
  const { start: isStart, sends }: ImportFlags = context.flags;
  if (isStart && sends === 'drop')
    throw new Error('--start starts all that is paused: to drop the sends, import with --overwrite --sends drop');
  await shardsOf(context, type);
  const name = file === '-' ? 'standard input' : file;
  const job: Job = { context, type, file, name, spool: new Spool(), pending: new Spool(pendingBytesMax) };
  try {
    const objects = await check(job).catch((error: Error) => {
      // a read that fails does not name its file
      const why = isNotOffered(error) ? `'${type}' are no objects` : errorText(Object.assign(error, { path: file }));
      throw new Error(`${why}; nothing was imported`);
    });
    if (context.flags.dryRun)
      return await context.say(`The file is in order, and has ${counted(objects, 'object')}.`, {
        event: 'checked',
        type,
        objects,
      });
    if (!isStart) return await writeAndStart(job, objects);
    const started = await start(job);
    await context.say(startedText(started), { event: 'started', type, started });
  } finally {
    await job.spool.close();
    await job.pending.close();
  }
}

async function writeAndStart(job: Job, objects: number): Promise<void> {
  const { context, type } = job;
  const tally = await write(job, objects);
  // a timer might create a refused object, which the repetition would keep
  const isPaused = context.flags.paused === true || tally.refused > 0;
  const started = isPaused ? 0 : await start(job);
  await context.say(reportOf(type, tally, started), { event: 'imported', type, ...tally, started });
  if (isPaused && !job.pending.isEmpty)
    warn('imported timers and sends stay paused: once all objects are there, repeat the import with --start');
  if (tally.refused === 0) return;
  const swap = context.flags.overwrite ? '; if two have swapped unique values, first remove one of them' : '';
  throw new Error(
    `'${type}' has refused ${counted(tally.refused, 'object')}: mend the cause, and repeat the import${swap}`,
  );
}

function startedText(started: number): string {
  return `Started the timers and sends of ${counted(started, 'object')}.`;
}

function reportOf(type: string, { created, replaced, kept, timers, sends }: Tally, started: number): string {
  const sentences = [
    `Imported ${counted(created + replaced, 'object')} into '${type}'.`,
    replaced > 0 && `Replaced ${replaced}.`,
    timers > 0 && `Set ${counted(timers, 'timer')}.`,
    sends > 0 && `Made ${counted(sends, 'send')}.`,
    kept > 0 && `Kept ${counted(kept, 'existing object')}, which --overwrite would replace.`,
    kept > 0 && started > 0 && startedText(started),
  ];
  return sentences.filter(Boolean).join(' ');
}

/** Fills the spools. Returns the number of objects. */
async function check(job: Job): Promise<number> {
  const { context, type, file, name, spool, pending } = job;
  const checking = new FileCheck(context, type, name);
  let objects = 0;
  for await (const batch of checking.batches(() => (file === '-' ? process.stdin : createReadStream(file)))) {
    const parts = batch.map(({ part }) => part);
    objects += parts.filter(({ hasMore }) => !hasMore).length;
    await spool.add(encodeShown(batch));
    const keys = parts.filter(({ timers, sends }) => timers.length + sends.length > 0).map(({ key }) => key);
    if (keys.length > 0) await pending.add(encodeShown(keys));
  }
  if (!context.flags.start) checking.warnings.forEach(warn);
  return objects;
}

/** The outcome of each part, with its place. A node answers for as many as it writes in about a second. */
async function* outcomesOf({ context, type }: Job, batch: ImportBatch): AsyncIterable<[number, PartOutcome]> {
  for (let at = 0; at < batch.parts.length;)
    for (const outcome of await context.ask(type, 'objects.import', { ...batch, parts: batch.parts.slice(at) }))
      yield [at++, outcome];
}

async function write(job: Job, objects: number): Promise<Tally> {
  const { context, name, spool } = job;
  const tally = { created: 0, replaced: 0, kept: 0, refused: 0, timers: 0, sends: 0 };
  const id = randomUUID();
  /** The last object with an outcome. Its further parts do not count. */
  let ended: string | undefined;
  function note({ line, part }: LinePart, outcome: PartOutcome): void {
    if (outcome === 'drafted' || outcome === 'started' || part.key === ended) return;
    ended = part.key;
    if (typeof outcome === 'object') {
      const { message } = new LineFault(name, line, outcome.why);
      if (outcome.isPassing) throw new RequestFailed('uncertain', message);
      process.stderr.write(`error: ${printable(message)}\n`);
    } else if (outcome !== 'kept') {
      tally.timers += part.timers.length;
      tally.sends += part.sends.length;
    }
    tally[typeof outcome === 'object' ? 'refused' : outcome] += 1;
  }
  try {
    for await (const block of spool) {
      const batch = (decodeShown(block) as LinePart[]).filter(({ part }) => part.key !== ended);
      const parts = batch.map(({ part }) => part);
      const overwrites = context.flags.overwrite === true;
      const outcomes = outcomesOf(job, { id, overwrites, parts });
      for await (const [at, outcome] of outcomes) note(batch[at] as LinePart, outcome);
    }
  } catch (error) {
    const done = `${tally.created + tally.replaced + tally.kept} of ${counted(objects, 'object')}`;
    throw stopped(error, `after at least ${done}; repeat it, which also starts their timers and sends`);
  }
  return tally;
}

/** Returns the number of objects whose timers or sends were paused. */
async function start(job: Job): Promise<number> {
  const terms = { id: randomUUID(), overwrites: false, starts: true };
  const empty = { rows: [], timers: [], sends: [], hasMore: false, number: 0 };
  let started = 0;
  try {
    for await (const block of job.pending) {
      const parts = (decodeShown(block) as string[]).map((key) => ({ ...empty, key }));
      for await (const [, outcome] of outcomesOf(job, { ...terms, parts })) {
        if (typeof outcome === 'object')
          throw new RequestFailed(outcome.isPassing ? 'uncertain' : 'failed', outcome.why);
        if (outcome === 'started') started += 1;
      }
    }
  } catch (error) {
    throw stopped(error, 'after writing all objects; repeat it with --start for their timers and sends');
  }
  return started;
}

function stopped(error: unknown, when: string): unknown {
  if (!(error instanceof RequestFailed)) return error;
  return new RequestFailed(error.code, `the import has stopped ${when}: ${error.message}`);
}
