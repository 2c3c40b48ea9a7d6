/**
 * Mutual exclusion by Unix sockets, for Linux without the program `flock`. A claim is a listening socket beside the
 * lock file. The kernel accepts connections to it while its process is stopped, also from other containers, and refuses
 * them once the process has died.
 *
 * A process first creates its claim, and then probes all others. Of two that race, at least one sees the other and
 * backs off. No name is reused, so removing a stale claim never hits a live one.
 */
import { randomBytes, randomInt } from 'node:crypto';
import fs from 'node:fs';
import { createServer } from 'node:net';
import { basename, dirname, join } from 'node:path';
import { DiskFailed } from './disk-failed.js';
import { pause } from './busy-files.js';
import { ifPossible } from './failures.js';
import { connectSync } from './connect-sync.js';
import { isOnLocalDisk, unknownHolder } from './writers.js';

/** The system cuts off the address of a socket after so many bytes. */
const addressBytesMax = 107;
/** After a collision each process waits up to this long, so that one comes first. */
const backOffMillisMax = 20;
const listenTriesMax = 3;

/** The directory of a lock, and the prefix of its claims' names. */
interface LockSite {
  readonly path: string;
  readonly prefix: string;
  /** The kernel's boot id. */
  readonly boot: string;
  /** The address of the socket with this name. */
  addressOf(name: string): string;
}

/** Claims the lock at this path. Returns the function that withdraws the claim; undefined if a living process has one. */
export function claim(lockPath: string): (() => void) | undefined {
  const path = dirname(lockPath);
  const fd = fs.openSync(path, fs.constants.O_RDONLY | fs.constants.O_DIRECTORY);
  const site: LockSite = {
    path,
    prefix: `${basename(lockPath)}.`,
    boot: ifPossible(() => fs.readFileSync('/proc/sys/kernel/random/boot_id', 'latin1').slice(0, 8)) ?? randomHex(4),
    addressOf: (name) =>
      join(Buffer.byteLength(join(path, name)) > addressBytesMax ? `/proc/self/fd/${fd}` : path, name),
  };
  let withdraw: (() => void) | undefined;
  try {
    withdraw = contend(site);
  } finally {
    if (!withdraw) fs.closeSync(fd);
  }
  if (!withdraw) return undefined;
  return () => {
    withdraw();
    fs.closeSync(fd);
  };
}

function contend(site: LockSite): (() => void) | undefined {
  while (!claimsAt(site).some((name) => isAlive(site, name))) {
    const { name, close } = listen(site);
    let hasWon = false;
    try {
      const others = claimsAt(site).filter((other) => other !== name);
      if (!others.some((other) => isAlive(site, other))) {
        for (const other of others) fs.rmSync(join(site.path, other), { force: true });
        // an earlier winner may have removed this claim in the moment before it listened
        hasWon = fs.existsSync(join(site.path, name));
      }
    } finally {
      if (!hasWon) close();
    }
    if (hasWon) return close;
    pause(randomInt(backOffMillisMax));
  }
  return undefined;
}

function claimsAt({ path, prefix }: LockSite): string[] {
  return fs.readdirSync(path).filter((name) => name.startsWith(prefix) && name.endsWith('.sock'));
}

function isAlive(site: LockSite, name: string): boolean {
  const path = join(site.path, name);
  const answer = connectSync(site.addressOf(name));
  // EAGAIN: the backlog of a stopped process is full. ECONNRESET: it was closing its socket just then.
  if (['', 'EAGAIN', 'ECONNRESET'].includes(answer)) return true;
  if (!fs.existsSync(path)) return false;
  if (answer !== 'ECONNREFUSED') throw unknownHolder(path, `its socket cannot be asked (${answer})`);
  // the kernel also refuses for a socket of another kernel
  if (name.startsWith(`${site.prefix}${site.boot}`) || isOnLocalDisk(site.path)) return false;
  throw unknownHolder(path, 'it may run on another machine that shares this file system');
}

function listen(site: LockSite): { readonly name: string; readonly close: () => void } {
  for (let tries = 0; tries < listenTriesMax; tries += 1) {
    const name = `${site.prefix}${site.boot}-${randomHex(6)}.sock`;
    const server = createServer((socket) => socket.destroy()).on('error', () => undefined);
    // with `exclusive` the socket listens when the call returns, also in a worker of a cluster
    server.listen({ path: site.addressOf(name), exclusive: true }).unref();
    if (server.listening) {
      // nodes of other users have to ask too
      ifPossible(() => fs.chmodSync(join(site.path, name), 0o666));
      // closing removes the socket's file at once
      return { name, close: () => void server.close() };
    }
    // the server's own error comes too late, and this names the usual causes
    fs.accessSync(site.path, fs.constants.W_OK);
  }
  const remedy = "make room on the disk, choose a directory on a local disk, or install the program 'flock'";
  throw new DiskFailed(site.path, `no socket can be made there to lock it; ${remedy}`);
}

function randomHex(bytes: number): string {
  return randomBytes(bytes).toString('hex');
}
