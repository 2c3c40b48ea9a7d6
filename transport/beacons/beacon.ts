/**
 * Beacons: facts that a process publishes to all others of its network namespace, with its user's id. Linux only.
 *
 * A beacon is a few UDP sockets with one port, at loopback addresses (127.x.y.z) that are hashes of the facts. They never
 * send, and ignore what arrives. The kernel lists each socket with its owner in /proc/net/udp, which every process may
 * read. So no user can publish in the name of another, no file is involved, and a beacon ends with its process and lasts
 * while that is stopped.
 */
import { createHash } from 'node:crypto';
import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { endianness } from 'node:os';
import { codeOf } from '../errors.js';

/** With systemd's `ProcSubset=pid`, /proc/net is missing and this path works. */
export const socketTable = '/proc/self/net/udp';

/** Another process may have taken one of a beacon's addresses at the port that the system chose. So many ports are tried. */
const portTriesMax = 50;

/** The loopback address that stands for a fact. It has 24 bits of the fact's hash. */
export function hostOf(fact: string): string {
  const hash = createHash('sha256').update(`nact-groups beacon\0${fact}`).digest();
  // leaves out 127.0.y.z, which other programs use, and the broadcast address
  return `127.${1 + (hash.readUInt32BE(0) % 254)}.${hash.readUInt8(4)}.${hash.readUInt8(5)}`;
}

/** A beacon of this process. */
export class Beacon {
  /** 0 until the system has chosen one. */
  port = 0;
  readonly #sockets = new Map<string, Socket>();

  /**
   * Shows these addresses in their order, and no others. Rejects with the system's error if one cannot be bound. Await the
   * first call before the next.
   */
  async show(hosts: readonly string[]): Promise<void> {
    for (const host of this.#sockets.keys()) if (!hosts.includes(host)) this.#hide(host);
    const bound: Promise<void>[] = [];
    for (const host of hosts) {
      if (this.#sockets.has(host)) continue;
      if (this.port === 0) await this.#bind(host);
      else bound.push(this.#bind(host));
    }
    await Promise.all(bound);
  }

  /** Hides all addresses, the latest first. */
  close(): void {
    for (const host of [...this.#sockets.keys()].reverse()) this.#hide(host);
  }

  async #bind(host: string): Promise<void> {
    const socket = createSocket('udp4').on('error', () => undefined);
    this.#sockets.set(host, socket);
    // `exclusive`: otherwise the primary of a Node.js cluster would own the socket
    await once(socket.bind({ address: host, port: this.port, exclusive: true }), 'listening');
    socket.unref();
    this.port ||= socket.address().port;
  }

  #hide(host: string): void {
    this.#sockets.get(host)?.close();
    this.#sockets.delete(host);
  }
}

/** Has `raise` fill a new beacon. While that fails because an address is in use, it gets another beacon, with another port. */
export async function raiseBeacon<T>(raise: (beacon: Beacon) => Promise<T>): Promise<T> {
  for (let tries = 1; ; tries++) {
    const beacon = new Beacon();
    try {
      return await raise(beacon);
    } catch (error) {
      beacon.close();
      if (codeOf(error) !== 'EADDRINUSE' || tries === portTriesMax) throw error;
    }
  }
}

/** All loopback addresses that one user has bound at one port. */
export interface Sighting {
  /** As this process's user namespace names the user. */
  readonly uid: number;
  readonly port: number;
  readonly hosts: ReadonlySet<string>;
}

/** "sl: local_address rem_address st tx_queue:rx_queue tr:when retrnsmt uid", as proc(5) has it. */
const row = /^ *\d+: ([\dA-F]{8}):([\dA-F]{4})(?: +\S+){5} +(\d+) /gm;

/**
 * Reads the beacons of all users. Throws if the kernel's table cannot be read. The kernel may skip a socket if another one
 * closes meanwhile, so one reading does not prove an absence.
 */
export function readBeacons(): Sighting[] {
  return parseSocketTable(readFileSync(socketTable, 'latin1'));
}

/** The beacons in the text of the kernel's table. Skips what is no row of a socket on loopback. */
export function parseSocketTable(table: string): Sighting[] {
  const sightings = new Map<string, Sighting & { readonly hosts: Set<string> }>();
  for (const [, address = '', port = '', uid = ''] of table.matchAll(row)) {
    // the system prints an address as a word in the machine's own byte order
    const bytes = Buffer.from(address, 'hex');
    if (endianness() === 'LE') bytes.reverse();
    if (bytes[0] !== 127) continue;
    const create = () => ({ uid: Number(uid), port: Number.parseInt(port, 16), hosts: new Set<string>() });
    sightings.getOrInsertComputed(`${uid} ${port}`, create).hosts.add(bytes.join('.'));
  }
  return [...sightings.values()];
}
