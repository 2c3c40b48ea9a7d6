/** Peer discovery by DNS: A and AAAA records with a given port, or SRV records. */
import { Resolver } from 'node:dns/promises';
import type { Reporter } from '../reporter.js';
import { questionOptions, orNone, recordsOfFamily } from './names.js';
import { type AddressSource, LastAnswer } from './source.js';

/**
 * DNS records that say where peers are.
 *
 * @example
 * ```ts
 * const dns: DnsOptions = { name: 'cache-nodes.default.svc.cluster.local', port: 7000 }; // a headless service
 * const transport = tcp({ listen: '0.0.0.0:7000', dns });
 * ```
 */
export interface DnsOptions {
  /**
   * A full name: the name servers are asked for just that, whatever this machine's file of hosts and search list say. With a
   * port the node reads the A and AAAA records of the name, without a port its SRV records.
   */
  readonly name: string;
  /** The port that peers listen on; default: what the SRV records say. */
  readonly port?: number | undefined;
  /** Name servers, 'host' or 'host:port'; default: the system's. */
  readonly servers?: readonly string[] | undefined;
}

/**
 * Reads DNS records. Each query (the A or AAAA records of one host) is independent: one that fails keeps its last
 * answer, and delays no other. Each fault is logged once.
 */
export function dnsSource(dns: DnsOptions, millis: number, reporter: Reporter): AddressSource {
  const { name, port } = dns;
  let known = new Map<string, LastAnswer>();
  return {
    what: `DNS ${name}`,
    millis,
    async read(soFar) {
      // a new resolver for each reading: see `names.ts`
      const resolver = new Resolver(questionOptions);
      if (dns.servers !== undefined) resolver.setServers(dns.servers);
      const places = port === undefined ? await orNone(resolver.resolveSrv(name)) : [{ name, port }];
      places.sort((a, b) => (a.name === b.name ? a.port - b.port : a.name < b.name ? -1 : 1));
      const questions = places.flatMap((place) => [
        { what: `A of ${place.name}:${place.port}`, place, family: 4 as const },
        { what: `AAAA of ${place.name}:${place.port}`, place, family: 6 as const },
      ]);
      known = new Map(questions.map(({ what }) => [what, known.get(what) ?? new LastAnswer()]));
      const answers = [...known.values()];
      const found = () => answers.flatMap(({ endpoints }) => endpoints);
      await Promise.all(
        questions.map(async ({ what, place: { name, port }, family }) => {
          const answer = known.get(what) as LastAnswer;
          await answer.renew(async () =>
            (await recordsOfFamily(resolver, name, family)).map((at) => ({ ...at, port })),
          );
          if (answer.fault === '') soFar(found());
        }),
      );
      if (answers[0] && answers.every(({ fault }) => fault !== '')) throw new Error(answers[0].fault);
      for (const [what, answer] of known) answer.report(reporter, `DNS ${name}: ${what}`);
      return found();
    },
  };
}
