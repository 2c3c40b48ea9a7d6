/** What a node needs before it may work with nodes on other machines. */
import type { Transport } from '../../../transport/transport.js';
import { InvalidOption } from '../errors/errors.js';
import type { Host } from '../host/host.js';

/**
 * The error for a node that may meet other machines, and lacks `voters` or a `directory`; undefined if the node may
 * start.
 *
 * Without `voters`, each side of a broken network bootstraps a domain of its own. Without a `directory`, a restarted
 * voter has forgotten its vote. A script neither bootstraps a domain nor votes, and the test kit's machines are
 * simulated.
 */
export function lackForSeveralMachines({ options, runtime }: Host, transport: Transport): InvalidOption | undefined {
  if (options.disposable || options.isScript || runtime.isVirtual) return undefined;
  if (transport.isLocal && !transport.hasRemoteSeeds) return undefined;
  const remedies = [
    ...(options.voters === 0 ? ['voters, the number of machines, such as voters: 3'] : []),
    ...(options.directory === undefined ? ["a directory, such as directory: '/var/lib/shop'"] : []),
  ];
  if (remedies.length === 0) return undefined;
  const reach = transport.isLocal ? 'may look for nodes on other machines' : 'reaches beyond this machine';
  return new InvalidOption(
    `the transport ${reach}, so groups() needs ${remedies.join(', and ')}. Otherwise a broken network or a restart ` +
      'can lose confirmed writes. A script says script: true instead, and a program whose data may be lost says ' +
      `disposable: true. The transport: ${transport.description}`,
  );
}
