/** Chooses the transport by the flags. */
import { localFor } from '../../../transport/local/local.js';
import { subjectDefault, type NatsOptions } from '../../../transport/nats/nats-options.js';
import type { TcpOptions } from '../../../transport/tcp/tcp-options.js';
import { tcp } from '../../../transport/tcp/tcp.js';
import type { TransportFactory } from '../../../transport/transport.js';
import { udpMulticast } from '../../../transport/udp/udp-multicast.js';

/** Values of the flags, under commander's names. */
export interface TransportFlags extends Pick<TcpOptions, 'listen' | 'advertise' | 'seeds' | 'dns'> {
  readonly transport: 'local' | 'udp' | 'tcp' | 'nats';
  readonly interface?: string;
  readonly multicast?: { readonly address: string; readonly port: number };
  readonly seedsFile?: string;
  readonly servers?: readonly string[];
  readonly subject?: string;
  readonly credsFile?: string;
  readonly tlsCa?: string;
  readonly tlsCert?: string;
  readonly tlsKey?: string;
}

/** The transport for these flags. Opening it reports wrong values. */
export function transportOf(flags: TransportFlags): TransportFactory {
  if (flags.transport === 'local') return localFor('command');
  if (flags.transport === 'nats')
    return async (...args) => (await import('../../../transport/nats/nats.js')).nats(natsOptions(flags))(...args);
  if (flags.transport === 'udp') return udpMulticast({ interface: flags.interface, ...flags.multicast });
  const { listen, advertise, seeds, dns, seedsFile } = flags;
  return tcp({ listen, advertise, seeds, dns, file: seedsFile });
}

/** Secrets come from the environment, since every user of a machine can read a command's arguments. */
function natsOptions(flags: TransportFlags): NatsOptions {
  const { servers = [], subject = subjectDefault, credsFile, tlsCa, tlsCert, tlsKey } = flags;
  const [user, pass, token] = ['NATS_USER', 'NATS_PASSWORD', 'NATS_TOKEN'].map((name) =>
    process.env[name] === '' ? undefined : process.env[name],
  );
  const files = Object.entries({ caFile: tlsCa, certFile: tlsCert, keyFile: tlsKey });
  const tls = Object.fromEntries(files.filter(([, file]) => file !== undefined));
  return { servers, subject, user, pass, token, credsFile, ...(Object.keys(tls).length === 0 ? {} : { tls }) };
}
