/** The options that `script: true` overrides, so that a short-lived client can use the same options as its servers. */
import type { TransportFactory } from '../../../../transport/transport.js';
import type { GroupsOptions } from '../../types/options.js';

/** The options in which a script differs from a server. */
interface Own {
  readonly name: string;
  readonly directory: string | undefined;
  readonly weight: number;
  readonly trace: GroupsOptions['trace'];
  readonly transport: TransportFactory;
}

/**
 * Keeps a script from taking the name, vote, files and ports of a server on its machine. `name` is unique to this
 * process.
 */
export function asScript({ trace, transport }: Own, name: string): Own {
  return {
    name: `script-${name}`,
    directory: undefined,
    weight: 0,
    trace: typeof trace === 'string' ? undefined : trace,
    transport: (domain, handlers, keyring, insecure, _isScript, isObserver) =>
      transport(domain, handlers, keyring, insecure, true, isObserver),
  };
}
