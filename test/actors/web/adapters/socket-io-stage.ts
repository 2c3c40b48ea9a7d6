/** Socket.IO servers in one process, and clients that lose their connections and come back to any of them. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import type { AddressInfo } from 'node:net';
import type { ExecutionContext } from 'ava';
import { Server, type ServerOptions, type Socket } from 'socket.io';
import { io as client, type ManagerOptions } from 'socket.io-client';
import { type AdapterOptions, createAdapter } from '../../../../actors/web/adapters/socket-io/index.js';
import type { MemoryHub } from '../../../../actors/index.js';
import { system } from '../../../harness/systems.js';
import { patience } from '../../../harness/waiting.js';

/** Socket.IO's parser for MessagePack. It has no types. */
export const msgpack = createRequire(import.meta.url)('socket.io-msgpack-parser') as object;

/** A server that listens. */
export interface Site {
  readonly io: Server;
  readonly url: string;
}

/** Starts a server until the test ends. It does not wait for the adapter. */
export async function listen(t: ExecutionContext, options: Partial<ServerOptions>): Promise<Site> {
  const http = createServer().listen(0, '127.0.0.1');
  const io = new Server(http, options);
  t.teardown(() => io.close());
  await once(http, 'listening');
  return { io, url: `http://127.0.0.1:${(http.address() as AddressInfo).port}` };
}

/** Starts a server on a node of its own, and waits for its adapter. */
export async function siteOn(
  t: ExecutionContext,
  hub: MemoryHub,
  name: string,
  options: Partial<ServerOptions>,
  adapterOptions: AdapterOptions = {},
): Promise<Site> {
  const adapter = createAdapter(system(t, hub, name), { timeout: patience, ...adapterOptions });
  const site = await listen(t, { ...options, adapter });
  await adapter.ready();
  return site;
}

/** The server's socket of a client. */
export function socketOf({ io }: Site, { id }: Roamer, namespace = '/'): Socket {
  const socket = io.of(namespace).sockets.get(id);
  if (!socket) throw new Error(`the server has no socket ${id}`);
  return socket;
}

/** What Socket.IO's client remembers between connections. */
interface Memory {
  _pid?: string | undefined;
  _lastOffset?: string | undefined;
}

/** A client that goes from server to server. */
export class Roamer {
  /** The first argument of each `news`. */
  readonly news: unknown[] = [];
  id = '';
  readonly #t: ExecutionContext;
  readonly #options: Partial<ManagerOptions>;
  #socket: ReturnType<typeof client> | undefined;
  #memory: Memory = {};
  #isDeaf = false;

  constructor(t: ExecutionContext, options: Partial<ManagerOptions> = {}) {
    this.#t = t;
    this.#options = options;
  }

  /** What the client will tell the next server. */
  get memory(): Memory {
    const { _pid, _lastOffset } = this.#isDeaf || !this.#socket ? this.#memory : (this.#socket as unknown as Memory);
    return { _pid, _lastOffset };
  }

  /** Connects, and resolves with whether the client was recovered. An earlier connection stays open, but is not heard. */
  async visit(url: string, memory = this.memory): Promise<boolean> {
    const socket = client(url, { transports: ['websocket'], reconnection: false, forceNew: true, ...this.#options });
    this.#t.teardown(() => void socket.close());
    Object.assign(socket, memory);
    [this.#socket, this.#isDeaf] = [socket, false];
    socket.on('news', (value) => this.#socket === socket && !this.#isDeaf && this.news.push(value));
    socket.on('echo', (value: unknown, ack: (value: unknown) => void) => ack(value));
    await new Promise<void>((resolve, reject) => socket.once('connect', resolve).once('connect_error', reject));
    this.id = socket.id ?? '';
    return socket.recovered;
  }

  /** From now on everything is lost on its way to the client, and the server does not know. */
  deafen(): void {
    this.#memory = this.memory;
    this.#isDeaf = true;
  }

  /** Breaks the connection. */
  drop(): void {
    this.deafen();
    this.#socket?.io.engine.close();
  }
}

/** Resolves when all clients have got what the server has sent so far. */
export async function settle({ io }: Site, namespace = '/'): Promise<void> {
  await io.of(namespace).timeout(patience).emitWithAck('echo', 0);
}

/** Breaks the connection of a client, and waits until its server knows. */
export async function lose(site: Site, roamer: Roamer, namespace = '/'): Promise<void> {
  const lost = once(socketOf(site, roamer, namespace), 'disconnect');
  roamer.drop();
  await lost;
}
