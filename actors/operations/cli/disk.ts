/** `nact-groups disk`: shows and checks what nodes keep on disk, and prints a group's state. It changes nothing. */
import { relative } from 'node:path';
import { statSync } from 'node:fs';
import { nameOf } from '../../../lib/ids.js';
import { holds, ownerOfGroup } from '../../../lib/shard-names.js';
import { hasFolder } from '../../../lib/membership/configuration.js';
import { leftOutLines } from '../backup/left-out.js';
import { readManifest, checkLogs } from '../backup/manifest.js';
import { failure } from '../../storage/disk/failures.js';
import { compareSends } from '../backup/fitting.js';
import { DiskFailed } from '../../storage/disk/disk-failed.js';
import { type Functions, loadFunctions, functionsOf } from './disk-functions.js';
import { objectFunctions } from './disk-objects.js';
import { printState } from './disk-state.js';
import { type CheckedRows, checkRows, LoggedRows } from './disk-stores.js';
import { isBackup, lastVotes, newestLog, setAsideIn, survey } from './disk-survey.js';
import type { Survey, WholeLog } from './disk-survey.js';
import { print, printEvent } from './output.js';
import { paintFor, printable, sizeText, tableLines } from './terminal.js';
import { rangesIn, shardsIn, shardsOf } from './disk-shards.js';

/** The command's options. */
export interface DiskOptions {
  readonly json?: boolean;
  readonly partial?: boolean;
  readonly group?: string;
  readonly module?: string;
  readonly export?: string;
  readonly objects?: boolean;
  readonly messages?: boolean;
}

/** Runs the command. Returns true if all files are whole. */
export async function runDisk(directory: string, options: DiskOptions): Promise<boolean> {
  const { group, module, json } = options;
  const rows = new LoggedRows();
  const functions =
    module === undefined
      ? { ...(options.objects && objectFunctions(rows.tablets)) }
      : await loadFunctions(module, options.export, ['default', 'apply', ownerOfGroup(group ?? '')]);
  const found = await survey(directory);
  const isMeant = (log: WholeLog): boolean => group === undefined || ownerOfGroup(log.group) === ownerOfGroup(group);
  const stores = await checkRows(found, found.logs.filter(isMeant));
  if (group === undefined) {
    const report = reportOf(found, stores, options.partial && !isBackup(found.path) ? [] : await checkWhole(found));
    printEvent(json, linesOf(found, report).join('\n'), report);
  }
  for (const { message } of found.faults) process.stderr.write(`error: ${printable(message)}\n`);
  try {
    const isTrue =
      group === undefined || (await printGroup(found, group, { functions, rows }, options.messages === true));
    return isTrue && found.faults.length === 0;
  } catch (error) {
    throw rows.explain(error);
  } finally {
    await rows.close();
  }
}

/** Prints a group's log. The name of sharded actors stands for all their groups here, and a shard for the one that holds it. */
async function printGroup(
  found: Survey,
  name: string,
  { functions, rows }: { readonly functions: Functions; readonly rows: LoggedRows },
  showsMessages: boolean,
): Promise<boolean> {
  let isTrue = true;
  const here = rangesIn(found).filter(({ isHere }) => isHere);
  const sharded = newestLog(found, name) ? undefined : shardsIn(found).find((each) => each.name === name);
  const meant = here.filter((each) =>
    sharded ? each.name === name && each.shards === sharded.shards : holds(each, name),
  );
  for (const range of meant.length > 0 ? meant : [undefined]) {
    const group = range?.group ?? name;
    const isKeyed = !showsMessages && (sharded !== undefined || range?.isShard === true);
    if (functions.linesOf && !isKeyed) throw new Error(`'${name}' names no objects here: leave out --objects`);
    const log = logOf(found, group);
    const next = range && here.find((each) => each.name === range.name && each.shard > range.shard);
    const width = next ? next.shard - range.shard : Infinity;
    const own = isKeyed ? functionsOf(group, functions, width) : functions;
    // its fault has been told, and the other shards may be whole
    if (found.withoutRows.has(log) && !showsMessages) continue;
    if (sharded) await print(`${JSON.stringify({ event: 'shard', group })}\n`);
    isTrue = (await printState(log, own, showsMessages, rows)) && isTrue;
  }
  return isTrue;
}

function logOf(found: Survey, group: string): WholeLog {
  const log = newestLog(found, group);
  if (log) return log;
  const groups = [...new Set(found.logs.flatMap((each) => (each.copy ? [`'${ownerOfGroup(each.group)}'`] : [])))];
  const choice = groups.length > 0 ? `give --group one of ${groups.join(', ')}` : 'it has none of any group';
  throw new Error(printable(`'${found.path}' has no whole state of the group '${group}'; ${choice}`));
}

function reportOf(found: Survey, stores: readonly CheckedRows[], doubts: readonly string[]) {
  const config = lastVotes(found)?.config;
  const incarnations = new Set(found.votes.flatMap((votes) => votes.incarnations));
  const manifest = isBackup(found.path) ? readManifest(found.path) : undefined;
  return {
    ok: found.faults.length === 0,
    domain: found.domain ?? null,
    lastView: config ? { number: config.number, nodes: config.nodes.map(({ name }) => name) } : null,
    absent: (config?.nodes ?? [])
      .filter((node) => hasFolder(node) && !incarnations.has(node.incarnation))
      .map(({ name }) => name),
    votes: found.votes.map(({ path }) => path),
    logs: found.logs.map((log) => ({
      group: log.group,
      file: log.path,
      format: log.format,
      newest: newestLog(found, log.group) === log,
      view: log.copy?.end.view ?? null,
      members: log.copy?.members.map(({ node }) => nameOf(node)) ?? [],
      position: log.copy?.end.position ?? null,
      time: log.copy?.time ?? null,
      snapshotBytes: log.cursor.snapshotBytes,
      messages: log.cursor.messages,
      records: log.cursor.records,
      bytes: log.bytes,
    })),
    stores,
    sharded: shardsIn(found),
    doubts,
    backupTime: manifest?.time ?? null,
    leftOut: manifest?.leftOut ?? [],
    setAside: setAsideIn(found),
    faults: found.faults.map(({ file, offset, why }) => ({ file, offset: offset ?? null, why })),
  };
}

function linesOf({ path, folders }: Survey, report: ReturnType<typeof reportOf>): string[] {
  const { ok, domain, lastView, absent, logs, sharded, doubts, backupTime, leftOut, setAside, faults } = report;
  const rows = logs.toSorted(
    (a, b) => a.group.localeCompare(b.group, 'en', { numeric: true }) || Number(b.newest) - Number(a.newest),
  );
  const table = tableLines(rows, [
    ['group', 'name', ({ group }) => group],
    ['position', 'figure', ({ position }) => position ?? 'no state'],
    ['view', 'figure', ({ view }) => view ?? ''],
    ['members', 'text', ({ members }) => members.join(', ')],
    ['snapshot', 'figure', ({ snapshotBytes }) => sizeText(snapshotBytes)],
    ['messages since', 'figure', ({ messages }) => messages],
    ['size', 'figure', ({ bytes }) => sizeText(bytes)],
    ['file', 'text', ({ file, newest }) => `${relative(path, file)}${newest ? ' (newest)' : ''}`],
  ]);
  const view = lastView
    ? `last view ${lastView.number} with ${lastView.nodes.join(', ')}`
    : 'no file here says which nodes it had';
  const noLogs = ok ? 'No group is kept here. Only durable groups have a log.' : 'No log can be used.';
  const verdict = ok ? 'All records are whole.' : `Files that are damaged, missing or unusable: ${faults.length}.`;
  const aside = 'was set aside; no node uses it. Give this command the file to read it.';
  const lines = [
    `domain ${domain ?? '(unknown)'}: ${backupTime ? `a backup of ${new Date(backupTime).toISOString()}` : view}`,
    ...(absent.length > 0 ? [`The votes of ${absent.join(', ')} are not here. A restart may wait for them.`] : []),
    '',
    ...(rows.length > 0 ? table : [noLogs]),
    ...sharded.map(({ name, shards, here }) => {
      if (folders.length === 0) return `'${name}' has ${shards} shards, and this log begins at shard ${here.join()}.`;
      const which = here.length === shards ? 'all are here' : `this directory has ${here.length} of them`;
      return `'${name}' has ${shards} shards, and ${which}.`;
    }),
    ...leftOutLines(leftOut),
    ...storeLines(path, report.stores),
    ...doubts.slice(0, 1).map((doubt) => `The logs do not prove that all sends fit: ${doubt}.`),
    ...setAside.map((file) => `${relative(path, file)} ${aside}`),
  ];
  return [...lines.map(printable), '', paintFor(process.stdout)(ok ? 'good' : 'bad', verdict)];
}

function storeLines(path: string, stores: readonly CheckedRows[]): string[] {
  const bytes = stores.reduce((sum, store) => sum + (store.state === 'whole' ? store.bytes : 0), 0);
  const busy = 'is not checked in full: a node has written it meanwhile. Stop that node, or check a backup.';
  return [
    ...(bytes > 0 ? [`${sizeText(bytes)} of stored rows are whole.`] : []),
    ...stores.flatMap(({ file, state }) => (state === 'busy' ? `${relative(path, file)} ${busy}` : [])),
  ];
}

const remedy =
  "it is no backup, so take one with nact-groups backup. If it is one machine's part of a larger domain, add --partial";

/**
 * Tells whether a directory is a whole copy of its domain: with all shards, and sends that fit. Adds to the faults of a
 * survey. Resolves with what it cannot judge.
 */
async function checkWhole(found: Survey): Promise<string[]> {
  const { path, faults, logs } = found;
  if (found.folders.length === 0 || faults.length > 0) return [];
  if (isBackup(path)) {
    await checkLogs(path, readManifest(path)).catch((error: unknown) => faults.push(failure(path, error)));
    return [];
  }
  const newest = [...new Set(logs.map(({ group }) => group))].flatMap((group) => newestLog(found, group) ?? []);
  const sends = new Map(newest.map((log) => [log.group, log.sends]));
  const absent = rangesIn(found).filter(({ isHere }) => !isHere);
  for (const [name, ranges] of Map.groupBy(absent, (range) => range.name))
    faults.push(new DiskFailed(path, `it lacks ${shardsOf(ranges).length} of the shards of '${name}'; ${remedy}`));
  const { misfits, doubts } = compareSends(sends);
  if (misfits.length + doubts.length === 0) return [];
  if (newest.some((log) => statSync(log.path, { throwIfNoEntry: false })?.mtimeMs !== log.modified))
    return ['nodes have written while the logs were read'];
  const more = misfits.length > 1 ? `, and ${misfits.length - 1} more pairs differ` : '';
  if (misfits[0]) faults.push(new DiskFailed(path, `its sends do not fit: ${misfits[0]}${more}; ${remedy}`));
  return doubts;
}
