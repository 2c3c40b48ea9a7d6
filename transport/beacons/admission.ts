/**
 * Keeps a user from running one domain twice on a machine. The rule: a process stops if its user runs a node of the same
 * domain name that it could not reach.
 *
 * A node looks for such a node again after it has listed itself. So of two that start at once, at least one sees the other.
 * Whoever sees one withdraws, and tries again after a random pause. That lets one of the two in, and outlasts a process that
 * is about to close, a key file that a node has yet to read, and a beacon that was seen in part.
 */
import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { TransportError } from '../errors.js';
import type { Keyring } from '../keyring.js';
import type { Transport } from '../transport.js';
import { raiseBeacon, readBeacons } from './beacon.js';
import { listedDirectories } from './directories.js';
import type { Listing, Obstacle } from './listing.js';

/** A process gives up after so many tries, which take about 1.5 seconds. A node reads its key file every second. */
const triesMax = 16;
const pauseMillis = { min: 50, max: 150 };

const explanations: Readonly<Record<Obstacle, string>> = {
  local: 'over the default transport: leave the option transport out here too (on the command line, --transport)',
  udp: 'over udpMulticast(): give this process that transport too (on the command line, --transport udp)',
  tcp: 'over tcp(): give this process that transport too (on the command line, --transport tcp and --seeds)',
  'a key': 'with a key, and this process has none: give it that key (on the command line, --key-file)',
  'no key':
    'without a key, and this process has one: leave out the option key, NACT_GROUPS_KEY and NACT_GROUPS_KEY_FILE',
  'another key': 'with another key: give this process the same keys, in the same order',
};

/** A process that opens a transport. */
interface Newcomer {
  readonly listing: Listing;
  /** The user whose domain it means. */
  readonly uid: number | undefined;
  /** An observer founds no domain, so it is not listed, and one node that it can reach is enough. */
  readonly isObserver: boolean;
  /** Puts these addresses in place of those of the last call on the process's beacon. */
  readonly show: (hosts: readonly string[]) => Promise<void>;
}

/** Lists a node. Rejects with a {@link TransportError} if the rule stops the process, or with the system's error. */
export async function admit(newcomer: Newcomer): Promise<void> {
  for (let tries = 1; ; tries++) {
    const obstacle = findObstacle(newcomer) ?? (await tryToList(newcomer));
    if (obstacle === undefined) return;
    if (tries === triesMax) {
      throw new TransportError(
        `domain '${newcomer.listing.domain}' already runs on this machine ${explanations[obstacle]}. ` +
          'Or stop all its processes first, or take another domain name',
      );
    }
    await sleep(randomInt(pauseMillis.min, pauseMillis.max));
  }
}

async function tryToList(newcomer: Newcomer): Promise<Obstacle | undefined> {
  if (newcomer.isObserver) return undefined;
  await newcomer.show(newcomer.listing.hosts);
  // one reading does not prove an absence
  const obstacle = findObstacle(newcomer) ?? findObstacle(newcomer);
  if (obstacle !== undefined) await newcomer.show([]);
  return obstacle;
}

function findObstacle({ listing, uid, isObserver }: Newcomer): Obstacle | undefined {
  const namesakes = listing.namesakesIn(readBeacons()).filter((node) => node.uid === uid);
  const obstacles = namesakes.map((node) => listing.obstacleTo(node));
  if (isObserver && obstacles.includes(undefined)) return undefined;
  return obstacles.find((obstacle) => obstacle !== undefined);
}

/** A process on a transport that needs no beacon to find others. */
interface NetworkProcess {
  readonly keyring: Keyring | undefined;
  readonly isObserver: boolean;
  readonly isScript: boolean;
  /** True if it looks for nodes on this machine only. */
  readonly isLocal: boolean;
}

/** The entry of such a process on its machine. */
interface NetworkEntry {
  /** What the entry adds to the transport. */
  readonly shown: Pick<Transport, 'directories'>;
  /** Takes the entry back. */
  readonly close: () => void;
}

const unlisted: NetworkEntry = { shown: {}, close: () => undefined };

/**
 * {@link admit} with a beacon of its own. Does nothing where the system has no beacons, or for a script or a command that
 * may mean the domain of other machines.
 */
export async function admitToNetwork(listing: Listing, options: NetworkProcess): Promise<NetworkEntry> {
  const { keyring, isObserver, isScript, isLocal } = options;
  if (process.platform !== 'linux' || (!isLocal && (isObserver || isScript))) return unlisted;
  try {
    return await raiseBeacon(async (beacon) => {
      await admit({ listing, uid: process.geteuid?.(), isObserver, show: (hosts) => beacon.show(hosts) });
      let isListed = !isObserver;
      const relist = (): void => {
        if (isListed) beacon.show(listing.hosts).catch(() => undefined);
      };
      const unwatch = keyring?.watch(relist);
      return {
        shown: isLocal ? { directories: listedDirectories(listing, relist) } : {},
        close() {
          isListed = false;
          unwatch?.();
          beacon.close();
        },
      };
    });
  } catch (error) {
    if (error instanceof TransportError) throw error;
    // these transports also work in a sandbox without /proc or the loopback interface
    return unlisted;
  }
}
