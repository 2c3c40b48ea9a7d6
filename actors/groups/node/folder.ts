/**
 * The node's folder on disk, and its *votes*: its Paxos acceptor state.
 *
 * The node syncs its votes before it sends anything that depends on them (P1). The nodes of a machine share a
 * directory, with one folder each. A starting node takes over the vote files of the dead nodes there, and answers as
 * their acceptor (P6). So the domain recovers after a restart (P5). The rules are in docs/internals/protocol.md.
 */
import { dirname, join } from 'node:path';
import type { DataDirectory } from '../../../lib/membership/configuration.js';
import { directoryBytesMax, inheritEvery } from '../../../lib/limits.js';
import { isOutside } from '../../../lib/membership/phase.js';
import { hasConfig, step } from '../../../lib/node/node.js';
import { nodeFolders, votesIn } from '../../storage/disk/directory.js';
import { directoryLock } from '../../storage/disk/names.js';
import { readVotes } from '../../storage/disk/votes.js';
import { failure, ifPossible, staysDown } from '../../storage/disk/failures.js';
import { openFolder } from '../../storage/disk/folder.js';
import type { Host } from '../host/host.js';
import type { Disk } from '../host/wal/write-ahead-log.js';
import { watchDisk } from '../member/durable/stalls.js';
import { endHost } from './leave-domain.js';
import { refuseWithoutEngine, storesFor } from './stores.js';

const votesRemedy =
  'If the restart waits for the node that wrote them, run nact-groups force. Once all durable groups run again, delete the file';

/** Opens and locks the node's folder in the directory. Throws {@link DiskFailed}. */
export async function openDisk(host: Host, directory: string): Promise<void> {
  const { domain, name } = host.options;
  const watch = watchDisk(host);
  const node = {
    after: (millis: number, run: () => void) => void host.runtime.after(millis, run, 'background'),
    warn: (text: string) => host.notes.note('warn', 'shared log', text),
  };
  await refuseWithoutEngine(host, directory);
  const folder = await openFolder(watch.files, { directory, domain, name, node });
  const stores = storesFor(host, folder, watch);
  host.disk = {
    folder,
    stores,
    watch,
    stalls: new Map(),
    votes: undefined,
    wals: new Map(),
    scans: [],
    lastSweep: Promise.resolve(),
  };
  if (host.life.phase !== 'opening') await folder.close();
}

/**
 * Gives a new core the votes of the node's last incarnation and those of dead nodes. Scans the directory regularly
 * until the core is in its domain, because more processes may die. Call it before the core's first step.
 */
export function inheritVotes(host: Host): void {
  const { runtime, log, disk } = host;
  const { core } = host.incarnation;
  if (!disk || !core) return;
  const told = new Set<string>();
  const poll = (own: readonly Uint8Array[]): void => {
    if (host.incarnation.core !== core || !isOutside(core.membership)) return;
    try {
      const { taken, others, damaged } = disk.folder.inheritVotes();
      for (const { message } of damaged) {
        if (!told.has(message)) log.error(`the node goes on without some votes: ${message}. ${votesRemedy}`);
        told.add(message);
      }
      const isDamaged = damaged.length > 0;
      // bypasses the inbox, because the next votes that the core writes replace these
      step(core, { kind: 'inherited', taken: [...own, ...taken], others, isDamaged }, runtime.now());
    } catch (error) {
      return stopForDisk(host, error as Error);
    }
    host.loop.wake();
    runtime.after(inheritEvery, () => poll([]), 'background');
  };
  poll(disk.votes ? [disk.votes] : []);
}

/**
 * The id and path by which the node announces its directory; null if it has none. A directory that does not exist has
 * the id ''.
 */
export function dataDirectoryOf({ options, runtime }: Host): DataDirectory | null {
  const directory = options.statedDirectory;
  if (directory === undefined) return null;
  const id = ifPossible(() => runtime.identify(directory)) ?? '';
  let path = directory;
  for (let cut = 1; Buffer.byteLength(path) > directoryBytesMax; cut++)
    path = `…${directory.slice(cut).toWellFormed()}`;
  return { id, path };
}

/**
 * True if the node may bootstrap a domain, since no other folder of its directory knows one. It then holds the directory's
 * lock until it has written its votes. So of two nodes that cannot hear each other, only one bootstraps (P6).
 */
export function claimDirectory(host: Host): boolean {
  const { disk } = host;
  if (!disk) return true;
  const { files, path: home } = disk.folder;
  const knowsDomain = (path: string): boolean => {
    // the regular scan reports damaged votes, and goes on without them too
    const votes = ifPossible(() => readVotes(files, path));
    return votes !== undefined && votes.serial > 0 && hasConfig(votes.bytes);
  };
  const isClear = (): boolean => !votesIn(nodeFolders(files, dirname(home), (path) => path !== home)).some(knowsDomain);
  try {
    disk.directoryClaim ??= files.lock(join(dirname(home), directoryLock));
    if (disk.directoryClaim && isClear()) return true;
  } catch (error) {
    // deferred, since the core is in the middle of a step
    queueMicrotask(() => stopForDisk(host, failure(dirname(home), error)));
  }
  releaseDirectory(disk);
  return false;
}

function releaseDirectory(disk: Disk): void {
  disk.directoryClaim?.release('remove');
  disk.directoryClaim = undefined;
}

/**
 * Removes the votes of a node that is refused before it has asked to join, unless they hold anything of another
 * incarnation. No other node depends on them, and the empty folder can then be removed.
 */
export function dropBlankVotes({ disk, incarnation }: Host): void {
  const m = incarnation.core?.membership;
  if (!disk || !m?.recovered || m.options.former || m.detector.offeredAt > -Infinity) return;
  if (m.recovered.config !== null || m.recovered.hasTaken) return;
  const { files, path } = disk.folder;
  ifPossible(() => {
    const names = files.list(path);
    // a file that the node could not read may hold anything
    const [own, ...others] = votesIn([{ path, names }]);
    if (own !== undefined && others.length === 0) files.remove(own);
  });
}

/** Writes and fsyncs the votes. False if that has failed, and the node has ended. */
export function keepVotes(host: Host, disk: Disk, bytes: Uint8Array): boolean {
  try {
    disk.folder.keepVotes(bytes);
    disk.votes = bytes;
    return true;
  } catch (error) {
    stopForDisk(host, error as Error);
    return false;
  } finally {
    releaseDirectory(disk);
  }
}

/** Ends a node that cannot write or read its votes. To the others it looks like a crash. */
function stopForDisk(host: Host, error: Error): void {
  host.log.error(`${host.incarnation.id} stops, because it cannot keep its votes: ${error.message}. ${staysDown}`);
  host.life.noteDiskFailure(error);
  endHost(host, error);
}
