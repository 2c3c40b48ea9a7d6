/** The transport of a process of `cluster.ts`. */
import { type GroupsOptions, tcp, udpMulticast } from '../../../../actors/index.js';
import type { Setup } from './told.js';

/** Only a process that uses NATS loads its client. */
export async function transportOf(network: Setup['network']): Promise<NonNullable<GroupsOptions['transport']>> {
  if (network.over === 'TCP') return tcp({ listen: network.listen, seeds: network.seeds });
  if (network.over === 'UDP') return udpMulticast({ interface: network.interface });
  return (await import('../../../../actors/nats.js')).nats({ servers: network.servers, subject: 'shards' });
}
