/** One server of the benchmark: a gateway, a holder, bare `node:http`, or Socket.IO. All take the same calls. */
import { Socket as Datagrams } from 'node:dgram';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import { type AddressInfo, Socket } from 'node:net';
import { start } from 'nact';
import { filter, firstValueFrom } from 'rxjs';
import { expose, gateway } from '../../actors/web/gateway/index.js';
import { groups, udpMulticast } from '../../actors/index.js';
import { defineObject, spawnObjects } from '../../actors/objects/index.js';
import type { Placement } from '../../actors/sharding/index.js';
import { millis } from '../clock.js';
import { loadClient } from '../peers/channel.js';
import { assignmentOf } from '../processes.js';
import { serve } from '../remote.js';
import { memory } from '../shards/memory.js';
import { loopback } from '../sockets.js';
import { type ServerAssignment, servers, watchedKey } from './work.js';

/** The parts of the peer's packages that are used here. */
interface SocketIo {
  on(
    event: 'connection',
    f: (socket: { handshake: { auth: { key: string } }; join(room: string): void }) => void,
  ): void;
  to(room: string): { emit(event: string, value: unknown): void };
}
interface Redis {
  ping(): Promise<unknown>;
}

/** The copies of a state that a holder has sent, and all its bytes. */
export type Sent = Record<'copies' | 'bytes', number>;

const { domain, address, port, system: kind, shards, replica, hasDefaults, modules } = assignmentOf<ServerAssignment>();
/** Only a state has this text, so it shows each copy of one that is sent. */
const mark = 'a copy of the state';
const sent: Sent = { copies: 0, bytes: 0 };
/** When clients have come who have seen a value before. */
const returns: number[] = [];
let lastStream: Socket | undefined;

const validate = (value: unknown): { value: number } | { issues: { message: string }[] } =>
  typeof value === 'number' ? { value } : { issues: [{ message: 'give a number' }] };
const input = [{ '~standard': { version: 1, vendor: 'bench', validate } }] as const;

const counter = defineObject({
  state: () => ({ count: 0, mark }),
  emits: { count: 0 },
  methods: {
    add: (ctx, amount: number) => (ctx.state.count += amount),
    set: (ctx, count: number) => (ctx.state.count = count),
    emit(ctx, count: number) {
      ctx.emit({ count });
      return count;
    },
    pid: () => process.pid,
  },
});

function authenticate({ headers }: IncomingMessage): { id: string } | undefined {
  if (headers['last-event-id']) returns.push(millis());
  return headers.authorization ? { id: headers.authorization } : undefined;
}

/** The last lines of a chat, 100 kB in all. With each count one line comes, and one goes. */
function pageAt(count: number): { count: number; lines: string[] } {
  return { count, lines: Array.from({ length: 1000 }, (_, i) => `line ${count + i} `.repeat(20).slice(0, 97)) };
}

function joinDomain() {
  // the load may keep a process from the processor for long
  const detector = hasDefaults ? {} : { timeout: 20_000 };
  const system = start(groups({ domain, detector, transport: udpMulticast({ address, port }), insecure: true }));
  const counters = spawnObjects(system, counter, 'counters', { shards, replica, timeLimit: 60_000 });
  const methods = { add: { input }, set: { input }, emit: { input } };
  const exposed = {
    counters: expose(counters, { allow: () => true, watch: ({ count }) => ({ count }), events: () => true, methods }),
    pages: expose(counters, { allow: () => true, watch: ({ count }) => pageAt(count) }),
  };
  // no stream is renewed within a measurement
  const limits = { streamMillis: 3_600_000, ...(!hasDefaults && { heartbeatMillis: 3_600_000 }) };
  return { counters, api: gateway(system, { authenticate, expose: exposed, name: String(process.pid), limits }) };
}

/** Answers a gateway's calls from memory. */
function answerBare(server: Server, onChange?: (key: string, count: number) => void): void {
  const counts = new Map<string, number>();
  server.on('request', (request, response) => {
    let body = '';
    request.on('data', (data: Buffer) => (body += data.toString()));
    request.on('end', () => {
      const [[path = '', key = ''], [given]] = [(request.url ?? '').split('?key='), JSON.parse(body) as [number]];
      const count = given + (path.endsWith('add') ? (counts.get(key) ?? 0) : 0);
      counts.set(key, count);
      onChange?.(key, count);
      response.setHeader('content-type', 'application/json').end(JSON.stringify(count));
    });
  });
}

async function answerWithSocketIo(server: Server): Promise<void> {
  const Client = await loadClient<new (port: number, host: string) => Redis>(modules, 'ioredis');
  const peer = await loadClient<{ Server: new (server: Server, options: object) => SocketIo }>(modules, 'socket.io');
  const redis = await loadClient<{ createAdapter(...clients: Redis[]): unknown }>(modules, '@socket.io/redis-adapter');
  const clients = [new Client(port, loopback), new Client(port, loopback)];
  answerBare(server, (key, count) => io.to(key).emit('value', { count }));
  const options = { transports: ['websocket'], adapter: redis.createAdapter(...clients), pingInterval: 3_600_000 };
  const io = new peer.Server(server, options);
  io.on('connection', (socket) => socket.join(socket.handshake.auth.key));
  await Promise.all(clients.map((client) => client.ping()));
}

/** Counts what leaves this process by a method of Node's sockets, below the library. */
function countSent(prototype: object, method: string): void {
  const send = Reflect.get(prototype, method) as (...args: unknown[]) => unknown;
  Reflect.set(prototype, method, function (this: unknown, ...args: unknown[]): unknown {
    const bytes = Buffer.concat([args[0]].flat().map((piece) => Buffer.from(piece as Uint8Array)));
    sent.bytes += bytes.length;
    sent.copies += bytes.toString('latin1').split(mark).length - 1;
    return send.apply(this, args);
  });
}

if (kind === 'holder') {
  countSent(Datagrams.prototype, 'send');
  countSent(Socket.prototype, 'write');
}
const member = kind === 'gateway' || kind === 'holder' ? joinDomain() : undefined;

const served = {
  /** Resolves with the port when this process can answer. */
  async listen(_: null): Promise<number> {
    // connections stay open through the turns of the other side
    const server = createServer({ keepAliveTimeout: 0 }, member?.api);
    server.on('request', ({ url, socket }) => url?.startsWith('/api/watch') && (lastStream = socket));
    if (kind === 'bare') answerBare(server);
    if (kind === 'socket.io') await answerWithSocketIo(server);
    await member?.counters.ready();
    await once(server.listen({ port: 0, host: loopback, backlog: 4096 }), 'listening');
    return (server.address() as AddressInfo).port;
  },

  /** Resolves when each shard has all its replicas, and nothing moves. */
  async settled(_: null): Promise<void> {
    const isPlaced = (now: Placement): boolean =>
      now.isSettled && now.nodes.length === servers && now.shards.every(({ status }) => status === 'ok');
    if (member) await firstValueFrom(member.counters.placement.pipe(filter(isPlaced)));
  },

  /** The id of the process that runs the watched key's methods. */
  coordinator: async (_: null): Promise<number | undefined> => member?.counters.of(watchedKey).pid(),

  /** What a holder has sent so far. */
  sent: (_: null): Sent => sent,

  /** The bytes that the latest stream has been sent. */
  streamed: (_: null): number => lastStream?.bytesWritten ?? 0,

  /** The processor time so far, in microseconds. */
  busy: (_: null): number => process.cpuUsage().user + process.cpuUsage().system,

  /** See {@link returns}. */
  returns: (_: null): number[] => returns,

  /** See {@link memory}. */
  memory,
};

/** The type of the gateways. */
export type Api = ReturnType<typeof joinDomain>['api'];

/** The functions that such a process serves. */
export type ServerNode = typeof served;

serve(served);
