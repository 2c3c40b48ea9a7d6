/** Mounts a gateway in Fastify. Each answer goes through `reply.send`, since cookies and sessions need its hooks. */
import type { Server, Socket } from 'node:net';
import { Readable } from 'node:stream';
import { type Answer, streamHeaders } from '../output.js';
import type { Sink } from '../sink.js';
import { NodeExchange, type NodeRequest } from './node.js';
import { PulledSink } from './pulled-sink.js';
import type { NodeResponse } from './response-sink.js';
import { hasNeedlessEscape, type Mounted, notExposed, partsOf } from './routes.js';

/** What the plugin needs of Fastify. */
interface Fastify {
  readonly prefix: string;
  readonly server: Server;
  removeAllContentTypeParsers(): void;
  addContentTypeParser(type: string, parse: () => Promise<void>): void;
  addHook(name: 'preClose', run: () => Promise<void>): void;
  all(path: string, handle: (request: FastifyRequest, reply: FastifyReply) => void): void;
}

interface FastifyRequest {
  readonly raw: NodeRequest;
  readonly params: { readonly method?: string };
}

interface FastifyReply {
  readonly raw: NodeResponse;
  getHeader(name: string): string | string[] | undefined;
  headers(values: object): this;
  code(status: number): this;
  serializer(serialize: (text: string) => string): this;
  send(payload: string | Readable | undefined): void;
}

/** See `Gateway.fastify`. */
export function mountInFastify({ base, names, serve, close }: Mounted, given: unknown): void {
  const app = given as Fastify;
  // the gateway reads bodies itself, within its own limits
  app.removeAllContentTypeParsers();
  app.addContentTypeParser('*', async () => undefined);
  const sockets = new Set<Socket>();
  for (const event of ['connection', 'secureConnection'])
    app.server.on(event, (socket: Socket) => sockets.add(socket.once('close', () => sockets.delete(socket))));
  app.addHook('preClose', async () => {
    close();
    // clients open connections ahead of need, and the server would wait for their first request
    for (const socket of sockets) if (socket.bytesRead === 0) socket.destroy();
  });
  for (const name of names)
    for (const rest of name === 'watch' ? [''] : ['', '/:method'])
      app.all(`${app.prefix ? '' : base}/${name}${rest}`, (request, reply) => {
        const path = rest ? `${name}/${request.params.method ?? ''}` : name;
        const exchange = new FastifyExchange(request.raw, reply);
        const [whole] = partsOf(request.raw.url);
        if (hasNeedlessEscape(whole)) exchange.answer(notExposed(whole, ''));
        else serve(exchange, path, [request]);
      });
}

/** Reads as Node.js does, and answers through Fastify. */
class FastifyExchange extends NodeExchange {
  /** The hooks may hold an answer back for a while. */
  #isSent = false;

  constructor(
    request: NodeRequest,
    private readonly reply: FastifyReply,
  ) {
    super(request, reply.raw, partsOf(request.url)[1]);
  }

  override get isAnswered(): boolean {
    return this.#isSent || super.isAnswered;
  }

  override setHeader(name: string, value: string): void {
    this.reply.headers({ [name]: value });
  }

  override appendHeader(name: string, value: string): void {
    this.setHeader(name, [this.reply.getHeader(name) ?? [], value].flat().join(', '));
  }

  protected override send({ status, headers, text }: Answer): void {
    this.#isSent = true;
    // with a serializer, Fastify leaves the content type as it is
    this.reply.code(status).headers(headers).serializer(asText).send(text);
  }

  protected override begin(): Sink {
    const body: Readable = new Readable({ highWaterMark: 1, read: () => sink.pull() });
    const sink = new PulledSink({
      push: (bytes) => body.push(bytes),
      end: () => body.push(null),
      destroy: () => this.destroy(),
    });
    this.onClose(() => sink.close());
    this.#isSent = true;
    if (!this.isClosed) this.reply.code(200).headers(streamHeaders).send(body);
    return sink;
  }
}

/** If a hook fails, this also gets what the program's error handler sends. */
function asText(payload: unknown): string {
  return typeof payload === 'string' ? payload : JSON.stringify(payload);
}
