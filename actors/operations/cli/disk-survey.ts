/** Reads and checks all files of a directory or of one node's folder, or a single log. Takes no lock and changes nothing. */
import { statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { bestOf } from '../../../lib/durable/choosing.js';
import { advance, Cursor, foundAt } from '../../../lib/durable/cursor.js';
import { readRecord } from '../../../lib/durable/records.js';
import { incarnationOf } from '../../../lib/ids.js';
import { bootstrapperOf } from '../../../lib/membership/domain-ids.js';
import { emptyGroupRecord, type Ledger, isBefore, tombstoneOf } from '../../../lib/membership/restart/ledger.js';
import { isDurable } from '../../../lib/membership/group-modes.js';
import { readStoredVotes } from '../../../lib/legacy/votes.js';
import type { Votes } from '../../../lib/membership/restart/votes-form.js';
import type { Config, GroupMember } from '../../../lib/membership/configuration.js';
import { Malformed } from '../../../lib/wire/bytes.js';
import type { StateCopy } from '../../../lib/wire/durable-messages.js';
import { must } from '../../../lib/assert.js';
import { isShardMark } from '../../../lib/membership/shards.js';
import {
  dataIn,
  headOf,
  isNodeFolder,
  nestedCopies,
  nodeFolders,
  votesIn,
  type Listing,
} from '../../storage/disk/directory.js';
import { damage, failure, guarded, ifPossible, lossRemedy } from '../../storage/disk/failures.js';
import { checkDomain, frameBytes, recordsOffset } from '../../storage/disk/format.js';
import { readLog, type SharedTail } from '../../storage/disk/log-reader.js';
import { asideEnd, backupLogs, escapeName, logName, logNameOf, parseLogName } from '../../storage/disk/names.js';
import { SharedReader } from '../../storage/disk/redo.js';
import { systemFiles as files } from '../../storage/disk/system-files.js';
import { readVotes } from '../../storage/disk/votes.js';
import { SendsReader } from '../backup/fitting.js';
import { readManifest } from '../backup/manifest.js';
import { DiskFailed } from '../../storage/disk/disk-failed.js';
import { openProgress } from './progress.js';

/** Most attempts of a survey. It starts again if running nodes have moved files meanwhile. */
const triesMax = 3;

/** A log whose records are all whole. */
export type WholeLog = Awaited<ReturnType<typeof checkLog>>;

/** What a directory holds. */
export interface Survey {
  readonly path: string;
  readonly folders: readonly Listing[];
  domain: string | undefined;
  readonly votes: (Votes & { readonly path: string })[];
  readonly logs: WholeLog[];
  /** The logs whose rows are damaged or missing. */
  readonly withoutRows: Set<WholeLog>;
  readonly faults: DiskFailed[];
}

/** Checks every record below the path. Throws if no node has written there. */
export async function survey(directory: string): Promise<Survey> {
  const path = resolve(directory);
  if (logNameOf(path) && !ifPossible(() => files.list(path))) {
    guarded(path, () => files.open(path, 'read').close());
    return checkFiles(dirname(path), [], [path]);
  }
  if (isBackup(path)) readManifest(path);
  for (let tries = 1; ; tries += 1) {
    const folders = foldersAt(path);
    const paths = dataIn(folders);
    if (paths.length === 0) {
      const why = "it holds no votes and no logs; give the path that the nodes have as their 'directory'";
      throw nestedCopies(files, path, undefined)[0] ?? new DiskFailed(path, why);
    }
    const found = await checkFiles(path, folders, paths);
    if (!isBackup(path)) checkComplete(found, paths);
    found.faults.push(...nestedCopies(files, path, found.domain));
    if (found.faults.length === 0 || tries === triesMax || dataIn(foldersAt(path)).join() === paths.join())
      return found;
  }
}

/** The logs that were set aside. A folder that holds nothing else is no node's any more, but counts here. */
export function setAsideIn({ path, folders }: Survey): string[] {
  if (folders.length === 0) return [];
  const within = (folder: string): string[] =>
    (ifPossible(() => files.list(folder)) ?? []).map((name) => join(folder, name));
  const entries = within(path);
  return [...entries, ...entries.filter((entry) => !logNameOf(entry)).flatMap(within)].filter((file) =>
    asideEnd.test(file),
  );
}

/** True for the directory of a backup, whole or not. */
export function isBackup(path: string): boolean {
  return ifPossible(() => files.list(path).includes(backupLogs)) === true;
}

function foldersAt(path: string): Listing[] {
  if (isBackup(path)) return foldersAt(join(path, backupLogs));
  const listing = { path, names: guarded(path, () => files.list(path)) };
  return isNodeFolder(files, listing) ? [listing] : nodeFolders(files, path);
}

async function checkFiles(root: string, folders: readonly Listing[], paths: readonly string[]): Promise<Survey> {
  const found: Survey = {
    path: root,
    folders,
    domain: undefined,
    votes: [],
    logs: [],
    withoutRows: new Set(),
    faults: [],
  };
  const progress = openProgress(paths.length, process.stderr, '{bar} {value}/{total} files {note}');
  const tails = new Map<string, SharedTail>();
  for (const [done, path] of paths.entries()) {
    const onProgress = (bytes: number): void => progress.to(done, `${Math.round(bytes / 1e6)} MB`);
    try {
      if (logNameOf(path)) found.logs.push(await checkLog(found, path, tails, onProgress));
      else checkVotes(found, path);
    } catch (error) {
      found.faults.push(error instanceof Malformed ? damage(path, 0, error.message) : failure(path, error));
    }
  }
  progress.close();
  return found;
}

function checkVotes(found: Survey, path: string): void {
  const first = readVotes(files, path);
  // a running node may just have been writing
  const { head, serial, bytes, flaw } = first.flaw === undefined ? first : readVotes(files, path);
  checkDomain(path, head, (found.domain ??= head.domain));
  if (serial > 0) found.votes.push({ ...readStoredVotes(bytes), path });
  if (flaw === undefined) return;
  throw new DiskFailed(path, 'one of the two copies of the votes is not whole; start a node, which repairs it', flaw);
}

/** In the result, `modified` is the file's time before it was read, and `copy` is null if the log holds no state yet. */
async function checkLog(
  found: Pick<Survey, 'domain'>,
  path: string,
  tails: Map<string, SharedTail>,
  tell: (bytes: number) => void,
) {
  const { escaped, incarnation } = must(logNameOf(path), "the log's name");
  const head = headOf(files, path);
  if (head?.kind !== 'log') throw damage(path, 0, 'it does not begin with the head of a log');
  if (escapeName(head.group) !== escaped) throw damage(path, 0, `it holds the group '${head.group}'`);
  const tailOf = async (key: string): Promise<SharedTail | undefined> => {
    if (!tails.has(key))
      for (const entry of (await new SharedReader(files, head.domain).find(path, key)) ?? []) tails.set(...entry);
    return tails.get(key);
  };
  const identity = { domain: (found.domain ??= head.domain), group: head.group, incarnation, tailOf };
  const [cursor, reader, modified] = [new Cursor(), new SendsReader(head.group), statSync(path).mtimeMs];
  let bytes = recordsOffset;
  try {
    for await (const batch of readLog(files, path, identity)) {
      for (const record of batch) {
        const read = readRecord(record);
        advance(cursor, read);
        reader.take(read);
        bytes += frameBytes + record.length;
      }
      tell(bytes);
    }
    const { copy } = foundAt(cursor, incarnation);
    const own: StateCopy | null = copy && { ...copy, hasTravelled: false };
    return { ...identity, path, format: head.format, bytes, cursor, sends: reader.end(), modified, copy: own };
  } catch (error) {
    throw error instanceof Malformed ? damage(path, bytes, error.message) : error;
  }
}

/** Finds files that a copy has missed. A node writes votes before any log, and a log before it joins a group. */
function checkComplete({ path, folders, votes, faults }: Survey, paths: readonly string[]): void {
  const remedy = `if this is a copy, copy the whole directory again; otherwise ${lossRemedy}`;
  if (votesIn(folders).length === 0) faults.push(new DiskFailed(path, `it has logs, but no votes; ${remedy}`));
  const logged = new Set(paths.map((file) => parseLogName(basename(file))?.escaped));
  for (const { path: file, ...own } of votes) {
    for (const [name, members] of keepersOf(own)) {
      // a node that was down has not heard of a deletion
      const deletion = tombstoneOf(own.ledger, name);
      if (votes.some(({ ledger }) => isBefore(deletion, tombstoneOf(ledger, name)))) continue;
      if (logged.has(escapeName(name)) || isShardMark(name)) continue;
      // the votes of a restore list its groups, and know no node
      if (!own.config && own.incarnations.length + members.length === 0)
        faults.push(new DiskFailed(dirname(file), `the log of '${name}' is missing; ${remedy}`));
      const incarnation = members
        .map(({ node }) => incarnationOf(node))
        .findLast((one) => own.incarnations.includes(one));
      if (incarnation === undefined) continue;
      faults.push(new DiskFailed(join(file, '..', logName(name, incarnation)), `the log is missing; ${remedy}`));
    }
  }
}

/** The members of each durable group. For a group that all have left, its former ones. */
function keepersOf({ config, ledger }: Votes): Map<string, readonly GroupMember[]> {
  const keepers = new Map<string, readonly GroupMember[]>(
    [...ledger.groupRecords].map(([name, { former }]) => [name, former]),
  );
  for (const { name, settings, members } of config?.groups.values() ?? [])
    if (isDurable(settings) && members.length > 0) keepers.set(name, members);
  return keepers;
}

/** The last configuration of the domain in the votes, with its ledger. */
export function lastVotes({ votes }: Survey): { readonly config: Config; readonly ledger: Ledger } | undefined {
  const ended = new Set(votes.flatMap(({ ledger }) => ledger.ended));
  // a restart takes the oldest lineage that has not ended
  const age = ({ id }: Config): number => (ended.has(id) ? -1 : 1) * bootstrapperOf(id);
  return votes
    .flatMap(({ config, ledger }) => (config ? [{ config, ledger }] : []))
    .sort(
      ({ config: a }, { config: b }) =>
        Number(ended.has(a.id)) - Number(ended.has(b.id)) || age(a) - age(b) || b.number - a.number,
    )[0];
}

/** Of the group's whole logs here, the one that a restart would prefer. */
export function newestLog(found: Survey, group: string): WholeLog | undefined {
  const all = found.logs.filter((log) => log.group === group && log.copy);
  const usable = all.filter((log) => !found.withoutRows.has(log));
  const copies = (usable.length > 0 ? usable : all).flatMap(({ copy }) => copy ?? []);
  const [latest] = copies.map(({ end }) => end.domain).sort((a, b) => bootstrapperOf(b) - bootstrapperOf(a));
  if (latest === undefined) return undefined;
  const last = lastVotes(found);
  const best = bestOf(copies, last?.ledger.groupRecords.get(group) ?? emptyGroupRecord, last?.config.id ?? latest);
  return found.logs.find(({ copy }) => copy === best);
}
