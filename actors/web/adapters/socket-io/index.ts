/**
 * An adapter with which the Socket.IO servers of several processes act as one.
 *
 * @module nact-groups/socket.io
 */
import { inspect } from 'node:util';
import type { Ref } from 'nact';
import type { Adapter } from 'socket.io-adapter';
import { type GroupsOptions, InvalidOption } from '../../../groups/api/index.js';
import { checkOptions, type OnNode, openOn } from '../node.js';
import { ServerLink, type SocketIoServer } from './link.js';
import { type Namespace, NamespaceAdapter } from './namespace.js';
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
  /**
   * How long `fetchSockets`, `serverSideEmit` and a recovery wait for the other servers, in milliseconds. Default 5000.
   */
  readonly timeout?: number | undefined;
  /** How much each server keeps for `connectionStateRecovery`, in bytes. Default 64 MiB. */
  readonly maxBytes?: number | undefined;
}

/**
 * What {@link createAdapter} returns: a value for Socket.IO's option `adapter`.
 *
 * @example
 * ```ts
 * const adapter: ServerAdapter = createAdapter({ domain: 'shop' });
 * await adapter.ready();
 * ```
 */
export type ServerAdapter = typeof Adapter & {
  /**
   * Resolves when the adapter is in its group, and rejects if it never will be. Clients wait for that by themselves.
   * Before the first server, this call starts the node.
   */
  ready(): Promise<void>;
};

const timeoutMax = 2 ** 31 - 1;

/**
 * Makes an adapter for Socket.IO servers. Broadcasts, rooms, acknowledgements, `fetchSockets`, `serverSideEmit` and
 * connection state recovery then reach all servers, in this process and in others. `where` is an actor system, or the
 * options of `groups`. `io.close()` closes the adapter.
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
export function createAdapter(where: Ref<never> | GroupsOptions, options: AdapterOptions = {}): ServerAdapter {
  checkOptions('createAdapter', options, ['name', 'timeout', 'maxBytes']);
  const { name = 'socket-io', timeout = 5000, maxBytes = 64 * 1024 * 1024 } = options;
  if (!Number.isInteger(timeout) || timeout < 1 || timeout > timeoutMax) {
    throw new InvalidOption(`timeout must be from 1 to ${timeoutMax} milliseconds, not ${inspect(timeout)}`);
  }
  if (!Number.isSafeInteger(maxBytes) || maxBytes < 1) {
    throw new InvalidOption(`maxBytes must be a whole number of bytes from 1, not ${inspect(maxBytes)}`);
  }
  const opened = new Map<SocketIoServer, ServerLink>();
  const join = () => openOn(where, (system) => Servers.open(system, name));
  /** The share of the node that `ready` has taken for the first server. */
  let reserved: OnNode<Servers> | undefined;
  let latest: Servers | undefined;

  return class extends NamespaceAdapter {
    static async ready(): Promise<void> {
      await (latest ?? (reserved ??= join()).opened).ready();
    }

    constructor(namespace: Namespace) {
      let link = opened.get(namespace.server);
      if (!link) {
        link = new ServerLink(reserved ?? join(), namespace.server, timeout, maxBytes);
        opened.set(namespace.server, link);
        [reserved, latest] = [undefined, link.servers];
      }
      super(namespace, link);
      link.adapters.set(namespace.name, this);
    }

    override async close(): Promise<void> {
      const { name: namespace, server } = this.nsp;
      const link = opened.get(server);
      if (link?.adapters.get(namespace) !== this) return;
      link.adapters.delete(namespace);
      if (link.adapters.size > 0) return;
      opened.delete(server);
      await link.close();
    }
  };
}
