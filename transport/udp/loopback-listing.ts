/**
 * Keeps a user's domain from running twice on one machine: over multicast on loopback, and over the default transport.
 * The two cannot hear each other, so the process that comes later stops.
 */
import { type Beacon, raiseBeacon, readBeacons } from '../beacons/beacon.js';
import { Listing, runsElsewhere } from '../beacons/listing.js';
import type { Keyring } from '../keyring.js';

/**
 * Lists a node that multicasts on loopback, and returns the function that takes the entry back. Throws a `TransportError`
 * if this user runs the domain on the default transport. An observer only looks.
 */
export async function listOnLoopback(
  domain: string,
  keyring: Keyring | undefined,
  isObserver: boolean,
): Promise<() => void> {
  if (process.platform !== 'linux') return () => undefined;
  const listing = new Listing('multicast', domain, keyring);
  const show = (beacon: Beacon) => beacon.show(isObserver ? [] : [...listing.credentials, listing.mark]);
  const beacon = await raiseBeacon((each) => show(each).then(() => each));
  if (runsLocally(domain, keyring)) {
    beacon.close();
    throw runsElsewhere(domain, 'local');
  }
  const unwatch = keyring?.watch(() => void show(beacon).catch(() => undefined));
  return () => {
    unwatch?.();
    beacon.close();
  };
}

function runsLocally(domain: string, keyring: Keyring | undefined): boolean {
  try {
    return new Listing('local', domain, keyring).nodesIn(readBeacons()).some(({ uid }) => uid === process.geteuid?.());
  } catch {
    // multicast also works without /proc
    return false;
  }
}
