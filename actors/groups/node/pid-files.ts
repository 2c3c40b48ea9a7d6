/**
 * Pid files: each node leaves a small file in its user's temporary directory, so that `nact-groups domains` finds it.
 * The network cannot tell that, since a domain's address and packets have only a hash of its name.
 *
 * Nothing depends on these files. A node that cannot write one goes on without.
 */
import { randomUUID } from 'node:crypto';
import { lstatSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { lstat, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { ifPossible } from '../../storage/disk/failures.js';
import type { Host } from '../host/host.js';
import { isDead, ownProcess } from '../host/runtime/process-identity.js';

const folderStart = 'nact-groups-nodes-';
/** A node writes its file again at this interval, in milliseconds, in case a program clears up temporary files. */
const renewMillis = 60_000;
/** An older file belongs to a process that has died in another boot or container. In milliseconds. */
const staleMillis = 5 * renewMillis;
const bytesMax = 16 * 1024;

/** What a node says of itself. It holds no secret. */
export type PidFile = Readonly<ReturnType<typeof pidFileOf>>;

let hasSwept = false;

/** Keeps a pid file for as long as the node runs. */
export function keepPidFile(host: Host): void {
  const { runtime } = host;
  // the command line cannot reach simulated nodes, or those on the memory transport
  if (runtime.isVirtual || host.network.transport?.description.startsWith('memory ')) return;
  const uid = process.getuid?.();
  const folder = path.join(tmpdir(), `${folderStart}${uid ?? 'user'}`);
  const file = path.join(folder, `${randomUUID()}.json`);
  const write = (): void => {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    // another user may have taken the folder's name
    const found = lstatSync(folder);
    if (!found.isDirectory() || found.uid !== (uid ?? found.uid)) return;
    writeFileSync(file, JSON.stringify(pidFileOf(host)), { mode: 0o600 });
    if (!hasSwept) void pidFilesIn(folder, true);
    hasSwept = true;
  };
  let timer: object | undefined;
  const renew = (): void => {
    ifPossible(write);
    timer = runtime.after(renewMillis, renew, 'background');
  };
  renew();
  host.domain.subscribe({
    complete() {
      runtime.cancel(timer);
      ifPossible(() => rmSync(file));
    },
  });
}

function pidFileOf({ options, runtime, disk, network }: Host) {
  const { transport, keys } = network;
  return {
    domain: options.domain,
    name: options.name,
    pid: process.pid,
    /** See `process-identity.ts`. */
    process: runtime.process,
    address: transport?.address ?? '',
    transport: transport?.description ?? '',
    hasKey: keys !== undefined,
    directory: disk ? path.dirname(disk.folder.path) : null,
  };
}

/** The pid files of this user's living nodes, or for root those of all users. */
export async function readPidFiles(): Promise<PidFile[]> {
  const names = await readdir(tmpdir()).catch(() => []);
  const folders = names.filter((name) => name.startsWith(folderStart)).map((name) => path.join(tmpdir(), name));
  return (await Promise.all(folders.map((folder) => pidFilesIn(folder, false)))).flat();
}

/** Reads the pid files of living nodes. With `isOwn` it removes all other files. Never rejects. */
async function pidFilesIn(folder: string, isOwn: boolean): Promise<PidFile[]> {
  const own = ownProcess();
  const uid = process.getuid?.() ?? 0;
  const pidFiles: PidFile[] = [];
  for (const name of await readdir(folder).catch(() => [])) {
    const file = path.join(folder, name);
    try {
      const found = await lstat(file);
      if (!found.isFile() || found.size > bytesMax || (uid !== 0 && found.uid !== uid)) continue;
      const isStale = Date.now() - found.mtimeMs > staleMillis;
      const pidFile = isStale ? undefined : pidFileIn(await readFile(file, 'utf8'));
      if (pidFile && !isDead(pidFile.process, own)) pidFiles.push(pidFile);
      else if (isOwn) await rm(file);
    } catch {
      // its node is just writing or removing it
    }
  }
  return pidFiles;
}

function pidFileIn(text: string): PidFile | undefined {
  const pidFile = JSON.parse(text) as PidFile;
  const { domain, name, process, address, transport, directory, pid } = pidFile;
  const texts = [domain, name, process, address, transport, directory ?? ''];
  return texts.every((each) => typeof each === 'string') && typeof pid === 'number' ? pidFile : undefined;
}
