/**
 * Chooses the transport by the flags. A flag of another transport is an error, so that no flag is ignored in silence.
 */
import type { NatsOptions } from '../../transport/nats/nats-options.js';
import { tcp } from '../../transport/tcp/tcp.js';
import type { TransportFactory } from '../../transport/transport.js';
import { udpMulticast } from '../../transport/udp/udp-multicast.js';

/** Values of the flags, under commander's names. */
export interface TransportFlags {
  readonly transport: 'udp' | 'tcp' | 'nats';
  readonly interface?: string;
  readonly multicast?: { readonly address: string; readonly port: number };
  readonly listen?: string;
  readonly advertise?: string;
  readonly seeds?: readonly string[];
  readonly dns?: string;
  readonly seedsFile?: string;
  readonly servers?: readonly string[];
  readonly subject?: string;
  readonly credsFile?: string;
  readonly tlsCa?: string;
  readonly tlsCert?: string;
  readonly tlsKey?: string;
}

const flagsOf = {
  udp: { interface: '--interface', multicast: '--multicast' },
  tcp: { listen: '--listen', advertise: '--advertise', seeds: '--seeds', dns: '--dns', seedsFile: '--seeds-file' },
  nats: {
    servers: '--servers',
    subject: '--subject',
    credsFile: '--creds-file',
    tlsCa: '--tls-ca',
    tlsCert: '--tls-cert',
    tlsKey: '--tls-key',
  },
} as const satisfies Readonly<Record<TransportFlags['transport'], Partial<Record<keyof TransportFlags, string>>>>;

/** An error text if a flag belongs to another transport or is missing, otherwise null. */
export function misplacedFlag(flags: TransportFlags): string | null {
  for (const [other, itsFlags] of Object.entries(flagsOf)) {
    if (other === flags.transport) continue;
    for (const [name, flag] of Object.entries(itsFlags)) {
      if (flags[name as keyof TransportFlags] !== undefined) return `${flag} works only with --transport ${other}`;
    }
  }
  return flags.transport === 'nats' && flags.servers === undefined ? '--transport nats needs --servers' : null;
}

/** The transport for these flags. Opening it reports wrong values. */
export function transportOf(flags: TransportFlags): TransportFactory {
  if (flags.transport === 'nats')
    return async (...args) => (await import('../nats.js')).nats(natsOptions(flags))(...args);
  if (flags.transport === 'udp') {
    return udpMulticast({
      ...(flags.interface === undefined ? {} : { interface: flags.interface }),
      ...(flags.multicast ?? {}),
    });
  }
  return tcp({
    ...(flags.listen === undefined ? {} : { listen: flags.listen }),
    ...(flags.advertise === undefined ? {} : { advertise: flags.advertise }),
    ...(flags.seeds === undefined ? {} : { seeds: flags.seeds }),
    ...(flags.dns === undefined ? {} : { dns: flags.dns }),
    ...(flags.seedsFile === undefined ? {} : { file: flags.seedsFile }),
  });
}

/** Secrets come from the environment, since every user of a machine can read a command's arguments. */
function natsOptions({ servers = [], subject, credsFile, tlsCa, tlsCert, tlsKey }: TransportFlags): NatsOptions {
  const [user, pass, token] = ['NATS_USER', 'NATS_PASSWORD', 'NATS_TOKEN'].map((name) =>
    process.env[name] === '' ? undefined : process.env[name],
  );
  const tls = {
    ...(tlsCa === undefined ? {} : { caFile: tlsCa }),
    ...(tlsCert === undefined ? {} : { certFile: tlsCert }),
    ...(tlsKey === undefined ? {} : { keyFile: tlsKey }),
  };
  return {
    servers,
    user,
    pass,
    token,
    credsFile,
    ...(subject === undefined ? {} : { subject }),
    ...(Object.keys(tls).length === 0 ? {} : { tls }),
  };
}
