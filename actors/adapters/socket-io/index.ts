/**
 * An adapter with which the Socket.IO servers of several processes act as one.
 *
 * @module nact-groups/socket.io
 */
import { inspect } from 'node:util';
import type { Ref } from 'nact';
import type { Adapter } from 'socket.io-adapter';
import { type GroupsOptions, InvalidOption } from '../../index.js';
import { checkOptions, type Lease, leaseNode, openOn } from '../node.js';
import { type Command, type Namespace, NamespaceAdapter } from './namespace.js';
import { Servers } from './servers.js';

/**
 * Options of {@link createAdapter}.
 *
 * @example
 * ```ts
 * const adapter = createAdapter(system, { name: 'chat', timeout: 2000 });
 * ```
 */
export interface AdapterOptions {
  /** The name of the group. Servers with the same name act as one. Default `socket-io`. */
  readonly name?: string | undefined;
  /** How long `fetchSockets` and `serverSideEmit` wait for the other servers, in milliseconds. Default 5000. */
  readonly timeout?: number | undefined;
}

/** What the namespaces of one server share. */
interface Link {
  readonly server: object;
  readonly lease: Lease;
  readonly servers: Servers<Command>;
  readonly adapters: Map<string, NamespaceAdapter>;
}

const timeoutMax = 2 ** 31 - 1;

/**
 * Makes the adapter for one Socket.IO server. Broadcasts, rooms, acknowledgements, `fetchSockets` and `serverSideEmit`
 * then reach all processes. `where` is an actor system, or the options of `groups`. `io.close()` closes the adapter.
 *
 * A server that is cut off from the majority reaches only its own clients, and its adapter emits `error`.
 *
 * @example
 * ```ts
 * import { Server } from 'socket.io';
 * const io = new Server(3000, { adapter: createAdapter({ domain: 'shop' }) });
 * io.to('kitchen').emit('order', { sku: 'tea' });
 * ```
 */
export function createAdapter(where: Ref<never> | GroupsOptions, options: AdapterOptions = {}): typeof Adapter {
  checkOptions('createAdapter', options, ['name', 'timeout']);
  const { name = 'socket-io', timeout = 5000 } = options;
  if (!Number.isInteger(timeout) || timeout < 1 || timeout > timeoutMax) {
    throw new InvalidOption(`timeout must be from 1 to ${timeoutMax} milliseconds, not ${inspect(timeout)}`);
  }
  let link: Link | undefined;
  return class extends NamespaceAdapter {
    constructor(namespace: Namespace) {
      link ??= openLink(leaseNode(where), name, namespace.server);
      if (link.server !== namespace.server) {
        throw new InvalidOption(`the adapter '${name}' has a server already: create another one with another name`);
      }
      super(namespace, link.servers, timeout);
      link.adapters.set(namespace.name, this);
    }

    override async close(): Promise<void> {
      if (link?.adapters.get(this.nsp.name) !== this) return;
      const { adapters, servers, lease } = link;
      adapters.delete(this.nsp.name);
      if (adapters.size > 0) return;
      link = undefined;
      await servers.close().finally(lease.release);
    }
  };
}

function openLink(lease: Lease, name: string, server: object): Link {
  const adapters = new Map<string, NamespaceAdapter>();
  const servers = openOn(lease, (system) => {
    return new Servers<Command>(system, name, (command, answering) => {
      const adapter = adapters.get(command.namespace);
      // a dynamic namespace exists only where a client has entered it
      if (adapter === undefined) answering.count(0);
      else adapter.obey(command, answering);
    });
  });
  return { server, lease, servers, adapters };
}
