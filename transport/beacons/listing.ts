/**
 * How the nodes of a domain list themselves on their machine. A node's beacon shows an address for each of its keys, or
 * one for having none, and last the domain's *mark*. Two nodes belong together if they show the same mark and share one of
 * the other addresses.
 *
 * A node lists itself first, and looks for others afterwards. So of two that start at once, at least one sees the other.
 */
import { TransportError } from '../errors.js';
import type { Keyring } from '../keyring.js';
import { hostOf, type Sighting } from './beacon.js';

/** The transports on which the nodes of one machine find each other by the domain's name alone. */
type ListedTransport = 'local' | 'multicast';

/** The entries of one domain on one transport. */
export class Listing {
  readonly mark: string;
  readonly #name: string;

  constructor(
    transport: ListedTransport,
    domain: string,
    private readonly keyring: Keyring | undefined,
  ) {
    this.#name = `${transport}\0${domain}`;
    this.mark = hostOf(this.#name);
  }

  /** The addresses for the keys that this node has now. */
  get credentials(): string[] {
    const names = this.keyring?.keys.map(({ name }) => name) ?? ['no key'];
    return names.map((name) => hostOf(`${this.#name}\0${name}`));
  }

  /** The nodes of this domain's name, whatever their keys. */
  namesakesIn(sightings: readonly Sighting[]): Sighting[] {
    return sightings.filter(({ hosts }) => hosts.has(this.mark));
  }

  /** The nodes of this domain's name that share a key with this one, or have none either. */
  nodesIn(sightings: readonly Sighting[]): Sighting[] {
    const { credentials } = this;
    return this.namesakesIn(sightings).filter(({ hosts }) => credentials.some((host) => hosts.has(host)));
  }
}

/** The error for a process whose user runs the domain on the other transport. They would be two domains. */
export function runsElsewhere(domain: string, other: ListedTransport): TransportError {
  const remedy =
    other === 'local'
      ? 'the default transport: leave the option transport out here too (on the command line, --transport)'
      : 'udpMulticast(): give this process that transport too (on the command line, --transport udp)';
  return new TransportError(
    `domain '${domain}' already runs on this machine over ${remedy}. To change the transport, stop all its processes first`,
  );
}
