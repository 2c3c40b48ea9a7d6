/** Opens a transport with the options of the user. */
import { ExposedError } from '../../../transport/encryption/exposure.js';
import type { Keyring } from '../../../transport/keyring.js';
import type { Transport, TransportHandlers } from '../../../transport/transport.js';
import { InvalidOption } from '../errors/errors.js';
import type { ResolvedOptions } from '../host/options/options.js';

/**
 * Opens the transport with the node's keys. Throws {@link InvalidOption} if others could read what the transport
 * carries, unless the user allows that. `isObserver`: the process is no node, and only looks at the domain.
 */
export async function openTransport(
  { domain, insecure, transport: open }: Pick<ResolvedOptions, 'domain' | 'insecure' | 'transport'>,
  keys: Keyring | undefined,
  told: TransportHandlers,
  isObserver = false,
): Promise<Transport> {
  try {
    const transport = await open(domain, told, keys, insecure, false, isObserver);
    if (transport.isLocal || transport.isProtected || insecure) return transport;
    // the transports of this library check that themselves; one that the user wrote may not
    await transport.close();
    throw new ExposedError(
      `${transport.description} reaches beyond this machine, and nothing protects what it carries`,
    );
  } catch (error) {
    if (!(error instanceof ExposedError)) throw error;
    throw new InvalidOption(
      `not opened without protection: ${error.message}: anybody there can read messages and forge them. Give all nodes one key: ` +
        'groups({ key }), NACT_GROUPS_KEY or NACT_GROUPS_KEY_FILE, on the command line --key-file; or on one machine use the default transport; ' +
        'or spell out that all who reach it are trusted: groups({ insecure: true }), on the command line --insecure',
      { cause: error },
    );
  }
}
