/** `nact-groups migrate`, with its dry run on a backup, and what `versions show` adds for objects. */
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { type Command, Option } from 'commander';
import { type CensusReport, faultOfMigration } from '../../groups/admin/census.js';
import type { ObjectPage } from '../../groups/admin/object-records.js';
import { RequestFailed } from '../../groups/admin/requests.js';
import { inBackup, isNotOffered } from './object-sources.js';
import { type CommandContext, type OperatorFlags, withContext } from './operating.js';
import { counted, errorText, print, printEvent, warn } from './output.js';
import { openProgress } from './progress.js';
import { jsonOf } from '../../groups/admin/json.js';
import { printable } from './terminal.js';

/** In milliseconds: the pause between two questions, that between two lines of progress, and the wait of `versions show`. */
const millis = { poll: 250, line: 10_000, count: 5000 };

const help = `
The holders rewrite each state and row that has an earlier version or lacks a default, while calls go on. They go on
through crashes, also if you end this command. Run it again to see their progress.

With --backup it changes nothing, and needs no domain. It tries the upgrade, the schemas and the indexes of a definition
on all objects in the backup, and lists those that fail. Run that before a deploy:

  nact-groups migrate issues --backup /backups/monday --definition dist/issue.js#issue`;

/** Adds the arguments and flags of `migrate` to a command. */
export function withMigrateFlags(command: Command): Command {
  return command
    .argument('<type>', 'name of the objects')
    .addOption(new Option('--backup <DIR>', 'only try --definition on the objects of this backup').conflicts('domain'))
    .option('--definition <FILE#NAME>', 'with --backup: the module of the new release that exports the definition')
    .addHelpText('after', help);
}

/** Checks the flags of `migrate` at once, and then does its work. */
export function runMigrate(command: Command): Promise<void> {
  const [type = ''] = command.args;
  const flags = command.opts<OperatorFlags & { backup?: string; definition?: string }>();
  const { backup, definition } = flags;
  if (backup !== undefined && definition !== undefined) return dryRun(type, backup, definition, flags);
  if (backup !== undefined || definition !== undefined) command.error('error: give --backup and --definition together');
  if (!Object.hasOwn(flags, 'domain')) command.error('error: give either --domain or --backup');
  return withContext(flags, (context) => migrate(context, type));
}

/** The node that it asks may crash. The second question goes to another. */
async function progressOf(context: CommandContext, type: string): Promise<CensusReport> {
  const ask = (): Promise<CensusReport> => context.ask(type, 'objects.census', null);
  try {
    return await ask().catch(ask);
  } catch (error) {
    if (!(error instanceof RequestFailed)) throw error;
    throw new RequestFailed(error.code, `${error.message}; the migration goes on, so repeat this command to follow it`);
  }
}

async function migrate(context: CommandContext, type: string): Promise<void> {
  let report = await context.ask(type, 'objects.migrate', null).catch((error: unknown) => {
    throw isNotOffered(error) ? new Error(`'${type}' are no objects`) : error;
  });
  const progress = openProgress(report.shards, process.stderr, '{bar} {value}/{total} shards {note}');
  try {
    for (let lineAt = Date.now() + millis.line; report.shardsDone < report.shards;) {
      const note = `${report.rewritten} of ${counted(report.objects, 'object')} rewritten`;
      progress.to(report.shardsDone, note);
      if (!process.stderr.isTTY && Date.now() > lineAt) {
        progress.say(`${report.shardsDone} of ${report.shards} shards done, ${note}`);
        lineAt = Date.now() + millis.line;
      }
      await sleep(millis.poll);
      report = await progressOf(context, type);
    }
  } finally {
    progress.close();
  }
  const { objects, rewritten, failed, failures } = report;
  for (const failure of failures) process.stderr.write(`error: ${printable(failure)}\n`);
  const fault = faultOfMigration(type, report);
  const text = `Rewrote ${rewritten} of ${counted(objects, 'object')} of '${type}'.`;
  await context.say([text, ...(fault ? [] : linesOf(type, report))], {
    event: 'migrated',
    type,
    objects,
    rewritten,
    failed,
  });
  if (fault !== undefined) throw new Error(fault);
}

/** What `versions show` says of stored states and rows. Undefined for anything but objects. */
export async function storedVersionsOf(
  context: CommandContext,
  type: string,
): Promise<{ readonly lines: string[]; readonly stored?: object } | undefined> {
  try {
    let report = await context.ask(type, 'objects.census', 'recount');
    for (const end = Date.now() + millis.count; report.shardsDone < report.shards && Date.now() < end;) {
      await sleep(millis.poll);
      report = await context.ask(type, 'objects.census', null);
    }
    const { states, rows, failed, shards, shardsDone } = report;
    return { lines: linesOf(type, report), stored: { states, rows, failed, isComplete: shardsDone === shards } };
  } catch (error) {
    if (isNotOffered(error)) return undefined;
    if (!(error instanceof RequestFailed)) throw error;
    return { lines: [`If these are objects, keep 'upgrade': ${error.message}`] };
  }
}

function linesOf(type: string, { states, rows, running, failed, shards, shardsDone }: CensusReport): string[] {
  const version = running.at(-1) ?? 0;
  const stored = Object.entries({ States: states, Rows: rows }).filter(([, versions]) => versions.length > 0);
  const lines = stored.map(([what, versions]) => `${what} of version ${versions.join(' and ')} are still stored.`);
  if (failed > 0) lines.push(`The code cannot take ${counted(failed, 'object')}: the log names them.`);
  if (stored.length > 0) lines.push(`Keep 'upgrade' until nact-groups migrate ${type} has rewritten them.`);
  else if (shardsDone < shards)
    lines.push(`Keep 'upgrade' for now: ${shards - shardsDone} of ${shards} shards are still being counted.`);
  else if (version > 0 && running.length === 1)
    lines.push(
      `All states and rows have version ${version}. You can remove 'upgrade' from the definition.`,
      'Backups and exports from before the migration still need it.',
    );
  return lines;
}

/** The export that `FILE#NAME` names, or the only definition in the file. */
async function definitionAt(place: string): Promise<object> {
  const [, file = place, name] = /^(.*)#([^#/\\]+)$/s.exec(place) ?? [];
  const exports = (await import(pathToFileURL(path.resolve(file)).href).catch((error: unknown) => {
    const rule =
      (error as Error | null)?.name === 'InvalidOption' ? '' : ', which must be a module that Node.js can import';
    throw new Error(`cannot load ${file}${rule}: ${errorText(error)}`);
  })) as Record<string, { state?: unknown; methods?: unknown } | undefined>;
  const names = Object.keys(exports).filter(
    (each) => typeof exports[each]?.state === 'function' && exports[each].methods,
  );
  const chosen = name ?? (names.length === 1 ? names[0] : undefined);
  if (chosen !== undefined && names.includes(chosen)) return exports[chosen] as object;
  if (names.length === 0) throw new Error(`${file} exports no result of defineObject: give the module that does`);
  throw new Error(`${file} exports the definitions ${names.join(', ')}: name one, as in ${file}#${names[0] as string}`);
}

async function dryRun(type: string, backup: string, place: string, { json }: OperatorFlags): Promise<void> {
  const { DryRun } = await import('../packing/dry-run.js');
  const run = new DryRun((await definitionAt(place)) as never, type, warn);
  let objects = 0;
  let failed = 0;
  let lastFailed: string | undefined;
  for await (const pageOf of inBackup(backup, type)) {
    for (let next: ObjectPage['next'] = {}; next;) {
      const page: ObjectPage = await pageOf(next);
      next = page.next;
      for (const record of page.objects) {
        const { key } = record;
        if (record.state) objects += 1;
        const why = key === lastFailed ? undefined : run.faultOf(record);
        if (why === undefined) continue;
        failed += 1;
        lastFailed = key;
        await print(`${json ? jsonOf({ event: 'failed', type, key, why }) : printable(why)}\n`);
      }
    }
  }
  const text = `The definition takes ${objects - failed} of ${counted(objects, 'object')} of '${type}'.`;
  printEvent(json, text, { event: 'tried', type, objects, failed });
  if (failed > 0)
    throw new Error(`it would fail for ${counted(failed, 'object')}: mend the code or the objects before you deploy`);
}
