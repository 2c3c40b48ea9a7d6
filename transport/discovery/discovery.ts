/**
 * Peer discovery for the TCP transport: from a list of seeds, DNS records or a file. Names, records and the file may
 * change while a node runs, so they are polled. If a poll fails, the last result stays in force.
 */
import { setMaxListeners } from 'node:events';
import { isIP } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { endpointsMax } from '../../lib/limits.js';
import { parseHostPort, type HostPort } from '../addresses.js';
import type { Reporter } from '../reporter.js';
import { dnsSource, type DnsOptions } from './dns-records.js';
import { endpointsOf } from './names.js';
import { fileSource } from './seed-file.js';
import { type AddressSource, LastAnswer, soonMillis } from './source.js';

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
}

/** A discovery, which looks nothing up before its start. */
export interface PeerDiscovery {
  /** Starts to poll the sources. Resolves when each was read or tried once. Call it once. */
  start(): Promise<unknown>;
  stop(): void;
}

/** Creates a discovery. */
export function createDiscovery(options: PeerDiscoveryOptions): PeerDiscovery {
  const { reporter } = options;
  const results = new Set<LastAnswer>();
  const stopping = new AbortController();
  const { signal } = stopping;
  // each source listens to it
  setMaxListeners(0, signal);
  let told = '';

  function tell(): void {
    // one long answer must not displace the others
    const lists = [...results].map(({ endpoints }) => endpoints);
    if (lists.flat().length > endpointsMax) lists.sort((a, b) => a.length - b.length);
    const all = lists.flat().slice(0, endpointsMax);
    const text = all.map(({ host, port }) => `${host} ${port}`).join('\n');
    if (text === told || signal.aborted) return;
    told = text;
    options.found(all);
  }

  /** Reads a source until the node stops; `tried` is called after the first time. */
  async function follow(source: AddressSource, tried: () => void): Promise<void> {
    const answer = new LastAnswer();
    results.add(answer);
    const soFar = (some: readonly HostPort[]): void => {
      answer.endpoints = some;
      tell();
    };
    while (!signal.aborted) {
      await answer.renew(() => source.read(soFar));
      if (signal.aborted) return;
      answer.report(reporter, source.what, true);
      tell();
      tried();
      if (source.millis === Infinity) return;
      const isComplete = answer.fault === '' && answer.endpoints.length > 0;
      const millis = isComplete ? source.millis : Math.min(soonMillis, source.millis);
      await sleep(millis, undefined, { ref: false, signal }).catch(() => undefined);
    }
  }

  const firstTry = (source: AddressSource) => new Promise<void>((resolve) => void follow(source, resolve));
  return { start: () => Promise.all(sourcesOf(options).map(firstTry)), stop: () => stopping.abort() };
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
