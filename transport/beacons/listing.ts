/**
 * How the nodes of a domain list themselves on their machine. A node's beacon shows its transport, the places where it
 * meets others, the keys that it accepts and the one that it uses, whether it is a member and on which data directories,
 * and last the domain's *mark*.
 */
import type { Keyring } from '../keyring.js';
import { hostOf, type Sighting } from './beacon.js';

const listedTransports = ['local', 'udp', 'tcp'] as const;

/** The transports whose nodes list themselves, by their names on the command line. */
export type ListedTransport = (typeof listedTransports)[number];

/** Why a process could not reach a node of its domain's name: that node's transport, or what it has for a key. */
export type Obstacle = ListedTransport | 'a key' | 'no key' | 'another key';

const noKey = 'no key';

/** Each place takes a socket, and a list of seeds may be long. */
const placesShownMax = 4;

/** The entry of one process, and how it reads those of others. */
export class Listing {
  /** The ids of the data directories that this node's domain runs on. Undefined while the node is no member. */
  directories: readonly string[] | undefined;

  /** `places`: where the process meets others, such as a multicast group. Over TCP: its own address, then its seeds. */
  constructor(
    readonly transport: ListedTransport,
    readonly domain: string,
    private readonly keyring: Keyring | undefined,
    private readonly places: readonly string[] = ['this machine'],
  ) {}

  /** The addresses that a node's beacon shows, for the keys that it has now. */
  get hosts(): string[] {
    return [
      this.#host('transport', this.transport),
      ...this.places.slice(0, placesShownMax).map((place) => this.#host('place', place)),
      ...this.#accepted.map((key) => this.#host('accepts', key)),
      this.#host('uses', this.#used),
      ...(this.directories ?? []).map((id) => this.#host('directory', id)),
      ...(this.directories ? [this.#host('member'), this.#host('member at', this.places[0])] : []),
      this.#host('mark'),
    ];
  }

  /** The nodes of this domain's name, whatever their transports and keys. */
  namesakesIn(sightings: readonly Sighting[]): Sighting[] {
    const mark = this.#host('mark');
    // one address alone has too few bits to tell domains apart
    return sightings.filter((node) => node.hosts.has(mark) && this.#transportOf(node) !== undefined);
  }

  /** The namesakes on this transport that share a key with this process, or have none either. */
  nodesIn(sightings: readonly Sighting[]): Sighting[] {
    return this.namesakesIn(sightings).filter(
      (node) => this.#transportOf(node) === this.transport && this.#shows(node, 'accepts', this.#accepted),
    );
  }

  /**
   * What keeps this process from a namesake, if anything does. At other places of the same transport keys do not count:
   * the user has named these places, and may mean two domains.
   */
  obstacleTo(node: Sighting): Obstacle | undefined {
    const transport = this.#transportOf(node);
    if (transport !== this.transport) return transport;
    if (!this.#shows(node, 'place', this.places)) return undefined;
    if (this.#shows(node, 'accepts', [this.#used]) && this.#shows(node, 'uses', this.#accepted)) return undefined;
    if (this.keyring === undefined) return 'a key';
    return this.#shows(node, 'uses', [noKey]) ? 'no key' : 'another key';
  }

  /**
   * True if this process would meet members of a running domain, and none of them shows the directory with this id. Over
   * TCP one of the two must have the other's address as a seed. A seed that they share may be down.
   */
  showsOnlyOtherDirectories(sightings: readonly Sighting[], id: string): boolean {
    const ownPlace = this.places.slice(0, 1);
    const isMet = (node: Sighting): boolean =>
      this.#shows(node, 'member at', this.places) ||
      (this.#shows(node, 'member', ['']) && this.#shows(node, 'place', ownPlace));
    const members = this.nodesIn(sightings).filter(isMet);
    return members.length > 0 && !members.some((node) => this.#shows(node, 'directory', [id]));
  }

  get #accepted(): string[] {
    return this.keyring?.keys.map(({ name }) => name) ?? [noKey];
  }

  get #used(): string {
    return this.keyring?.used.name ?? noKey;
  }

  #transportOf(node: Sighting): ListedTransport | undefined {
    return listedTransports.find((transport) => this.#shows(node, 'transport', [transport]));
  }

  /** True if the node shows this fact with one of these values. */
  #shows({ hosts }: Sighting, fact: string, values: readonly string[]): boolean {
    return values.some((value) => hosts.has(this.#host(fact, value)));
  }

  #host(fact: string, value = ''): string {
    return hostOf(`${fact}\0${value}\0${this.domain}`);
  }
}
