/**
 * Decides from the machine's beacons which nodes a process connects to, and which users it trusts.
 *
 * Without a key a domain belongs to one user, its *owner*, and each user may have a domain of the same name. A node is in
 * its own user's domain. It also lets root in, who could read its memory anyway. Root's observers use that: if root has no
 * domain of this name, they visit that of the one user who has. A node of root cannot: that user's newcomers would not look
 * for it, and its files would be closed to them.
 *
 * With a key, the key decides who belongs to the domain, and users may mix.
 */
import { readFileSync } from 'node:fs';
import { seedDialsMax } from '../../lib/limits.js';
import { readBeacons, type Sighting } from '../beacons/beacon.js';
import { Listing } from '../beacons/listing.js';
import { TransportError } from '../errors.js';
import type { Keyring } from '../keyring.js';
import type { Reporter } from '../reporter.js';
import { addressAt, portOf } from './unix-medium.js';
import { fingerprintOf } from './user-handshake.js';

const root = 0;
/** A user namespace shows all users whom it does not map under this id. */
const overflowUid = 65_534;
/** Other users can list any number of nodes that never answer. They must leave room to dial this user's. */
const othersMax = seedDialsMax / 2;

/** What a process is. */
interface Identity {
  readonly domain: string;
  readonly keyring: Keyring | undefined;
  readonly isObserver: boolean;
}

/** What one process knows of the other nodes of its machine. */
export class Neighbours {
  readonly listing: Listing;
  /** The addresses of the owner's nodes at the last scan. This process may be among them. */
  own: readonly string[] = [];
  /** Those of other users' nodes that claim to have a key of this domain. */
  others: readonly string[] = [];
  /** Undefined while root's observer has seen no domain of this name. */
  #owner: number | undefined;
  #sightings: readonly Sighting[] = [];
  #hasToldOfUser = false;

  /** Throws a {@link TransportError} if this process could not tell its user from others. */
  constructor(
    private readonly identity: Identity,
    private readonly reporter: Reporter,
  ) {
    const { domain, keyring, isObserver } = identity;
    this.listing = new Listing('local', domain, keyring);
    const uid = process.geteuid?.();
    if (uid === overflowUid && keyring === undefined) checkUserNamespace();
    this.#owner = uid === root && isObserver && keyring === undefined ? undefined : uid;
  }

  /** The user whose domain this process means, as far as the last scan could tell. */
  get owner(): number | undefined {
    return this.#owner;
  }

  /** Reads the beacons anew. Throws the system's error if that fails, or a {@link TransportError} if root has to choose. */
  scan(): void {
    this.#sightings = readBeacons();
    this.#owner ??= this.#chooseOwner();
    const nodes = this.listing.nodesIn(this.#sightings);
    const others = this.identity.keyring === undefined ? [] : nodes.filter((node) => !this.#isOwn(node));
    this.own = nodes.filter(this.#isOwn).map(({ port }) => addressAt(port));
    this.others = others.slice(0, othersMax).map(({ port }) => addressAt(port));
    if (this.identity.keyring === undefined) this.#reviewUsers(nodes);
  }

  /** Throws a {@link TransportError} if this process is root's, and by the last scan only other users run this domain. */
  refuseDomainOfUser(address: string): void {
    const { domain, keyring } = this.identity;
    if (this.#owner !== root || keyring !== undefined || this.own.some((each) => each !== address)) return;
    const user = this.#usersOfName().find((uid) => uid !== root);
    if (user === undefined) return;
    throw new TransportError(
      `domain '${domain}' is that of user ${user}, and a node of root would found a second one: ` +
        `run this as that user, such as by sudo -u '#${user}', or take another name`,
    );
  }

  /** True if the owner or root has a beacon for this address that vouches for this key. */
  readonly isTrusted = (address: string, publicKey: Uint8Array): boolean => {
    const fingerprint = fingerprintOf(publicKey);
    const vouches = ({ uid, port, hosts }: Sighting): boolean =>
      (uid === this.#owner || uid === root) && port === portOf(address) && fingerprint.every((host) => hosts.has(host));
    try {
      return this.#sightings.some(vouches) || readBeacons().some(vouches);
    } catch {
      // such as too many open files; the dialler tries again
      return false;
    }
  };

  readonly #isOwn = ({ uid }: Sighting): boolean => uid === this.#owner;

  /** The users who run a domain of this name, in rising order. */
  #usersOfName(): number[] {
    const namesakes = this.listing.namesakesIn(this.#sightings);
    return [...new Set(namesakes.map(({ uid }) => uid))].sort((a, b) => a - b);
  }

  #chooseOwner(): number | undefined {
    const { domain } = this.identity;
    const uids = this.#usersOfName();
    const [first] = uids;
    if (first === undefined || first === root) return first;
    if (uids.length > 1) {
      throw new TransportError(
        `the users ${uids.join(' and ')} each run a domain '${domain}': ` +
          `run this as the user whose domain you mean, such as by sudo -u '#${first}'`,
      );
    }
    this.reporter.report('owner', `domain '${domain}' is that of user ${first}`);
    return first;
  }

  /** A process that finds only another user's domain was probably meant to join that. */
  #reviewUsers(nodes: readonly Sighting[]): void {
    const { domain, isObserver } = this.identity;
    const other = nodes.find((node) => !this.#isOwn(node));
    if (other === undefined || this.#hasToldOfUser) return;
    this.#hasToldOfUser = true;
    if (this.own.length > (isObserver ? 0 : 1)) return;
    const remedy = 'to reach it, run this process as that user, or give all processes one key';
    this.reporter.report('user', `user ${other.uid} runs a separate domain '${domain}' on this machine: ${remedy}`);
  }
}

function checkUserNamespace(): void {
  const mapsAllUsers = /^\s*0\s+0\s+4294967295\s*$/.test(readFileSync('/proc/self/uid_map', 'latin1'));
  if (mapsAllUsers) return;
  throw new TransportError(
    `this process runs as user ${overflowUid} in a user namespace, where other users look the same: ` +
      'run it as another user, or give the domain a key',
  );
}
