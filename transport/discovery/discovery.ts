/**
 * Peer discovery for the TCP transport: from a list of seeds, DNS records or a file. Names, records and the file may
 * change while a node runs, so they are polled. If a poll fails, the last result stays in force.
 */
import { isIP } from 'node:net';
import { isDeepStrictEqual } from 'node:util';
import { endpointsMax } from '../../lib/limits.js';
import { isLoopback, parseHostPort, type HostPort } from '../addresses.js';
import type { Reporter } from '../reporter.js';
import { dnsSource, type DnsOptions } from './dns-records.js';
import { endpointsOf } from './names.js';
import { fileSource } from './seed-file.js';
import { type AddressSource, LastAnswer } from './source.js';

/** Where to look. */
export interface PeerDiscoveryOptions {
  /** 'host:port' each. */
  readonly seeds: readonly string[];
  readonly dns: DnsOptions | undefined;
  /** A file with one 'host:port' a line. */
  readonly file: string | undefined;
  /** How often names and records are looked up, in milliseconds. */
  readonly refreshMillis: number;
  readonly reporter: Reporter;
  /** Called with the first addresses, and whenever they change. */
  readonly found: (endpoints: readonly HostPort[]) => void;
  /** Called whenever a source has been read to its end. */
  readonly read?: () => void;
}

/** A discovery, which looks nothing up before its start. */
export class PeerDiscovery {
  /** The addresses that were found so far. */
  endpoints: readonly HostPort[] = [];
  readonly #answers: LastAnswer[] = [];
  readonly #timers = new Map<AddressSource, NodeJS.Timeout>();
  #isStopped = false;

  constructor(private readonly options: PeerDiscoveryOptions) {}

  /** Starts to poll the sources. Resolves when each was read or tried once. Call it once. */
  start(): Promise<unknown> {
    return Promise.all(
      sourcesOf(this.options).map((each, i) => this.#poll(each, (this.#answers[i] = new LastAnswer()))),
    );
  }

  /** True once each source was read or tried. Until then, `endpoints` may lack a source or a kind of records. */
  get isComplete(): boolean {
    return this.#answers.length > 0 && this.#answers.every(({ at }) => at > -Infinity);
  }

  /** True if each source has given addresses, and all are on loopback. A source that is empty so far may name any machine. */
  get isOnlyLoopback(): boolean {
    return this.#answers.every(
      ({ endpoints }) => endpoints.length > 0 && endpoints.every(({ host }) => isLoopback(host)),
    );
  }

  stop(): void {
    this.#isStopped = true;
    for (const timer of this.#timers.values()) clearTimeout(timer);
  }

  /** Reads a source now, and again until the node stops. */
  async #poll(source: AddressSource, answer: LastAnswer): Promise<void> {
    const soFar = (some: readonly HostPort[]): void => {
      answer.endpoints = some;
      this.#tell();
    };
    await answer.renew(() => source.read(soFar));
    if (this.#isStopped) return;
    answer.report(this.options.reporter, source.what, true);
    this.#tell();
    this.options.read?.();
    if (source.millis === Infinity) return;
    this.#timers.set(source, setTimeout(() => void this.#poll(source, answer), answer.lasts(source.millis)).unref());
  }

  #tell(): void {
    // one long answer must not displace the others
    const lists = this.#answers.map(({ endpoints }) => endpoints);
    if (lists.flat().length > endpointsMax) lists.sort((a, b) => a.length - b.length);
    const all = lists.flat().slice(0, endpointsMax);
    if (!this.#isStopped && !isDeepStrictEqual(all, this.endpoints)) this.options.found((this.endpoints = all));
  }
}

function sourcesOf({ seeds, dns, file, refreshMillis, reporter }: PeerDiscoveryOptions): AddressSource[] {
  const sources: AddressSource[] = seeds.map((seed) => ({
    what: `seed ${seed}`,
    millis: isIP(parseHostPort(seed).host) === 0 ? refreshMillis : Infinity,
    read: () => endpointsOf(seed),
  }));
  if (dns !== undefined) sources.push(dnsSource(dns, refreshMillis, reporter));
  if (file !== undefined) sources.push(fileSource(file, refreshMillis, reporter));
  return sources;
}
